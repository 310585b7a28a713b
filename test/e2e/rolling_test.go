package e2e

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// everyThree is the period of the jobs that reported returns.
const everyThree = 3 * time.Second

// reported returns a Leader and a PreferLeader job, whose missed firings are reported into the
// file that missedReports reads.
func reported(j testcluster.Journal) (jobs []testcluster.Job) {
	for name, policy := range map[string]string{leaderJob: "Leader", preferJob: "PreferLeader"} {
		jobs = append(jobs, testcluster.Job{Name: name, Policy: policy, Schedule: "*/3 * * * * * *", Command: j.Write(), More: fmt.Sprintf(
			"onMiss:\n  report:\n    shell:\n      command: echo \"$YACRON2_JOB_NAME $YACRON2_FIRING\" >> %s.missed\n", j)})
	}
	return jobs
}

// missedReports returns how often each missed firing was reported.
func missedReports(t *testing.T, j testcluster.Journal) map[string]int {
	t.Helper()
	data, err := os.ReadFile(string(j) + ".missed")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("cannot read the reports of missed firings: %v", err)
	}
	times := map[string]int{}
	for line := range strings.Lines(string(data)) {
		times[strings.TrimSpace(line)]++
	}
	return times
}

// exception allows each firing of a job in a period to be missed, or to run up to most times.
type exception struct {
	job      string
	from, to time.Time
	most     int
}

// mustRunOnce waits for the next firing. It fails the test unless each firing since from ran once and
// is not recorded as missed on any node.
func mustRunOnce(t *testing.T, c *testcluster.Cluster, from time.Time, exceptions ...exception) {
	t.Helper()
	allowed := func(job string, at time.Time, times int) bool {
		return times == 1 || slices.ContainsFunc(exceptions, func(e exception) bool {
			return e.job == job && !at.Before(e.from) && !at.After(e.to) && times <= e.most
		})
	}
	from = from.Truncate(everyThree).Add(everyThree)
	to := time.Now().Truncate(everyThree).Add(everyThree)
	for _, job := range []string{leaderJob, preferJob} {
		testcluster.Eventually(t, "each firing of "+job, func() error {
			entries, err := c.Journal.Read()
			if err != nil {
				return err
			}
			for at, times := range entries.Of(job).Times(from, to, everyThree) {
				if !allowed(job, at, times) {
					err = errors.Join(err, fmt.Errorf("%s ran %d times", at.Format(time.TimeOnly), times))
				}
			}
			return err
		})
		for _, n := range c.Running() {
			runs, err := n.Client.AllNodes().Runs(context.Background(), job)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range runs.Missed {
				if !m.Firing.Before(from) && !allowed(job, m.Firing.Time, 0) {
					t.Errorf("%s has on record that %s was missed, which ran: %+v", n.NodeName, job, m)
				}
			}
		}
	}
}

// mustNotReport fails the test if a firing after an instant was reported as missed.
func mustNotReport(t *testing.T, c *testcluster.Cluster, from time.Time) {
	t.Helper()
	for firing, times := range missedReports(t, c.Journal) {
		_, at, _ := strings.Cut(firing, " ")
		if instant, err := time.Parse(time.RFC3339, at); err == nil && instant.Before(from) {
			continue
		}
		t.Errorf("the report that %s was missed was sent %d times", firing, times)
	}
}

// A rolling restart that does not wait for the nodes loses no firing and repeats none.
func TestRollingRestarts(t *testing.T) {
	t.Parallel()
	const rounds = 4
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: reported})
	c.Start()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	from := time.Now()
	for range rounds {
		for _, n := range c.Nodes {
			n.Stop()
			n.Start()
			n.AwaitAPI()
		}
	}
	c.AwaitAgreement("yacron-a")
	mustRunOnce(t, c, from)
	mustNotReport(t, c, from)
}

// awaitPhase waits until the time since the last firing is in a range.
func awaitPhase(t *testing.T, from, to time.Duration) {
	t.Helper()
	testcluster.Eventually(t, "the time between two firings", func() error {
		if age := time.Since(time.Now().Truncate(everyThree)); age < from || age >= to {
			return fmt.Errorf("%v since the last one", age)
		}
		return nil
	})
}

// A PreferLeader job runs once per firing when its owner is stopped or killed, and when the owner
// returns.
func TestOwnerRestarts(t *testing.T) {
	testutil.Long(t, "two clusters run for 15 s")
	t.Parallel()
	for name, end := range map[string]func(*testcluster.Node){"stopped": (*testcluster.Node).Stop, "killed": (*testcluster.Node).Kill} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: reported})
			owner := c.Nodes[0]
			c.Start()
			c.AwaitAgreement(owner.NodeName)
			awaitLeaderRun(t, c)
			from := time.Now()
			testcluster.Eventually(t, "a firing on the owner", c.Journal.RanOn(preferJob, owner.NodeName, from))
			awaitPhase(t, time.Second, 2*time.Second)
			newest := time.Now().Truncate(everyThree)
			testcluster.Eventually(t, "the newest firing", testcluster.All(
				c.Journal.RanOn(leaderJob, owner.NodeName, newest), c.Journal.RanOn(preferJob, owner.NodeName, newest)))
			end(owner)
			next, ended := newest.Add(everyThree), time.Now() // if that took long, it may have a grant that it did not use
			testcluster.Eventually(t, "a firing on the next node", c.Journal.RanOn(preferJob, "yacron-b", from))
			owner.Start()
			c.AwaitAgreement(owner.NodeName)
			testcluster.Eventually(t, "a firing on the owner", c.Journal.RanOn(preferJob, owner.NodeName, time.Now()))
			mustRunOnce(t, c, from, exception{leaderJob, next, ended, 1}, exception{preferJob, next, ended, 1})
			if ended.After(next) {
				from = ended
			}
			mustNotReport(t, c, from)
		})
	}
}

// Nodes without a data directory that start together miss the first firings. They report each one
// once.
func TestStartTogether(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: reported})
	testcluster.Binary(t) // build first, so that the start is not delayed
	awaitPhase(t, 2*time.Second, everyThree)
	c.Start()
	for _, n := range c.Nodes {
		n.AwaitAPI()
	}
	began := time.Now()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	testcluster.Eventually(t, "a report of each missed firing, and of no other", func() error {
		missed := missedReports(t, c.Journal)
		for at, ran := range c.Entries().Of(leaderJob).Times(began.Truncate(everyThree).Add(everyThree), time.Now().Add(-everyThree), everyThree) {
			if reports := missed[leaderJob+" "+at.Format(time.RFC3339)]; ran+reports != 1 {
				return fmt.Errorf("%s ran %d times, and %d reports say that it was missed", at.Format(time.TimeOnly), ran, reports)
			}
		}
		return nil
	})
	for firing, times := range missedReports(t, c.Journal) {
		if times != 1 {
			t.Errorf("%d reports say that %s was missed", times, firing)
		}
	}
}
