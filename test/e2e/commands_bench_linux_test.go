package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// usualJobs is the size for which the commands have goals.
const usualJobs = 2000

// BenchmarkCommands reports how long a person waits for a single agent, at the usual size and at ten times that size.
// Each job has three labels and 50 runs. There is a route for every 200 jobs, and one job in 20 gets renamed.
//
// The commands decode with encoding/json, because package api uses only the standard library. For a plan, the agent parses
// its own files again, because it does not keep their settings in memory.
func BenchmarkCommands(b *testing.B) {
	for _, jobs := range []int{usualJobs, 10 * usualJobs} {
		b.Run(fmt.Sprint("jobs=", jobs), func(b *testing.B) {
			a := upgradedAgent(b, jobs)
			b.Run("labels", a.measureLabels)
			b.Run("renames", a.measureRenames)
			b.Run("workingDay", a.measureMovedFirings)
			b.Run("forEach", a.measureForEach)
		})
	}
}

// largeAgent is an agent with many jobs and records.
type largeAgent struct {
	*testcluster.Node
	jobs    []testcluster.Job // without labels
	isUsual bool              // The agent has the size for which the commands have goals.
}

// upgradedAgent lets the previous release store the records, and reports the first start of this version.
func upgradedAgent(b *testing.B, jobCount int) largeAgent {
	const runsPerJob = 50
	recentRuns := min(runsPerJob, history.DefaultLimits().Runs/jobCount)
	jobs := manyJobs(jobCount, testcluster.Job{Command: "true"})
	for i := range jobs {
		jobs[i].Schedule = fmt.Sprintf("%d %d * * *", i%60, inHalfADay())
	}
	n := testcluster.New(b, testcluster.Options{
		Names: []string{"a"}, Durable: true, Admin: true, OmitLogs: true, Binary: testcluster.PreviousBinary(b),
		Jobs: func(testcluster.Journal) []testcluster.Job { return jobs },
	}).Nodes[0]
	seedHistory(b, n, jobs, recentRuns, history.Success)
	n.Start()
	n.AwaitAPI()
	end := time.Now().Add(-2 * time.Hour)
	_, err := n.Client.Restore(b.Context(), pastSnapshot(b, n, jobs, end.Add(time.Duration(recentRuns-runsPerJob)*time.Minute), end))
	require.NoError(b, err)
	n.Stop()

	n.UseBinary(testcluster.Binary(b))
	measureStart(b, "first-start", n)
	require.Equal(b, 1+jobCount*runsPerJob, strings.Count(n.MustCommand("runs", "-format=csv"), "\n"), "lines of CSV")
	return largeAgent{n, jobs, jobCount == usualJobs}
}

// measureStart reports the time from the start of an agent until it answers, and lets it settle.
func measureStart(b *testing.B, name string, n *testcluster.Node) {
	n.Start()
	took := testcluster.Measure(b, "the API", func() error { _, err := n.Get("/version"); return err })
	b.Run(name, func(b *testing.B) { testcluster.Report(b, []time.Duration{took}, 0) })
	<-time.After(settling)
}

// inHalfADay returns an hour at which jobs do not fire during a benchmark.
func inHalfADay() int { return time.Now().UTC().Add(12 * time.Hour).Hour() }

// configuration returns the routes and the jobs with their labels. edit changes a job further.
func (a largeAgent) configuration(edit func(i int, job *testcluster.Job)) string {
	teams := len(a.jobs) / 200
	var routes strings.Builder
	routes.WriteString("onProblem:\n  report: {shell: {command: 'true'}}\n  routes:\n")
	for team := range teams {
		fmt.Fprintf(&routes, "    - {name: t%d, labels: {team: t%[1]d}, report: {shell: {command: 'true %[1]d'}}}\n", team)
	}
	jobs := slices.Clone(a.jobs)
	for i := range jobs {
		jobs[i].More = fmt.Sprintf("labels: {team: t%d, tier: %d, stage: live}\n", i%teams, i%3)
		edit(i, &jobs[i])
	}
	return routes.String() + testcluster.Jobs(jobs...)
}

// deploy measures the plan for a configuration, and loads it. It returns a file with the configuration.
func (a largeAgent) deploy(b *testing.B, configuration string) (file string) {
	file = filepath.Join(b.TempDir(), "jobs.yaml")
	require.NoError(b, os.WriteFile(file, []byte(configuration), 0o600))
	a.measure(b, "plan", "plan", file)
	a.WriteFile("jobs.yaml", configuration)
	a.MustCommand("reload")
	return file
}

