package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Each round of a manual chain is announced once, although the leader changes and all nodes restart.
func TestWaitingRoundsAreAnnouncedOnce(t *testing.T) {
	testutil.Long(t, "agents report nothing in their first 10 s")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true, Web: "externalUrl: https://cron.example.com"})
	told := filepath.Join(t.TempDir(), "told")
	for _, n := range c.Nodes {
		n.WriteFile("jobs.yaml", fmt.Sprintf(`
jobs:
  - {name: prepare, schedule: manual, command: "true"}
  - {name: ask, after: prepare, approval: true, onApproval: {report: {shell: {command: %q}}}}
`, `echo "$YACRON2_HOOK $YACRON2_FAILED $YACRON2_FIRING $YACRON2_URL" >> `+told))
	}
	messages := func(line string) int {
		text, _ := os.ReadFile(told)
		return strings.Count(string(text), line+"\n")
	}
	announce := func() (line string) {
		t.Helper()
		var start api.Start
		testcluster.Eventually(t, "the leader's store", func() (err error) {
			start, err = c.Node("yacron-c").Client.StartChain(t.Context(), "prepare")
			require.NoError(t, err, "starting the chain")
			require.False(t, start.Firing.IsZero(), "the start should name its firing: %+v", start)
			return testcluster.Expect(start.Reason, needsStore.MatchString(start.Reason), false)
		})
		at := start.Firing.UTC().Format(time.RFC3339)
		line = "onApproval 0 " + at + " https://cron.example.com/#chain/ask/" + strings.ReplaceAll(at, ":", "%3A")
		testcluster.Eventually(t, "the announcement", func() error { return testcluster.Expect(line, messages(line) > 0, true) })
		return line
	}
	// A node that stops right after a message may not have told the others, so the newest one can be repeated.
	// Each leader therefore announces a second round, which takes it another check.
	var once []string
	lead := func(leader string) {
		t.Helper()
		awaitVotes(c, leader)
		once = append(once, announce())
		announce()
	}
	c.Start()
	lead("yacron-a")
	c.Node("yacron-a").Kill()
	lead("yacron-b")
	for _, n := range c.Running() {
		n.Stop()
	}
	c.Start()
	lead("yacron-a")
	testcluster.Eventually(t, "all rounds", prints(c.Node("yacron-b"), "waiting for approval in 6 rounds", "job", "list"))
	for _, line := range once {
		if n := messages(line); n != 1 {
			t.Errorf("sent %d times: %s", n, line)
		}
	}
}
