package ledger

import (
	"cmp"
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

	// The following causes leave the work undone, unless something settles it.

	Blocked // An earlier job has kept the job from starting.
	Failed  // The run has failed, was lost, or was cancelled.
	Missed
	Paused
	Unaccounted // The firing was due, and has no record.
	Unjudged    // The record of the firing may be on a different node.
)

// LeavesUndone reports whether the job has not done its work, and will not do it without a person.
func (c Cause) LeavesUndone() bool { return c >= Blocked }

// Entry says what has become of one job for one firing, or for consecutive firings with the same fate. An entry can also
// be about a start without a firing, and its Span is then the time of that start.
type Entry struct {
	Job *Job
	history.Span
	Count     int64
	HasFiring bool

	Standing Standing
	Cause    Cause
	// Why explains the standings NotNeeded and Unknown.
	Why string

	// Run is the newest attempt with the firing's own values, and may be in progress. Failure is the newest such attempt that
	// has ended, unless it has succeeded. Both may be nil.
	Run, Failure *history.Run
	Failures     int // how many attempts have failed
	// Miss is set if the job should have started and has not. For a skipped firing, the ledger makes it from the skip.
	Miss      *history.Missed
	Dismissal *history.Dismissal // set if a dismissal has settled the firing
	At        time.Time          // when the result was recorded

	// LaterSuccess is the first success that has overtaken an unsuccessful firing, or nil.
	LaterSuccess *history.Run
	// IsProblem is set if the firing is undone or unknown, and somebody should be told.
	IsProblem bool
	// IsStop is set if the round has stopped at this job, so that a repair begins here. IsBehindStop is set if the job waits
	// for such a job, so that a repair starts it too. IsKept is set for a step that a repair must leave alone, because it is done.
	IsStop, IsBehindStop, IsKept bool
	// WasKept is set for a step that is done, and that an earlier repair has left alone.
	WasKept bool
	Remedy  Remedy // set for a problem and for a stop

	// repeatedAt is when a user last asked to repeat the job or an earlier job, apart from trials.
	repeatedAt   time.Time
	beginsRepeat bool // That request has named this job.
	trials       []*history.Run
}

// GoesOn reports whether the job has yet to end.
func (e *Entry) GoesOn() bool { return e.Standing == Pending }

// IsRepeated reports whether a user has asked for the job's present work.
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

// WasCancelled reports whether a person has cancelled the newest attempt.
func (e *Entry) WasCancelled() bool { return e.Cause == Failed && e.Run.CancelledByUser() }

// Since returns the time from which the firing was needed: when it was due, or when a user last asked for it.
func (e *Entry) Since() time.Time { return timing.Later(e.Last, e.repeatedAt) }

// Began returns when the job was last attempted, or else when it was due.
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

// Tally adds up some entries.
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
