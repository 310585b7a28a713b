package e2e

import (
	"fmt"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/testcluster"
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
			awaitVotes(b, c, map[string]string{"single-leader": "yacron-a"}[distribution])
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

// Three nodes with 200 jobs a minute are killed for a minute: from their start to the first and the last owed firing.
func BenchmarkOwedAfterOutage(b *testing.B) {
	const jobs = 200
	c := testcluster.New(b, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		list := manyJobs(jobs, testcluster.Job{Command: j.Write(), More: "onMissed: run-all"})
		for i := range list {
			list[i].Schedule = fmt.Sprintf("%d * * * * * *", i%60)
		}
		return list
	}})
	c.Start()
	for b.Loop() {
		awaitVotes(b, c, "yacron-a")
		<-time.After(time.Until(testcluster.NextSecond().Add(time.Second / 2)))
		from := testcluster.NextSecond()
		c.Kill()
		<-time.After(time.Minute)
		back := time.Now()
		c.Start()
		lost := jobs
		until := func(left int) float64 {
			_ = testcluster.Poll(time.Minute, 10*time.Millisecond, func() error { // the rest is reported as lost
				lost = jobs - len(c.Entries().Between(from, from.Add(59*time.Second)))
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

// Ten rolling restarts of three nodes, with a Leader and a PreferLeader job every second.
func BenchmarkRollingRestarts(b *testing.B) {
	c := testcluster.New(b, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: leaderJob, Policy: "Leader", Command: j.Write()}, {Name: preferJob, Policy: "PreferLeader", Command: j.Write()}}
	}})
	c.Start()
	awaitVotes(b, c, "yacron-a")
	from := testcluster.NextSecond()
	for b.Loop() {
		for i := range 10 * len(c.Nodes) {
			n := c.Nodes[i%len(c.Nodes)]
			n.Stop()
			n.Start()
			c.AwaitAgreement("yacron-a")
			<-time.After(time.Duration(i) * 47 * time.Millisecond) // so that stops hit all parts of a second
		}
	}
	to := testcluster.NextSecond()
	due, lost := 2*int(to.Sub(from)/time.Second+1), 0
	_ = testcluster.Poll(time.Minute, time.Second, func() error { // the rest is reported as lost
		lost = due - len(c.Entries().Between(from, to))
		return testcluster.Expect("lost", lost, 0)
	})
	b.ReportMetric(float64(due), "firings")
	reportOnce(b, c, lost)
}

// What the shared records cost on three nodes, beside the released version, which has none.
func BenchmarkRecords(b *testing.B) {
	compare := func(name string, jobs []testcluster.Job, measure func(*testing.B, *testcluster.Cluster)) {
		for _, version := range []string{"released", "current"} {
			b.Run(name+"/"+version, func(b *testing.B) {
				c := testcluster.New(b, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs }})
				if version == "released" {
					for _, n := range c.Nodes {
						n.Prepare = func(cmd *exec.Cmd) { cmd.Path = testcluster.ReleasedBinary(b) }
					}
				}
				c.Start()
				awaitVotes(b, c, "yacron-a")
				for b.Loop() {
					measure(b, c)
				}
				b.ReportMetric(0, "ns/op")
			})
		}
	}
	compare("due=1000", manyJobs(dueJobs, testcluster.Job{Schedule: "*/10 * * * * * *", Command: "true"}), measureDelays)
	compare("idle", idleJobs(10), measureUsage)
	compare("runs=10000", manyJobs(10000/60+1, testcluster.Job{Command: "true"}), measureUsage)
}

// measureDelays reports how late the jobs start at three instants.
func measureDelays(b *testing.B, c *testcluster.Cluster) {
	var delays []time.Duration
	for range 3 {
		at := time.Now().Truncate(10 * time.Second).Add(10 * time.Second)
		<-time.After(time.Until(at.Add(8 * time.Second)))
		jobs, err := c.Nodes[0].Client.Jobs(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		for _, j := range jobs {
			if j.LastRun == nil || !j.LastRun.Firing.Equal(at) {
				b.Fatalf("%s has not run within 8 s", j.Name)
			}
			delays = append(delays, j.LastRun.StartedAt.Sub(at))
		}
	}
	slices.Sort(delays)
	b.ReportMetric(float64(delays[len(delays)*99/100].Milliseconds()), "p99-ms")
}

// measureUsage reports the share of one core that the leader and a member use, without their jobs.
func measureUsage(b *testing.B, c *testcluster.Cluster) {
	const window = 30 * time.Second
	leader, member := c.Nodes[0].CPU(), c.Nodes[1].CPU()
	<-time.After(window)
	b.ReportMetric(100*(c.Nodes[0].CPU()-leader).Seconds()/window.Seconds(), "leader-cpu-%")
	b.ReportMetric(100*(c.Nodes[1].CPU()-member).Seconds()/window.Seconds(), "member-cpu-%")
	b.ReportMetric(float64(c.Nodes[1].RSS())/1e6, "member-rss-MB")
}
