package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// This file puts the causes of package core into words.

const (
	leftText    = "it was pending when this node left the cluster's backend, so whether another node ran it is not known"
	fencedText  = "it was due before the cluster had a state for this job, or that was lost, so whether another node ran it is not known"
	movedText   = "it was pending when the job was moved to another chain, which may have run it"
	jumpedText  = "the clock was set forward over it"
	changedText = "its schedule or its chain was changed before an agent could run it"
	pausedText  = "the job was paused when it was due"
	blockedText = "a job before it did not succeed"
)

// longChain is the number of jobs from which it takes too long to find the one that has blocked a step.
const longChain = 100

func explained(code, reason string) election.Decision {
	return election.Decision{Code: code, Reason: reason}
}

// ownCause returns why a job has missed firings by its own settings. The backlog of a chain gives all first jobs
// the same cause.
func (s *recorder) ownCause(e *entry, o core.Outcome) core.Cause {
	if o.Cause == core.NoNode && len(e.lastJob.Nodes) == 0 {
		o.Cause = core.Late
	}
	expired := o.Cause == core.Late || o.Cause == core.Superseded
	sharesBacklog := e.chain != nil && len(e.chain.firsts) > 1
	queuedItself := e.lastJob.queues() || o.Firing <= e.queued
	switch {
	case !expired, !sharesBacklog, queuedItself:
		return o.Cause
	case o.Firing <= millis(s.d.started):
		return core.Down
	case core.LaneOf(o.Chain) == shared:
		return core.Late
	}
	return o.Cause
}

// whyMissed explains an outcome that is Missed or Unknown.
func (s *recorder) whyMissed(e *entry, o core.Outcome) election.Decision {
	job := e.lastJob
	switch o.Cause {
	case core.Fenced:
		return explained(CodeFenced, fencedText)
	case core.Down:
		if core.LaneOf(o.Chain) == shared { // others may have been up, without a majority or the store
			return explained(CodeDown, "no agent that could start it was running when it was due")
		}
		return explained(CodeDown, "no agent was running when it was due")
	case core.NoNode:
		return job.Nodes.Unavailable()
	case core.JobMissing:
		return explained(CodeRemoved, "the holder of the lease had other jobs, in which this one was missing, disabled or in another chain")
	case core.Overflow:
		return explained(CodeOwed, fmt.Sprintf("more than %d firings to catch up on: only the newest are run", OwedLimit))
	case core.ClockJump:
		if job.Schedule != nil && job.Schedule.Prev(s.d.now(), job.Location).After(timeOf(o.Firing)) {
			return explained(CodeSuperseded, jumpedText)
		}
		return explained(CodeLate, jumpedText)
	case core.Changed:
		return s.whyChanged(e, o)
	default:
		return s.whyLate(e, o)
	}
}

// whyChanged says which change has ended a firing.
func (s *recorder) whyChanged(e *entry, o core.Outcome) election.Decision {
	job, configured := e.lastJob, e.job != nil
	moved := e.chain != nil && e.chain.name != core.Name(o.Chain)
	switch {
	case job.Excluded && job.Enabled && core.LaneOf(o.Chain) == local:
		return job.Nodes.Unavailable()
	case s.d.phase > phaseRunning:
		return explained(election.CodeStopping, "the agent stopped while it was pending, and has no dataDir")
	case configured && job.DisabledReason != "":
		return explained(CodeDisabled, job.DisabledReason)
	case moved && job.Enabled && !e.retired:
		return explained(CodeRemoved, movedText)
	case configured && job.Enabled && o.Count == 0:
		return explained(CodeRemoved, changedText)
	}
	return explained(CodeRemoved, "it was pending when the job was changed, disabled or removed")
}

