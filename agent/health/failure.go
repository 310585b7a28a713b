package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// failing finds a job whose latest run has failed, on any of its nodes.
func (s subject) failing() *api.Condition {
	c := api.Condition{Kind: api.ConditionFailing, Advice: afterFix}
	switch last := s.LastRun; {
	case s.lastRunFailed():
		c.At = last.FinishedAt
		c.Detail = failureText(cmp.Or(list(s.FailingOn), last.Node), cmp.Or(last.Cause, string(last.FailReason), last.Outcome))
		if !last.RetryAt.IsZero() {
			c.Detail += "; retry at " + instantText(last.RetryAt)
		}
	case len(s.FailingOn) > 0:
		c.Detail = failureText(list(s.FailingOn), s.LastError)
	case s.Blocked:
		c.Detail = "skipped until a manual run succeeds (onlyIfLastSucceeded)"
	default:
		return nil
	}
	c.Command = s.repeat()
	return new(c)
}

func (s subject) lastRunFailed() bool {
	last := s.LastRun
	if last == nil {
		return false
	}
	if last.Outcome != api.OutcomeCancelled {
		return last.Outcome == api.OutcomeFailure || last.Outcome == api.OutcomeLost
	}
	droppedRetry := last.Attempt > 1 && last.StartedAt.IsZero()           // so the failure before it is final
	stoppedRound := s.Chained && !last.Firing.IsZero() && !s.isApproval() // a cancelled approval was only skipped
	return droppedRetry || stoppedRound
}

func (s subject) isApproval() bool { return s.Approval || s.Command == "" && !s.Remote }

// repeat returns the command that repeats what has failed.
func (s subject) repeat() string {
	switch last := s.LastRun; {
	case s.Chained && s.lastRunFailed() && !last.Firing.IsZero():
		if s.isApproval() {
			return s.inRound("chain approve", last.Firing, "-again")
		}
		return s.inRound("chain retry", last.Firing) // -from would repeat the job if a retry has succeeded meanwhile
	case len(s.FailingOn) > 0 && !slices.Equal(s.Runners, s.FailingOn[:1]):
		return commandLine("job run", s.Name, "-node", s.FailingOn[0])
	}
	return s.runOnce()
}

// failureText joins the nodes and the cause of a failure. Either may be "".
func failureText(nodes, cause string) string {
	if nodes == "" {
		return cause
	}
	return strings.TrimSuffix("on "+nodes+": "+cause, ": ")
}
