package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// prints returns the condition that a command's output contains a text, ignoring column widths.
func prints(n *testcluster.Node, text string, args ...string) func() error {
	return func() error {
		out, hint, _ := n.Command(args...)
		if !strings.Contains(strings.Join(strings.Fields(out+hint), " "), text) {
			return fmt.Errorf("%v does not print %q:\n%s%s", args, text, out, hint)
		}
		return nil
	}
}

func mustPrint(t *testing.T, n *testcluster.Node, text string, args ...string) {
	t.Helper()
	if err := prints(n, text, args...)(); err != nil {
		t.Fatal(err)
	}
}

// untilGone returns a file, and a shell command that waits until it is removed.
func untilGone(t *testing.T) (file, command string) {
	file = filepath.Join(t.TempDir(), "hold")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return file, "while test -e " + file + "; do sleep 0.1; done"
}

// awaitVotes waits until the nodes of a new cluster vote on a round that starts now.
func awaitVotes(c *testcluster.Cluster, leader string) {
	c.AwaitAgreement(leader)
	testcluster.SleepUntil(time.Now().Add(fence + time.Second))
}

// The node of a step is killed and removed from the peers. Then the step is retried, the last step is removed
// by a reload and still runs after an approval, and the round is repeated.
func TestOperatorRecoversARound(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true, Names: []string{"yacron-a", "yacron-b", "yacron-c", "yacron-d"},
		Web: "tokens: [{name: anna, scope: approve, value: may-approve}, {name: ops, scope: operate, value: may-operate}]\nanonymousScopes: [view]"})
	hold, wait := untilGone(t)
	alarms, failures := filepath.Join(t.TempDir(), "alarms"), filepath.Join(t.TempDir(), "failures")
	dag := fmt.Sprintf(`
dags:
  - name: etl
    sla: {maxChainRuntimeSeconds: 1}
    onLate: {report: {shell: {command: %q}}}
    tasks:
      - {id: dump, command: %q}
      - {id: check, dependsOn: [dump], retries: 1, command: %q, onFailure: {report: {shell: {command: %q}}}}
      - {id: ask, dependsOn: [check], type: approval}
`, `echo "$YACRON2_SLA_CHECK $YACRON2_FAIL_REASON" >> `+alarms, c.Journal.Write(), c.Journal.Write()+"; "+wait, `echo "$YACRON2_FAIL_REASON" >> `+failures)
	for _, n := range c.Nodes {
		n.WriteFile("jobs.yaml", dag+fmt.Sprintf("      - {id: send, dependsOn: [ask], command: %q}\n", c.Journal.Write()))
	}
	c.Start()
	awaitVotes(c, "yacron-a")
	gone, asked := c.Nodes[0], c.Nodes[2]
	post := func(path, token, body string, want int) string {
		t.Helper()
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, asked.API()+path, strings.NewReader(body))
		request.Header.Set("Authorization", "Bearer "+token)
		request.Close = true
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err, "reading the response of %s", path)
		require.Equal(t, want, answer.StatusCode, "status of %s: %s", path, text)
		return string(text)
	}
	shows := func(text string) {
		t.Helper()
		for _, n := range c.Running() {
			testcluster.EventuallyWithin(t, 2*time.Minute, text, prints(n, text, "chain", "show", "etl"))
		}
	}
	post("/dags/etl/trigger", "may-approve", "", http.StatusForbidden)
	testcluster.Eventually(t, "the leader's store", func() error {
		answer := post("/dags/etl/trigger", "may-operate", "", http.StatusOK)
		return testcluster.Expect(answer, needsStore.MatchString(answer), false)
	})
	shows("└─ etl.check running yacron-a")
	testcluster.Eventually(t, "the first attempt", c.Journal.RanOn("etl.check", "yacron-a", time.Time{}))
	gone.Kill()
	shows("etl.check unknown yacron-a")
	if err := os.Remove(hold); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Running() {
		n.Peers = slices.DeleteFunc(n.Peers, func(host string) bool { return host == gone.PeerAddress() })
		n.WriteConfig()
		n.WriteFile("jobs.yaml", dag)
		n.Reload()
	}
	shows("etl.check succeeded")
	testcluster.Eventually(t, "the alarm", func() error {
		text, _ := os.ReadFile(alarms)
		return testcluster.Expect(string(text), strings.HasPrefix(string(text), "maxChainRuntime the chain started at "), true)
	})
	// The record of a step can arrive before its end is stored, and a decision needs that.
	testcluster.Eventually(t, "the open approval", prints(asked, "waiting for approval in 1 round", "job", "list"))
	round := c.Entries()[0].Firing
	post("/dags/etl/runs/"+round.Format(time.RFC3339)+"/tasks/ask/decision", "may-approve", `{"decision": "approve"}`, http.StatusOK)
	shows("approved by anna")
	ran := func(want string) {
		t.Helper()
		testcluster.Eventually(t, "the runs", func() error {
			var runs []string
			for _, e := range c.Entries().Between(round, round) {
				runs = append(runs, fmt.Sprint(e.Job, "/", e.Attempt))
			}
			return testcluster.Expect("runs", strings.Join(runs, " "), want)
		})
	}
	ran("etl.dump/1 etl.check/1 etl.check/2 etl.send/1")
	if out := mustSucceed(t, asked, "chain", "retry", "etl", "-from", "dump", "-token", "may-operate"); !strings.Contains(out, "Started etl.dump on") {
		t.Fatalf("chain retry prints %q", out)
	}
	shows("it waits for an approval")
	ran("etl.dump/1 etl.check/1 etl.check/2 etl.send/1 etl.dump/1 etl.check/1")
	testcluster.Eventually(t, "one report of the lost run", func() error {
		text, _ := os.ReadFile(failures)
		return testcluster.Expect("reports", string(text), "its node does not answer, so the job may still be running there\n")
	})
}
