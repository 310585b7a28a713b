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
	slices.SortStableFunc(s.unsynced[queued:], func(a, b *activeRun) int { return a.tracked.index - b.tracked.index })
}

// cancelReplaced cancels the runs that newer ones replace. A crontab entry that has only taken the name of a different
// entry waits for the end of that entry's run.
func (s *supervisor) cancelReplaced(runs []core.Run) {
	for _, run := range runs {
		if active := s.byRun[run]; active != nil && active.ctx.Err() == nil && !s.isOfOtherEntry(active, string(run.Job)) {
			active.tracked.logOverlap(s.log)
			s.stop(active, errReplaced)
		}
	}
}

const removedText = "the job was changed, disabled or removed"

// granted turns a grant into an active run.
func (s *supervisor) granted(g core.Start) {
	e, job, active := s.plan.byID[g.Job], s.plan.jobFor(g.Run), s.asked[g.Request]
	if e == nil || e.chain == nil || !e.job.Enabled || e.job.Excluded {
		// A reload changed the job during the write.
		s.loop.Ended(g.Run, core.Missed, millis(s.now()))
		if g.Kind != core.Manual {
			s.outcomes.miss(s.plan.recorded(g.Job), outcome.DecisionOn(g.Run).With(DecidedMissed, CodeRemoved, removedText))
		}
		return
	}
	if s.leaveToCron(e, job, g) {
		return
	}
	v := s.reasonFor(e, g)
	if g.Kind == core.Manual {
		s.answered(active)
		// Keep the runs in the order of their grants, which Replace relies on.
		own := &active.tracked.activeRuns
		*own = append(slices.DeleteFunc(*own, func(other *activeRun) bool { return other == active }), active)
	} else {
		active = s.add(e, job, history.Run{ID: newRunID(s.now()), Trigger: string(v.Trigger), Checksum: job.Checksum()})
	}
	if c, found := s.unwanted[g.Job]; found && c.firing == g.Firing && g.Kind != core.Manual {
		active.cancel(c.cause)
	}
	delete(s.unwanted, g.Job)
	r := &active.record
	r.Firing, r.Attempt, r.Uses, r.Owed = timeOf(g.Firing), g.Attempt, job.Uses, g.Kind == core.CatchUp
	r.Trial = core.IsTrial(g.Request)
	active.run, active.until = g.Run, g.NotAfter
	active.limit = g.ContactLimit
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
	s.markAsPoll(active)
	s.supplyValues(active, g)
	if len(e.activeRuns) > 1 && job.ConcurrencyPolicy == jobspec.Allow {
		e.logOverlap(s.log)
	}
	if g.Kind != core.Manual || g.Firing != 0 {
		s.outcomes.addDecision(e, v)
	}
	s.enqueue(active)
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

// launchQueued is the body of a launcher goroutine. It starts the queued runs in order until the queue is
// empty. It releases mu temporarily.
func (s *supervisor) launchQueued() {
	for len(s.queue) > 0 {
		active := s.queue[0]
		s.queue[0], s.queue = nil, s.queue[1:]
		if s.refuse(active) {
			continue
		}
		var awaited []*activeRun // This collects the replaced runs that this state does not track, and the cleanups of earlier agents.
		for _, old := range active.tracked.activeRuns[:slices.Index(active.tracked.activeRuns, active)] {
			if active.job.ConcurrencyPolicy == jobspec.Replace && old.request == nil && !s.isOfOtherEntry(old, active.job.Name) {
				s.stop(old, errReplaced)
				awaited = append(awaited, old)
			} else if old.owesCleanup() {
				awaited = append(awaited, old)
			}
		}
		if len(awaited) > 0 {
			s.spawn(func() {
				for _, old := range awaited {
					s.mu.unlocked(func() { <-old.done })
				}
				s.start(active, false)
			})
		} else if !s.start(active, true) {
			return
		}
	}
	s.queue, s.launchers = nil, s.launchers-1
	s.mu.announce() // awaitBurst waits for an empty queue.
}

// refuse records a granted firing as missed if it must no longer start, and reports whether it did.
func (s *supervisor) refuse(active *activeRun) bool {
	v := outcome.DecisionOn(active.run)
	switch now := s.now(); {
	case s.phase == phaseStopped && (active.run.Attempt > 1 || active.run.Request != 0):
		active.cancel(errShutdown)
		return false
	case s.phase == phaseStopped:
		v = v.With(DecidedMissed, election.CodeStopping, "the agent stopped before it could start")
	case active.run.Attempt == 1 && active.run.Request == 0 && (active.tracked.job == nil || !active.tracked.job.Enabled):
		v = v.With(DecidedMissed, CodeRemoved, removedText)
	case active.until != 0 && millis(now) > active.until:
		v = v.With(DecidedMissed, CodeLate, outcome.TooLate(now.Sub(v.Firing), active.job.StartingDeadline))
		if s.outcomes.roles.mayRunUnseen(active.tracked.chain) {
			v = v.OutOfReach()
		}
	default:
		return false
	}
	s.outcomes.logHistoryError(active.job, s.history.DropStarted(active.record.ID))
	s.outcomes.miss(active.tracked, v)
	s.ended(active, core.Missed, s.now())
	close(active.begun)
	s.remove(active)
	return true
}

// start starts the run's process, unless the run was cancelled before. It reports whether the
// calling goroutine is still a launcher; markSlow replaces a launcher whose start is slow. It unlocks mu
// meanwhile.
func (s *supervisor) start(active *activeRun, launcher bool) bool {
	if active.ctx.Err() != nil {
		close(active.begun)
		s.workers.Go(func() { s.finish(active) })
		return launcher
	}
	active.parts = newRunParts(active.job)
	active.output = s.cfg.Output.Create(active.record.Job, active.record.ID)
	launcher = s.startWatched(active, launcher)
	s.workers.Go(func() { s.finish(active) })
	return launcher
}

// recordStart records the start of a process, which may have failed. mu is not held.
func (s *supervisor) recordStart(active *activeRun, process Process, at time.Time) {
	r, part := active.record, active.part()
	if isFirstPart := active.process == nil; isFirstPart {
		defer close(active.begun)
		r.StartedAt = at
	}
	e := active.event(RunStarted, at)
	e.PID = process.GivenPID() // The process may have ended already.
	select {
	case <-process.Done():
		if process.Result().StartError != "" {
			e.Kind = StartFailed
		}
	default:
	}
	if e.Kind == RunStarted {
		// The parameters are recorded now, because a crash would lose them.
		r.Process, r.Notes, r.InCondition = processIdentity(process), active.parameterNotes(), part == history.ConditionPart
		s.outcomes.logHistoryError(active.job, s.history.AddStarted(r))
	}
	if e.Kind == RunStarted && part == history.CommandPart {
		s.log.Info("job started", "job", r.Job, "run", r.ID, "trigger", active.loggedTrigger(), "attempt", r.Attempt, "pid", e.PID)
	}
	s.attach(active, process, r.StartedAt)
	if part == history.CommandPart || part == history.ConditionPart && e.Kind == StartFailed { // A skipped run sends no ping.
		s.events.add(e)
	}
}

// attach sets the process of a run, so that cancelling the run also cancels the process, unless it is the cleanup. mu is not
// held.
func (s *supervisor) attach(active *activeRun, process Process, started time.Time) {
	context.AfterFunc(active.contextOfPart(), process.Cancel)
	s.mu.Lock()
	defer s.mu.Unlock()
	active.process, active.record.StartedAt = process, started
}
