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

// failsAtShutdown reports whether the run counts as a failed attempt if the agent cancels it at shutdown.
func (active *activeRun) failsAtShutdown() bool {
	isManual := active.record.Trigger == string(TriggerManual) && active.record.PollUntil.IsZero()
	return retriesInterrupted(active.job, core.LaneOf(active.run.Chain)) && !isManual && !active.noRetry.Load()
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
		return r.Code != history.Shutdown && r.ExitCode != nil && j.IsFinalExit(*r.ExitCode)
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
		active := s.byRun[i.Run]
		if active == nil {
			continue
		}
		if active.ctx.Err() == nil {
			s.log.Warn("ending a run with lostAfter, because this node has been out of contact", "job", i.Job, "run", active.record.ID)
			s.stop(active, errOutOfContact)
		}
		if i.Kill {
			s.kill(active)
		}
	}
}

// kill sends SIGKILL to a cancelled run, as soon as it has a process.
func (s *supervisor) kill(active *activeRun) {
	s.workers.Go(func() {
		<-active.begun
		s.mu.Lock()
		process := active.process
		s.mu.Unlock()
		if process != nil {
			process.Kill()
		}
	})
}

// preventRetry marks a run as the last attempt.
func (s *supervisor) preventRetry(active *activeRun) {
	active.noRetry.Store(true)
	if active.run.Chain != "" {
		s.loop.PreventRetry(active.run)
		s.wakeLoop()
	}
}
