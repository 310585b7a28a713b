package outcome

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// This file puts the causes of package core into words.

// The reasons that other packages show too.
const (
	RunningText    = "the job is still running, and its runs may not overlap"
	LastFailedText = "the newest run did not succeed, and onlyIfLastSucceeded is set: fix the cause and start the job manually"
	FencedText     = "it is not known whether this firing has run, because the job's stored state was lost or did not exist yet"
	PausedText     = "the job was paused when it was due"
	CronText       = "cron is running, and starts this entry instead of the agent"
	BlockedText    = "a job before it did not succeed"
	OutOfReachText = "; a node that is out of reach may have run it"
)

const (
	jumpedText   = "the clock was set forward over it"
	releasedText = "the node that was about to start it lost contact with the majority"
)

// OwedLimit is the maximum number of firings in a job's backlog. Older firings are recorded as missed.
const OwedLimit = 1000

func explained(code, reason string) election.Decision {
	return election.Decision{Code: code, Reason: reason}
}

// FencedReason explains why a firing may have run. local is set if the job's state is on this node's disk.
func FencedReason(local bool) string {
	if local {
		return "it may have run, but there is no record because the disk of dataDir was full or damaged, or the agent ran without that directory"
	}
	return FencedText
}

// TooLate explains a firing that has passed its starting deadline.
func TooLate(by, deadline time.Duration) string {
	return fmt.Sprintf("%s late, the starting deadline is %s", by.Round(time.Millisecond), deadline)
}

// ownCause adjusts the cause of a miss to the job's own settings. All first jobs of a chain share one backlog, and so
// get the same cause even if their settings differ.
func (in *Input) ownCause() core.Cause {
	cause := in.Cause
	if cause == core.NoNode && len(in.Job.Nodes) == 0 {
		cause = core.Late
	}
	expired := cause == core.Late || cause == core.Superseded
	queuedItself := in.Job.Queues || in.Firing <= in.Job.QueuedUntil
	switch {
	case !expired, !in.Job.SharesBacklog, queuedItself:
		return cause
	case in.Firing <= core.TimeOf(in.Agent.Started):
		return core.Down
	case in.lane() == core.Shared:
		return core.Late
	}
	return cause
}

// whyMissed explains an outcome that is Missed or Unknown.
func (in *Input) whyMissed(cause core.Cause) election.Decision {
	switch cause {
	case core.Fenced:
		return explained(CodeFenced, FencedReason(in.lane() == core.Local))
	case core.Down:
		if in.Job.NeedsNoMajority { // An agent may have crashed while it delayed the firing.
			return explained(CodeDown, "the agents were down, or ended before they could start it")
		}
		if in.lane() == core.Shared { // Other agents may have been running, but without a majority or access to the store.
			return explained(CodeDown, "no agent that could start it was running when it was due")
		}
		return explained(CodeDown, "no agent was running when it was due")
	case core.NoNode:
		return in.Job.Nodes.Unavailable()
	case core.JobMissing:
		return explained(CodeRemoved, "the holder of the lease had other jobs, in which this one was missing, disabled or in another chain")
	case core.Released:
		return explained(election.CodeNoQuorum, releasedText)
	case core.Overflow:
		return explained(CodeOwed, fmt.Sprintf("more than %d firings to catch up on: only the newest are run", OwedLimit))
	case core.ClockJump:
		if in.NewestFiring.After(in.Firing.UTC()) {
			return explained(CodeSuperseded, jumpedText)
		}
		return explained(CodeLate, jumpedText)
	case core.Moved:
		return explained(CodeLate, "an edit of except or workingDay moved it to a time that had already passed")
	case core.Changed:
		return in.whyChanged()
	default:
		return in.whyLate(cause)
	}
}

// whyChanged says which change has ended a firing.
func (in *Input) whyChanged() election.Decision {
	switch job := &in.Job; {
	case job.Excluded && job.Enabled && in.lane() == core.Local:
		return job.Nodes.Unavailable()
	case in.Agent.Stopping:
		return explained(election.CodeStopping, "the agent stopped while it was pending, and ran in memory")
	case job.isConfigured() && job.DisabledReason != "":
		return explained(CodeDisabled, job.DisabledReason)
	case in.jobRunsInOtherChain():
		return explained(CodeRemoved, "it was pending when the job was moved to another chain, which may have run it")
	case job.isConfigured() && job.Enabled && in.Count == 0:
		return explained(CodeRemoved, "its schedule or its chain was changed before an agent could run it")
	}
	return explained(CodeRemoved, "it was pending when the job was changed, disabled or removed")
}

