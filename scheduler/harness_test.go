package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

const everyHour = "0 * * * *"

var oneOClock = time.Date(2000, 1, 1, 1, 0, 0, 0, time.UTC)

// records shows a history in short.
type records struct{ *history.DB }

// of returns a job's runs on all nodes: outcome, attempt and reason.
func (h records) of(job string) (texts []string) {
	for _, r := range h.ClusterRuns(job, 50) {
		texts = append(texts, strings.TrimSpace(fmt.Sprintf("%s %d %s", r.Outcome, r.Attempt, r.FailReason)))
	}
	return texts
}

// missedOf returns a job's missed firings: the newest instant, the code, and the count of several.
func (h records) missedOf(job string) (texts []string) {
	for _, m := range h.ClusterMissed(job, 50) {
		texts = append(texts, strings.TrimSuffix(fmt.Sprintf("%s %s x%d", m.Firing.Format(time.TimeOnly), m.Code, m.Count), " x0"))
	}
	return texts
}

// harness is a Dispatcher with everything around it.
type harness struct {
	*Dispatcher
	t       *testing.T
	runner  *fakeRunner
	history records
	co      *fakeCoordinator // in a cluster
	offset  atomic.Int64     // of the wall clock

	mu     sync.Mutex
	events []Event
}

// newHarness returns an agent that is not started, and is stopped at the end of the test.
func newHarness(t *testing.T, node string, db *history.DB) *harness {
	h := &harness{t: t, runner: newFakeRunner(), history: records{db}}
	h.create(DispatcherConfig{
		Node: node, Runner: h.runner, History: db, Environ: []string{"PATH=/bin"},
		Logger: hclog.New(&hclog.LoggerOptions{Name: node, Output: t.Output()}),
		Now:    func() time.Time { return time.Now().Add(time.Duration(h.offset.Load())) },
		Events: func(e Event) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.events = append(h.events, e)
		},
	})
	t.Cleanup(h.stop)
	return h
}

func (h *harness) create(cfg DispatcherConfig) {
	if h.Dispatcher != nil {
		cfg.Durable = h.durable
	}
	d, err := NewDispatcher(cfg)
	must(h.t, err)
	h.Dispatcher = d
}

// bubble runs a test in fake time. It begins at midnight, 2000-01-01 UTC.
func bubble(t *testing.T, f func(t *testing.T, h *harness)) {
	synctest.Test(t, func(t *testing.T) { f(t, newHarness(t, me, history.NewMemory())) })
}

// agents runs one agent after the other with one history. down is the time between two of them.
func agents(t *testing.T, down time.Duration, lives ...func(h *harness)) {
	synctest.Test(t, func(t *testing.T) {
		db := history.NewMemory()
		for _, live := range lives {
			h := newHarness(t, me, db)
			h.durable = true
			live(h)
			h.stop()
			wait(down)
		}
	})
}

// crashing is like agents, but each agent gets a copy of the files that the one before had written by the end of its life.
func crashing(t *testing.T, lives ...func(h *harness)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for _, life := range lives {
			db, err := history.OpenFile(history.DefaultFileConfig(filepath.Join(dir, "history.db")))
			must(t, err)
			h, files := newHarness(t, me, db), os.DirFS(dir)
			life(h)
			synctest.Wait()
			dir = t.TempDir()
			must(t, os.CopyFS(dir, files))
			h.stop()
			must(t, db.Close())
		}
	})
}

// begin applies the jobs and starts.
func (h *harness) begin(elect bool, c Coordinator, jobs ...*jobspec.Job) {
	h.Apply(Plan{Jobs: jobs, Elect: elect})
	h.SetCoordinator(c)
	must(h.t, h.Start(context.Background()))
}

// stop ends everything; what runs is cancelled.
func (h *harness) stop() {
	h.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := h.Stop(ctx); err != nil {
		assert.ErrorIs(h.t, err, context.Canceled, "stopping the scheduler")
	}
}

// kinds counts the events of a kind that are about a job.
func (h *harness) kinds(kind EventKind, job string) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.events {
		if e.Kind == kind && (e.Job == nil || e.Job.Name == job) {
			n++
		}
	}
	return n
}

// verdicts returns a job's decisions in short.
func (h *harness) verdicts(job string) (texts []string) {
	for _, v := range h.Decisions(job) {
		texts = append(texts, fmt.Sprintf("%s %s x%d", v.Outcome, v.Code, v.Count))
	}
	return texts
}

func (h *harness) lastDecision(job string) Decided {
	all := h.Decisions(job)
	return all[len(all)-1]
}

// wait lets time pass until all goroutines are idle.
func wait(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // the clock of a bubble: this is how its time passes
	synctest.Wait()
}

// firings returns which firings of a job were started, and at which attempt.
func (h *harness) firings(job string) (texts []string) {
	for _, s := range h.runner.all() {
		if s.job == job && s.firing == "" {
			texts = append(texts, "none/"+s.attempt)
		} else if s.job == job {
			texts = append(texts, s.firing[11:16]+"/"+s.attempt)
		}
	}
	return texts
}

// started checks all starts so far.
func (h *harness) started(want string) {
	h.t.Helper()
	starts := h.runner.all()
	slices.SortFunc(starts, func(a, b start) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.job, b.job)) })
	if got := fmt.Sprint(starts); got != "["+want+"]" {
		h.t.Errorf("starts:\n got %s\nwant [%s]", got, want)
	}
}

func (h *harness) lasts(job string, d time.Duration) {
	h.runner.behave = func(name string, _ int) behaviour {
		if name == job {
			return behaviour{lasts: d}
		}
		return behaviour{}
	}
}

func (h *harness) failsOnce() {
	h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: max(0, 2-n)} }
}

func fails(string, int) behaviour { return behaviour{code: 1} }

// testJob is an enabled job that runs on every node.
func testJob(t testing.TB, name, text string, change ...func(*jobspec.Job)) *jobspec.Job {
	t.Helper()
	s, err := schedule.Parse(text, schedule.DayMatchAnd)
	if err != nil {
		t.Fatal(err)
	}
	j := &jobspec.Job{
		Name: name, Command: jobspec.Command{Line: "true"}, Enabled: true, Schedule: s, ScheduleText: text, UTC: true,
		Timezone: "UTC", Location: time.UTC, ConcurrencyPolicy: jobspec.Allow, ClusterPolicy: election.EveryNode,
		StartingDeadline: 30 * time.Second, KillTimeout: 30 * time.Second,
		FailsWhen: jobspec.FailsWhen{NonzeroReturn: true, ProducesStderr: true}, CaptureStderr: true, SaveLimit: 100,
	}
	for _, c := range change {
		c(j)
	}
	return j
}

func onMissed(m jobspec.OnMissed) func(*jobspec.Job) { return func(j *jobspec.Job) { j.OnMissed = m } }
func policy(p election.Policy) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.ClusterPolicy = p }
}
func concurrency(p jobspec.ConcurrencyPolicy) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.ConcurrencyPolicy = p }
}
func startsWithin(d time.Duration) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.StartingDeadline = d }
}
func retries(n int, d, m time.Duration) func(*jobspec.Job) {
	return func(j *jobspec.Job) {
		j.Retry = jobspec.Retry{Maximum: n, InitialDelay: d, MaximumDelay: m, Multiplier: 2}
	}
}

func equal[T comparable](t *testing.T, what string, got, want []T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n got %v\nwant %v", what, got, want)
	}
}

var leader, prefer = policy(election.Leader), policy(election.PreferLeader)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("error %v, want %v", got, want)
	}
}
