package run

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

var testLimits = cgroup.Limits{Memory: 16 << 20, CPU: 0.5}

func limited(script string) Spec {
	spec := shell(script)
	spec.Limits = testLimits
	return spec
}

// TestLimits uses the cgroups of this machine. Where there are none, it checks the fallback.
func TestLimits(t *testing.T) {
	if err := CheckLimits(testLimits); err != nil {
		t.Logf("no cgroups: %v", err)
		r := finish(t, Start(limited("exit 3")))
		assert.Equal(t, 3, r.ExitCode, "exit code")
		require.Len(t, r.Notes, 1, "notes")
		assert.Contains(t, r.Notes[0], "limit was not set", "note")
		return
	}
	t.Run("set from the start and removed at the end", testLimitsAreSet)
	t.Run("out of memory", func(t *testing.T) {
		const hog = "dd if=/dev/zero of=/dev/null bs=64M count=1"
		if r := finish(t, Start(limited("exec "+hog))); !r.OutOfMemory || r.ExitCode != -9 {
			t.Errorf("first process: %+v", r)
		}
		if r := finish(t, Start(limited(hog+"; true"))); !r.OutOfMemory || r.BelowMemoryLimit {
			t.Errorf("its child: %+v", r)
		}
	})
	t.Run("arguments, input and descriptors are unchanged", func(t *testing.T) {
		spec := limited(`cat; printf '[%s]' "$@"; test ! -e /proc/$$/fd/3`)
		spec.Argv, spec.Input = append(spec.Argv, "sh", "$(id) *", ""), "in"
		if r := finish(t, Start(spec)); r.ExitCode != 0 || strings.TrimSpace(r.Stdout.Text) != "in[$(id) *][]" {
			t.Errorf("got %+v", r)
		}
	})
}

func testLimitsAreSet(t *testing.T) {
	p := Start(limited("grep -c yacron2-run /proc/self/cgroup; exec sleep 1000"))
	defer p.Cancel()
	if awaitLines(t, p, 1)[0].Text == "0" {
		t.Error("the command began outside its cgroup")
	}
	dirs := cgroupDirs(p)
	if got := cgroupValues(dirs, "memory.max", "memory.limit_in_bytes", "cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"); got != "16777216 50000 100000" {
		t.Errorf("the kernel has the limits %q", got)
	}
	p.Cancel()
	if r := finish(t, p); r.OutOfMemory || len(r.Notes) > 0 {
		t.Errorf("got %+v", r)
	}
	for _, dir := range dirs {
		if _, err := os.Stat(dir); err == nil {
			t.Errorf("%s is left", dir)
		}
	}
}

// Sessions and cgroups hide the nice level of their processes, so they need it too.
func TestNiceAppliesToSessionAndCgroup(t *testing.T) {
	spec := limited("exec sleep 1000")
	spec.Nice = 10
	p := Start(spec)
	defer finish(t, p)
	defer p.Cancel()
	group, err := os.ReadFile(fmt.Sprintf("/proc/%d/autogroup", p.PID()))
	if err == nil && os.Geteuid() == 0 {
		assert.Regexp(t, ` nice 10\n$`, string(group), "autogroup of the session")
	}
	if CheckLimits(testLimits) == nil {
		weight := cgroupValues(cgroupDirs(p), "cpu.weight", "cpu.shares")
		assert.Contains(t, []string{"11", "110"}, weight, "CPU weight of the cgroup")
	}
}

// cgroupDirs returns the cgroups of a run.
func cgroupDirs(p *Process) (dirs []string) {
	id := p.Identity()
	_ = filepath.WalkDir("/sys/fs/cgroup", func(path string, _ fs.DirEntry, _ error) error {
		if filepath.Base(path) == fmt.Sprintf("yacron2-run-%d-%d", id.PID, id.After) {
			dirs = append(dirs, path)
		}
		return nil
	})
	return dirs
}

// cgroupValues returns the contents of those files that exist, on one line.
func cgroupValues(dirs []string, names ...string) string {
	var values []byte
	for _, name := range names {
		for _, dir := range dirs {
			text, _ := os.ReadFile(filepath.Join(dir, name))
			values = append(values, text...)
		}
	}
	return strings.Join(strings.Fields(string(values)), " ")
}
