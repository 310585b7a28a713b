package history

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
)

// TimeoutNote is the prefix of the first note of a run that has exceeded its executionTimeout. The rest of the note is
// the timeout, such as "1m30s".
const TimeoutNote = "ended by its executionTimeout of "

// Ending says why a run did not simply succeed or fail, for example because a user cancelled it or its exit code is
// unknown. The values are stored, and sent to other nodes.
type Ending string

// The endings. A run that has simply succeeded or failed has none.
const (
	Requested    Ending = "requested"      // cancelled or rejected by a user
	Replaced     Ending = "replaced"       // cancelled by a newer run; such a run leaves no record
	Dropped      Ending = "dropped"        // given up before it started
	Shutdown     Ending = "shutdown"       // cancelled by a stopping agent; retry.interrupted makes this a failure
	OutOfContact Ending = "out-of-contact" // ended by its node because of lostAfter
	ExitUnknown  Ending = "exit-unknown"   // it ended by itself, but under an agent that could not get its exit code
	NotReady     Ending = "not-ready"      // it has exited with one of poll.codes
	Unobserved   Ending = "unobserved"     // no record says how it ended
)

// Ending returns Code, also for a record from an older version.
func (r *Run) Ending() Ending {
	if r.Code != "" || r.Outcome == "" {
		return r.Code
	}
	return EndingInText(r.FailReason)
}

// WasInterrupted reports whether the run was killed at shutdown, or is lost and is not known to have ended by itself.
func (r *Run) WasInterrupted() bool {
	return r.KilledAtShutdown() || r.Outcome == Lost && r.Ending() != ExitUnknown
}

// KilledAtShutdown reports whether the agent cancelled the run because it was stopping. A manual start that was still
// waiting does not count.
func (r *Run) KilledAtShutdown() bool {
	isWaitingManualStart := r.StartedAt.IsZero() && r.Firing.IsZero()
	return r.Outcome == Cancelled && r.Ending() == Shutdown && !isWaitingManualStart
}

// IsDroppedRetry reports whether the record is about a retry that never started, so that the failure before it is final.
func (r *Run) IsDroppedRetry() bool {
	return r.Outcome == Cancelled && r.Attempt > 1 && r.StartedAt.IsZero()
}

// CancelledByUser reports whether a person cancelled the run, as far as the record shows.
func (r *Run) CancelledByUser() bool {
	return r.Outcome == Cancelled && !r.KilledAtShutdown() && !r.IsDroppedRetry()
}

// IsBackfill reports whether a user asked for a past firing to be run or repeated.
func (r *Run) IsBackfill() bool { return !r.Firing.IsZero() && (r.Backfill || !r.RepeatedAt.IsZero()) }

// Cause explains why the run did not succeed, and returns "" for a success. The text is derived from FailReason, whose
// format is stable, so Cause also works for the records of older versions.
func (r *Run) Cause() string {
	cause, _ := r.Explain()
	return cause
}

// Explain returns the result of Cause, and the notes that do not repeat the cause.
func (r *Run) Explain() (cause string, notes []string) {
	rule, byRule := strings.CutPrefix(r.FailReason, "failsWhen=")
	if !byRule {
		return r.FailReason, r.Notes
	}
	if len(r.Notes) > 0 {
		if cause := causeInNote(r.Notes[0]); cause != "" {
			return cause, r.Notes[1:]
		}
	}
	exit := "ended"
	switch {
	case r.ExitCode == nil:
	case *r.ExitCode == run.ExitTimeout:
		exit = "timed out"
	case *r.ExitCode < 0:
		exit = fmt.Sprint("ended by signal ", -*r.ExitCode)
	default:
		exit = fmt.Sprint("exited with code ", *r.ExitCode)
	}
	switch key, _, _ := strings.Cut(rule, " "); key {
	case "always":
		exit += ", but failsWhen.always is set"
	case "producesStdout":
		exit += ", but wrote to standard output; set failsWhen.producesStdout: false to allow that"
	case "producesStderr":
		exit += ", but wrote to standard error; " + r.howToAllowStderr() + " to allow that"
	}
	return exit, r.Notes
}

func (r *Run) howToAllowStderr() string {
	if r.EntryID != "" { // a crontab has no failsWhen
		return "append 2>&1 to the command"
	}
	return "set failsWhen.producesStderr: false"
}

// causeInNote returns the cause that the first note of a run states, or "" if the note is about something else.
func causeInNote(note string) string {
	if text, ok := strings.CutPrefix(note, TimeoutNote); ok {
		if limit, err := time.ParseDuration(text); err == nil {
			return "timed out after " + run.DurationText(limit)
		}
	}
	for _, prefix := range []string{"not started: ", "out of memory: ", "ended by signal "} {
		if strings.HasPrefix(note, prefix) {
			return note
		}
	}
	return ""
}
