package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// After all nodes were killed, each job follows its onMissed policy: run all firings, run the newest, or
// record a gap that can be filled manually.
func TestWholeClusterDown(t *testing.T) {
	testutil.Long(t, "a cluster runs for 15 s")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) (jobs []testcluster.Job) {
		for _, missed := range []string{"run-all", "run-once", "skip"} {
			jobs = append(jobs, testcluster.Job{Name: missed, Policy: "Leader", Command: j.Write(), More: "onMissed: " + missed + "\n"})
		}
		return jobs
	}})
	for _, n := range c.Nodes {
		n.WriteFile("deadline.yaml", "startingDeadline: 3\n")
	}
	c.Start()
	c.AwaitAgreement("yacron-a")
	// New nodes grant nothing that was due in their first two seconds.
	testcluster.Eventually(t, "a first firing", c.Journal.RanOn("skip", "yacron-a", testcluster.NextSecond()))
	from := testcluster.NextSecond()
	testcluster.Eventually(t, "firings before the outage", c.Journal.RanOn("skip", "yacron-a", from.Add(2*time.Second)))
	c.Kill()
	down := testcluster.NextSecond()
	testcluster.SleepUntil(down.Add(6500 * time.Millisecond)) // four firings pass their deadline without an agent
	last := down.Add(3 * time.Second)
	c.Start()
	testcluster.Eventually(t, "firings after the outage", c.Journal.RanOn("skip", "yacron-a", testcluster.NextSecond()))
	testcluster.Eventually(t, "each firing of run-all", func() error {
		runs, err := c.Nodes[0].Client.AllNodes().Runs(t.Context(), "run-all")
		lost := map[time.Time]int{} // the kill can come between a grant and its start
		for _, r := range runs.Runs {
			if r.Outcome == api.OutcomeLost && r.Firing.Before(down) {
				lost[r.Firing.UTC()] = 1
			}
		}
		return errors.Join(err, c.Entries().Of("run-all").Each(from, last, 1, lost))
	})

	made := c.Entries().Of("run-all").Between(down, last)
	if !slices.IsSortedFunc(made, func(a, b testcluster.Entry) int { return a.Firing.Compare(b.Firing) }) {
		t.Errorf("owed firings ran out of order: %v", made)
	}
	if made := c.Entries().Of("run-once").Between(down, last); len(made) > 1 {
		t.Errorf("run-once made up with %v", made)
	}
	if made := c.Entries().Of("skip").Between(down, last); len(made) > 0 {
		t.Errorf("skip made up with %v", made)
	}
	if twice := c.Entries().Duplicates(); len(twice) > 0 {
		t.Errorf("ran twice: %v", twice)
	}
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "the record of the outage on "+n.NodeName, func() error {
			runs, err := n.Client.AllNodes().Runs(t.Context(), "skip")
			if err != nil {
				return err
			}
			for _, m := range runs.Missed {
				if m.Code == "down" && m.Count >= 4 && !m.First.After(down) && !m.Firing.Before(last) {
					return nil
				}
			}
			return fmt.Errorf("missed: %+v", runs.Missed)
		})
	}

	fill := []string{"run", "skip", "-node", c.Nodes[1].NodeName, "-from", down.Format(time.RFC3339), "-to", last.Format(time.RFC3339)}
	if out, hint, code := c.Nodes[1].Command(fill...); code != 0 {
		t.Errorf("%v: exit status %d\n%s%s", fill, code, out, hint)
	}
	if err := c.Entries().Of("skip").Each(down, last, 1, nil); err != nil {
		t.Errorf("after the gap was filled: %v", err)
	}
	if out, hint, code := c.Nodes[2].Command(fill...); code != 0 || c.Entries().Of("skip").Each(down, last, 1, nil) != nil {
		t.Errorf("the gap was filled again: exit status %d\n%s%s", code, out, hint)
	}
}

