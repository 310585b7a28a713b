package ledger

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// Standing says whether the work of a firing is done. The values are those of the API.
type Standing string

// The standings.
const (
	Pending   Standing = "pending"
	Done      Standing = "done"
	Undone    Standing = "undone"
	Unknown   Standing = "unknown" // The work may have been done.
	NotNeeded Standing = "not-needed"
)

// Cause says what has happened to a job in a round.
type Cause uint8

// The causes.
const (
	Absent Cause = iota // The job has no record in the round.
	Skipped
	Succeeded
	Active   // The job is running, or has yet to start.
	Awaiting // The job waits for a person's decision.

	// The following causes leave the work undone, unless a dismissal, a later success or a person's decision makes it
	// unnecessary.

	Blocked // An earlier job has kept the job from starting.
	Failed  // The run has failed, was lost, or was cancelled.
	Missed
	Paused
	Unaccounted // The firing was due, and has no record.
	Unjudged    // The record of the firing may be on a different node.
)

// LeavesUndone reports whether the job has not done its work, and will not do it automatically.
func (c Cause) LeavesUndone() bool { return c >= Blocked }

// Entry describes the result of one job for one firing, or for consecutive firings with the same result. An entry can also
// describe a start without a firing, and its Span is then the time of that start.
type Entry struct {
	Job *Job
	history.Span
	Count     int64
	HasFiring bool

	Standing Standing
	Cause    Cause
	// Why explains the standings NotNeeded and Unknown.
	Why string

	// Run is the newest attempt that is not a trial, and may be in progress. Failure is the newest of these attempts that has
	// ended, or nil if that attempt has succeeded. Run is nil if the job has no such attempt.
	Run, Failure *history.Run
	Failures     int // how many attempts have failed since the firing's last success
	// Miss is set if the job should have started and has not. If a skip has left the work undone, the ledger derives Miss from
	// the record of the skip.
	Miss      *history.Missed
	Dismissal *history.Dismissal // set if a dismissal has settled the firing
	At        time.Time          // when the result was recorded

	// LaterSuccess is the first success that has overtaken this unsuccessful firing, or nil. See later.go.
	LaterSuccess *history.Run
	// IsProblem is set if the firing is undone or unknown, and somebody should be told.
	IsProblem bool
	// IsStop is set if the round has stopped at this job, so that a repair begins here.
	IsStop bool
	Remedy Remedy // set for a problem and for a stop

	counts bool // see Mark.counts

	// repeatedAt is when a user last asked to repeat the job or an earlier job, apart from trials.
	repeatedAt   time.Time
	beginsRepeat bool // That request was for this job, and not for an earlier job.
	trials       []*history.Run

	// These say why an unsuccessful firing is not needed: a person has continued the round after the job, or a later success counts.
	isPassedOver, isMadeGood bool
}

// GoesOn reports whether the job is still running or waiting in this round.
func (e *Entry) GoesOn() bool { return e.Standing == Pending }

// IsRepeated reports whether a user has requested a run for the firing, either of this job or of an earlier job. Of the
// trials, only those of this job count.
func (e *Entry) IsRepeated() bool { return !e.repeatedAt.IsZero() || len(e.trials) > 0 }

// IsLeft reports whether the firing is undone or unknown.
func (e *Entry) IsLeft() bool { return e.Standing == Undone || e.Standing == Unknown }

// HasSuccessfulTrial reports whether the job's newest run for the firing is a trial that has succeeded.
func (e *Entry) HasSuccessfulTrial() bool {
	n := len(e.trials)
	return n > 0 && e.trials[n-1].Outcome == history.Success && (e.Run == nil || e.trials[n-1].RepeatedAt.After(e.Run.RepeatedAt))
}

// LastRequest returns when a user last asked for a run of the job for the firing, or the zero time.
func (e *Entry) LastRequest() time.Time {
	if runs := e.Job.runs[key(e.First)]; len(runs) > 0 {
		return runs[len(runs)-1].RepeatedAt
	}
	return time.Time{}
}

// RepeatedAt returns when a user last asked to repeat the job or an earlier job, or the zero time.
func (e *Entry) RepeatedAt() time.Time { return e.repeatedAt }

// HasRun reports whether the job has any run for the firing, including trials and obsolete runs.
func (e *Entry) HasRun() bool { return len(e.Job.runs[key(e.First)]) > 0 }

// IsTrial reports whether one of the job's runs for the firing is a trial.
func (e *Entry) IsTrial(run *history.Run) bool {
	return slices.ContainsFunc(e.trials, func(trial *history.Run) bool { return trial.ID == run.ID })
}

// WasDue reports whether the firing is on record as missed, or as skipped although its work was needed.
func (e *Entry) WasDue() bool { return e.Job.wasDue(e.First) }

// RecordedMiss returns the record which says that the job has missed the firing, even if it has run since, or nil.
func (e *Entry) RecordedMiss() *history.Missed { return e.Job.missOf(e.First) }

// IsRecordedAsMissed reports whether the entry follows from RecordedMiss, and not from a run or a skip.
func (e *Entry) IsRecordedAsMissed() bool {
	m := e.RecordedMiss()
	return e.Run == nil && m != nil && !m.At.Before(e.repeatedAt)
}

// WasFenced reports whether the job has missed the firing because the cluster may have lost writes.
func (e *Entry) WasFenced() bool {
	m := e.RecordedMiss()
	return m != nil && m.Code == outcome.CodeFenced
}

// HasSkip reports whether the job has a matching skip for the firing, in any repeat.
func (e *Entry) HasSkip(matches func(*outcome.Skip) bool) bool {
	return slices.ContainsFunc(slices.Collect(e.Job.skipsOf(e.First)), matches)
}

// WasCancelled reports whether a person has cancelled the newest attempt.
func (e *Entry) WasCancelled() bool { return e.Cause == Failed && e.Run.CancelledByUser() }

// Since returns the later of two times: when the last firing was due, and when a user last asked to repeat it.
func (e *Entry) Since() time.Time { return timing.Later(e.Last, e.repeatedAt) }

// Began returns when the newest failed attempt began. Without such an attempt, it returns when the last firing was due.
func (e *Entry) Began() time.Time {
	if e.Failure != nil {
		return Began(e.Failure)
	}
	return e.Last
}

// Reason explains the standing.
func (e *Entry) Reason() string {
	var event string
	switch {
	case e.Standing == NotNeeded:
		return e.Why
	case e.Cause == Active:
		event = "it is running or will be retried"
	case e.Cause == Awaiting:
		event = "it waits for an approval"
	case e.Cause == Failed:
		event = cmp.Or(e.Run.Cause(), string(e.Run.Outcome))
	case e.Miss != nil:
		event = e.Miss.Reason
	case e.Cause == Paused:
		event = outcome.PausedText
	case e.Cause.LeavesUndone():
		event = "this node has no record of the firing"
	}
	if e.Why != "" {
		return event + "; " + e.Why
	}
	return event
}

// Tally holds the total period and the total counts of several entries.
type Tally struct {
	history.Span
	Firings  int64
	Failures int
	// IsInDoubt is set if some of the work may have been done.
	IsInDoubt bool
}

// Add includes an entry.
func (t *Tally) Add(e *Entry) {
	t.First, t.Last = timing.Earlier(cmp.Or(t.First, e.First), e.First), timing.Later(t.Last, e.Last)
	t.Failures += e.Failures
	if e.HasFiring {
		t.Firings += e.Count
		t.IsInDoubt = t.IsInDoubt || e.Standing == Unknown || e.Remedy.NeedsCheck
	}
}