// whyLate explains a firing that has passed its deadline, or given way to a newer one.
func (s *recorder) whyLate(e *entry, o core.Outcome) election.Decision {
	job, at, now := e.lastJob, timeOf(o.Firing), s.d.now()
	superseded := o.Cause == core.Superseded
	queueWasRemoved := o.Firing <= e.queued && !job.queues()
	switch {
	case queueWasRemoved && (superseded || o.Cause == core.Late):
		return explained(CodeRemoved, "it was waiting when a reload removed the job's uses or onMissed")
	case superseded && job.OnMissed == MissedRunOnce:
		return explained(CodeCovered, "the run of a newer firing replaces it (onMissed: run-once)")
	case superseded:
		return explained(CodeSuperseded, fmt.Sprintf("noticed %s late, when a newer firing was also due", now.Sub(at).Round(time.Millisecond)))
	case job.queues() && job.MissedWithin > 0: // else its round began before a reload
		return explained(CodeLate, fmt.Sprintf("no agent could run it when it was due, and it is older than the %s of startingDeadlineSeconds", job.MissedWithin))
	}
	if why, known := e.obstacleWhenDue(at); known {
		return why
	}
	return explained(CodeLate, tooLate(job, at, now))
}

// obstacleWhenDue returns what kept this node from starting a firing, if it still remembers that.
func (e *entry) obstacleWhenDue(at time.Time) (why election.Decision, known bool) {
	for _, v := range slices.Backward(e.decided.rows) {
		// A write that is pending also holds up the firings after its own.
		reachesIt := v.Outcome == DecidedPending || v.Outcome == DecidedSkipped && !at.After(v.Firing)
		if at.Before(v.First) || !reachesIt {
			continue
		}
		switch v.Code {
		case election.CodeNotLeader, election.CodeNotOwner, election.CodeTwin:
			return explained(CodeUnclaimed, "no node started it; when it was due: "+v.Reason), true
		default:
			return explained(v.Code, v.Reason), true
		}
	}
	return why, false
}

// whySkipped explains an outcome that is Skipped or Blocked.
func (s *recorder) whySkipped(e *entry, o core.Outcome) election.Decision {
	switch o.Cause {
	case core.Paused:
		if pause := s.d.roles.pauseOf(e.name); pause != nil {
			return explained(CodePaused, PauseText(*pause))
		}
		return explained(CodePaused, pausedText)
	case core.Changed:
		return explained(CodeRemoved, skipTexts[CodeRemoved])
	case core.Running:
		s.d.runs.logOverlap(e)
		return s.d.runs.stillRunning(e)
	case core.LastFailed:
		return explained(CodeLastFailed, LastFailedText)
	case core.Upstream:
		return explained(CodeUpstream, s.whyUpstream(e, o))
	default:
		return explained(CodeReplaced, "replaced by a newer firing before it started")
	}
}

// whyUpstream names the job before a step that has kept it from running.
func (s *recorder) whyUpstream(e *entry, o core.Outcome) string {
	switch before := e.lastJob.After; {
	case len(before) == 1 && o.Result == core.Blocked:
		return before[0] + " did not succeed"
	case len(before) == 1:
		return before[0] + " was skipped"
	case e.chain != nil && len(e.chain.members) < longChain:
		return cmp.Or(s.d.plan.rounds(e.chain).step(e.name, timeOf(o.Firing)).Reason, skipTexts[CodeUpstream])
	}
	return blockedText
}

// whyAbandoned explains why a retry or a step is not made.
func (s *recorder) whyAbandoned(e *entry, o core.Outcome) string {
	switch job := e.job; {
	case o.Cause == core.LastFailed:
		return "its newest run did not succeed, and onlyIfLastSucceeded is set"
	case o.Attempt == 1:
		return e.lastJob.DisabledReason
	case o.Cause == core.Superseded:
		return "retry abandoned: a newer firing of the job started"
	case o.Cause == core.CancelledByUser:
		return "retry abandoned: a user cancelled it"
	case s.d.phase > phaseRunning:
		return "retry abandoned: the agent is stopping"
	case job == nil:
		return "retry abandoned: the job was removed from the configuration"
	case !job.Enabled:
		return "retry abandoned: the job was disabled"
	case e.chain != nil && e.chain.name != core.Name(o.Chain):
		return "retry abandoned: the job was moved to another chain"
	default:
		return "retry abandoned: cluster ownership moved to another node"
	}
}
