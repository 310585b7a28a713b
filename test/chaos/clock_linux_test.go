package chaos

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// clockFile, followed by the name of a node, contains the seconds by which its clock is shifted. See testdata/clock.go.
const clockFile = "clock-"

// shiftedBinary builds an agent whose wall clock the checker can shift. An overlay changes package time, so the product
// needs no hook for tests. The first build takes minutes, because it compiles all packages again.
func shiftedBinary(t *testing.T) string {
	goCommand := func(args ...string) string {
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go %s: %v\n%s", args[0], err, &stderr)
		}
		return strings.TrimSpace(string(out))
	}
	const reading = "\n\tsec, nsec, mono := runtimeNow()\n"
	original := filepath.Join(goCommand("env", "GOROOT"), "src", "time", "time.go")
	source, err := os.ReadFile(original)
	if err != nil || !strings.Contains(string(source), reading) {
		t.Fatalf("cannot find where %s reads the clock: %v", original, err)
	}
	changes := strings.NewReplacer(reading, reading+"\tsec += TestShift.Load()\n", "\nimport (", "\nimport (\n\t\"sync/atomic\"")

	dir, module := t.TempDir(), filepath.Dir(goCommand("env", "GOMOD"))
	shifted, overlay, binary := filepath.Join(dir, "time.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "yacron2")
	testutil.Must(t, os.WriteFile(shifted, []byte(changes.Replace(string(source))+"var TestShift atomic.Int64\n"), 0o600))
	files := object{original: shifted, filepath.Join(module, "clock.go"): filepath.Join("testdata", "clock.go")}
	testutil.Must(t, os.WriteFile(overlay, []byte(toJSON(object{"Replace": files})), 0o600))
	goCommand("build", "-overlay", overlay, "-o", binary, module)
	return binary
}

// followsOneClock reports whether the manual lets one wrong clock decide the firings of a job. With a store, a node
// steps aside only for two others that can run the job.
func (s setup) followsOneClock(j job) bool {
	return j.Policy == judge.EveryNode || s.Store != "" && j.Nodes != nil
}

// clockShifts begins with the shifts into the future.
var clockShifts = []time.Duration{5 * time.Minute, day, 400 * day, -5 * time.Minute, -day, -50 * 365 * day}

const day = 24 * time.Hour

// clockAhead returns a fault that sets the leader's clock ahead.
func (p planner) clockAhead() step {
	return step{fault: judge.WrongClock, nodes: p.shuffled()[:1], atLeader: true, shift: clockShifts[p.IntN(3)]}
}

// wrongClock returns a fault that shifts the clock of any node in either direction.
func (p planner) wrongClock() step {
	shift := clockShifts[p.IntN(len(clockShifts))]
	return step{fault: judge.WrongClock, nodes: p.shuffled()[:1], atLeader: p.IntN(3) > 0, shift: shift, boots: p.IntN(3) == 0}
}

// briefWrongClock returns the first fault of a burst, and when the other faults may begin. The cluster has time to recover
// before and after the fault, because it takes two healthy nodes to outvote a clock.
func (p planner) briefWrongClock() (steps []step, recovered time.Duration) {
	s := p.wrongClock()
	s.at, s.length, s.boots = p.setup.Failover, p.between(0.5, 3), false
	return []step{s}, s.at + s.length + p.setup.Failover
}

// breakClock shifts the clock of a node. The checker sends it no requests meanwhile.
func (r *run) breakClock(s step) {
	n := r.cluster.Node(s.nodes[0])
	shift := func(by time.Duration) {
		r.must(os.WriteFile(r.file(clockFile+n.NodeName), fmt.Append(nil, int64(by/time.Second)), 0o600))
	}
	r.during(s, func() func() {
		r.setHalted(n, true)
		if s.boots {
			r.during(step{fault: judge.Kill, nodes: s.nodes}, func() func() { n.Kill(); return func() { r.start(n) } })
		}
		shift(s.shift)
		return func() { shift(0); r.setHalted(n, false) }
	})
}
