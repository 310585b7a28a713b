package metrics

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// nothing are the sources of an agent without jobs.
var nothing = Sources{
	Problems:     func() []health.Problem { return nil },
	Config:       func() *config.Config { return &config.Config{} },
	Jobs:         func() []scheduler.JobStatus { return nil },
	View:         func() *election.View { return nil },
	Reports:      noReports{},
	Certificates: func() []api.Certificate { return nil },
	Limits:       func() map[string][]alarm.Check { return nil },
	Results:      func(*jobspec.Job, string) []*history.Run { return nil },
}

type noReports struct{}

func (noReports) Pending() int    { return 0 }
func (noReports) Dropped() uint64 { return 0 }
func (noReports) Failed() uint64  { return 0 }

// Each kind of event is counted once, where it belongs.
func TestJobCounts(t *testing.T) {
	at := time.Unix(1000, 0)
	run := func(outcome history.Outcome, took time.Duration) *history.Run {
		r := &history.Run{Outcome: outcome, FinishedAt: at.Add(took)}
		if took >= 0 {
			r.StartedAt = at
		}
		return r
	}
	bounds := []float64{0.5, 1}
	c := newJobCounts(len(bounds))
	for _, e := range []scheduler.Event{
		{Kind: scheduler.RunStarted, Trigger: scheduler.TriggerSchedule},
		{Kind: scheduler.RunStarted, Trigger: scheduler.TriggerRetry},
		{Kind: scheduler.StartFailed, Trigger: scheduler.TriggerRetry},
		{Kind: scheduler.RunFinished, Run: run(history.Success, 500*time.Millisecond)},
		{Kind: scheduler.RunFinished, Run: run(history.Failure, time.Second), RetryAt: at},
		{Kind: scheduler.RunFinished, Run: run(history.Failure, time.Minute), Permanent: true},
		{Kind: scheduler.RunFinished, Run: run(history.Cancelled, 0)},
		{Kind: scheduler.RunAbandoned, Run: run(history.Cancelled, -1)},
		{Kind: scheduler.RunReplaced, Run: nil},
		{Kind: scheduler.FiringMissed, Missed: &history.Missed{Code: "late"}},
		{Kind: scheduler.FiringMissed, Missed: &history.Missed{Code: "late"}},
		{Kind: scheduler.FiringMissed, Missed: &history.Missed{Code: "no-quorum"}},
		{Kind: scheduler.FiringDecided, Decision: &scheduler.Decided{}},
	} {
		c.observe(e, e.Run != nil, bounds)
	}
	got := fmt.Sprint(c.runs, c.retries, c.permanent, c.startFailures, c.missed, c.buckets, c.timed, c.duration, c.lastSuccess.Unix(), c.lastFailure.Unix())
	want := fmt.Sprint([3]uint64{2, 2, 1}, 2, 1, 1, map[string]uint64{"late": 2, "no-quorum": 1}, []uint64{2, 1}, 4, 61.5, 1000, 1060)
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestLastSuccessIsThatOfALatestResult(t *testing.T) {
	job := &jobspec.Job{Name: "j"}
	result := &history.Run{ID: "result", Outcome: history.Success, FinishedAt: time.Unix(1000, 0)}
	backfill := &history.Run{ID: "backfill", Outcome: history.Success, FinishedAt: time.Unix(2000, 0), Firing: time.Unix(1, 0), Backfill: true}
	sources := nothing
	sources.Config = func() *config.Config { return &config.Config{Jobs: []*jobspec.Job{job}} }
	sources.Results = func(*jobspec.Job, string) []*history.Run { return []*history.Run{result} }
	m, err := New(time.Now(), sources)
	require.NoError(t, err)
	m.Apply(sources.Config(), func(string) bool { return false })

	m.Restore("a", func(string, history.Outcome) *history.Run { return backfill })
	assert.Equal(t, result.FinishedAt, m.jobs["j"].lastSuccess, "last success after a restart")
	m.Observe(scheduler.Event{Kind: scheduler.RunFinished, Job: job, Run: backfill})
	assert.Equal(t, result.FinishedAt, m.jobs["j"].lastSuccess, "last success after a backfill")
}

// The job series of a scrape match byte for byte.
func TestMetricsOfJobsAsWritten(t *testing.T) {
	m, err := New(time.Now(), nothing)
	if err != nil {
		t.Fatal(err)
	}
	odd := &jobspec.Job{Name: "od\"d\\", Enabled: true, ScheduleText: "@every \"x\"", ClusterPolicy: election.EveryNode}
	quiet := &jobspec.Job{Name: "quiet", ScheduleText: "@reboot", ClusterPolicy: election.Leader}
	m.Apply(&config.Config{
		Jobs: []*jobspec.Job{quiet, odd},
		Web:  &config.Web{Metrics: config.Metrics{DurationBuckets: []float64{0.5, 60}}},
	}, func(string) bool { return false })
	at := time.Unix(1_700_000_000, 250_000_000)
	last := &history.Run{Outcome: history.Failure, ExitCode: new(-9), StartedAt: at.Add(-1500 * time.Millisecond), FinishedAt: at}
	m.Results = func(*jobspec.Job, string) []*history.Run { return []*history.Run{last} }
	m.Observe(scheduler.Event{Kind: scheduler.RunFinished, Job: odd, Run: last, Permanent: true})
	for _, code := range []string{"late", "doubt", "late"} {
		m.Observe(scheduler.Event{Kind: scheduler.FiringMissed, Job: odd, Missed: &history.Missed{Code: code}})
	}
	m.Jobs = func() []scheduler.JobStatus {
		return []scheduler.JobStatus{
			{Job: quiet, NextAt: at, Pause: &history.Pause{}},
			{Job: odd, ActiveRuns: 2, NextAt: at, LastRun: last},
		}
	}
	text, err := m.Scrape(exposition.Text)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for line := range strings.Lines(string(text)) {
		if strings.Contains(line, "job_name=") {
			got.WriteString(strings.TrimPrefix(line, "yacron2_job_"))
		}
	}
	want := strings.NewReplacer("ODD", `job_name="od\"d\\"`, "QUIET", `job_name="quiet"`).Replace(`duration_seconds_bucket{ODD,le="0.5"} 0
duration_seconds_bucket{ODD,le="60.0"} 1
duration_seconds_bucket{ODD,le="+Inf"} 1
duration_seconds_sum{ODD} 1.5
duration_seconds_count{ODD} 1
duration_seconds_bucket{QUIET,le="0.5"} 0
duration_seconds_bucket{QUIET,le="60.0"} 0
duration_seconds_bucket{QUIET,le="+Inf"} 0
duration_seconds_sum{QUIET} 0
duration_seconds_count{QUIET} 0
enabled{ODD} 1
enabled{QUIET} 0
firings_missed_total{ODD,reason="doubt"} 1
firings_missed_total{ODD,reason="late"} 2
info{cluster_policy="EveryNode",ODD,schedule="@every \"x\""} 1
info{cluster_policy="Leader",QUIET,schedule="@reboot"} 1
labels{ODD} 1
labels{QUIET} 1
last_failure_timestamp_seconds{ODD} 1700000000.25
last_run_duration_seconds{ODD} 1.5
last_run_exit_code{ODD} -9
last_run_success{ODD} 0
last_run_timestamp_seconds{ODD} 1700000000.25
next_run_timestamp_seconds{ODD} 1700000000.25
paused{ODD} 0
paused{QUIET} 1
permanent_failures_total{ODD} 1
permanent_failures_total{QUIET} 0
retries_total{ODD} 0
retries_total{QUIET} 0
running{ODD} 2
running{QUIET} 0
runs_total{ODD,status="cancelled"} 0
runs_total{ODD,status="failure"} 1
runs_total{ODD,status="success"} 0
runs_total{QUIET,status="cancelled"} 0
runs_total{QUIET,status="failure"} 0
runs_total{QUIET,status="success"} 0
start_failures_total{ODD} 0
start_failures_total{QUIET} 0
`)
	if got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &got, want)
	}
}

