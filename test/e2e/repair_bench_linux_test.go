package e2e

import (
	"bytes"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

const hoursOfAMonth = 30 * 24

// BenchmarkRepair reports how long a person waits for a repair on a single agent, after an outage of all its hourly jobs.
func BenchmarkRepair(b *testing.B) {
	b.Run("failures", func(b *testing.B) {
		const successes, failures = 38, 12
		a, from := agentAfterOutage(b, usualJobs, successes, failures, failAll)
		a.measurePlans(b, from, failures)
	})
	b.Run("one-firing-of-each-job", func(b *testing.B) {
		var times []time.Duration
		for b.Loop() {
			a, _ := agentAfterOutage(b, usualJobs, 1, 1, failAll)
			began := time.Now()
			require.Contains(b, a.MustCommand("repair", "-auto-approve"), fmt.Sprintf("Repaired %d of %[1]d firings.", usualJobs), "output of repair")
			times = append(times, time.Since(began))
		}
		testcluster.Report(b, times, 30*time.Second)
	})
	for _, jobs := range []int{usualJobs, 10 * usualJobs} {
		b.Run(fmt.Sprint("missed-month/jobs=", jobs), func(b *testing.B) {
			a, from := agentAfterOutage(b, jobs, 1, hoursOfAMonth, missAll)
			a.measurePlans(b, from, hoursOfAMonth)
			a.measureRepairedFirings(b)
		})
	}
}

// recordOutage adds the records of some hourly firings of each job.
type recordOutage func(b *testing.B, db *history.DB, node string, jobs []testcluster.Job, first time.Time, firings int)

func failAll(b *testing.B, db *history.DB, node string, jobs []testcluster.Job, first time.Time, firings int) {
	for run := range runsEvery(time.Hour, node, jobs, first, firings) {
		run.Outcome, run.ExitCode = history.Failure, new(1)
		require.NoError(b, db.AddRun(*run))
	}
}

func missAll(_ *testing.B, db *history.DB, node string, jobs []testcluster.Job, first time.Time, firings int) {
	last := first.Add(time.Duration(firings-1) * time.Hour)
	for _, job := range jobs {
		db.AddMissed(history.Missed{
			Job: job.Name, Node: node, First: first, Firing: last, Count: int64(firings), At: last.Add(time.Minute),
			Code: scheduler.CodeDown, Reason: "no agent was running when it was due",
		})
	}
}

// agentAfterOutage starts an agent whose jobs have succeeded for some hours, and have then had an outage until now. It also
// returns the time at which the records begin.
func agentAfterOutage(b *testing.B, jobCount, goodHours, badHours int, record recordOutage) (largeAgent, time.Time) {
	last := time.Now().UTC().Add(-5 * time.Minute).Truncate(time.Minute)
	outage := last.Add(-time.Duration(badHours-1) * time.Hour)
	first := outage.Add(-time.Duration(goodHours) * time.Hour)
	jobs := manyJobs(jobCount, testcluster.Job{Schedule: fmt.Sprint(last.Minute(), " * * * *"), Command: "true"})
	a := largeAgent{jobs: jobs, isUsual: jobCount == usualJobs, Node: testcluster.New(b, testcluster.Options{
		Names: []string{"a"}, Durable: true, Admin: true, OmitLogs: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs },
	}).Nodes[0]}
	node, err := os.Hostname() // A single agent has the name of its host.
	require.NoError(b, err)
	writeHistory(b, a.Node, func(db *history.DB) { record(b, db, node, jobs, outage, badHours) })
	a.Start()
	a.AwaitAPI()

	from := first.Add(-time.Minute)
	_, err = a.Client.Restore(b.Context(), snapshotWith(b, formerLoad(b, a.Node), from, time.Now(), runsEvery(time.Hour, node, jobs, first, goodHours)))
	require.NoError(b, err)
	<-time.After(settling)

	audit, err := a.Client.Audit(b.Context(), jobs[0].Name, from, time.Now())
	require.NoError(b, err)
	require.EqualValues(b, goodHours+badHours, audit.Jobs[0].Due, "judged firings in %+v", audit)
	return a, from
}

// formerLoad returns the load annotation of a node as if it had come from a different data directory. The audit would not judge
// the time between two first starts with the same directory.
func formerLoad(b *testing.B, n *testcluster.Node) *history.Annotation {
	load := loadAnnotation(b, n)
	load.Data = bytes.Replace(load.Data, []byte(`"origin":"`), []byte(`"origin":"former-`), 1)
	return load
}

// firingsOfAPlan is the limit on the firings that one plan lists for all jobs together.
const firingsOfAPlan = 50_000

// measurePlans measures the plan for all records, and the plan for the open problems. Both must list the outage up to that limit.
func (a largeAgent) measurePlans(b *testing.B, from time.Time, undonePerJob int) {
	for _, q := range []api.RepairQuery{{From: from.Format(time.RFC3339)}, {}} {
		plan, err := a.Client.RepairPlan(b.Context(), q)
		require.NoError(b, err)
		require.Empty(b, plan.Gaps, "periods without records")
		require.Len(b, plan.Work, len(a.jobs), "entries of the plan")
		listed := min(undonePerJob, firingsOfAPlan/len(a.jobs))
		require.Len(b, plan.Work[0].Firings, listed, "firings of the entry %+v", plan.Work[0])
		require.Equal(b, listed < undonePerJob, plan.Work[0].More, "whether the entry says that it has further firings")

		name, path, args := "problems", "/repair", []string{"repair", "-dry-run"}
		if q.From != "" {
			name, path, args = "period", path+"?from="+q.From, append(args, "-from", q.From)
		}
		a.measureWithGoal(b, "route-for-"+name, patienceOfAPerson, func() { a.MustGet(path) })
		a.measureWithGoal(b, "dry-run-for-"+name, patienceOfAPerson, func() { a.MustCommand(args...) })
	}
}

// measureRepairedFirings repairs the month of one job at a time, and reports the time per firing.
func (a largeAgent) measureRepairedFirings(b *testing.B) {
	remaining := a.jobs
	b.Run("firing", func(b *testing.B) {
		var times []time.Duration
		for b.Loop() {
			began := time.Now()
			output := a.MustCommand("repair", "-auto-approve", remaining[0].Name)
			times, remaining = append(times, time.Since(began)/hoursOfAMonth), remaining[1:]
			require.Contains(b, output, fmt.Sprintf("Repaired %d of %[1]d firings.", hoursOfAMonth), "output of repair")
		}
		testcluster.Report(b, times, 0)
	})
}
