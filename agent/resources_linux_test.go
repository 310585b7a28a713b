package agent

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestMemoryLimitInTheHistory(t *testing.T) {
	want := "out of memory: the kernel killed a process (memoryLimit is 16 MiB)"
	if run.CheckLimits(cgroup.Limits{Memory: 16 << 20}) != nil {
		want = "a resource limit was not set"
	}
	a := startAgent(t, `
jobs:
  - {name: large, schedule: "@reboot", memoryLimit: 16M, command: [dd, if=/dev/zero, of=/dev/null, bs=64M, count=1]}
`, "")
	testutil.Await(t, "a run has the note "+want, func() bool {
		why, err := a.client.Why(t.Context(), "large", time.Time{})
		return err == nil && len(why.Runs) > 0 && slices.ContainsFunc(why.Runs[0].Notes, func(note string) bool { return strings.HasPrefix(note, want) })
	})
}
