package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// result is how a run has ended after its retries.
type result struct {
	at     time.Time
	failed bool
}

// resultsOf returns the results of runs. It omits cancelled runs and attempts that are retried.
func resultsOf(runs []*history.Run) (results []result) {
	for _, r := range runs {
		// If a retry was dropped, the failure before it is final.
		droppedRetry := r.Attempt > 1 && r.StartedAt.IsZero()
		if !isRetried(r, runs) && (r.Outcome != history.Cancelled || droppedRetry) {
			results = append(results, result{r.FinishedAt, r.Outcome != history.Success})
		}
	}
	return results
}

// isRetried reports whether another attempt follows a run. A node that records its own run as lost
// does not know this, so isRetried also searches the other runs.
func isRetried(r *history.Run, runs []*history.Run) bool {
	if !r.RetryAt.IsZero() {
		return true
	}
	isRetry := func(next *history.Run) bool {
		return next.Firing.Equal(r.Firing) && next.RepeatedAt.Equal(r.RepeatedAt) && next.Attempt > r.Attempt
	}
	return r.Outcome == history.Lost && !r.Firing.IsZero() && slices.ContainsFunc(runs, isRetry)
}

// keepsFailing checks for too many failed runs in a row. A pause does not count as a recovery, so
// it has no effect.
func (s *limitEvaluator) keepsFailing(_ time.Duration, r history.Alarm) (history.Alarm, *Breach) {
	r.Failures, r.Since = streak(s.withDismissal(s.outcomes), r.Failures, r.Since)
	limit := s.Definition.SLA.MaxConsecutiveFailures
	if r.Failures <= limit || s.Definition.SwitchedOff {
		return r, nil
	}
	return r, &Breach{ProblemID: r.Since.UTC().Format(time.RFC3339Nano), RunID: s.failureID,
		Reason: fmt.Sprintf("%d runs in a row have failed; %s allows %d", r.Failures, FailuresLimit, limit)}
}

// withDismissal adds the newest dismissal to some results. It ends a streak of failures, as a success does.
func (s *limitEvaluator) withDismissal(results []result) []result {
	upTo := s.Limits.Dismissals.UpTo()
	if upTo.IsZero() {
		return results
	}
	i := len(results)
	for i > 0 && results[i-1].at.After(upTo) {
		i--
	}
	return slices.Insert(slices.Clone(results), i, result{at: upTo})
}

// streak returns the number of failures since the last success, and the end of the newest failure.
// The history drops old runs, so streak continues from an earlier result, which counted stored
// failures up to the time storedUntil.
func streak(results []result, stored int, storedUntil time.Time) (failures int, until time.Time) {
	passed := false // passed is set once the results have reached storedUntil.
	for _, r := range results {
		passed = passed || !r.at.Before(storedUntil)
		switch {
		case r.failed:
			failures++
			until = r.at
			if r.at.After(storedUntil) {
				stored++
			}
		case passed:
			failures, until = 0, time.Time{}
			stored, storedUntil = 0, time.Time{}
		default: // The stored failures came after this success.
			failures = 0
		}
	}
	return max(failures, stored), timing.Later(until, storedUntil)
}
