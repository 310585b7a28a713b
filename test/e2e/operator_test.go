package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// hasLines returns the condition that a file has exactly these lines, in any order.
func hasLines(file string, want ...string) func() error {
	return func() error {
		text, _ := os.ReadFile(file)
		got := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		return testcluster.Expect("lines", strings.Join(slices.Sorted(slices.Values(got)), "\n"), strings.Join(slices.Sorted(slices.Values(want)), "\n"))
	}
}

// The commands that an operator uses on a bad night say what they did, and what they left undone.
func TestCommandsSayWhatTheyDid(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"solo"}, Durable: true})
	n, out := c.Nodes[0], filepath.Join(t.TempDir(), "out")
	n.Alone = true
	n.WriteConfig()
	n.WriteFile("jobs.yaml", fmt.Sprintf(`
jobs:
  - {name: prepare, schedule: "0 6 1 * * 2020", command: "true"}
  - {name: checked, after: prepare, approval: true}
  - {name: send, after: checked, command: "true"}
  - {name: daily, schedule: "0 0,23 * * * 2020", timezone: Asia/Tokyo, command: %[1]q, parameters: [{name: MODE, default: full}]}
  - {name: many*, schedule: "0 0 * * * 2020", command: "true"}
  - {name: deploy, schedule: manual, command: %[1]q, parameters: [{name: MODE, pattern: "[a-z]+"}]}
  - {name: noisy, after: deploy, command: "echo note >&2", captureStdout: false, failsWhen: {producesStderr: true}}
  - {name: backup-db, schedule: manual, command: "exec sleep 60", executionTimeout: 0.1}
`, `echo "$YACRON2_JOB_NAME $MODE" >> `+out))
	c.Start()
	n.AwaitAPI()

	// The round that is shown is not the only one that waits.
	const older, newer = "2020-01-01", "2020-02-01"
	for _, day := range []string{newer, older} {
		mustPrint(t, n, "Started prepare", "job", "run", "prepare", "-at", day+"T06:00:00Z", "-again")
		testcluster.Eventually(t, "the round", prints(n, "yacron2 chain approve checked -at "+day, "chain", "show", "prepare"))
	}
	mustPrint(t, n, "Approved checked in the round of "+older+" 06:00:00Z. hint: still waiting: 1 round", "chain", "approve", "checked")

	// 00:00 in Tokyo is on the day before in UTC.
	mustPrint(t, n, "4 firings of daily, from 2020-01-31 15:00:00Z to 2020-02-02 14:00:00Z", "job", "run", "daily", "-from", "2020-02-01", "-to", "2020-02-02", "-again", "-set", "MODE=quick")
	mustPrint(t, n, "-from is after -to", "job", "run", "daily", "-from", "2020-02-02", "-to", "2020-02-01")

	// The route of the latest runs has only 50.
	mustPrint(t, n, "[60/60]", "job", "run", "many*", "-from", "2020-02-01", "-to", "2020-03-31", "-again")
	testcluster.Eventually(t, "the older runs", func() error {
		text, _, _ := n.Command("job", "history", "many*", "-n=55", "-format=json")
		var history api.Runs
		if err := json.Unmarshal([]byte(text), &history); err != nil || len(history.Runs) != 55 {
			return fmt.Errorf("%d runs, %w", len(history.Runs), err)
		}
		return testcluster.Expect("the oldest", history.Runs[0].Firing.Format(time.DateOnly), "2020-02-06")
	})

	mustPrint(t, n, "only on request", "job", "show", "deploy")
	mustPrint(t, n, "MODE must match", "chain", "run", "deploy", "-set", "MODE=1")
	mustPrint(t, n, "prepare has no parameters", "chain", "run", "prepare", "-set", "MODE=a")
	mustPrint(t, n, "Started deploy", "chain", "run", "deploy", "-set", "MODE=blue")
	const stderr = "exited with code 0, but wrote to standard error; set failsWhen.producesStderr: false"
	testcluster.Eventually(t, "the step", prints(n, stderr, "chain", "show", "deploy"))
	testcluster.Eventually(t, "the values", hasLines(out, "daily quick", "daily quick", "daily quick", "daily quick", "deploy blue"))
	mustPrint(t, n, "is not stored", "job", "logs", "noisy")

	mustPrint(t, n, "error: failure: timed out after 100 ms", "job", "run", "backup-db", "-wait")
	if why, _, _ := n.Command("why", "backup-db"); !strings.HasSuffix(strings.SplitN(why, "\n", 2)[0], ": timed out after 100 ms") {
		t.Errorf("the first line does not answer:\n%s", why)
	}

	mustPrint(t, n, "Paused", "job", "pause", "-match", "backup-*")
	mustPrint(t, n, "Paused", "job", "pause", "daily")
	mustPrint(t, n, "except 2 jobs still affected by other pauses", "job", "resume", "-all")
	mustPrint(t, n, "yacron2 resume -match 'backup-*'", "job", "resume", "-all")
	mustPrint(t, n, "Resumed the jobs that match", "job", "resume", "-match", "backup-*")
	mustPrint(t, n, "Resumed daily", "job", "resume", "-cluster", "daily")
	mustPrint(t, n, "Resumed all jobs", "job", "resume", "-all")
}
