package nettest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	worker = "web"

	preferJob = "tick-prefer-leader"
	workerJob = "tick-worker"
	forbidJob = "long-forbid"
)

// startWithWorker starts the voters a, b and c, and a confined worker.
func startWithWorker(tb testing.TB, jobs func(testcluster.Journal) []testcluster.Job) *netcluster.Cluster {
	tb.Helper()
	c := netcluster.NewCluster(tb, testcluster.Options{Names: []string{"a", "b", "c", worker}, Joined: true, Jobs: jobs})
	launch := func(n *testcluster.Node, command string, more ...string) {
		words := slices.Concat(c.Net.Prefix(n.NodeName), []string{testcluster.Binary(tb)}, n.SetupArgs(command, more...))
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			tb.Fatalf("cluster %s on %s: %v\n%s", command, n.NodeName, err, out)
		}
		n.Start()
		n.AwaitAPI()
	}
	voters, first, w := c.Nodes[:3], c.Nodes[0], c.Node(worker)
	launch(first, "init")
	for _, n := range voters[1:] {
		launch(n, "join", first.Invite(n))
	}
	testcluster.Eventually(tb, "three voters", testcluster.Vote(voters...))
	w.Confined = true
	launch(w, "join", first.Invite(w, "-confined", "-tags", "edge"))
	for _, n := range voters {
		testcluster.Eventually(tb, "the worker's connection", w.SeesPeer(n, "agreed"))
	}
	return c
}

// onWorker returns a Leader job for the confined worker.
func onWorker(name, schedule, command string) testcluster.Job {
	return testcluster.Job{Name: name, Schedule: schedule, Command: command, More: "nodes: [edge]\ncaptureStdout: true"}
}

// sensitiveJobs returns one job for each way in which a false alarm does harm. The run of forbidJob lasts until its
// file is removed.
func sensitiveJobs(j testcluster.Journal) []testcluster.Job {
	return []testcluster.Job{
		{Name: leaderJob, Command: j.Write()},
		{Name: preferJob, Policy: "PreferLeader", Command: j.Write()},
		onWorker(workerJob, testcluster.EverySecond, j.Write()),
		{Name: forbidJob, More: "concurrencyPolicy: Forbid",
			Command: fmt.Sprintf("if test -e %[1]s.hold; then %[2]s; fi; while test -e %[1]s.hold; do sleep 1; done", j, j.Write())},
		onWorker("verbose", "@yearly", fmt.Sprintf("seq -f %%0%dg %d", verboseWidth-1, verboseLines)),
	}
}

const verboseLines, verboseWidth = 4000, 200

// mustOnlyDelay fails the test if a fault repeats or loses a firing, overlaps a Forbid run, or causes an alert.
func mustOnlyDelay(t *testing.T, fault func(c *netcluster.Cluster)) {
	t.Helper()
	c := startWithWorker(t, sensitiveJobs)
	alerts, hold := string(c.Journal)+".alerts", string(c.Journal)+".hold"
	for _, n := range c.Nodes[:3] {
		n.WriteFile("alerts.yaml", fmt.Sprintf(`onProblem: {report: {shell: {command: 'echo "$YACRON2_PROBLEM_TEXT" >>%s'}}}`, alerts))
		n.MustCommand("reload")
	}
	testutil.Must(t, os.WriteFile(hold, nil, 0o600))
	defer os.Remove(hold)
	testcluster.Eventually(t, "the long run", c.Journal.RanOn(forbidJob, "a", time.Time{}))
	testcluster.Eventually(t, "a run on the worker", c.Journal.RanOn(workerJob, worker, testcluster.NextSecond()))

	from := testcluster.NextSecond()
	fault(c)
	to := testcluster.NextSecond()
	for _, job := range []string{leaderJob, preferJob, workerJob} {
		testcluster.Eventually(t, "one run for each firing of "+job, func() error { return c.Entries().Of(job).Each(from, to, 1, nil) })
	}
	if runs := c.Entries().Of(forbidJob); len(runs) != 1 {
		t.Errorf("runs of the Forbid job: %v, want one", runs)
	}
	if sent, _ := os.ReadFile(alerts); len(sent) > 0 {
		t.Errorf("want no alert, got:\n%s", sent)
	}
}