// Attempt numbers continue on another node after a kill, and after a restart of all nodes.
func TestRetriesOutliveTheirNode(t *testing.T) {
	testutil.Long(t, "it waits for three attempts")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true})
	a, b := c.Nodes[0], c.Nodes[1]
	c.Start()
	awaitVotes(c, a.NodeName)
	// A pause holds each retry back. A newer firing would end the retries, so the job fires only once. It catches up if the
	// nodes do not agree in time.
	hold, wait := untilGone(t)
	soon := time.Now().UTC().Add(4 * time.Second).Format("5 4 15 * * * *")
	for _, n := range c.Nodes {
		n.WriteJobs(testcluster.Job{Name: "flaky", Policy: "Leader", Schedule: soon, Command: c.Journal.Write() + "; " + wait + "; exit 1",
			More: "concurrencyPolicy: Forbid\nonMissed: run-once\nonFailure:\n  retry: {maximumRetries: 2, initialDelay: 0, maximumDelay: 1, backoffMultiplier: 1}\n"})
		if _, err := n.Client.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	attempt := func(number int, owner *testcluster.Node) {
		t.Helper()
		c.AwaitAgreement(owner.NodeName)
		write(t, hold, "", 0o600)
		if number > 1 {
			mustSucceed(t, b, "job", "resume", "-all")
		}
		testutil.Await(t, fmt.Sprint("attempt ", number), func() bool { return len(c.Entries()) >= number })
		ran := c.Entries()
		require.Len(t, ran, number, "attempts")
		last := ran[number-1]
		require.Equal(t, number, last.Attempt, "number of the last attempt")
		require.Equal(t, owner.NodeName, last.Node, "node of attempt %d", number)
		require.WithinDuration(t, ran[0].Firing, last.Firing, 0, "firing of attempt %d", number)
	}
	fail := func(owner *testcluster.Node) {
		t.Helper()
		mustSucceed(t, owner, "job", "pause", "-all")
		remove(t, hold)
		for _, n := range c.Running() {
			testcluster.Eventually(t, "the pending retry on "+n.NodeName, func() error {
				d, err := n.Client.Definitions(t.Context())
				if err != nil {
					return err
				}
				return testcluster.Expect("retries", d.Jobs[0].Retries, 1)
			})
		}
	}
	attempt(1, a)
	fail(a)
	a.Kill()
	attempt(2, b)
	fail(b)
	stopAll(c.Running()...)
	c.Start()
	attempt(3, a)
	remove(t, hold)
}

// A report that could not be delivered before the agent was stopped is sent by the next one, under the same ID.
func TestReportsOutliveTheirAgent(t *testing.T) {
	t.Parallel()
	var (
		mu   sync.Mutex
		ids  []string
		open bool
	)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		ids = append(ids, r.Header.Get("Idempotency-Key"))
		if !open {
			w.Header().Set("Retry-After", "300") // the agent must not give up before it is killed
			http.Error(w, "maintenance", http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(receiver.Close)
	a := newAlone(t, testcluster.Options{Durable: true}, testcluster.Job{Name: "fails", Schedule: manualOnly, Command: "exit 3",
		More: "onFailure:\n  report:\n    webhook: {url: {value: \"" + receiver.URL + "\"}}\n"})
	a.begin()
	a.run("fails")
	sent := func() (seen []string) {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(ids)
	}
	testcluster.Eventually(t, "a first try", func() error {
		if len(sent()) == 0 {
			return errors.New("none")
		}
		return nil
	})
	awaitStored(t, a.Node, "fails")
	a.Kill()
	mu.Lock()
	open = true
	before := len(ids)
	mu.Unlock()
	a.restart()
	testcluster.Eventually(t, "the report", func() error {
		if len(sent()) == before {
			return errors.New("it was not sent again")
		}
		return nil
	})
	if got := sent(); len(got[0]) != 32 || len(slices.Compact(got)) != 1 {
		t.Errorf("the tries had the IDs %s", strings.Join(got, ", "))
	}
}
