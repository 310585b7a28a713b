package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// failing finds the latest runs that have failed.
func (s subject) failing() []condition {
	if len(s.Results.Failures) > 0 || !s.Blocked {
		return lists.Map(s.Results.Failures, s.failure)
	}
	f := condition{needsFix: true, Condition: api.Condition{
		Kind: api.ConditionFailing, Code: api.CodeBlocked, Node: s.Host,
		Detail: "skipped until a manual run succeeds (onlyIfLastSucceeded)", Advice: afterFix,
	}}
	var values []string
	if last := s.LastRun; last != nil && !last.Trial {
		values = valuesOf(last.Values)
	}
	f.advise(s.runOn("", values...))
	return []condition{f}
}

func (s subject) failure(failure Failure) condition {
	run := &failure.Run
	cause := cmp.Or(run.Cause, string(run.FailReason), run.Outcome)
	f := condition{since: run.FinishedAt, recordedAt: run.FinishedAt.Time, cause: cause, needsFix: true, Condition: api.Condition{
		Kind: api.ConditionFailing, Code: run.Outcome, Node: run.Node, RunID: run.ID, At: run.FinishedAt, ErrorLine: run.ErrorLine,
		Detail: failureText(run.Node, cause),
		Advice: s.serviceAdvice(run.Node) + s.failureAdvice(&failure),
	}}
	f.reported = s.hookReports(run)
	f.manual = run.Firing.IsZero() && !s.Blocked
	if failure.Open.Failures > 0 { // The number is not known for a failure that only its host has reported.
		f.Since, f.Failures = api.At(failure.Open.First), failure.Open.Failures
	}
	s.adviseWork(&f, &failure.Work)
	if failure.Work.Firing.IsZero() || s.IsService {
		f.advise(s.runOn(run.Node, valuesOf(run.Values)...))
	}
	s.describeRetry(&f, &failure)

	if run.Outcome == api.OutcomeLost {
		f.mayHaveRun = !s.Definition.Retry.Interrupted
		f.loss = lossID(run.ID, run.Firing, run.Attempt)
		return f
	}
	if failure.GaveUp {
		f.loss = lossID(run.ID, run.Firing, 0) // The key is the same before and after the next success.
	}
	f.retryAhead = f.retryAhead || s.retryAhead(&failure)
	f.tolerated = s.Definition.SLA.MaxConsecutiveFailures > 0 && !s.Blocked && !slices.Contains(s.overdueOn(run.Node), FailuresLimit)
	return f
}

// describeRetry says what follows a failure automatically.
func (s subject) describeRetry(f *condition, failure *Failure) {
	run := &failure.Run
	f.retryAhead = failure.IsRetrying && !failure.IsAgain
	if failure.IsStillGranted {
		s.waitForNode(f, run)
		f.retryAhead = f.retryAhead && s.Now.Sub(run.FinishedAt.Time) < DefaultGrace
		return
	}
	if retry := s.runningRetry(run); retry != nil {
		f.Detail += fmt.Sprintf("; attempt %d is running", retry.Attempt)
		f.Advice, f.awaitsRetry = "Wait for that attempt. "+afterRetries, true
		return
	}
	if !run.RetryAt.IsZero() {
		f.Detail += "; retry at " + instantText(run.RetryAt)
	}
	roundIsOpen := s.Chained && !run.Firing.IsZero() && !run.RetryAt.IsZero() // "chain retry" repeats only final failures.
	if roundIsOpen || s.retryMayStartAnyMoment(failure) {
		f.Advice, f.awaitsRetry = "Wait for the retry, which starts automatically. "+afterRetries, true
	}
}

// retryAhead reports whether the notification about a failure may wait for the next attempt. A
// retry that is long overdue must not hide the failure. A retry must not hide an earlier permanent
// failure either, because a job whose retries last until its next firing always has a retry pending.
func (s subject) retryAhead(run *Failure) bool {
	if run.RetryAt.IsZero() || run.IsAgain {
		return false
	}
	waitsByRule := s.Waiting != "" || s.Pause != nil
	return s.Now.Sub(run.RetryAt.Time) < DefaultGrace || waitsByRule || s.runningRetry(&run.Run) != nil
}

// retryMayStartAnyMoment reports whether a manual run could overlap with the pending retry of a run.
func (s subject) retryMayStartAnyMoment(run *Failure) bool {
	isDue := !run.RetryAt.IsZero() && !s.Now.Before(run.RetryAt.Time)
	return run.IsRetrying || isDue && s.Retry != nil
}

// runningRetry returns the later attempt of the same firing that is in progress, or nil.
func (s subject) runningRetry(run *api.Run) *api.RunningRun {
	for _, r := range s.RunningOn {
		if r.Firing.Equal(run.Firing.Time) && r.Attempt > run.Attempt && s.actsFor(r.Node, run.Node) {
			return &r
		}
	}
	return nil
}

// overdueOn returns the exceeded limits of the job's sla that count for a node.
func (s subject) overdueOn(node string) []string {
	if !s.onSeveralHosts() {
		return s.Overdue
	}
	for _, p := range s.Places {
		if p.Name == node {
			return p.Overdue
		}
	}
	return nil
}

// past finds the results that later runs have just replaced. They should still trigger a notification.
func (s subject) past() []condition {
	found := append(lists.Map(s.PastFailures, s.failure), lists.Map(s.PastMisses, s.miss)...)
	for i := range found {
		found[i].hidden = true
	}
	slices.SortStableFunc(found, func(a, b condition) int { return b.recordedAt.Compare(a.recordedAt) }) // Of several conditions with one key, the first is used.
	// Drop a past result if an open problem has the same key, because the open problem is more informative.
	return slices.DeleteFunc(found, func(f condition) bool {
		isOnHost := func(node string) bool { return s.scope(node) == s.scope(f.Node) }
		if f.Kind == api.ConditionMissed {
			return slices.ContainsFunc(s.Misses, func(m Miss) bool { return isOnHost(m.Node) })
		}
		return f.loss == "" && slices.ContainsFunc(s.Results.Failures, func(open Failure) bool { return isOnHost(open.Node) })
	})
}

// lossID identifies a lost run. The run ID is not suitable, because a record that another node
// infers from the agreed state has a different ID.
func lossID(id string, firing api.Instant, attempt int) string {
	if firing.IsZero() {
		return id
	}
	return fmt.Sprint(firing.UnixMilli(), "/", attempt)
}

// failureText joins the node and the cause of a failure. Either may be "".
func failureText(node, cause string) string {
	if node == "" {
		return cause
	}
	return strings.TrimSuffix("on "+node+": "+cause, ": ")
}