func TestStalls(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"a", "c", worker} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			mustOnlyDelay(t, func(c *netcluster.Cluster) {
				line := c.Net.Line(host)
				for _, stall := range []time.Duration{5 * time.Second, 2 * time.Second, 5 * time.Second} {
					line.Stall(stall)
					testcluster.SleepUntil(time.Now().Add(stall + 12*time.Second))
				}
			})
		})
	}
}

func TestFullLink(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"a", "c", worker} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			mustOnlyDelay(t, func(c *netcluster.Cluster) {
				line := c.Net.Line(host)
				line.Limit(2000, 2*time.Second)
				stop := c.Net.Upload(host, "b")
				defer stop()
				testcluster.SleepUntil(time.Now().Add(90 * time.Second))
				if !line.Overflowed() {
					t.Error("the upload has not filled the queue")
				}
			})
		})
	}
}

func TestOutputCrossesSlowLink(t *testing.T) {
	t.Parallel()
	mustOnlyDelay(t, func(c *netcluster.Cluster) {
		c.Node(worker).MustCommand("run", "verbose", "-node", worker)
		var runs api.Runs
		testcluster.Eventually(t, "the record of the run on the voter", func() (err error) {
			runs, err = c.Node("a").Client.AllNodes().Runs(t.Context(), "verbose")
			return errors.Join(err, testcluster.Expect("runs", len(runs.Runs), 1))
		})
		c.Net.Line(worker).Limit(256, 2*time.Second)
		printed := c.Node("a").MustCommand("job", "logs", "-run", runs.Runs[0].ID, "verbose")
		if got := strings.Count(printed, "\n"); got != verboseLines {
			t.Errorf("%d lines have arrived, want %d", got, verboseLines)
		}
	})
}

// BenchmarkIdleTraffic measures the IP bytes of the leader and of a confined worker, with and without 500 jobs for the
// voters. No job is due. The worker owns a Leader job, except in the case "bystander".
func BenchmarkIdleTraffic(b *testing.B) {
	const window = 4 * time.Minute // as long as the interval between the polls of a bystander
	for _, tt := range []struct {
		name      string
		ownsJob   bool
		otherJobs int
	}{{"jobs=0", true, 0}, {"jobs=500", true, 500}, {"bystander", false, 500}} {
		b.Run(tt.name, func(b *testing.B) {
			c := startWithWorker(b, func(testcluster.Journal) (jobs []testcluster.Job) {
				if tt.ownsJob {
					jobs = append(jobs, onWorker(workerJob, "@yearly", "true"))
				}
				for i := range tt.otherJobs {
					jobs = append(jobs, testcluster.Job{Name: fmt.Sprint("report-", i), Schedule: "@yearly", Command: "true"})
				}
				return jobs
			})
			testcluster.SleepUntil(time.Now().Add(45 * time.Second)) // The first rounds copy the states and summaries.
			perDay := func(bytes int64) float64 { return float64(bytes) / 1e6 * 24 / window.Hours() }
			for b.Loop() {
				voterBefore, workerBefore := c.Net.Traffic("a"), c.Net.Traffic(worker)
				testcluster.SleepUntil(time.Now().Add(window))
				b.ReportMetric(perDay(c.Net.Traffic("a")-voterBefore), "voter-MB/day")
				b.ReportMetric(perDay(c.Net.Traffic(worker)-workerBefore), "worker-MB/day")
			}
			b.ReportMetric(50, "goal:worker-MB/day")
			b.ReportMetric(0, "ns/op")
		})
	}
}
