package order

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// backfill runs one past firing of a job. The firing is judged by that run alone, and the queue continues after a failure.
type backfill struct {
	*attempt
	begun api.Start // the start of the run, once it is known
	// doubt is set if a request may have started the firing. The run's key then identifies it.
	doubt *Unconfirmed
}

func (b *backfill) advance(ctx context.Context) outcome {
	if !b.hasStarted && b.doubt != nil {
		b.adopt(b.entry())
	}
	switch {
	case b.hasStarted:
		return b.await()
	case b.doubt != nil && b.order.Again: // Nothing would refuse a second start.
		return b.wait("it is not known whether the job has started: " + b.doubt.Reason)
	case b.waitsForTurn(b.job.Job.Name):
		return outcome{}
	}

	start, err := b.start(ctx, peer.RunRequest{Job: b.job.Job.Name, Again: b.order.Again, Parameters: b.work.Parameters})
	b.begun = start
	refusal, isRefused := errors.AsType[*Refusal](err)
	switch {
	case hasRun(err):
		return b.passOver(refusal)
	case isRefused:
		return b.notStarted(refusal.Code, refusal.Reason)
	case err != nil:
		errors.As(err, &b.doubt)
		return b.wait(err.Error())
	case b.mustWaitAfter(start):
	case start.State == api.StartFailed:
		return b.notStarted(start.Code, start.Reason)
	}
	return outcome{}
}

// entry returns what the ledger says about the firing.
func (b *backfill) entry() *ledger.Entry {
	round := b.cfg.Records.RoundOf(&b.job, cmp.Or(b.begun.Node, b.queue.host), b.Firing.Time)
	return round.Of(b.job.Job.Name)
}

// adopt looks for a run that the order has started without having got the answer, perhaps before a restart.
func (b *backfill) adopt(e *ledger.Entry) {
	i := slices.IndexFunc(e.Job.Runs, func(run *history.Run) bool {
		return b.isOwn(run) && cmp.Or(run.Firing, run.SkippedFiring).Equal(b.Firing.Time)
	})
	if i >= 0 {
		run := e.Job.Runs[i]
		b.begun, b.hasStarted = api.Start{State: api.StartStarted, RunID: run.ID, Node: run.Node, Firing: b.Firing}, true
	}
}

// passOver returns the outcome of a firing that has run.
func (b *backfill) passOver(refusal *Refusal) outcome {
	e := b.entry()
	if b.adopt(e); b.hasStarted {
		return outcome{}
	}
	if b.doubt != nil && e.Run == nil { // The record of the order's own run may be on its way.
		return b.wait(b.doubt.Reason)
	}
	out := b.notStarted(refusal.Code, refusal.Reason)
	out.Result, out.Reason = api.ResultHasRun, ""
	if e.IsStop {
		out.Result = api.ResultPassedOver
	}
	return out
}

func (b *backfill) notStarted(code, reason string) outcome {
	out := goOn(api.ResultLeft, reason)
	out.Start = &api.Start{State: api.StartFailed, Node: b.begun.Node, RunID: b.begun.RunID, Firing: b.Firing, Code: code, Reason: reason}
	return out
}

// await returns the outcome of the run that has started, once it has ended.
func (b *backfill) await() outcome {
	b.watched = runRef{b.job.Job.Name, b.begun.RunID, b.begun.Node}
	run := b.find(b.watched)
	switch {
	case run == nil && b.begun.State == api.StartWaiting:
		return b.waitLong(b.begun.Reason)
	case run == nil:
		return b.wait("run " + b.begun.RunID + " has started, but its result is unknown")
	case run.Outcome == "" && !b.cfg.Records.IsHeard(run):
		return b.wait("run " + run.ID + " has started, but " + run.Node + " does not answer, so its result is unknown")
	case run.Outcome == "":
		return b.progress()
	}
	b.turn = backfillTurn{longest: max(b.turn.longest, run.FinishedAt.Sub(cmp.Or(run.StartedAt, run.FinishedAt)))}
	out := goOn(api.ResultSucceeded, "")
	if run.Outcome != history.Success {
		out = goOn(api.ResultFailed, causeOf(run))
	}
	out.Start, out.Run = &b.begun, new(apirecord.Run(*run))
	return out
}

// causeOf says why a run has not succeeded.
func causeOf(run *history.Run) string {
	cause := cmp.Or(run.Cause(), run.FailReason)
	if run.ErrorLine != "" {
		cause += "; output: " + run.ErrorLine
	}
	return cause
}

// hasRun reports whether a start was refused because the firing has run.
func hasRun(err error) bool {
	refusal, ok := errors.AsType[*Refusal](err)
	return ok && refusal.Code == api.CodeRan
}

// forbidWait is how long a backfill waits for the end of a scheduled run. It is short, so that a stuck run cannot block a script.
const forbidWait = 30 * time.Second

// backfillTurn limits how long the firings of a backfill wait for the other runs of a job with Forbid or Replace.
type backfillTurn struct {
	giveUp  time.Time     // zero if nothing was refused since the last run
	longest time.Duration // of the firings that the queue has run
}

// mustWaitAfter reports whether the concurrency policy has refused a start, and the queue may still wait. It waits longer if the
// job is known to be slow, because a firing that has waited for the previous past firing goes first.
func (a *attempt) mustWaitAfter(start api.Start) bool {
	if start.Code != api.StartForbidden {
		return false
	}
	a.turn.giveUp = cmp.Or(a.turn.giveUp, time.Now().Add(forbidWait+2*a.turn.longest))
	a.deadline, a.pause = a.turn.giveUp.Add(patience), turnPause
	a.wait(start.Reason)
	return time.Now().Before(a.turn.giveUp)
}

// turnPause is not a whole second, which a schedule could keep pace with.
const turnPause = 700 * time.Millisecond

// waitsForTurn reports whether a start would be refused again. The queue does not just try, because each refusal is recorded.
func (a *attempt) waitsForTurn(job string) bool {
	waits := time.Now().Before(a.turn.giveUp) && a.cfg.Records.IsRunning(job)
	if waits {
		a.pause = turnPause
	}
	return waits
}
