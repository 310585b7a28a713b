package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// startGranted queues granted runs, in the order of the configuration.
func (s *supervisor) startGranted(starts []core.Start) {
	queued := len(s.unsynced)
	for _, start := range starts {
		s.granted(start)
	}
	slices.SortStableFunc(s.unsynced[queued:], func(a, b *instance) int { return a.tracked.index - b.tracked.index })
}

// cancelReplaced cancels the runs that newer ones replace. A crontab entry that has only taken the name of a different
// entry waits for the end of that entry's run.
func (s *supervisor) cancelReplaced(runs []core.Run) {
	for _, run := range runs {
		if inst := s.byRun[run]; inst != nil && inst.ctx.Err() == nil && !s.isOfOtherEntry(inst, run.Job) {
			inst.tracked.logOverlap(s.log)
			s.stop(inst, errReplaced)
		}
	}
}

const removedText = "the job was changed, disabled or removed"

// granted turns a grant into an instance.
func (s *supervisor) granted(g core.Start) {
	e, job, inst := s.plan.byName[g.Job], s.plan.jobFor(g.Run), s.asked[g.Request]
	if e == nil || e.chain == nil || !e.job.Enabled || e.job.Excluded { // a reload changed the job during the write
		s.loop.Ended(g.Run, core.Missed, millis(s.now()))
		if g.Kind != core.Manual {
			s.outcomes.miss(s.plan.recorded(g.Job), outcome.DecisionOn(g.Run).With(DecidedMissed, CodeRemoved, removedText))
		}
		return
	}
	v := s.reasonFor(e, g)
	if g.Kind == core.Manual {
		s.answered(inst)
		// Keep the instances in the order of their grants, which Replace relies on.
		own := &inst.tracked.instances
		*own = append(slices.DeleteFunc(*own, func(other *instance) bool { return other == inst }), inst)
	} else {
		inst = s.add(e, job, history.Run{ID: newRunID(s.now()), Trigger: string(v.Trigger)})
	}
	if c, found := s.unwanted[g.Job]; found && c.firing == g.Firing && g.Kind != core.Manual {
		inst.cancel(c.cause)
	}
	delete(s.unwanted, g.Job)
	r := &inst.record
	r.Firing, r.Attempt, r.Uses, r.Owed = timeOf(g.Firing), g.Attempt, job.Uses, g.Kind == core.CatchUp
	inst.run, inst.until = g.Run, g.NotAfter
	inst.limit = g.ContactLimit
	if g.Firing != 0 {
		r.RepeatedAt = timeOf(g.RequestedAt)
	}
	switch core.LaneOf(g.Chain) {
	case sharedLane:
		r.Token, r.Holder = g.Token, uint64(s.me)
		r.Request = g.Request
	case localLane:
		r.Local = true
	case fallbackLane:
		r.AloneSince = timeOf(e.chain.fallback.AloneSince(s.loop, g))
	}
	s.markAsPoll(inst)
	s.supplyValues(inst, g)
	if len(e.instances) > 1 && job.ConcurrencyPolicy == jobspec.Allow {
		e.logOverlap(s.log)
	}
	if g.Kind != core.Manual || g.Firing != 0 {
		s.outcomes.addDecision(e, v)
	}
	s.enqueue(inst)
}

// reasonFor returns the decision to record for a grant, which explains why the job runs.
func (s *supervisor) reasonFor(e *trackedJob, g core.Start) Decided {
	v, at := outcome.DecisionOn(g.Run).Because(DecidedRun, *e.owner), timeOf(g.Firing)
	if core.LaneOf(g.Chain) == sharedLane {
		v = v.With(DecidedRun, CodeGranted, "the cluster assigned this firing to this node")
	}
	missedIt := g.Firing+lengthOf(e.chain.splay) <= millis(s.started) || g.Firing <= e.passed
	switch {
	case g.Attempt > 1:
	case g.Firing == 0 && g.Kind != core.Manual:
		v.Trigger = TriggerReboot
	case g.Kind == core.Manual || g.Request != 0 && !e.job.IsStep():
		v = v.With(DecidedRun, CodeManual, "it was started manually")
		v.Trigger = TriggerManual
	case e.job.IsStep():
		v = v.With(DecidedRun, CodeAfter, "the jobs before it have ended")
		v.Trigger = TriggerAfter
	case e.job.UsesLimits() && (g.Kind != core.CatchUp || at.After(s.started)):
		v = v.With(DecidedRun, CodeSlot, "a slot is available for each of its limits")
	case g.Kind == core.CatchUp:
		v = v.With(DecidedRun, CodeOwed, "it could not run when it was due")
		fallthrough
	case missedIt:
		v.Trigger = TriggerLate
	}
	if v.Code != e.owner.Code {
		v.Owner = s.node()
	}
	return v
}

