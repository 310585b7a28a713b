package uitest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// dayJob is a job with seeded runs for the last day.
type dayJob struct {
	name, schedule string
	hosts          []string // it runs on each of them
	took           time.Duration
	failure        string // its error message, if it has been failing for two hours
}

var dayJobs = []dayJob{
	{"backup-database", "15 */4 * * *", []string{"db1"}, 14 * time.Minute, ""},
	{"import-orders", "*/30 * * * *", []string{"cron1"}, 3 * time.Minute, ""},
	{"invoices", "5 * * * *", []string{"cron1"}, 4 * time.Minute, ""},
	{"purge-sessions", "10 */2 * * *", []string{"web1", "web2"}, 20 * time.Second, ""},
	{"reindex-search", "40 */3 * * *", []string{"cron2"}, 9 * time.Minute, ""},
	{"sitemap", "20 * * * *", []string{"web1"}, 45 * time.Second, ""},
	{"sync-stock", "25 * * * *", []string{"web2"}, 2 * time.Second, "warehouse: connection refused"},
	{"vacuum", "30 */6 * * *", []string{"db1"}, 6 * time.Minute, ""},
}

// definition returns the job for the agents. A firing during the test ends like the last seeded one.
func (j dayJob) definition() testcluster.Job {
	job := testcluster.Job{Name: j.name, Schedule: j.schedule, Command: "true", More: "nodes: [" + strings.Join(j.hosts, ", ") + "]"}
	if len(j.hosts) > 1 {
		job.Policy = "EveryNode"
	}
	if j.failure != "" {
		job.Command = fmt.Sprintf("sleep %.0f; echo %q >&2; exit 7", j.took.Seconds(), j.failure)
	}
	return job
}

// runs returns what the job has done on a host in the day before now.
func (j dayJob) runs(t *testing.T, host string, now time.Time) (runs []history.Run) {
	t.Helper()
	if !slices.Contains(j.hosts, host) {
		return nil
	}
	firings, err := schedule.Parse(j.schedule, schedule.DayMatchAnd)
	testutil.Must(t, err)
	for at := firings.Next(now.Add(-24*time.Hour), time.UTC); at.Before(now); at = firings.Next(at, time.UTC) {
		percent := time.Duration(70 + (len(runs)+len(j.name))*17%41)
		took := min(j.took*percent/100, now.Sub(at))
		run := history.Run{
			ID: fmt.Sprintf("%s-%s-%d", j.name, host, len(runs)), Job: j.name, Node: host, Trigger: "schedule", Attempt: 1,
			Firing: at, StartedAt: at, FinishedAt: at.Add(took), Outcome: history.Success, ExitCode: new(0),
		}
		if j.failure != "" && now.Sub(at) < 2*time.Hour {
			run.Outcome = history.Failure
			run.ExitCode = new(7)
			run.FailReason, run.Failure.Rule = "failsWhen=nonzeroReturn and retcode=7", history.FailsNonzeroReturn
		}
		runs = append(runs, run)
	}
	return runs
}

// seedDay writes the runs of dayJobs into the history of a node that has not started.
func seedDay(t *testing.T, n *testcluster.Node) {
	t.Helper()
	testutil.Must(t, os.MkdirAll(n.DataDir, 0o700))
	file := history.DefaultFileConfig(filepath.Join(n.DataDir, "history.db"))
	file.Node = n.NodeName
	db, err := history.OpenFile(file)
	testutil.Must(t, err)
	for _, job := range dayJobs {
		for _, run := range job.runs(t, n.NodeName, time.Now()) {
			testutil.Must(t, db.AddRun(run))
		}
	}
	testutil.Must(t, db.Close())
}

// One node lists each job with the host that has run it, and the error from another host. The README has this picture.
func TestDayOfACluster(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	var jobs []testcluster.Job
	for _, job := range dayJobs {
		jobs = append(jobs, job.definition())
	}
	c := testcluster.New(t, testcluster.Options{Names: []string{"cron1", "cron2", "db1", "web1", "web2"}, Interval: 1, Durable: true})
	for _, n := range c.Nodes {
		n.WriteJobs(jobs...)
		seedDay(t, n)
	}
	c.Start()
	c.AwaitAgreement("cron1")
	testcluster.Eventually(t, "the new cluster can store job states", func() error {
		troubles, err := c.Nodes[0].Client.Problems(t.Context(), api.KindTrouble)
		lacksQuorum := slices.ContainsFunc(troubles, func(p api.OpenProblem) bool { return p.Code == "no-quorum" })
		return errors.Join(err, testcluster.Expect("no-quorum is listed", lacksQuorum, false))
	})
	command(t, c.Node("web2"), "run", "sync-stock", "-node", "web2") // nodes pass on only the output that they have in memory

	p := open(t, c.Nodes[0], browser.Options{})
	p.See(browser.TestID("node-select")) // the cluster is known
	p.Await("all voters agree", "!text('job-list .lead').includes('agree')")
	for _, job := range dayJobs {
		if len(job.hosts) == 1 {
			p.SeeText(row(job.name), job.hosts[0], job.failure)
		}
	}
	examine(t, p, "day", "light")
}
