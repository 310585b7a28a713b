package order

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	plans "github.com/yacron2/yacron2/agent/repair"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Before each start, a repair makes a new plan of that one firing, and the state of the chain refuses a start whose plan is
// outdated. The repair can therefore ask again after any error, and can follow someone else's repair.

// repair repairs one firing.
type repair struct {
	*attempt
	started  []string  // the steps that this repair has started
	last     api.Start // the newest of these starts, until its run has ended
	lastStep string
	lastRun  *history.Run // the newest of their runs that has ended
}

func (r *repair) advance(ctx context.Context) outcome {
	if r.last.RunID != "" {
		if run := r.find(runRef{r.presentName(r.lastStep), r.last.RunID, r.last.Node}); run != nil && run.Outcome != "" {
			r.last, r.lastRun = api.Start{}, run
		}
	}
	if r.lastRun != nil && r.lastRun.ShownOutcome() == api.OutcomeSkipped { // A skipped run leaves the plan as it was.
		return halt(api.ResultLeft, r.causeOf(r.lastRun))
	}
	plan, err := r.cfg.Records.PlanFiring(ctx, inspect.FiringQuery{
		Job: &r.job, Host: r.queue.host, Firing: r.Firing.Time, Lost: r.order.Lost, Paused: r.order.Paused, IsFollowUp: r.hasPlanned,
	})
	if err != nil {
		return r.wait(err.Error())
	}
	if plan.Work == nil {
		return r.judge(&plan.Round)
	}
	return r.follow(ctx, plan.Work, &plan.Round)
}

// judge returns the outcome of a firing for which the plan has nothing. That alone does not show that the firing is repaired.
func (r *repair) judge(round *ledger.Round) outcome {
	names := r.work.Steps
	if len(names) == 0 {
		names = []string{r.queue.job}
	}
	for _, name := range names {
		switch e := round.Of(r.presentName(name)); {
		case e.Standing == ledger.Done:
		case e.Standing == "":
			return r.waitForReload("an edit has removed " + name + " from the chain, or has changed where it runs")
		case e.Dismissal != nil:
			return goOn(api.ResultLeft, "it was dismissed meanwhile")
		case e.LaterSuccess != nil && e.Standing == ledger.NotNeeded:
			return goOn(api.ResultNotNeeded, e.Why)
		case e.Cause == ledger.Absent && r.hasStarted:
			return r.wait("the run has left no result so far")
		case e.Cause == ledger.Absent:
			return r.waitForReload("this node no longer has a record of the firing")
		default:
			return goOn(api.ResultLeft, e.Reason())
		}
	}
	if r.hasStarted || round.Has(func(e *ledger.Entry) bool { return r.isOwn(e.Run) }) {
		return goOn(api.ResultRepaired, "")
	}
	return goOn(api.ResultRepaired, "it has succeeded meanwhile")
}

// follow does what the plan says about the firing.
func (r *repair) follow(ctx context.Context, w *api.RepairWork, round *ledger.Round) outcome {
	newFailures := round.Select(func(e *ledger.Entry) bool { return e.IsStop && e.Run != nil && !slices.Contains(r.RunIDs, e.Run.ID) })
	switch {
	case w.State == api.RepairInProgress, w.State == api.RepairRepeating:
		for _, e := range round.Select(func(e *ledger.Entry) bool { return e.Run != nil && e.Run.Outcome == "" }) {
			r.watched = runRef{e.Job.Name, e.Run.ID, e.Run.Node}
		}
		if r.last.State == api.StartWaiting && !round.Has(func(e *ledger.Entry) bool { return e.Run != nil && e.Run.ID == r.last.RunID }) {
			r.deadline = time.Now().Add(patience)
			return r.wait(r.last.Reason)
		}
		return r.progress()
	case w.State == api.RepairNoRecords, w.State == api.RepairNeedsHost: // A failover or a restart may be in progress.
		return r.wait(w.Reason)
	case w.State == api.RepairApproval:
		return goOn(api.ResultLeft, w.Reason)
	case len(newFailures) > 0:
		return halt(api.ResultFailed, r.causeOf(newFailures[0].Run))
	case w.State != api.RepairReady:
		return halt(api.ResultLeft, w.Reason)
	case slices.Contains(r.started, w.Steps[0]): // The record of the new run is still on its way.
		return r.wait("the run has left no result so far")
	}
	return r.startWork(ctx, w)
}

func (r *repair) startWork(ctx context.Context, w *api.RepairWork) outcome {
	r.hasPlanned = true
	condition, _ := plans.ParseFingerprint(w.Firings[0].Fingerprint) // The plan has just made it.
	start, err := r.start(ctx, peer.RunRequest{Job: w.Steps[0], With: w.Steps[1:], Again: true, Repair: &condition})
	refusal, isRefused := errors.AsType[*Refusal](err)
	switch {
	case isRefused && refusal.Code == api.CodeChanged:
		return r.wait("the agent cannot rule out yet that someone has just started this firing")
	case err != nil:
		return r.waitUnlessRefused(err)
	case start.Code == api.StartForbidden:
		return r.waitLong(start.Reason)
	case start.State == api.StartFailed && start.RunID == "":
		return halt(api.ResultLeft, start.Reason)
	}
	r.started, r.last, r.lastStep = append(r.started, w.Steps[0]), start, w.Steps[0]
	return outcome{}
}

// presentName returns the name that a job of the order has now.
func (r *repair) presentName(name string) string {
	if job, exists := r.present(name); exists {
		return job.Job.Name
	}
	return name
}

// causeOf says why a run has not succeeded. It names the job if that is a step.
func (r *repair) causeOf(run *history.Run) string {
	if r.presentName(run.Job) != r.presentName(r.queue.job) {
		return run.Job + ": " + causeOf(run)
	}
	return causeOf(run)
}

// dismiss stores the dismissal that follows the firing of a repair with -latest.
func (a *attempt) dismiss(ctx context.Context) outcome {
	a.mu.Lock()
	isRepaired := !a.queue.hasLeftWork()
	a.mu.Unlock()
	if !isRepaired {
		return halt(api.ResultNotTried, "")
	}
	d := *a.dismissal
	d.Job = a.job.Job.Name
	if err := a.cfg.Requests.Dismiss(context.WithoutCancel(ctx), &a.order.Author, d); err != nil {
		return a.waitUnlessRefused(err)
	}
	return goOn(api.ResultDismissed, "")
}