func (a largeAgent) measureLabels(b *testing.B) {
	a.deploy(b, a.configuration(func(int, *testcluster.Job) {}))
	a.measure(b, "reload", "reload")
	a.measureWithGoal(b, "job-list", 70*time.Millisecond, func() { a.MustCommand("job", "list") })
	a.measureWithGoal(b, "runs-csv", 600*time.Millisecond, func() { a.MustCommand("runs", "-format=csv") })
	a.measure(b, "status", "status")
	a.measure(b, "job-show", "job", "show", a.jobs[1].Name)
	a.measure(b, "job-list-of-team", "job", "list", "-label=team=t1")
	a.measure(b, "status-of-team", "status", "-label=team=t1")
	a.measure(b, "runs-of-team", "runs", "-label=team=t1", "-n=50")
	a.measure(b, "audit-of-team", "audit", "-label=team=t1", "-from=10m")
	a.measureWithGoal(b, "pause-and-resume-of-team", 2*patienceOfAPerson, func() {
		a.MustCommand("pause", "-label=team=t1")
		a.MustCommand("resume", "-label=team=t1")
	})
	a.measureWithGoal(b, "metrics", patienceOfAPerson, func() { a.MustGet("/metrics") })
}

func (a largeAgent) measureRenames(b *testing.B) {
	a.deploy(b, a.configuration(func(i int, job *testcluster.Job) {
		if i%20 == 0 {
			job.Name, job.More = "new-"+job.Name, job.More+"renamedFrom: "+job.Name
		}
	}))
	a.Stop()
	measureStart(b, "start", a.Node)
	a.measure(b, "job-list", "job", "list")
	a.measure(b, "runs-of-renamed", "runs", "new-*", "-n=50")
	a.measure(b, "runs-summary", "runs", "-summary")
	a.measureWithGoal(b, "chart-of-runs", patienceOfAPerson, func() { a.MustGet("/runs/summary") })
}

// measureMovedFirings closes the office on ten days of each month.
func (a largeAgent) measureMovedFirings(b *testing.B) {
	var closed []string
	for month := range 12 {
		closed = append(closed, fmt.Sprintf(`"*-%02d-10..*-%02[1]d-19"`, month+1))
	}
	defaults := "defaults: {workingDay: previous, except: [" + strings.Join(closed, ", ") + "]}\n"
	file := a.deploy(b, defaults+a.configuration(func(int, *testcluster.Job) {}))
	a.measure(b, "job-list", "job", "list")
	a.measure(b, "next-year", "next", "-job", a.jobs[1].Name, "-to", time.Now().AddDate(1, 0, 0).Format(time.DateOnly), file)
	a.measureWithGoal(b, "calendar", patienceOfAPerson, func() { a.MustGet("/calendar.ics") })
}

// measureForEach has a chain of three steps for each of 100 or 1,000 values.
func (a largeAgent) measureForEach(b *testing.B) {
	values := make([]string, len(a.jobs)/20)
	for i := range values {
		values[i] = fmt.Sprint("c", i)
	}
	forEach := "forEach: {CUSTOMER: [" + strings.Join(values, ", ") + "]}"
	a.deploy(b, testcluster.Jobs(
		testcluster.Job{Name: "export", Schedule: fmt.Sprintf("H %d * * *", inHalfADay()), Command: "true", More: forEach},
		testcluster.Job{Name: "check", After: "export", Command: "true", More: forEach},
		testcluster.Job{Name: "upload", After: "check", Command: "true", More: forEach},
	))
	a.measure(b, "job-list", "job", "list")
	a.measure(b, "chain-list", "chain", "list")
}

// patienceOfAPerson is the goal for most commands.
const patienceOfAPerson = 300 * time.Millisecond

// measure reports the time from the start of a command to its exit.
func (a largeAgent) measure(b *testing.B, name string, args ...string) {
	a.measureWithGoal(b, name, patienceOfAPerson, func() { a.MustCommand(args...) })
}

// goal returns its argument at the usual size, and otherwise 0.
func (a largeAgent) goal(usual time.Duration) time.Duration {
	if !a.isUsual {
		return 0
	}
	return usual
}

// measureWithGoal reports the time of an action. The goal applies only to the usual size.
func (a largeAgent) measureWithGoal(b *testing.B, name string, goal time.Duration, action func()) {
	b.Run(name, func(b *testing.B) { measureAction(b, a.goal(goal), action) })
}

// measureAction repeats an action, reports its times, and returns their median.
func measureAction(b *testing.B, goal time.Duration, action func()) time.Duration {
	var times []time.Duration
	for b.Loop() {
		began := time.Now()
		action()
		times = append(times, time.Since(began))
	}
	testcluster.Report(b, times, goal)
	return times[len(times)/2] // Report has sorted them.
}
