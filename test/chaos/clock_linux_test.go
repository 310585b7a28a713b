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
	"github.com/yacron2/yacron2/test/testutil"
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

// wrongClock returns a fault that begins when the cluster has recovered from the earlier ones, because it takes two
// healthy nodes to outvote a clock. The first one always sets the leader's clock ahead.
func (p planner) wrongClock(earlier []step) step {
	const day = 24 * time.Hour
	shifts := []time.Duration{5 * time.Minute, day, 400 * day, -5 * time.Minute, -day, -50 * 365 * day}
	s := step{fault: judge.WrongClock, nodes: p.shuffled()[:1], atLeader: true, shift: shifts[p.IntN(3)]}
	s.length = p.setup.Failover + p.between(4, 15)
	if len(earlier) > 0 {
		s.atLeader, s.shift, s.boots = p.IntN(3) > 0, shifts[p.IntN(len(shifts))], p.IntN(3) == 0
		if !s.boots && p.IntN(2) == 0 {
			s.length = p.between(0.5, 3)
		}
	}
	for _, other := range earlier {
		end := other.at + other.length
		if other.fault == judge.Reload {
			end = other.at + other.length*time.Duration(len(other.nodes))
		}
		s.at = max(s.at, end)
	}
	s.at += p.setup.Failover + p.between(0, 2)
	return s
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
