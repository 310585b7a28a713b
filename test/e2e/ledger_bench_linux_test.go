package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// manyJobs returns n copies of a job.
func manyJobs(n int, job testcluster.Job) []testcluster.Job {
	jobs := slices.Repeat([]testcluster.Job{job}, n)
	for i := range jobs {
		jobs[i].Name = fmt.Sprintf("job-%04d", i)
	}
	return jobs
}

// From the end of a step to the start of the next, on three nodes. Under spread, only steps that follow
// one on another node count.
func BenchmarkNextStep(b *testing.B) {
	for _, distribution := range []string{"single-leader", "spread"} {
		b.Run(distribution, func(b *testing.B) {
			jobs := manyJobs(60, testcluster.Job{Schedule: "0 0 1 1 * 2099", Command: "true"})
			for i := range jobs[1:] {
				jobs[i+1].After = jobs[i].Name
			}
			c := testcluster.New(b, testcluster.Options{Durable: true, Distribution: distribution, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs }})
			c.Start()
			awaitVotes(c, map[string]string{"single-leader": "yacron-a"}[distribution])
			client := c.Nodes[0].Client
			var gaps []time.Duration
			for b.Loop() {
				<-time.After(time.Second) // a chain has one round a second
				start, err := client.StartChain(b.Context(), jobs[0].Name)
				if err != nil {
					b.Fatal(err)
				}
				var round api.Chain
				testcluster.Eventually(b, "the end of the round", func() error {
					if round, err = client.Chain(b.Context(), jobs[0].Name, start.Firing.Time); err != nil {
						return err
					}
					return testcluster.Expect("unfinished", slices.ContainsFunc(round.Steps, func(s api.Step) bool { return s.State != api.StepSucceeded }), false)
				})
				for i, step := range round.Steps[1:] {
					if before := round.Steps[i].Run; distribution != "spread" || before.Node != step.Node {
						gaps = append(gaps, step.StartedAt.Sub(before.FinishedAt.Time))
					}
				}
			}
			testcluster.Report(b, gaps, 100*time.Millisecond)
		})
	}
}

// Three nodes are killed until 200 jobs have missed a firing: from their start to the first and the last owed firing.
func BenchmarkOwedAfterOutage(b *testing.B) {
	const jobs, period = 200, 15 // seconds
	c := testcluster.New(b, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		list := manyJobs(jobs, testcluster.Job{Command: j.Write(), More: "onMissed: run-all"})
		for i := range list {
			list[i].Schedule = fmt.Sprintf("%d-59/%d * * * * * *", i%period, period)
		}
		return list
	}})
	c.Start()
	for b.Loop() {
		awaitVotes(c, "yacron-a")
		testcluster.SleepUntil(testcluster.NextSecond().Add(time.Second / 2))
		from := testcluster.NextSecond()
		c.Kill()
		<-time.After(period * time.Second)
		back := time.Now()
		c.Start()
		lost := jobs
		until := func(left int) float64 {
			_ = testutil.Within(time.Minute, testutil.Every(10*time.Millisecond)).Poll(func() error { // the rest is reported as lost
				lost = jobs - len(c.Entries().Between(from, from.Add((period-1)*time.Second)))
				return testcluster.Expect("enough", lost <= left, true)
			})
			return float64(time.Since(back).Milliseconds())
		}
		b.ReportMetric(until(jobs-1), "first-ms")
		b.ReportMetric(5000, "goal:first-ms")
		b.ReportMetric(until(0), "all-ms")
		reportOnce(b, c, lost)
	}
}

// reportOnce reports how many firings were lost or doubled, and fails unless none was.
func reportOnce(b *testing.B, c *testcluster.Cluster, lost int) {
	doubled := c.Entries().Duplicates()
	if lost != 0 || len(doubled) > 0 {
		b.Errorf("%d lost; doubled: %+v", lost, doubled)
	}
	b.ReportMetric(float64(lost), "lost")
	b.ReportMetric(float64(len(doubled)), "doubled")
	b.ReportMetric(0, "ns/op")
}
