package history

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/run"
)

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

// The reasons of some endings.
const (
	ReplacedText     = "replaced by a newer run"
	ShutdownText     = "cancelled: the agent was stopped"
	InterruptedText  = "interrupted: the agent was stopped" // replaces ShutdownText if the run counts as failed
	OutOfContactText = "its node ended it after losing contact with the cluster (lostAfter)"
	ExitUnknownText  = "the exit code is not known, because the process outlived the agent that started it"
)

// WasInterrupted reports whether the run was killed at shutdown, or is lost and is not known to have ended by itself.
func (r *Run) WasInterrupted() bool {
	return r.KilledAtShutdown() || r.Outcome == Lost && r.Code != ExitUnknown
}

// KilledAtShutdown reports whether the agent cancelled the run because it was stopping. A manual start that was still
// waiting does not count.
func (r *Run) KilledAtShutdown() bool {
	isWaitingManualStart := r.StartedAt.IsZero() && r.Firing.IsZero()
	return r.Outcome == Cancelled && r.Code == Shutdown && !isWaitingManualStart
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

// IsForPastFiring is like IsBackfill, but false for a new round of a chain. A user asks for such a round at the time of its
// firing, and it takes the place of the earlier rounds, as a scheduled round does.
func (r *Run) IsForPastFiring(isInChain bool) bool {
	beginsRound := isInChain && !r.Backfill && !core.IsRequestedLater(core.TimeOf(r.Firing), core.TimeOf(r.RepeatedAt))
	return r.IsBackfill() && !beginsRound
}

// FailRule is the key of the job that has made a run fail, usually a key of failsWhen. The values are stored.
type FailRule string

// The rules.
const (
	FailsAlways        FailRule = "always"
	FailsNonzeroReturn FailRule = "nonzeroReturn"
	FailsOnStdout      FailRule = "producesStdout"
	FailsOnStderr      FailRule = "producesStderr"
	FailsOnTimeout     FailRule = "executionTimeout" // applies if nonzeroReturn is false
)

// RuleFailure describes the failure of a run by a FailRule.
type RuleFailure struct {
	Rule FailRule `json:"rule,omitempty"`
	// NoteHasCause is set if the first of Run.Notes says what has happened: a failed start, a timeout, a lack of memory or a signal.
	NoteHasCause bool          `json:"noted,omitempty"`
	Timeout      time.Duration `json:"timeout,omitempty"` // the executionTimeout, if the run has exceeded it

	// Stopped is set if the shell's option -e has ended a command with several statements. Line is the line of the command
	// or script that has failed, or 0 if the shell cannot tell.
	Stopped bool `json:"stopped,omitempty"`
	Line    int  `json:"line,omitempty"`
}

// exitBrokenPipe is the exit code with which a shell reports that SIGPIPE has ended a program.
const exitBrokenPipe = 141

// Cause explains why the run did not succeed, and returns "" for a success.
func (r *Run) Cause() string {
	cause, _ := r.Explain()
	return cause
}

// Explain returns the result of Cause, and the notes that do not repeat the cause.
func (r *Run) Explain() (cause string, notes []string) {
	switch f := r.Failure; {
	case f.Rule == "":
		return r.FailReason, r.Notes
	case !f.NoteHasCause || len(r.Notes) == 0:
	case f.Timeout != 0:
		return "timed out after " + run.DurationText(f.Timeout), r.Notes[1:]
	default:
		return r.Notes[0], r.Notes[1:]
	}
	exit := "ended"
	switch {
	case r.ExitCode == nil:
	case *r.ExitCode == run.ExitTimeout:
		exit = "timed out"
	case *r.ExitCode < 0:
		exit = fmt.Sprint("ended by signal ", -*r.ExitCode)
	case *r.ExitCode == exitBrokenPipe:
		exit = "exited with code 141 (broken pipe: a part of a pipeline was still writing when the next part exited)"
	default:
		exit = fmt.Sprint("exited with code ", *r.ExitCode)
	}
	switch r.Failure.Rule {
	case FailsAlways:
		exit += ", but failsWhen.always is set"
	case FailsOnStdout:
		exit += ", but wrote to standard output; set failsWhen.producesStdout: false to allow that"
	case FailsOnStderr:
		exit += ", but wrote to standard error; set failsWhen.producesStderr: false to allow that"
	default:
	}
	return exit + r.Failure.stopText(), r.Notes
}

const stoppedText = "; stopped at its first failure"

// stopText returns the end of a cause that says where the command has stopped, or "".
func (f RuleFailure) stopText() string {
	switch {
	case !f.Stopped:
		return ""
	case f.Line == 0:
		return stoppedText
	}
	return fmt.Sprint(stoppedText, ", in line ", f.Line)
}

// WithoutStop returns a result of Run.Cause without the part that says where the command has stopped. The rest is the same
// for all jobs that have the same error, whatever the form of their commands and their shells.
func WithoutStop(cause string) string {
	cause, _, _ = strings.Cut(cause, stoppedText)
	return cause
}
