package alarm

import (
	"cmp"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// state summarises a job's runs for the checks.
type state struct {
	clock   *wallclock.Clock
	job     *scheduler.Job
	sum     uint64        // job.TimesSum
	delay   time.Duration // of its scheduled rounds on this node, by splay
	loaded  time.Time     // when a reload added the job; zero: it was there from the start
	success time.Time     // when the newest run that succeeded ended; zero: none is known
	active  time.Time     // the newest firing that ran, or the start or the end of a run
	firing  time.Time     // of the newest run
	started time.Time     // of the last run that was seen active under Replace, which may leave no record
	failed  bool          // the newest run did not succeed
	failure string        // the ID of the newest failed or lost run since the last success; "": none
	running *history.Run  // the oldest active run; nil: none
	held    time.Time     // since when the job is paused or disabled; zero: it is not
	resumed time.Time     // when that last ended; zero: not known
	away    time.Time     // since when no node with an active run answers; zero: one does, or none is active
	round   time.Time     // the oldest unfinished round of its chain; zero: none, or that is not watched
	cause   string        // what holds that round up
	results []result      // of the recent runs, oldest first; nil unless failures are counted
}

// problem is a condition that must be reported.
type problem struct {
	id       string // the same on all nodes, and for as long as the problem lasts
	observed time.Duration
	reason   string
	run      string // the ID of the run that causes it; "": none
}

// check is one limit of a job. evaluate returns the updated record and the current problem, if any.
type check struct {
	name     string // in reports and metrics
	limit    func(*scheduler.Job) time.Duration
	evaluate func(s *state, limit time.Duration, r history.Alarm, now time.Time) (history.Alarm, *problem)
	end      string // why the problem is over
}

// The checks that a job can fail without running.
const (
	successCheck = "maxTimeSinceSuccess"
	lateCheck    = "lateAfter"
)

var checks = []check{
	{successCheck, func(j *scheduler.Job) time.Duration { return j.SLA.MaxTimeSinceSuccess }, (*state).sinceSuccess, "a run has succeeded"},
	{lateCheck, func(j *scheduler.Job) time.Duration { return j.SLA.LateAfter }, (*state).late, "a run has started"},
	{"maxRuntime", func(j *scheduler.Job) time.Duration { return j.SLA.MaxRuntime }, (*state).overlong, "the run has ended"},
	{"maxChainRuntime", func(j *scheduler.Job) time.Duration { return j.SLA.MaxChainRuntime }, (*state).unfinished, "the chain has finished"},
	{failuresCheck, func(*scheduler.Job) time.Duration { return 0 }, (*state).keepsFailing, "a run has succeeded"},
}

// checksOf returns the checks for which a job sets a limit.
func checksOf(job *scheduler.Job) (set []*check) {
	for i := range checks {
		if checks[i].appliesTo(job) {
			set = append(set, &checks[i])
		}
	}
	return set
}

// switchedOff reports whether the configuration disables a job, and not something that this host lacks.
func switchedOff(job *scheduler.Job) bool { return !job.Enabled && job.DisabledReason == "" }

// appliesTo reports whether a job sets the limit of the check.
func (c *check) appliesTo(job *scheduler.Job) bool {
	if c.name == failuresCheck {
		return job.SLA.MaxConsecutiveFailures > 0
	}
	return c.limit(job) > 0
}

// sinceSuccess measures the time since the last success, excluding pauses. After a failure or a month, the record
// stores the time of that success, because the history drops old runs.
func (s *state) sinceSuccess(limit time.Duration, r history.Alarm, now time.Time) (history.Alarm, *problem) {
	start := s.clock.Latest(now, r.Since, s.success)
	switch {
	case start.IsZero() && r.Since.IsZero(): // nothing is known of the job yet
		r.Since = now
		return r, nil
	case start.IsZero(): // The record is kept, because it may be this node's clock that is wrong.
		start = s.clock.LastSet()
	case r.Since.IsZero(), !start.Equal(r.Since) && (s.failed || now.Sub(s.success) >= checkRefresh):
		r.Since = start
	}
	if !s.held.IsZero() {
		r.SuspendedAt = cmp.Or(r.SuspendedAt, s.held)
		return r, nil
	}
	if !r.SuspendedAt.IsZero() {
		start = s.heldUntil(r, now).Add(-max(0, s.clock.Adjust(r.SuspendedAt).Sub(s.clock.Adjust(start))))
		r.Since, r.SuspendedAt = start, time.Time{}
	}
	took := now.Sub(s.clock.Adjust(start))
	if s.success.IsZero() {
		took -= s.delay // later successes are delayed alike
	}
	if took < limit {
		return r, nil
	}
	return r, &problem{id: instant(start), observed: took, run: s.failure,
		reason: fmt.Sprintf("no run has succeeded since %s; maxTimeSinceSuccessSeconds allows %s", instant(start), limit)}
}

// heldUntil returns the end of the time in which a check was suspended.
func (s *state) heldUntil(r history.Alarm, now time.Time) time.Time {
	if s.resumed.After(r.SuspendedAt) && s.resumed.Before(now) {
		return s.resumed
	}
	return now
}

// late checks for a due firing that has not started. It ignores firings that were due during a run on a node
// that answered, during a pause or before the job had its schedule.
func (s *state) late(limit time.Duration, r history.Alarm, now time.Time) (history.Alarm, *problem) {
	if r.Since.IsZero() || wallclock.Misdated(s.clock.Adjust(r.Since), now) || r.Schedule != s.sum {
		r.Since, r.Schedule, r.SuspendedAt = now, s.sum, time.Time{}
	}
	if !s.held.IsZero() {
		r.SuspendedAt = cmp.Or(r.SuspendedAt, s.held)
		return r, nil
	}
	if !r.SuspendedAt.IsZero() {
		r.Since, r.SuspendedAt = s.heldUntil(r, now), time.Time{}
	}
	if s.running != nil && s.job.ConcurrencyPolicy == scheduler.Replace {
		s.started = s.running.StartedAt
	}
	if s.running != nil && s.away.IsZero() || s.job.Schedule.Reboot() {
		return r, nil
	}
	from := s.clock.Latest(now, r.Since, s.active, s.started)
	if !r.Open() { // the record may be from before the job was removed
		from = s.clock.Latest(now, from, s.loaded, s.away)
	}
	due, dueAt := s.clock.NextDue(from, s.nextFiring)
	waited := now.Sub(dueAt.Add(s.delay))
	if due.IsZero() || waited < limit {
		return r, nil
	}
	return r, &problem{id: instant(due), observed: waited,
		reason: fmt.Sprintf("the firing of %s has not started; lateAfterSeconds allows %s", instant(due), limit)}
}

// nextFiring returns the firing after an instant. It passes over a firing that ran before the clock was set back.
func (s *state) nextFiring(after time.Time) time.Time {
	next := s.job.Schedule.Next(after, s.job.Location)
	if !next.IsZero() && next.Equal(s.firing) {
		return s.job.Schedule.Next(next, s.job.Location)
	}
	return next
}

// overlong checks for a run that has exceeded limit.
func (s *state) overlong(limit time.Duration, r history.Alarm, now time.Time) (history.Alarm, *problem) {
	run := s.running
	if run == nil || !s.held.IsZero() || now.Sub(s.clock.Adjust(run.StartedAt)) < limit {
		return r, nil
	}
	return r, &problem{id: run.ID, run: run.ID, observed: now.Sub(s.clock.Adjust(run.StartedAt)),
		reason: fmt.Sprintf("a run has been active since %s on node %s; maxRuntimeSeconds allows %s", instant(run.StartedAt), run.Node, limit)}
}

// unfinished looks for a round of the job's chain that has not finished in time.
func (s *state) unfinished(limit time.Duration, r history.Alarm, now time.Time) (history.Alarm, *problem) {
	began := s.clock.Adjust(s.round)
	if s.delay > 0 && s.job.Schedule.Prev(s.round, s.job.Location).Equal(s.round) { // manual rounds have no delay
		began = began.Add(s.delay)
	}
	if s.round.IsZero() || !s.held.IsZero() || now.Sub(began) < limit {
		return r, nil
	}
	return r, &problem{id: instant(s.round), observed: now.Sub(began),
		reason: fmt.Sprintf("the chain started at %s has not finished by %s (%s)", instant(s.round), instant(began.Add(limit)), s.cause)}
}

func instant(t time.Time) string { return t.UTC().Format(time.RFC3339) }