// whyLate explains a firing that has passed its deadline or was superseded by a newer firing.
func (in *Input) whyLate(cause core.Cause) election.Decision {
	job := &in.Job
	late := in.Agent.Now.Sub(in.Firing.UTC())
	superseded := cause == core.Superseded
	queueWasRemoved := in.Firing <= job.QueuedUntil && !job.Queues
	switch {
	case queueWasRemoved && (superseded || cause == core.Late):
		return explained(CodeRemoved, "it was waiting when a reload removed the job's uses or onMissed")
	case superseded && job.RunsOnce:
		return explained(CodeCovered, "the run of a newer firing replaces it (onMissed: run-once)")
	case superseded:
		return explained(CodeSuperseded, fmt.Sprintf("noticed %s late, when a newer firing was also due", late.Round(time.Millisecond)))
	case job.Queues && job.MissedWithin > 0: // If MissedWithin is 0, the deadline came from the settings before a reload.
		return explained(CodeLate, fmt.Sprintf("no agent could run it when it was due, and it is older than the %s of startingDeadlineSeconds", job.MissedWithin))
	}
	if why, known := job.obstacleWhenDue(in.Firing.UTC()); known {
		return why
	}
	return explained(CodeLate, TooLate(late, job.StartingDeadline))
}

// obstacleWhenDue returns what kept this node from starting a firing, if j.Decisions still contains the reason.
func (j *Job) obstacleWhenDue(at time.Time) (why election.Decision, known bool) {
	for _, v := range slices.Backward(j.Decisions) {
		// A pending write also delays all later firings.
		reachesIt := v.Outcome == DecidedPending || (v.Outcome == DecidedSkipped && !at.After(v.Firing))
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
func (in *Input) whySkipped() election.Decision {
	switch in.Cause {
	case core.Paused:
		return explained(CodePaused, cmp.Or(in.Pause, PausedText))
	case core.Changed:
		return explained(CodeRemoved, skipTexts[CodeRemoved])
	case core.Moved:
		return explained(CodeRemoved, "it was already due on its former day, before an edit of except or workingDay moved it")
	case core.Running:
		return in.StillRunning
	case core.LastFailed:
		return explained(CodeLastFailed, LastFailedText)
	case core.Unmet:
		return explained(CodeCondition, ConditionText)
	case core.Upstream:
		return explained(CodeUpstream, in.whyUpstream())
	default:
		return explained(CodeReplaced, "replaced by a newer firing before it started")
	}
}

// whyUpstream says which upstream job prevented a step from running.
func (in *Input) whyUpstream() string {
	switch before := in.Job.After; {
	case len(before) != 1:
		return cmp.Or(in.Obstacle, skipTexts[CodeUpstream])
	case in.Result == core.Blocked:
		return before[0] + " did not succeed"
	default:
		return before[0] + " was skipped"
	}
}

// whyAbandoned explains why a retry or a step will not run.
func (in *Input) whyAbandoned() string {
	switch {
	case in.Cause == core.LastFailed:
		return "its newest run did not succeed, and onlyIfLastSucceeded is set"
	case !in.isRetry():
		return in.Job.DisabledReason
	case in.Cause == core.Superseded && in.Job.Polls:
		return PollReplacedText
	case in.wasPolling():
		return "polling has ended: " + in.whyRetryWasAbandoned()
	}
	return "retry abandoned: " + in.whyRetryWasAbandoned()
}

// PollReplacedText is the reason of a round whose polling a newer firing has ended.
const PollReplacedText = "still not ready when a newer firing of the job started"

// wasPolling reports whether the job was polling. It also works for a job that was removed while
// the agent was stopped.
func (in *Input) wasPolling() bool {
	return in.Job.Polls || in.Known.Newest != nil && in.Known.Newest.IsPoll()
}

func (in *Input) whyRetryWasAbandoned() string {
	switch {
	case in.Cause == core.Superseded:
		return "a newer firing of the job started"
	case in.Cause == core.Unmet:
		return ConditionText
	case in.Cause == core.CancelledByUser:
		return "a user cancelled it"
	case in.Cause == core.Released:
		return releasedText
	case in.Agent.Stopping:
		return "the agent is stopping"
	case !in.Job.isConfigured():
		return "the job was removed from the configuration"
	case !in.Job.Enabled:
		return "the job was disabled"
	case in.jobHasMoved():
		return "the job was moved to another chain"
	}
	return "cluster ownership moved to another node"
}
