package outcome

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// CancelledText is the reason in the inferred record of a cancelled run.
const CancelledText = "it was cancelled or replaced, and its node has not shared which"

// inferRun records the end of a run on behalf of the run's node. A lost run is also reported, because its node has
// not seen the loss.
func inferRun(in *Input) Record {
	if startIsKnown := in.WasGivenUp() && in.Known.Attempt != nil; in.Firing == 0 && !startIsKnown {
		return Record{} // A run without a firing is identified only by its start record; see history.Replica.LoseRuns.
	}
	dropped := in.droppedWork()
	if known := in.Known.Attempt; known != nil {
		fullyReported := in.ownNodeHasRecordedEnd() && dropped == ""
		if known.Inferred || fullyReported {
			return Record{}
		}
	}

	run := in.inferredRun()
	if dropped != "" { // These changes affect only the report. In the history, the existing record takes precedence.
		run.FailReason = "its result arrived after it counted as lost, so " + dropped
		run.ExitCode = nil
		run.RetryAt = time.Time{}
	}
	if !in.Final {
		run.RetryAt = in.Agent.Now.Add(in.Job.RetryDelay)
	}
	in.markIfPoll(run)

	if !isLost(in) {
		run.FinishedAt = cmp.Or(in.Ended.UTC(), in.earliestEnd(run))
		return Record{Run: run}
	}
	run.FinishedAt = in.Agent.Now
	if in.lane() == core.Shared {
		run.Holder = cmp.Or(run.Holder, uint64(in.Holder)) // All nodes derive the ID of the report from the holder.
	}
	return Record{Run: run, Report: true}
}

// markIfPoll makes an inferred record a poll if the job polls and another attempt follows.
func (in *Input) markIfPoll(run *history.Run) {
	if !in.Job.Polls || in.Final {
		run.PollUntil = time.Time{}
		return
	}
	run.PollUntil = timing.Later(run.PollUntil, run.RetryAt)
	if run.Outcome == history.Failure {
		run.Outcome, run.FailReason = history.NotYet, "not ready"
	}
}

// WasGivenUp reports whether the outcome is the loss of another node's run after lostAfter, or on request.
func (in *Input) WasGivenUp() bool {
	return in.Cause == core.NoTrace && (in.Job.HasLostAfter || in.GivenUpByUser) && !in.wasHeldHere()
}

// ownNodeHasRecordedEnd reports whether the run's own node has recorded and reported the end of the run. A record
// that says Lost does not prove this, because every node marks the runs of a lost journal as lost without reporting
// them.
func (in *Input) ownNodeHasRecordedEnd() bool {
	if in.Known.Attempt.Outcome == history.Lost {
		return in.wasHeldHere() && in.Result == core.Lost
	}
	return in.Known.Attempt.Outcome != ""
}

// inferredRun builds a run record from the outcome. It keeps the run's ID and start time if they are known.
func (in *Input) inferredRun() *history.Run {
	run := in.newRun(DecisionOn(in.Run).Trigger)
	run.Node = in.HolderNode
	if in.Known.Attempt != nil {
		*run = *in.Known.Attempt
	}
	run.Inferred = true
	run.Uses, run.OutputFile, run.InCondition = nil, "", false
	run.Outcome, run.FailReason = in.inferredResult(run)
	run.Code, run.Failure, run.SeenToEnd = "", history.RuleFailure{}, false
	if run.Outcome == history.Lost || run.Outcome == history.Cancelled {
		run.Code = history.Unobserved
	}
	if in.Result == core.Skipped {
		run.Trigger = string(TriggerManual)
	}
	return run
}

func (in *Input) inferredResult(run *history.Run) (_ history.Outcome, reason string) {
	switch {
	case in.Result == core.Succeeded:
		return history.Success, ""
	case in.Result == core.Failed:
		return history.Failure, "it failed, and its node has not shared the reason"
	case in.Result == core.Cancelled:
		return history.Cancelled, CancelledText
	case in.Result == core.Skipped: // An approval with "onReject: skip" was rejected.
		return history.Cancelled, "rejected"
	case in.Result == core.Unknown:
		return history.Lost, FencedReason(in.lane() == core.Local)
	case run.StartedAt.IsZero():
		return history.Lost, "it was granted to node " + cmp.Or(run.Node, "unknown") + ", and there is no record of a start"
	case in.GivenUpByUser:
		return history.Lost, "a user gave it up while its node did not answer"
	case in.WasGivenUp() && !in.NodeAnswers:
		return history.Lost, "its node has not answered for longer than lostAfter"
	case run.Node != in.Agent.Node && !in.NodeAnswers:
		return history.Lost, "its node does not answer, so the job may still be running there"
	}
	return history.Lost, "the agent ended while the job was running"
}

// droppedWork describes the retry or step that was dropped because a run counted as lost before its record arrived.
// The run's node does not report such work. The result is "" if nothing was dropped.
func (in *Input) droppedWork() string {
	known := in.Known.Attempt
	lostForGood := in.Cause == core.NoTrace && in.Final && !in.WasRepeated
	switch {
	case known == nil, !lostForGood, !in.Job.isConfigured():
		return ""
	case known.Outcome == history.Failure && !known.RetryAt.IsZero():
		return "it is not retried"
	case known.Outcome == history.Success && in.BlockedStep != "":
		return in.BlockedStep + " is blocked"
	}
	return ""
}

// earliestEnd estimates the unknown end time of a run: as early as possible, but after the runs of earlier firings.
// Using the current time instead could hide a newer failure or an overdue job.
func (in *Input) earliestEnd(run *history.Run) time.Time {
	end := timing.Later(run.Firing, timing.Later(run.RepeatedAt, run.StartedAt))
	for _, other := range in.Known.Recent {
		isEarlier := !other.Firing.IsZero() && other.Firing.Before(run.Firing) && other.RepeatedAt.Equal(run.RepeatedAt)
		if isEarlier && other.Outcome != history.Lost {
			end = timing.Later(end, other.FinishedAt.Add(time.Millisecond))
		}
	}
	return timing.Earlier(end, in.Agent.Now)
}
