package e2e

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// While nodes are killed and restarted, each round of a chain runs its jobs once and in order. It
// stops only where a run was lost with its node.
func TestChain(t *testing.T) {
	testutil.Long(t, "TestOperatorRecoversARound runs a chain with fewer restarts")
	t.Parallel()
	const rounds = 12
	const every = 2 * time.Second
	names := []string{"dump", "check", "upload"}
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) (jobs []testcluster.Job) {
		jobs = append(jobs, testcluster.Job{Name: names[0], Schedule: "*/2 * * * * * *", Policy: "Leader", Command: j.Write(), More: "onMissed: run-all\nstartingDeadline: 5\n"})
		for i, name := range names[1:] {
			jobs = append(jobs, testcluster.Job{Name: name, Policy: "Leader", Command: j.Write(), After: names[i], More: "startingDeadline: 5\n"})
		}
		return jobs
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	testcluster.Eventually(t, "a first round", c.Journal.RanOn("upload", "yacron-a", testcluster.NextSecond()))
	from := time.Now().Truncate(every).Add(every)
	for i := range rounds {
		testcluster.Eventually(t, "the next round", func() error {
			if last := c.Entries().Of("dump"); !last[len(last)-1].Firing.After(from.Add(time.Duration(i) * every)) {
				return fmt.Errorf("the newest is %+v", last[len(last)-1])
			}
			return nil
		})
		// The third node stays up, because a killed node can lose its last 0.1 seconds of records.
		n := c.Nodes[rand.IntN(2)]
		n.Kill()
		n.Start()
	}
	c.AwaitAgreement("yacron-a")
	to := time.Now().Truncate(every)
	lost := map[string]bool{}
	// A firing granted to a node that died before starting it is recorded only at its deadline.
	testcluster.EventuallyWithin(t, 3*time.Minute, "the end of all rounds", func() error {
		for _, job := range names {
			runs, err := c.Nodes[2].Client.AllNodes().Runs(t.Context(), job)
			if err != nil {
				return err
			}
			for _, r := range runs.Runs {
				if r.Outcome != "success" {
					lost[r.Firing.UTC().String()] = true
				}
			}
			for _, m := range runs.Missed {
				for back := range max(m.Count, 1) { // several firings can share a record
					lost[m.Firing.Add(-time.Duration(back)*every).UTC().String()] = true
				}
			}
		}
		for at, n := range c.Entries().Of("upload").Times(from, to, every) {
			if n == 0 && !lost[at.UTC().String()] {
				return fmt.Errorf("the round of %s has not finished", at.Format(time.TimeOnly))
			}
		}
		return nil
	})
	if twice := c.Entries().Duplicates(); len(twice) > 0 {
		t.Errorf("ran twice: %+v", twice)
	}
	began := map[time.Time]int{}
	for _, e := range c.Entries() {
		if want := names[began[e.Firing]]; e.Job != want {
			t.Errorf("%s of %s ran where %s was due", e.Job, e.Firing.Format(time.TimeOnly), want)
			break
		}
		began[e.Firing]++
	}
	if out, hint, code := c.Nodes[2].Command("chain", "show", "check"); code != 0 {
		t.Errorf("chain show: exit status %d\n%s%s", code, out, hint)
	}
}
