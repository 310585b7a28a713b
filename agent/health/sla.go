package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The names of the limits of an sla, in reports, metrics and stored records.
const (
	SuccessLimit  = "maxTimeSinceSuccess"
	LateLimit     = "lateAfter"
	runtimeLimit  = "maxRuntime"
	chainLimit    = "maxChainRuntime"
	FailuresLimit = "maxConsecutiveFailures"
)

// RecordRefresh is how often the stored record of a limit is renewed, because the history drops old records.
const RecordRefresh = 30 * 24 * time.Hour

// LimitCheck is the state of one limit of a job's sla.
type LimitCheck struct {
	Name  string
	Limit time.Duration // Limit is 0 for FailuresLimit.
	State State
	// Before and After are the stored record of the limit, as it was passed in and as it should be stored.
	Before, After history.Alarm
	Breach        // A passing check has only the Reason.
}

// Breach describes how a limit is exceeded.
type Breach struct {
	ProblemID string // ProblemID is the same on all nodes, and does not change while the problem lasts.
	Observed  time.Duration
	Reason    string
	RunID     string // RunID is the run that causes the problem, if any.
}

// limitRule defines one limit. evaluate returns the updated record, and nil if the job is within the limit.
type limitRule struct {
	name     string
	limit    func(jobspec.SLA) time.Duration
	evaluate func(s *limitEvaluator, limit time.Duration, r history.Alarm) (history.Alarm, *Breach)
	resolved string // resolved is the reason that is given for a recovery.
}

var limitRules = []limitRule{
	{SuccessLimit, func(s jobspec.SLA) time.Duration { return s.MaxTimeSinceSuccess }, (*limitEvaluator).sinceSuccess, "a run has succeeded"},
	{LateLimit, func(s jobspec.SLA) time.Duration { return s.LateAfter }, (*limitEvaluator).late, "a run has started"},
	{runtimeLimit, func(s jobspec.SLA) time.Duration { return s.MaxRuntime }, (*limitEvaluator).overlong, "the run has ended"},
	{chainLimit, func(s jobspec.SLA) time.Duration { return s.MaxChainRuntime }, (*limitEvaluator).unfinished, "the chain has finished"},
	{FailuresLimit, func(jobspec.SLA) time.Duration { return 0 }, (*limitEvaluator).keepsFailing, "a run has succeeded"},
}

func (r *limitRule) isSetIn(sla jobspec.SLA) bool {
	return r.limit(sla) > 0 || r.name == FailuresLimit && sla.MaxConsecutiveFailures > 0
}

// LimitsOf returns the names of the limits that a job sets.
func LimitsOf(job *jobspec.Job) (names []string) {
	for _, rule := range limitRules {
		if rule.isSetIn(job.SLA) {
			names = append(names, rule.name)
		}
	}
	return names
}

// IsLimit reports whether a check is one of the limits of an sla.
func IsLimit(check string) bool {
	return slices.ContainsFunc(limitRules, func(r limitRule) bool { return r.name == check })
}

// RetiredCheck returns a passing check for the record of a limit that a reload has removed from a job.
func RetiredCheck(job *jobspec.Job, record history.Alarm) LimitCheck {
	check := LimitCheck{Name: record.Check, Before: record, After: record}
	check.Reason = "the job, its limit or the nodes that run it have changed, so this is no longer monitored"
	for _, rule := range limitRules {
		if rule.name == record.Check {
			check.Limit = rule.limit(job.SLA)
		}
	}
	return check
}

// limitEvaluator holds a copy of the LimitState, which becomes the next state.
type limitEvaluator struct {
	*evaluator
	LimitState
}

// evaluateLimits checks the limits that the job sets, if the timeline has their records.
func (e *evaluator) evaluateLimits() (checks []LimitCheck, next LimitState) {
	s := &limitEvaluator{e, e.Limits.State}
	s.updateState()
	for _, rule := range limitRules {
		before, isWanted := e.Limits.Records[rule.name]
		if !isWanted || !rule.isSetIn(e.Definition.SLA) {
			continue
		}
		limit := rule.limit(e.Definition.SLA)
		after, breach := rule.evaluate(s, limit, before)
		check := LimitCheck{Name: rule.name, Limit: limit, Before: before, After: after}
		switch {
		case breach != nil:
			check.State, check.Breach = Failing, *breach
		case s.IsSuspended():
			check.Reason = "the job is paused or disabled, so it is not monitored"
		case rule.name != runtimeLimit && e.Limits.Dismissals.UpTo().After(s.LastSuccess) && len(e.Limits.Running) == 0:
			check.Reason = "the failed or missed firings were dismissed"
		default:
			check.Reason = rule.resolved
		}
		checks = append(checks, check)
	}
	return checks, s.LimitState
}

// oldestRun returns the oldest run in progress, or nil.
func (s *limitEvaluator) oldestRun() *history.Run {
	if len(s.Limits.Running) == 0 {
		return nil
	}
	return &s.Limits.Running[0]
}

