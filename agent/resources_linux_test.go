package agent

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMemoryLimitInTheHistory(t *testing.T) {
	want := "out of memory: the kernel killed a process (memoryLimit is 16 MiB)"
	limited := run.CheckLimits(cgroup.Limits{Memory: 16 << 20}) == nil
	if !limited {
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
	why, err := a.client.Why(t.Context(), "large", time.Time{})
	testutil.Must(t, err)
	if got := why.Runs[0].OutOfMemory; got != limited {
		t.Errorf("out_of_memory is %t, want %t", got, limited)
	}
}
