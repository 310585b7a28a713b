package outcome

import (
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// publishRules decide what the owner records when an outcome is stored. The first matching rule applies.
var publishRules = []struct {
	name    string
	applies func(*Input) bool
	record  func(*Input) Record
}{
	{"publish-other-author", func(in *Input) bool { return HasOtherAuthor(in.Outcome) }, nothing},
	{"publish-lost", isLost, inferRun},
	{"publish-replaced", wasReplaced, annotateReplaced},
	{"publish-other-nodes", isForOtherNodes, nothing},
	{"publish-skipped", wasSkipped, recordSkip},
	{"publish-abandoned", wasAbandoned, recordAbandoned},
	{"publish-unmet", func(in *Input) bool { return in.Cause == core.Unmet }, recordSkippedRepair},
	{"publish-missed", hasFiring, recordMiss},
}

// Publish applies the publishRules. The next owner may publish the same outcome again, and the two records then merge.
func Publish(in *Input) Record {
	for _, rule := range publishRules {
		if rule.applies(in) {
			return rule.record(in)
		}
	}
	return Record{}
}

func nothing(*Input) Record { return Record{} }

// HasOtherAuthor reports whether the record is written by the node that ran the job or handled the request, instead
// of by the owner. This is true for most outcomes, and the caller need not collect an Input for them.
func HasOtherAuthor(o core.Outcome) bool {
	if o.Holder != 0 {
		isReplaced := o.Result == core.Cancelled && o.Cause == core.Superseded
		isUnmet := o.Cause == core.Unmet && (o.Firing != 0 || o.Attempt > 1)
		return o.Cause != core.NoTrace && !isReplaced && !isUnmet
	}
	return o.Result == core.Succeeded || o.Cause == core.Rejected || o.Cause == core.Resolved
}

// isLost implements "a run whose end no node will report is lost". A retry also counts as lost if it may have started
// before the job's state was lost.
func isLost(in *Input) bool {
	return in.Cause == core.NoTrace || (in.isRetry() && in.Result == core.Unknown)
}

// wasReplaced reports whether the state proves that a newer run has cancelled this one.
func wasReplaced(in *Input) bool { return in.wasGranted() && in.Cause == core.Superseded }

// annotateReplaced writes the same annotation as the replaced run's node, in case that node's annotation is lost. It
// writes nothing if the run already has a result, for example because a user cancelled the run first.
func annotateReplaced(in *Input) Record {
	if known := in.Known.Attempt; known != nil && known.Outcome != "" {
		return Record{}
	}
	return Replaced(in.Job, in.Agent, in.Run, in.RequestedAt)
}

// isForOtherNodes implements "each node that matches an EveryNode job records its own firings".
func isForOtherNodes(in *Input) bool {
	excludesThisNode := in.Agent.InCluster && in.Job.Excluded
	return excludesThisNode && in.lane() == core.Local && !in.isRetry()
}

func wasSkipped(in *Input) bool { return in.Result == core.Skipped || in.Result == core.Blocked }

// recordSkip implements "a skip is stored, so that an audit can tell it from a firing that has disappeared".
func recordSkip(in *Input) Record {
	v := in.decision().Because(DecidedSkipped, in.whySkipped())
	record := skipRecord(in.Job, in.Agent, in.Outcome, v.Code)
	record.Decision = &v
	return record
}

// wasAbandoned reports whether the outcome gives up a retry, or a step that would have run next in its round.
func wasAbandoned(in *Input) bool {
	if in.isRetry() {
		return true
	}
	cannotRunHere := in.Cause == core.Changed && in.Job.DisabledReason != ""
	return in.Job.isStep() && (in.Cause == core.LastFailed || cannotRunHere)
}

// recordAbandoned implements "an attempt that is given up is recorded as cancelled, and is a permanent failure".
func recordAbandoned(in *Input) Record {
	v := in.decision()
	run := in.newRun(v.Trigger)
	if newest := in.Known.Newest; newest != nil && newest.Outcome == history.Cancelled {
		if newest.Attempt == run.Attempt && newest.RepeatedAt.Equal(run.RepeatedAt) {
			return Record{} // An earlier owner has recorded it.
		}
	}
	run.Node = in.Agent.Node
	run.Outcome, run.Code = history.Cancelled, history.Dropped
	run.FailReason = in.whyAbandoned()
	run.FinishedAt = in.Agent.Now
	if in.wasPolling() && in.Cause == core.Changed && !in.Job.isConfigured() {
		// The job is gone, so its health cannot show that the round has failed.
		run.Outlived = history.JobRemoved
	}

	record := Record{Run: run, Report: true}
	if in.isRetry() {
		// The last attempt's record may not have arrived. An earlier repeat's record may show a success.
		if last := in.Known.Newest; last != nil && !last.RepeatedAt.Before(run.RepeatedAt) {
			record.Failed = last
		}
		record.Decision = new(v.With(DecidedAbandoned, codeOfAbandonedRetry(in.Cause), run.FailReason))
	}
	return record
}

func codeOfAbandonedRetry(cause core.Cause) string {
	switch cause {
	case core.Superseded:
		return CodeCovered
	case core.Released:
		return election.CodeNoQuorum
	case core.Unmet:
		return CodeCondition
	case core.CancelledByUser:
		return CodeManual
	default:
		return CodeRemoved
	}
}

// recordSkippedRepair implements "if a repair is skipped, the firing stays undone". The person who asked for it gets the answer,
// so no hook is sent.
func recordSkippedRepair(in *Input) Record {
	record := Miss(in.Job, in.Agent, in.decision().With(DecidedMissed, CodeCondition, ConditionText))
	record.Report = false
	return record
}

func hasFiring(in *Input) bool { return in.Firing != 0 }

// recordMiss implements "no firing disappears without a record".
func recordMiss(in *Input) Record {
	cause := in.ownCause()
	why := in.whyMissed(cause)
	leftToOthers := cause == core.Down || cause == core.Late || why.Code == election.CodeStopping
	v := in.decision().Because(DecidedMissed, why)
	switch {
	case in.Job.MayRunUnseen && leftToOthers:
		v = v.OutOfReach()
	case cause == core.Changed && why.Code == CodeRemoved && in.jobRunsInOtherChain():
		v.Doubt = history.Moved
	}
	return Miss(in.Job, in.Agent, v)
}
