package view

import (
	"cmp"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	jobrun "github.com/yacron2/yacron2/scheduler/run"
)

// DueText says in how many seconds a job is due.
func DueText(seconds float64) string {
	if seconds < 1 {
		return "due now"
	}
	return "due " + api.In(seconds)
}

// OwedText describes a job's owed firings and what they are waiting for; "" for nil.
func OwedText(o *api.Owed) string {
	if o == nil {
		return ""
	}
	return render.Count(int(o.Count), "firing") + ", " + render.Span(o.First, o.Last) + WaitsText(o.Waits)
}

// WaitsText returns the clause that says why a firing is waiting, or "" if there is no reason.
func WaitsText(reason string) string {
	return render.Prefixed("; waiting: ", strings.TrimPrefix(reason, "waiting "))
}

// CauseText says why a run did not succeed.
func CauseText(r *api.Run) string { return cmp.Or(r.Cause, string(r.FailReason)) }

// WithErrorLine appends the line of output that explains a failure, which may be "", to the failure's description.
func WithErrorLine(text, line string) string {
	return render.Join("; ", text, render.Prefixed("output: ", line))
}

// CodeText formats an exit code, or says what it stands for.
func CodeText(code int) string {
	if code == jobrun.ExitTimeout {
		return "timeout"
	}
	return api.ExitText(code)
}

// ExitText names an outcome, with the exit code or signal unless the code is 0.
func ExitText(outcome string, code *int) string {
	if code == nil || *code == 0 {
		return outcome
	}
	return outcome + " (" + CodeText(*code) + ")"
}

// IsPoll reports whether a run was "not yet". r may be nil.
func IsPoll(r *api.Run) bool { return r != nil && r.Outcome == api.OutcomeNotYet }