// launchQueued is the body of a launcher goroutine. It starts the queued instances in order until the queue is
// empty. It releases mu temporarily.
func (s *supervisor) launchQueued() {
	for len(s.queue) > 0 {
		inst := s.queue[0]
		s.queue[0], s.queue = nil, s.queue[1:]
		if s.refuse(inst) {
			continue
		}
		var replaced []*instance // older runs that this state does not track
		for _, old := range inst.tracked.instances[:slices.Index(inst.tracked.instances, inst)] {
			if inst.job.ConcurrencyPolicy == jobspec.Replace && old.request == nil && !s.isOfOtherEntry(old, inst.job.Name) {
				s.stop(old, errReplaced)
				replaced = append(replaced, old)
			}
		}
		if len(replaced) > 0 {
			s.spawn(func() {
				for _, old := range replaced {
					s.mu.unlocked(func() { <-old.done })
				}
				s.start(inst, false)
			})
		} else if !s.start(inst, true) {
			return
		}
	}
	s.queue, s.launchers = nil, s.launchers-1
}

// refuse records a granted firing as missed if it must no longer start, and reports whether it did.
func (s *supervisor) refuse(inst *instance) bool {
	v := outcome.DecisionOn(inst.run)
	switch now := s.now(); {
	case s.phase == phaseStopped && (inst.run.Attempt > 1 || inst.run.Request != 0):
		inst.cancel(errShutdown)
		return false
	case s.phase == phaseStopped:
		v = v.With(DecidedMissed, election.CodeStopping, "the agent stopped before it could start")
	case inst.run.Attempt == 1 && inst.run.Request == 0 && (inst.tracked.job == nil || !inst.tracked.job.Enabled):
		v = v.With(DecidedMissed, CodeRemoved, removedText)
	case inst.until != 0 && millis(now) > inst.until:
		v = v.With(DecidedMissed, CodeLate, outcome.TooLate(now.Sub(v.Firing), inst.job.StartingDeadline))
		if s.outcomes.roles.mayRunUnseen(inst.tracked.chain) {
			v.Reason += outcome.OutOfReachText
		}
	default:
		return false
	}
	s.outcomes.logHistoryError(inst.job, s.history.DropStarted(inst.record.ID))
	s.outcomes.miss(inst.tracked, v)
	s.ended(inst, core.Missed, s.now())
	close(inst.begun)
	s.remove(inst)
	return true
}

// start starts the instance's process, unless the instance was cancelled before. It reports whether the
// calling goroutine is still a launcher; markSlow replaces a launcher whose start is slow. It unlocks mu
// meanwhile.
func (s *supervisor) start(inst *instance, launcher bool) bool {
	if inst.ctx.Err() != nil {
		close(inst.begun)
		s.workers.Go(func() { s.finish(inst) })
		return launcher
	}
	inst.output = s.cfg.Output.Create(inst.record.Job, inst.record.ID)
	launcher = s.startWatched(inst, launcher)
	s.workers.Go(func() { s.finish(inst) })
	return launcher
}

// recordStart records the start of a process, which may have failed. mu is not held.
func (s *supervisor) recordStart(inst *instance, process Process, at time.Time) {
	defer close(inst.begun)
	r := inst.record
	r.StartedAt = at
	e := inst.event(RunStarted, at)
	e.PID = process.GivenPID() // it may be gone already
	select {
	case <-process.Done():
		if process.Result().StartError != "" {
			e.Kind = StartFailed
		}
	default:
	}
	if e.Kind == RunStarted {
		r.Process, r.Notes = processIdentity(process), inst.parameterNotes() // a crash loses the parameters
		s.outcomes.logHistoryError(inst.job, s.history.AddStarted(r))
		s.log.Info("job started", "job", r.Job, "run", r.ID, "trigger", inst.loggedTrigger(), "attempt", r.Attempt, "pid", e.PID)
	}
	s.attach(inst, process, r.StartedAt)
	s.events.add(e)
}

// attach sets the process of an instance, so that cancelling the instance also cancels the process. mu is not
// held.
func (s *supervisor) attach(inst *instance, process Process, started time.Time) {
	context.AfterFunc(inst.ctx, process.Cancel)
	s.mu.Lock()
	defer s.mu.Unlock()
	inst.process, inst.record.StartedAt = process, started
}
