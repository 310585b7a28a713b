package order

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	plans "github.com/yacron2/yacron2/agent/repair"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// runTime is how long each run takes.
const runTime = 10 * time.Second

// world is a Book on a simulated clock. A list of runs replaces the scheduler, so that a test can lose any answer or record. The
// ledger and the plans are real. The tests in test/agentsim and in package command have whole agents.
type world struct {
	t    *testing.T
	db   *history.DB
	book *Book

	mu         sync.Mutex
	runs       []history.Run      // A run is in progress until its FinishedAt.
	starts     []string           // the job and the day of each start
	dismissals history.Dismissals // of all jobs
	failing    string             // the start that fails
	denied     error              // the result of Permit
	isLocked   bool               // Forbid refuses each start
	losesOne   bool               // the answer to the next start is lost
	forgets    bool               // the runs of the order leave no record
}

func play(t *testing.T, script func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, db: history.NewMemory()}
		w.boot()
		defer func() { w.book.Stop() }()
		script(w)
	})
}

func (w *world) boot() {
	w.book = New(Config{Node: func() string { return "a" }, History: w.db, Records: w, Requests: w, Logger: hclog.NewNullLogger()})
	w.book.Start()
}

func (w *world) restartAfter(absence time.Duration) {
	w.book.Stop()
	synctest.Sleep(absence)
	w.boot()
}

func (w *world) change(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func day(n int) time.Time { return time.Date(1999, time.December, n, 0, 0, 0, 0, time.UTC) }

// days returns some firings of a job that have no run.
func days(job string, numbers ...int) api.OrderWork {
	return api.OrderWork{Job: job, Firings: lists.Map(numbers, func(n int) api.OrderFiring { return api.OrderFiring{Firing: api.At(day(n))} })}
}

// failures records that some firings of a job have failed, and returns their repair.
func (w *world) failures(job string, numbers ...int) api.OrderWork {
	work := days(job, numbers...)
	work.Steps = []string{job}
	for i, n := range numbers {
		id := fmt.Sprint(job, " failure ", n)
		work.Firings[i].RunIDs = []string{id}
		w.runs = append(w.runs, history.Run{ID: id, Job: job, Firing: day(n), Attempt: 1, Outcome: history.Failure, StartedAt: day(n), FinishedAt: day(n)})
	}
	return work
}

const author = "command line"

func (w *world) accept(request api.OrderRequest, secrets ...string) {
	request.ID = "id"
	_, err := w.book.Accept(w.t.Context(), request, Author{Requester: author}, secrets)
	require.NoError(w.t, err)
}

func (w *world) repair(work ...api.OrderWork) {
	w.accept(api.OrderRequest{Kind: api.OrderRepair, Work: work})
}

func (w *world) ask(q peer.OrderQuery) api.Order {
	q.ID = "id"
	orders := w.book.Answer(w.t.Context(), q)
	require.Len(w.t, orders, 1, "orders")
	return orders[0]
}

// results waits for the end of the order, as a person other than its author.
func (w *world) results() []string {
	return lists.Map(w.ask(peer.OrderQuery{Wait: 2 * time.Hour}).Results, func(r api.OrderResult) string {
		return fmt.Sprint(r.Job, " ", r.Firing.Day(), " ", r.Result)
	})
}

func (w *world) started() []string {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.starts)
}

func (w *world) runsOf(job string) (runs []*history.Run) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, run := range w.runs {
		if run.FinishedAt.After(time.Now()) {
			run.Outcome, run.FinishedAt = "", time.Time{}
		}
		if run.Job == job {
			runs = append(runs, &run)
		}
	}
	return runs
}

func (w *world) chain(job *scheduler.JobStatus, firing time.Time) *ledger.Chain {
	j := &ledger.Job{Job: job.Job, Runs: w.runsOf(job.Job.Name), Dismissals: w.dismissals}
	return &ledger.Chain{Jobs: []*ledger.Job{j}, Now: time.Now(), Period: history.Span{First: firing, Last: firing}}
}

func (w *world) JobAsOf(name, _ string, _ time.Time) (scheduler.JobStatus, bool) {
	daily, err := schedule.Parse("@daily", "")
	return scheduler.JobStatus{Job: &jobspec.Job{Name: name, Enabled: true, Schedule: daily, Location: time.UTC}}, err == nil
}

func (w *world) ChainSelector(jobs jobset.Selection) func(job, host string) bool {
	return func(job, _ string) bool { return jobs.Matches(job, nil) }
}

func (w *world) PlanFiring(_ context.Context, q inspect.FiringQuery) (inspect.PlannedFiring, error) {
	planned := inspect.PlannedFiring{Round: w.RoundOf(q.Job, "", q.Firing)}
	if plan := plans.Plan(&plans.Chain{Chain: *w.chain(q.Job, q.Firing), Name: q.Job.Job.Name}, plans.Options{Lost: q.Lost}); len(plan.Work) > 0 {
		planned.Work = &plan.Work[0]
	}
	return planned, nil
}

func (w *world) RoundOf(job *scheduler.JobStatus, _ string, firing time.Time) ledger.Round {
	return *ledger.ReadRound(w.chain(job, firing), firing)
}

func (w *world) FindRun(job, id, _ string) (history.Run, bool) {
	for _, run := range w.runsOf(job) {
		if run.ID == id {
			return *run, true
		}
	}
	return history.Run{}, false
}

func (w *world) IsHeard(*history.Run) bool { return true }
func (w *world) IsUpToDate() bool          { return true }

func (w *world) IsRunning(string) (isLocked bool) {
	w.change(func() { isLocked = w.isLocked })
	return isLocked
}

func (w *world) Permit(*Author, *scheduler.JobStatus) (err error) {
	w.change(func() { err = w.denied })
	return err
}

func (w *world) Start(_ context.Context, _ *Author, _ string, q peer.RunRequest) (api.Start, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case !q.Again && slices.ContainsFunc(w.runs, func(run history.Run) bool { return run.Job == q.Job && run.Firing.Equal(q.Firing) }):
		return api.Start{}, &Refusal{Code: api.CodeRan}
	case w.isLocked:
		return api.Start{State: api.StartFailed, Code: api.StartForbidden, Reason: "the job is still running"}, nil
	}
	name, now := fmt.Sprint(q.Job, " ", q.Firing.Day()), time.Now()
	w.starts = append(w.starts, name)
	run := history.Run{
		ID: fmt.Sprint("run ", len(w.starts)), Job: q.Job, Firing: q.Firing, Attempt: 1, Key: q.Key, Outcome: history.Success,
		RepeatedAt: now, StartedAt: now, FinishedAt: now.Add(runTime),
	}
	if name == w.failing {
		run.Outcome = history.Failure
	}
	if !w.forgets {
		w.runs = append(w.runs, run)
	}
	if w.losesOne {
		w.losesOne = false
		return api.Start{}, &Unconfirmed{"the node has not answered"}
	}
	return api.Start{State: api.StartStarted, RunID: run.ID}, nil
}

func (w *world) Dismiss(_ context.Context, _ *Author, d api.Dismissal) error {
	w.change(func() { w.starts = append(w.starts, "dismissal of "+d.Job) })
	return nil
}

func (w *world) Round(context.Context, string, peer.RoundQuery) (api.Chain, error) {
	return api.Chain{}, scheduler.ErrUnknownJob
}
