package order

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// repairedAtOnce is how many queues of a repair run side by side. A backfill runs one queue at a time.
	repairedAtOnce = 16
	// patience is how long the agent may be unable to start a firing, or to tell what has become of it.
	patience = 3 * time.Minute
	// turnPatience is how long a repair waits for the other runs of a job with Forbid or Replace, and a backfill for a slot.
	turnPatience = time.Hour
	// reloadTime is how long a reload may leave the jobs and their records in disagreement.
	reloadTime = 2 * time.Second
	// quietWait is how long a firing waits before the order shows why.
	quietWait = 3 * time.Second
)

// resume is carryOut for the order of a previous agent. It first lets the node rejoin its cluster, because a backfill does not
// repeat a start that was refused.
func (b *Book) resume(o *order) {
	for began := time.Now(); !b.cfg.Records.IsUpToDate() && time.Since(began) < patience; {
		if timing.Sleep(b.life, time.Second/4) != nil {
			return
		}
	}
	b.carryOut(o)
}

// carryOut works through the queues of an order, until they have ended or the agent stops.
func (b *Book) carryOut(o *order) {
	turns := make(chan struct{}, 1)
	if o.Kind == api.OrderRepair {
		turns = make(chan struct{}, repairedAtOnce)
	}
	var workers sync.WaitGroup
	for _, q := range o.queues {
		turns <- struct{}{}
		workers.Go(func() {
			w := worker{Book: b, order: o, queue: q}
			w.run()
			<-turns
		})
	}
	workers.Wait()
}

// worker carries out the tasks of one queue.
type worker struct {
	*Book
	order      *order
	queue      *queue
	turn       backfillTurn
	hasPlanned bool // A plan has let one of the firings start; see inspect.FiringQuery.IsFollowUp.
}

func (w *worker) run() {
	ctx, interrupt := context.WithCancel(w.life)
	defer interrupt()
	q := w.queue
	w.mu.Lock()
	defer w.mu.Unlock()
	q.interrupt, q.idle = interrupt, make(chan struct{})
	defer func() {
		q.interrupt = nil
		delete(w.busy, w)
		close(q.idle)
	}()

	for q.isOpen() && ctx.Err() == nil {
		a := &attempt{worker: w, task: &q.tasks[q.next], deadline: time.Now().Add(patience)}
		w.mu.Unlock()
		out := a.carryOut(ctx)
		w.mu.Lock()
		if out.isInterruption && q.stoppedBy == "" {
			if !a.hasStarted || whyNotContinued(w.order, 0) == "" {
				return // The next agent looks at this task again.
			}
			out.endsQueue = false // The next agent gives the order up, and must not advise starting this firing again.
		}
		results := []api.OrderResult{q.label(out.OrderResult, q.next)}
		if out.endsQueue || q.stoppedBy != "" {
			results = append(results, q.untried(q.next+1)...)
		}
		w.record(w.order, batch{Queue: q.index, Results: results, HasStarted: a.hasStarted, StoppedBy: q.stoppedBy})
	}
}

// outcome is the result of a task. The zero value means that the task has no result yet.
type outcome struct {
	api.OrderResult
	endsQueue      bool // The later tasks of the queue must not run.
	isInterruption bool
}

// goOn returns an outcome after which the queue continues.
func goOn(result, reason string) outcome {
	return outcome{OrderResult: api.OrderResult{Result: result, Reason: reason}}
}

// halt returns an outcome that ends the queue.
func halt(result, reason string) outcome {
	return outcome{OrderResult: api.OrderResult{Result: result, Reason: reason}, endsQueue: true}
}

// attempt holds what all kinds of tasks need while they are in progress.
type attempt struct {
	*worker
	*task
	job        scheduler.JobStatus // as it is now
	hasStarted bool

	deadline     time.Time // when the task is given up, unless it makes progress
	obstacle     string    // why it is waiting
	waitingSince time.Time
	pause        time.Duration // before the next call of advance
	watched      runRef        // the run whose end that call should wait for, if any
}

// carryOut calls the advance function of a task until that has an outcome. Before each call, it looks the job up again and
// checks the author's rights, so that it follows reloads.
func (a *attempt) carryOut(ctx context.Context) outcome {
	advance := a.advancer()
	for {
		var out outcome
		if name, exists := a.findJob(); !exists {
			a.waitForReload("the job " + name + " no longer exists")
		} else if err := a.cfg.Requests.Permit(&a.order.Author, &a.job); err != nil {
			out = halt(api.ResultLeft, err.Error())
		} else {
			out = advance(ctx)
		}
		switch {
		case out.Result != "":
			return out
		case ctx.Err() == nil && time.Now().After(a.deadline):
			return halt(api.ResultLeft, a.obstacle)
		}
		a.showObstacle()
		if a.sleep(ctx) != nil {
			return a.interruption()
		}
	}
}