// A scrape while configurations are applied shows one of them.
func TestScrapesBesideReloads(t *testing.T) {
	m, err := New(time.Now(), nothing)
	if err != nil {
		t.Fatal(err)
	}
	job := &jobspec.Job{Name: "a"}
	run := &history.Run{Outcome: history.Success, StartedAt: time.Unix(1000, 0), FinishedAt: time.Unix(1000, 500)}
	var reloads sync.WaitGroup
	reloads.Go(func() {
		for i := range 1000 {
			m.Apply(&config.Config{
				Jobs: []*jobspec.Job{job}, Web: &config.Web{Metrics: config.Metrics{DurationBuckets: []float64{1, 2, 3}[:1+i%3]}},
			}, func(string) bool { return false })
			m.Observe(scheduler.Event{Kind: scheduler.RunFinished, Job: job, Run: run})
		}
	})
	for range 1000 {
		jobs, bounds := m.snapshot()
		for _, j := range jobs {
			if len(j.buckets) != len(bounds) || j.buckets[0] != j.timed {
				t.Fatalf("with %d bounds: %+v", len(bounds), j)
			}
		}
	}
	reloads.Wait()
}

func TestMetricsCountTransitions(t *testing.T) {
	m, err := New(time.Now(), nothing)
	if err != nil {
		t.Fatal(err)
	}
	view := func(quorate bool, distribution election.Distribution) *election.View {
		s := election.State{NodeName: "a", ElectLeader: true, Distribution: distribution}
		if !quorate {
			s.Peers = []election.Peer{{Host: "b:1", Status: election.StatusUnknown}, {Host: "c:1", Status: election.StatusUnknown}}
		}
		return election.NewView(s)
	}
	for _, step := range []struct {
		view           *election.View
		quorum, leader float64
	}{
		{nil, 0, 0},
		{view(true, election.SingleLeader), 1, 1},
		{view(true, election.SingleLeader), 1, 1},
		{view(false, election.SingleLeader), 2, 2},
		{view(true, election.Spread), 3, 2}, // nobody leads under spread
		{nil, 4, 2},                         // a teardown while it holds counts
		{nil, 4, 2},
	} {
		m.ViewChanged(step.view)
		if m.transitions.quorum != step.quorum || m.transitions.leader != step.leader {
			t.Errorf("got %+v, want %v and %v", m.transitions, step.quorum, step.leader)
		}
	}
}

func TestProblemsAreExportedOnce(t *testing.T) {
	failure := health.Problem{Kind: "failing", Code: "failure", Job: "j", Node: "a", RetryAhead: true}
	sources := nothing
	sources.Problems = func() []health.Problem { return []health.Problem{failure, failure, {Past: true}} }
	m, err := New(time.Now(), sources)
	testutil.Must(t, err)
	text, err := m.Scrape(exposition.Negotiate(nil))
	testutil.Must(t, err)
	for _, want := range []string{`yacron2_problem{code="failure",job_name="j",kind="failing",node_name="a",notify="false"} 1`, "yacron2_problems 1"} {
		if strings.Count(string(text), want) != 1 {
			t.Errorf("%s is not exported once:\n%s", want, text)
		}
	}
}
