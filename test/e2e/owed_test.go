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

	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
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
	testcluster.Eventually(t, "each firing of run-all", func() error { return c.Entries().Of("run-all").Each(from, last, 1, nil) })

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

	fill := []string{"job", "run", "skip", "-from", down.Format(time.RFC3339), "-to", last.Format(time.RFC3339)}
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
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "later", Schedule: manualOnly, Command: "true"}}
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	at := testcluster.NextSecond().Add(2 * time.Second).UTC()
	flaky := testcluster.Job{Name: "flaky", Schedule: at.Format("5 4 15 2 1 * 2006"), Policy: "Leader", Command: c.Journal.Write() + "; exit 1",
		More: "timezone: UTC\nonFailure:\n  retry: {maximumRetries: 2, initialDelay: 3, maximumDelay: 3, backoffMultiplier: 1}\n"}
	for _, n := range c.Nodes {
		n.WriteJobs(flaky)
		if _, err := n.Client.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	attempt := func(number int, known ...*testcluster.Node) {
		t.Helper()
		testcluster.Eventually(t, fmt.Sprintf("attempt %d", number), func() error {
			if n := len(c.Entries()); n < number {
				return fmt.Errorf("%d so far", n)
			}
			for _, n := range known {
				if runs, err := n.Client.AllNodes().Runs(t.Context(), "flaky"); err != nil || len(runs.Runs) < number {
					return errors.Join(err, fmt.Errorf("%s knows %d", n.NodeName, len(runs.Runs)))
				}
			}
			return nil
		})
	}
	attempt(1, c.Nodes...)
	c.Nodes[0].Kill()
	attempt(2, c.Nodes[1:]...)
	for _, n := range c.Nodes[1:] {
		n.Stop()
	}
	c.Start()
	attempt(3)
	for i, e := range c.Entries() {
		if e.Attempt != i+1 || !e.Firing.Equal(at) {
			t.Errorf("attempt %d: %+v", i+1, e)
		}
	}
	if e := c.Entries(); e[0].Node != "yacron-a" || e[1].Node != "yacron-b" {
		t.Errorf("the first two attempts ran on %s and %s", e[0].Node, e[1].Node)
	}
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