// advancer returns the function that does the next step of the task. That function returns the zero outcome to be called again.
func (a *attempt) advancer() func(context.Context) outcome {
	switch {
	case a.dismissal != nil:
		return a.dismiss
	case a.order.Kind == api.OrderRepair:
		return (&repair{attempt: a}).advance
	case a.order.Kind == api.OrderRounds:
		return (&round{attempt: a}).advance
	}
	return (&backfill{attempt: a}).advance
}

// findJob sets job, and returns the name that the order has for it.
func (a *attempt) findJob() (name string, exists bool) {
	name = a.queue.job
	if a.work != nil && len(a.work.Steps) > 0 { // An edit may have moved the failed step to a different chain.
		name = a.work.Steps[0]
	}
	a.job, exists = a.present(name)
	if exists {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.busy[a.worker] = a.job.Job.Name
	}
	return name, exists
}

// present returns the job that had a name when the order was made.
func (a *attempt) present(name string) (scheduler.JobStatus, bool) {
	return a.cfg.Records.JobAsOf(name, a.queue.host, a.order.CreatedAt)
}

func (a *attempt) interruption() outcome {
	out := halt(api.ResultLeft, "interrupted")
	out.isInterruption = true
	if a.hasStarted {
		out.Reason += "; the run continues"
	}
	return out
}

// progress notes that the task is advancing, even if that takes long. It returns the zero outcome.
func (a *attempt) progress() outcome {
	a.deadline, a.obstacle, a.waitingSince = time.Now().Add(patience), "", time.Time{}
	return outcome{}
}

// wait notes why the task cannot advance. It returns the zero outcome.
func (a *attempt) wait(obstacle string) outcome {
	a.obstacle, a.waitingSince = obstacle, cmp.Or(a.waitingSince, time.Now())
	return outcome{}
}

// waitLong is like wait, for a firing that waits for its turn.
func (a *attempt) waitLong(obstacle string) outcome {
	a.wait(obstacle)
	a.deadline = a.waitingSince.Add(turnPatience)
	return outcome{}
}

// waitForReload is like wait, but gives up after a moment. During a reload, a renamed job briefly seems to be gone, or to have
// no records.
func (a *attempt) waitForReload(obstacle string) outcome {
	if a.obstacle != obstacle {
		a.deadline = timing.Earlier(a.deadline, time.Now().Add(reloadTime))
	}
	return a.wait(obstacle)
}

// waitUnlessRefused returns the outcome for the error of a request.
func (a *attempt) waitUnlessRefused(err error) outcome {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return halt(api.ResultLeft, refusal.Reason)
	}
	return a.wait(err.Error())
}

// showObstacle updates what the order shows about its queue.
func (a *attempt) showObstacle() {
	var wait api.OrderWait
	if a.obstacle != "" && time.Since(a.waitingSince) > quietWait {
		wait = api.OrderWait{Job: a.queue.job, Host: a.queue.host, Firing: a.Firing, Reason: a.obstacle}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.queue.wait = wait
}

// start requests a start for the firing. An interruption does not abandon the request, because the job may have started.
func (a *attempt) start(ctx context.Context, q peer.RunRequest) (api.Start, error) {
	if err := ctx.Err(); err != nil {
		return api.Start{}, err
	}
	q.Firing, q.Key = a.Firing.Time, a.order.ID
	start, err := a.cfg.Requests.Start(context.WithoutCancel(ctx), &a.order.Author, a.queue.host, q)
	if err == nil && start.Code == api.StartUnconfirmed {
		err = &Unconfirmed{start.Reason}
	}
	if err == nil && (start.RunID != "" || start.State != api.StartFailed) {
		a.hasStarted = true
		a.pause = 0
		a.watched = runRef{q.Job, start.RunID, start.Node}
		a.progress()
	}
	return start, err
}

// runRef identifies a run by the present name of its job.
type runRef struct{ job, id, node string }

// find returns the record of a run, or nil if this node has none. The record of a run in progress has no outcome.
func (a *attempt) find(ref runRef) *history.Run {
	if run, isKnown := a.cfg.Records.FindRun(ref.job, ref.id, ref.node); isKnown {
		return &run
	}
	return nil
}

// runWatch is how long sleep waits for a run, before the task checks again whether the run's node still answers.
const runWatch = 10 * time.Second

// sleep waits until the next call of advance. While a watched run is in progress, it reads only that run's record, which costs
// much less than a look at the round.
func (a *attempt) sleep(ctx context.Context) error {
	watched, began := a.watched, time.Now()
	for a.watched = (runRef{}); watched.id != "" && time.Since(began) < runWatch; a.pause = 0 {
		if run := a.find(watched); run == nil || run.Outcome != "" {
			break
		}
		if err := timing.Sleep(ctx, max(time.Since(began)/8, time.Millisecond)); err != nil {
			return err
		}
	}
	err := timing.Sleep(ctx, a.pause)
	a.pause = min(max(2*a.pause, 5*time.Millisecond), time.Second)
	return cmp.Or(err, ctx.Err())
}

// isOwn reports whether the order has started a run. A node of version 0.12 does not store the key.
func (a *attempt) isOwn(run *history.Run) bool { return run != nil && run.Key == a.order.ID }
