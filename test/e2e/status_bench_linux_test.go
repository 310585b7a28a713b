package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// BenchmarkStatus reports how long a person waits for status on a single agent, if the last run of every 20th job has failed.
func BenchmarkStatus(b *testing.B) {
	for _, jobCount := range []int{usualJobs, 10 * usualJobs} {
		b.Run(fmt.Sprint("jobs=", jobCount), func(b *testing.B) {
			jobs := manyJobs(jobCount, testcluster.Job{Schedule: fmt.Sprintf("0 %d * * *", inHalfADay()), Command: "true"})
			versions := previousAndCurrent(b, "status", singleAgent(b, jobs, func(n *testcluster.Node) { seedSomeFailures(b, n, jobs) }))
			<-time.After(2 * settling)
			for b.Loop() {
				for range repetitions {
					for _, v := range versions {
						began := time.Now()
						v.addCPU("cpu-ms", 1, func(n *testcluster.Node) { requireFailing(b, n, jobCount/20) })
						v.add("ms", milliseconds(time.Since(began)))
					}
				}
			}
			reportMedians(b, versions)
		})
	}
}

// seedSomeFailures fills the recent history. The last run of every 20th job is a failure.
func seedSomeFailures(b *testing.B, n *testcluster.Node, jobs []testcluster.Job) {
	runsPerJob := history.DefaultLimits().Runs / len(jobs)
	writeHistory(b, n, func(db *history.DB) {
		remaining := runsPerJob * len(jobs)
		for run := range runsEvery(time.Minute, n.NodeName, jobs, time.Now().Add(-time.Hour), runsPerJob) {
			if remaining--; remaining < len(jobs) && remaining%20 == 0 {
				run.Outcome, run.ExitCode = history.Failure, new(1)
			}
			require.NoError(b, db.AddRun(*run))
		}
	})
}

// requireFailing runs status, which must count some failing jobs.
func requireFailing(b *testing.B, n *testcluster.Node, jobs int) {
	output, _, code := n.Command("status")
	require.Equal(b, 1, code, "the exit code of status")
	require.Contains(b, output, fmt.Sprint(jobs, " failing"), "the output of status")
}

// BenchmarkUndone reports how long a person waits on a single agent whose job has onMissed: run-all, and has failed each
// minute for a week or for ten weeks.
func BenchmarkUndone(b *testing.B) {
	for _, firings := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("firings=", firings), func(b *testing.B) {
			a := agentWithUndoneFirings(b, firings)
			job := a.jobs[0].Name
			a.Stop()
			a.Start()
			a.AwaitAPI()
			began := time.Now()
			requireFailing(b, a.Node, 1)
			first := []time.Duration{time.Since(began)}
			b.Run("first-status", func(b *testing.B) { testcluster.Report(b, first, a.goal(patienceOfAPerson)) })

			a.measureWithGoal(b, "status", patienceOfAPerson, func() { requireFailing(b, a.Node, 1) })
			a.measure(b, "why", "why", job)
			a.measure(b, "job-show", "job", "show", job)
			a.measure(b, "dry-run", "repair", "-dry-run", job)
			a.measureWithGoal(b, "route-of-jobs", patienceOfAPerson, func() { a.MustGet("/jobs?scope=cluster") })
		})
	}
}

func agentWithUndoneFirings(b *testing.B, firings int) largeAgent {
	jobs := manyJobs(1, testcluster.Job{Schedule: "* * * * *", Command: "false", More: "onMissed: run-all"})
	a := largeAgent{jobs: jobs, isUsual: firings == 10_000, Node: testcluster.New(b, testcluster.Options{
		Names: []string{"a"}, Durable: true, Admin: true, OmitLogs: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs },
	}).Nodes[0]}
	node, err := os.Hostname() // A single agent has the name of its host.
	require.NoError(b, err)
	first := time.Now().Add(-time.Duration(firings-1) * time.Minute)
	failures := func(yield func(*history.Run) bool) {
		for run := range runsEvery(time.Minute, node, jobs, first, firings) {
			run.Outcome, run.ExitCode = history.Failure, new(1)
			if !yield(run) {
				return
			}
		}
	}
	writeHistory(b, a.Node, func(db *history.DB) {
		for run := range failures {
			require.NoError(b, db.AddRun(*run))
		}
	})
	a.WriteFile("history.yaml", "history: {maxAge: 100d}")
	a.Start()
	a.AwaitAPI()
	_, err = a.Client.Restore(b.Context(), snapshotWith(b, formerLoad(b, a.Node), first.Add(-time.Minute), time.Now(), failures))
	require.NoError(b, err)
	require.Greater(b, strings.Count(a.MustCommand("runs", "-format=csv"), "\n"), firings, "lines of CSV")
	return a
}
