package display

import (
	"cmp"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// LacksRecordsText is a reason that other packages show too.
const LacksRecordsText = "this node lacks records of this round: ask another node"

const recordsDroppedText = "this round is older than the job's recent records"

// stepRules returns the rules that set the state of a step, ordered from the strongest evidence to
// the weakest. The first rule that returns true decides. A variable would cause an initialization
// cycle, because some rules look at other steps.
func stepRules() []func(*inquiry) bool {
	return []func(*inquiry) bool{
		hasOpenWork,
		hasRecordedRun,
		hasUnconfirmedDecision,
		wasStoppedByJobBefore,
		hasResultInState,
		isSwitchedOff,
		runMayBeDropped,
		hasRecordWithoutRun,
		isAheadOfState,
		isNotPartOfRound,
		hasNoRecord,
	}
}

func hasOpenWork(q *inquiry) bool {
	switch w := q.work; {
	case w == nil:
		return false
	case w.Phase == core.Granted:
		if holder := q.chain.Node.Peers[w.Holder]; !holder.Alive {
			return q.is(Unknown, "node "+cmp.Or(holder.Name, "unknown")+" does not answer")
		}
		endIsRecorded := q.Run != nil && q.Run.Outcome != "" && q.Run.Attempt >= w.Attempt
		if !endIsRecorded {
			return q.is(Running, "")
		}
	case w.IsWaitingRetry() && !q.job.Approval:
		return q.isRetriedAt(w.NotBefore)
	case w.Phase == core.Waiting:
		return q.is(Waiting, q.waitsFor())
	}
	return false
}

func (q *inquiry) isRetriedAt(at core.Time) bool {
	if q.chain.job(q.job.Name).Polls {
		return q.is(Waiting, q.pollText(at))
	}
	return q.is(Retrying, "the next attempt is due at "+timeText(at))
}

func (q *inquiry) pollText(next core.Time) string {
	text := "not ready; the next poll is at " + timeText(next)
	if q.Run != nil && !q.Run.PollUntil.IsZero() {
		text += "; polling until " + timeText(core.TimeOf(q.Run.PollUntil))
	}
	return text
}

func hasRecordedRun(q *inquiry) bool {
	run := q.Run
	if run == nil || (run.Outcome == "" && q.result != 0) { // The state knows more than the record of a start.
		return false
	}
	isUnsettled := q.work != nil && q.work.Phase != core.Settled
	retryMayFollow := isUnsettled || (!q.roundIsOpen && q.isRecent(run.FinishedAt))
	switch {
	case run.Outcome == "":
		return q.is(Running, "")
	case q.entry.Cause == ledger.Succeeded && q.job.Approval:
		return q.is(Succeeded, cmp.Or(run.Notes...))
	case q.entry.Cause == ledger.Succeeded:
		return q.is(Succeeded, "")
	case retryMayFollow && !run.RetryAt.IsZero():
		return q.isRetriedAt(core.TimeOf(run.RetryAt))
	case run.Outcome == history.Lost:
		return q.is(Lost, run.FailReason)
	case q.entry.Cause == ledger.Skipped && run.Trigger == string(outcome.TriggerManual):
		return q.is(Skipped, run.FailReason)
	}
	return q.is(Failed, cmp.Or(run.Cause(), string(run.Outcome)))
}

// hasUnconfirmedDecision applies to a node that cannot use the cluster's store. The node's copy of
// the state may include a decision that it has failed to write to a majority. Such a decision may
// never take effect.
func hasUnconfirmedDecision(q *inquiry) bool {
	isDecided := q.job.Approval && (q.result == core.Succeeded || q.result == core.Failed)
	copyIsUnreliable := q.chain.Shared && (q.chain.Node.CutOff || q.chain.Node.Stalled)
	if isDecided && copyIsUnreliable {
		return q.is(Waiting, "this node cannot confirm the decision: ask another node")
	}
	return false
}

func wasStoppedByJobBefore(q *inquiry) bool {
	if q.result == core.Succeeded || q.result == core.Failed {
		return false // The step has run, whatever this node knows about the jobs before it.
	}
	recordedAsBlocked := q.entry.HasSkip(func(s *outcome.Skip) bool { return s.Blocked && !s.RepeatedAt.Before(q.RepeatedAt) })
	switch before := q.obstacle; {
	case !recordedAsBlocked && q.result == 0 && q.RepeatedAt.IsZero() && q.entry.WasFenced():
		return false // The step's own record takes precedence over the results of the jobs before it.
	case before != nil && before.State != Skipped:
		q.Presumed = q.result == 0 && !recordedAsBlocked
		if q.Presumed && q.chain.Shared && before.mayHaveSucceeded() {
			return q.is(NotKnown, LacksRecordsText)
		}
		return q.is(Blocked, before.job.Name+" did not succeed")
	case recordedAsBlocked:
		return q.is(Blocked, outcome.BlockedText)
	case before != nil:
		q.Presumed = before.Presumed
		return q.is(Skipped, before.job.Name+" was skipped")
	}
	return false
}

// mayHaveSucceeded reports whether another node may have a more accurate record of the job, or the
// record of a later attempt.
func (s *Step) mayHaveSucceeded() bool {
	return s.Run != nil && (s.State == Lost || !s.Run.RetryAt.IsZero())
}

func hasResultInState(q *inquiry) bool {
	switch q.result {
	case core.Succeeded:
		return q.is(Succeeded, "")
	case core.Failed, core.Cancelled:
		return q.is(Failed, "")
	case core.Lost, core.Unknown:
		return q.is(Lost, "")
	case core.Blocked:
		return q.is(Blocked, "")
	case core.Missed:
		return q.is(Missed, "")
	default:
		return false // The later rules find the reason for a skip.
	}
}

func isSwitchedOff(q *inquiry) bool {
	if q.job.SwitchedOff {
		return q.is(Skipped, "the job was removed or disabled")
	}
	return false
}

// runMayBeDropped applies to a round that is older than the recent runs of the job.
func runMayBeDropped(q *inquiry) bool {
	archiveConfirmsMiss := q.chain.HasOlder && q.entry.RecordedMiss() != nil
	hasNotRun := q.result != 0 || q.awaited != nil || archiveConfirmsMiss
	if hasNotRun || !q.chain.mayLackRuns(q.job.Name, q.at) {
		return false
	}
	return q.is(NotKnown, recordsDroppedText)
}

func hasRecordWithoutRun(q *inquiry) bool {
	inPause := core.Spans(q.chain.job(q.job.Name).Pauses).Has(core.TimeOf(q.at)) // Its record may not be written yet.
	switch e := q.entry; {
	case !q.job.isStep() && (inPause || e.Cause == ledger.Paused):
		return q.is(Skipped, outcome.PausedText)
	case e.WasFenced():
		return q.is(Missed, outcome.FencedReason(!q.chain.Shared))
	case e.RecordedMiss() != nil:
		return q.is(Missed, "")
	case wasSkipped(e):
		return q.is(Skipped, e.Reason())
	}
	return false
}

// isAheadOfState applies to a round that the history already shows, but the copy of the state does
// not show yet.
func isAheadOfState(q *inquiry) bool {
	stateMayLag := q.chain.Shared && q.isRecent(q.ready)
	if q.isAbsentFromState() && (q.awaited != nil || stateMayLag) {
		return q.is(Waiting, q.waitsFor())
	}
	return false
}

func isNotPartOfRound(q *inquiry) bool {
	if q.job.isStep() || q.result == core.Skipped || q.chain.wentOnWithout(q.job.Name, q.at) {
		q.Presumed = q.isAbsentFromState()
		q.NotInRound = q.result != core.Skipped
		return q.is(Skipped, "it is not part of this round")
	}
	return false
}

func hasNoRecord(q *inquiry) bool {
	skips := q.chain.Recent.Annotations(outcome.SkipKind, q.job.Name)
	skipMayBeDropped := len(skips) >= history.AnnotationsPerJob && !skips[0].At.Before(q.at)
	if skipMayBeDropped {
		return q.is(NotKnown, recordsDroppedText)
	}
	q.Presumed = !q.roundIsOpen
	return q.is(Missed, "there is no record of a run")
}
