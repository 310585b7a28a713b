package cgroup

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestLocate(t *testing.T) {
	const (
		v2     = "30 23 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw\n"
		hybrid = "31 23 0:27 / /c/unified rw - cgroup2 cgroup2 rw\n32 23 0:28 / /c/cpuset rw - cgroup cgroup rw,cpuset\n" +
			"33 23 0:29 /docker/1 /c/cpu rw - cgroup cgroup rw,cpu,cpuacct\n"
	)
	for _, c := range []struct {
		cgroups, mounts, dir string
		v2                   bool
	}{
		{"0::/\n", v2, "/sys/fs/cgroup", true},
		{"0::/a.service/yacron2-agent\n", v2, "/sys/fs/cgroup/a.service", true},
		{"0::/a.service/.control\n", v2, "/sys/fs/cgroup/a.service", true},
		{"0::/../other\n", v2, "", true},
		{"3:cpuset:/\n2:cpu,cpuacct:/docker/1/a\n0::/b\n", hybrid, "/c/cpu/a", false},
		{"2:cpu,cpuacct:/docker/12\n", hybrid, "", false},
		{"", hybrid, "", false},
	} {
		if p := locate(cpu, c.cgroups, c.mounts); p.dir != c.dir || p.v2 != c.v2 {
			t.Errorf("%q: got %+v", c.cgroups, p)
		}
	}
}

// TestSweep checks that a cgroup stays while it is in use, and is removed after its agent has
// crashed. Without cgroups, Create must return the error that Check predicts.
func TestSweep(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	limits := Limits{Memory: 64 << 20}
	g, err := Create(ID{PID: cmd.Process.Pid}, limits)
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if predicted := Check(limits); (err == nil) != (predicted == nil) {
		t.Fatalf("Create: %v, Check: %v", err, predicted)
	} else if err != nil {
		t.Logf("no cgroups: %v", err)
		return
	}
	survives := func() bool {
		sweep()
		_, err := os.Stat(g.dirs[0].Name())
		return err == nil
	}
	if !survives() {
		t.Fatal("an open cgroup was removed")
	}
	g.dirs[0].Close()
	testutil.Await(t, "removal of the abandoned cgroup", func() bool { return !survives() })
}

func TestMemoryKills(t *testing.T) {
	for name, c := range map[string]struct {
		counters           string
		killed, belowLimit bool
	}{
		"no memory controller":    {"", false, false},
		"no kill":                 {"low 0\nhigh 0\nmax 7\noom 0\noom_kill 0\noom_group_kill 0\n", false, false},
		"own limit":               {"low 0\nhigh 0\nmax 35\noom 1\noom_kill 1\noom_group_kill 0\n", true, false},
		"machine":                 {"low 0\nhigh 0\nmax 7\noom 0\noom_kill 1\noom_group_kill 0\n", true, true},
		"version 1 without kills": {"oom_kill_disable 0\nunder_oom 0\noom_kill 0\n", false, false},
		"version 1 with a kill":   {"oom_kill_disable 0\nunder_oom 0\noom_kill 1\n", true, false},
	} {
		killed, belowLimit := memoryKills(c.counters)
		assert.Equal(t, c.killed, killed, "%s: killed", name)
		assert.Equal(t, c.belowLimit, belowLimit, "%s: below the limit", name)
	}
}

func TestWeight(t *testing.T) {
	for nice, want := range map[int]int{-20: 8674, -5: 305, 0: 100, 10: 11, 19: 1} {
		if got := (Limits{Nice: nice}).weight(normalWeight); got != want {
			t.Errorf("nice %d: weight %d, want %d", nice, got, want)
		}
	}
}

func TestRunsLeaveOnlyAnUnrestrictedService(t *testing.T) {
	const packaged = "MainPID=7\nDelegate=yes\nKillMode=process\nTasksMax=99\nMemoryMax=infinity\nCPUWeight=[not set]\nDevicePolicy=auto\nAllowedCPUs=\n"
	if tasksMax, ok := mayLeave(packaged, 7); !ok || tasksMax != "99" {
		t.Errorf("the packaged unit: %q, %v", tasksMax, ok)
	}
	for _, change := range []string{
		"MainPID=8", "Delegate=no", "KillMode=mixed", "MemoryMax=1073741824", "CPUWeight=20", "DevicePolicy=closed", "IPAddressDeny=0.0.0.0/0",
	} {
		if _, ok := mayLeave(packaged+change, 7); ok {
			t.Errorf("runs leave a service with %s", change)
		}
	}
}
