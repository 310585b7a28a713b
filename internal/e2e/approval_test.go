package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/testcluster"
	"github.com/yacron2/yacron2/internal/testutil"
)

// hasLines returns the condition that a file has exactly these lines, in any order.
func hasLines(file string, want ...string) func() error {
	return func() error {
		text, _ := os.ReadFile(file)
		got := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		return testcluster.Expect("lines", strings.Join(slices.Sorted(slices.Values(got)), "\n"), strings.Join(slices.Sorted(slices.Values(want)), "\n"))
	}
}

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
	var want []string
	// A later round is announced in the same pass as any repeated message about an earlier one, or after it.
	startRound := func(leader string) {
		t.Helper()
		awaitVotes(c, leader)
		start, err := c.Node("yacron-c").Client.StartChain(t.Context(), "prepare")
		if err != nil || start.Firing.IsZero() {
			t.Fatalf("%+v, %v", start, err)
		}
		at := start.Firing.UTC().Format(time.RFC3339)
		want = append(want, "onApproval 0 "+at+" https://cron.example.com/#chain/ask/"+strings.ReplaceAll(at, ":", "%3A"))
		testcluster.Eventually(t, "the announcement", hasLines(told, want...))
	}
	c.Start()
	startRound("yacron-a")
	c.Node("yacron-a").Stop()
	startRound("yacron-b")
	for _, n := range c.Running() {
		n.Stop()
	}
	c.Start()
	startRound("yacron-a")
	mustPrint(t, c.Node("yacron-b"), "waiting for approval in 3 rounds", "job", "list")
	c.Node("yacron-a").Stop() // it waits for its reports
	if err := hasLines(told, want...)(); err != nil {
		t.Error(err)
	}
}
