package scheduler

import (
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file ends runs for lostAfter, and says which runs retry.interrupted repeats.

// contactLimitOf returns core.Job.ContactLimit for a lane.
func contactLimitOf(j *jobspec.Job, l core.Lane) core.ContactLimit {
	if j.LostAfter == 0 || l != sharedLane || j.ClusterPolicy != election.Leader {
		return core.ContactLimit{}
	}
	return core.ContactLimit{LostAfter: lengthOf(j.LostAfter), KillTimeout: lengthOf(j.KillTimeout)}
}

// retriesInterrupted reports whether retry.interrupted applies in a lane. The next agent starts a node's own @reboot job
// anyway.
func retriesInterrupted(j *jobspec.Job, l core.Lane) bool {
	return j.Retry.Interrupted && !(l == localLane && j.Schedule.Reboot())
}

// failsAtShutdown reports whether the instance counts as a failed attempt if the agent cancels it at shutdown.
func (inst *instance) failsAtShutdown() bool {
	isManual := inst.record.Trigger == string(TriggerManual) && inst.record.PollUntil.IsZero()
	return retriesInterrupted(inst.job, core.LaneOf(inst.run.Chain)) && !isManual && !inst.noRetry.Load()
}

// RetryFollowsInterruption reports whether retry.interrupted allows another attempt after an interrupted run.
func RetryFollowsInterruption(r jobspec.Retry, trigger string, attempt int) bool {
	return r.Interrupted && trigger != string(TriggerManual) && r.AllowsAnotherAfter(attempt)
}

// isFinalAttempt reports whether a run must not be retried, regardless of how many attempts are left.
func isFinalAttempt(j *jobspec.Job, r *history.Run, chained bool) bool {
	switch {
	case j.Poll != nil:
		return endsPolling(r)
	case r.Outcome == history.Failure:
		return r.Ending() != history.Shutdown && r.ExitCode != nil && j.IsFinalExit(*r.ExitCode)
	case !j.Retry.Interrupted:
		return false
	case r.Outcome == history.Lost: // A chain retries all lost runs.
		return !r.WasInterrupted() && !chained
	}
	return r.CancelledByUser()
}

// interrupt ends the runs that the loop has interrupted.
func (s *supervisor) interrupt(list []core.Interruption) {
	for _, i := range list {
		inst := s.byRun[i.Run]
		if inst == nil {
			continue
		}
		if inst.ctx.Err() == nil {
			s.log.Warn("ending a run with lostAfter, because this node has been out of contact", "job", i.Job, "run", inst.record.ID)
			s.stop(inst, errOutOfContact)
		}
		if i.Kill {
			s.kill(inst)
		}
	}
}

// kill sends SIGKILL to a cancelled instance, as soon as it has a process.
func (s *supervisor) kill(inst *instance) {
	s.workers.Go(func() {
		<-inst.begun
		if inst.process != nil {
			inst.process.Kill()
		}
	})
}

// preventRetry marks an instance as the last attempt.
func (s *supervisor) preventRetry(inst *instance) {
	inst.noRetry.Store(true)
	if inst.run.Chain != "" {
		s.loop.PreventRetry(inst.run)
		s.wakeLoop()
	}
}