// sinceSuccess measures the time since the last success, excluding pauses. After a failure or a month, the record
// stores the time of that success, because the history drops old runs.
func (s *limitEvaluator) sinceSuccess(limit time.Duration, r history.Alarm) (history.Alarm, *Breach) {
	start := s.latest(r.Since, s.LastSuccess, s.Limits.Dismissals.LastFiring())
	switch {
	case start.IsZero() && r.Since.IsZero(): // Nothing is known about the job yet.
		r.Since = s.now
		return r, nil
	case start.IsZero(): // The record is kept, because it may be this node's clock that is wrong.
		start = s.Clock.LastSet()
	case r.Since.IsZero(), !start.Equal(r.Since) && (s.lastFailed || s.now.Sub(s.LastSuccess) >= RecordRefresh):
		r.Since = start
	}
	if s.IsSuspended() {
		r.SuspendedAt = cmp.Or(r.SuspendedAt, s.suspendedAt)
		return r, nil
	}
	if !r.SuspendedAt.IsZero() {
		start = s.endOfSuspension(r).Add(-max(0, s.Clock.Adjust(r.SuspendedAt).Sub(s.Clock.Adjust(start))))
		r.Since, r.SuspendedAt = start, time.Time{}
	}
	took := s.since(start)
	if s.LastSuccess.IsZero() {
		took -= s.Splay // The splay delays the first success. Later successes all have the same delay.
	}
	if took < limit {
		return r, nil
	}
	return r, &Breach{ProblemID: rfc3339(start), Observed: took, RunID: s.failureID,
		Reason: fmt.Sprintf("no run has succeeded since %s; maxTimeSinceSuccessSeconds allows %s", rfc3339(start), limit)}
}

// endOfSuspension returns the end of the time in which a check was suspended.
func (s *limitEvaluator) endOfSuspension(r history.Alarm) time.Time {
	if s.resumedAt.After(r.SuspendedAt) && s.resumedAt.Before(s.now) {
		return s.resumedAt
	}
	return s.now
}

// late checks for a due firing that has not started. It ignores firings that were due during a
// pause, before the job had its schedule, or while the job was running on a node that answered.
func (s *limitEvaluator) late(limit time.Duration, r history.Alarm) (history.Alarm, *Breach) {
	if r.Since.IsZero() || wallclock.Misdated(s.Clock.Adjust(r.Since), s.now) || r.Schedule != s.Limits.TimesSum {
		r.Since = s.now
		r.Schedule = s.Limits.TimesSum
		r.SuspendedAt = time.Time{}
	}
	if s.IsSuspended() {
		r.SuspendedAt = cmp.Or(r.SuspendedAt, s.suspendedAt)
		return r, nil
	}
	if !r.SuspendedAt.IsZero() {
		r.Since, r.SuspendedAt = s.endOfSuspension(r), time.Time{}
	}
	if s.oldestRun() != nil && s.Definition.ConcurrencyPolicy == jobspec.Replace {
		s.lastStart = s.oldestRun().StartedAt
	}
	if s.oldestRun() != nil && s.awaySince.IsZero() || s.Definition.Schedule.Reboot() {
		return r, nil
	}
	from := s.latest(r.Since, s.LastActive, s.lastStart, s.Limits.LastSkip, s.Limits.Dismissals.LastFiring())
	if !r.Open() { // The record may date from before the job was removed and added again.
		from = s.latest(from, s.Limits.Loaded, s.awaySince)
	}
	due, dueAt := s.Clock.NextDue(from, s.nextUnstarted)
	waited := s.now.Sub(dueAt.Add(s.Splay))
	if due.IsZero() || waited < limit {
		return r, nil
	}
	return r, &Breach{ProblemID: rfc3339(due), Observed: waited,
		Reason: fmt.Sprintf("the firing of %s has not started; lateAfterSeconds allows %s", rfc3339(due), limit)}
}

// nextUnstarted returns the firing after an instant. It passes over a firing that ran before the clock was set back.
func (s *limitEvaluator) nextUnstarted(after time.Time) time.Time {
	next := s.nextFiring(after)
	if !next.IsZero() && next.Equal(s.lastFiring) {
		return s.nextFiring(next)
	}
	return next
}

// overlong checks for a run that has exceeded limit.
func (s *limitEvaluator) overlong(limit time.Duration, r history.Alarm) (history.Alarm, *Breach) {
	run := s.oldestRun()
	if run == nil || s.IsSuspended() || s.since(run.StartedAt) < limit {
		return r, nil
	}
	return r, &Breach{ProblemID: run.ID, RunID: run.ID, Observed: s.since(run.StartedAt),
		Reason: fmt.Sprintf("a run has been active since %s on node %s; maxRuntimeSeconds allows %s", rfc3339(run.StartedAt), run.Node, limit)}
}

// unfinished looks for a round of the job's chain that has not finished in time.
func (s *limitEvaluator) unfinished(limit time.Duration, r history.Alarm) (history.Alarm, *Breach) {
	began := s.Clock.Adjust(s.Limits.Round)
	// The splay applies only to scheduled rounds, not to manual rounds.
	if s.Splay > 0 && s.previousFiring(s.Limits.Round).Equal(s.Limits.Round) {
		began = began.Add(s.Splay)
	}
	if s.Limits.Round.IsZero() || s.IsSuspended() || s.now.Sub(began) < limit {
		return r, nil
	}
	what := "the chain started at"
	if !s.Chained {
		what = "the firing of"
	}
	return r, &Breach{ProblemID: rfc3339(s.Limits.Round), Observed: s.now.Sub(began),
		Reason: fmt.Sprintf("%s %s has not finished by %s (%s)", what, rfc3339(s.Limits.Round), rfc3339(began.Add(limit)), s.Limits.RoundCause)}
}

func rfc3339(t time.Time) string { return t.UTC().Format(time.RFC3339) }
