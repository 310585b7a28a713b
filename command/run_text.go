package command

import (
	"cmp"
	"strings"

	"github.com/yacron2/yacron2/api"
	jobrun "github.com/yacron2/yacron2/scheduler/run"
)

// dueText says in how many seconds a job is due.
func dueText(seconds float64) string {
	if seconds < 1 {
		return "due now"
	}
	return "due " + api.In(seconds)
}

// owedText describes a job's owed firings and what they are waiting for; "" for nil.
func owedText(o *api.Owed) string {
	if o == nil {
		return ""
	}
	return count(int(o.Count), "firing") + ", " + spanText(o.First, o.Last) + waitsText(o.Waits)
}

func waitsText(reason string) string {
	return prefixed("; waiting: ", strings.TrimPrefix(reason, "waiting "))
}

// causeText says why a run did not succeed.
func causeText(r *api.Run) string { return cmp.Or(r.Cause, string(r.FailReason)) }

// withErrorLine appends the line of output that explains a failure, which may be "", to the failure's description.
func withErrorLine(text, line string) string { return join("; ", text, prefixed("output: ", line)) }

// codeText formats an exit code, or says what it stands for.
func codeText(code int) string {
	if code == jobrun.ExitTimeout {
		return "timeout"
	}
	return api.ExitText(code)
}

// exitText names an outcome, with the exit code or signal unless the code is 0.
func exitText(outcome string, code *int) string {
	if code == nil || *code == 0 {
		return outcome
	}
	return outcome + " (" + codeText(*code) + ")"
}

// isPoll reports whether a run was "not yet". r may be nil.
func isPoll(r *api.Run) bool { return r != nil && r.Outcome == api.OutcomeNotYet }
