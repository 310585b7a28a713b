package backends

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

const (
	poolSize   = 300 // jobs
	poolPeriod = 10 * time.Second
	poolRounds = 5
)

// 300 jobs are due at once on three nodes, first on the leader and then with distribution: spread. This measures the median
// time to the last start, and each node's share of the spread jobs.
func BenchmarkPool(b *testing.B) {
	backends := builders(false)
	backends["gossip"] = func(tb testing.TB, _ speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
		return &fixture{Cluster: testcluster.New(tb, testcluster.Options{Jobs: jobs})}
	}
	for _, name := range slices.Sorted(maps.Keys(backends)) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				onLeader, _ := measurePool(b, backends[name], "")
				spread, starts := measurePool(b, backends[name], "distribution: spread")
				b.ReportMetric(onLeader.Seconds()*1000, "leader-last-start-ms")
				b.ReportMetric(spread.Seconds()*1000, "spread-last-start-ms")
				b.ReportMetric(2*onLeader.Seconds()*1000, "goal:spread-last-start-ms")
				for node, count := range starts {
					b.ReportMetric(100*float64(count)/(poolSize*poolRounds), node+"-share-%")
					b.ReportMetric(45, "goal:"+node+"-share-%")
				}
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// measurePool runs a cluster whose jobs have the given keys. It returns the median delay of the last start of a round, and
// the number of starts on each node.
func measurePool(b *testing.B, build builder, keys string) (lastStart time.Duration, starts map[string]int) {
	b.Helper()
	jobs := make([]testcluster.Job, poolSize)
	for i := range jobs {
		jobs[i] = testcluster.Job{Name: fmt.Sprintf("job-%03d", i), Schedule: "*/10 * * * * * *", Command: "true", More: keys}
	}
	f := build(b, byDefault, func(testcluster.Journal) []testcluster.Job { return jobs }).durable(3)
	f.Start()
	defer f.Kill()
	f.AwaitLeader()

	starts = make(map[string]int)
	var delays []time.Duration
	due := time.Now().Truncate(poolPeriod).Add(2 * poolPeriod) // The nodes have found each other by then.
	for range poolRounds {
		testcluster.SleepUntil(due.Add(poolPeriod / 2)) // Earlier requests would compete with the starts.
		var last time.Time
		for _, run := range f.awaitRound(b, due) {
			starts[run.Node]++
			if run.StartedAt.After(last) {
				last = run.StartedAt.Time
			}
		}
		delays = append(delays, last.Sub(due))
		due = due.Add(poolPeriod)
	}
	slices.Sort(delays)
	return delays[len(delays)/2], starts
}

// awaitRound returns the runs of all jobs for a firing.
func (f *fixture) awaitRound(b *testing.B, firing time.Time) (runs []*api.Run) {
	b.Helper()
	testcluster.Eventually(b, "the runs of all jobs", func() error {
		runs = nil
		for _, n := range f.Nodes {
			jobs, err := n.Client.Jobs(b.Context())
			if err != nil {
				return err
			}
			for _, j := range jobs {
				if r := j.LastRun; r != nil && r.Firing.Equal(firing) && r.Node == n.NodeName {
					runs = append(runs, r)
				}
			}
		}
		return testcluster.Expect("runs", len(runs), poolSize)
	})
	return runs
}
