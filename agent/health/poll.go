package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A job with "poll" is waiting while its attempts say "not yet". That is not a problem as long as
// the polls continue.

// addPolls finds the polls whose next attempt is pending or running.
func (e *evaluator) addPolls() {
	for _, poll := range history.OpenPolls(e.Polls, e.Runs) {
		isPending := e.Status.Retry != nil && e.Status.Retry.Firing.Equal(poll.Firing)
		if e.counts(poll.Node) && (isPending || e.isFollowedInTime(poll)) {
			e.results.Polls = append(e.results.Polls, poll)
		}
	}
}

// isFollowedInTime reports whether the attempt after a poll is running, or is not late yet.
func (e *evaluator) isFollowedInTime(poll *history.Run) bool {
	late := e.nextPollAt(poll).Add(DefaultGrace)
	if late.After(e.now) {
		e.wakeAt(late)
		return true
	}
	return slices.ContainsFunc(e.Entry.RunningOn, func(r api.RunningRun) bool {
		return r.Firing.Equal(poll.Firing) && r.Attempt > poll.Attempt && e.since(r.StartedAt.Time) < e.runTimesOf(e.Runs).allowance()
	})
}

// nextPollAt returns when the attempt after a poll is due. It does not use RetryAt, because the
// record of a lost run lacks that field.
func (e *evaluator) nextPollAt(poll *history.Run) time.Time {
	return e.Clock.Adjust(poll.FinishedAt).Add(e.Definition.Retry.InitialDelay)
}

// keepsPolling reports whether the firings that this node follows are being polled on time.
func (e *evaluator) keepsPolling() bool {
	return slices.ContainsFunc(e.results.Polls, func(poll *history.Run) bool {
		return e.subject().actsFor(e.Placement.Self, poll.Node) && e.isFollowedInTime(poll)
	})
}

// hangingPoll returns the firing of a poll that is still running after the deadline, and has lasted longer than both
// health.minGrace and the job's own time limit. Otherwise it returns nil.
func (e *evaluator) hangingPoll() *Outstanding {
	for i := range e.Firings.Running {
		run := &e.Firings.Running[i]
		if !e.Definition.Polls || run.Firing.IsZero() || !e.isPastPollDeadline(run) {
			continue
		}
		o := &Outstanding{Firing: run.Firing, Waited: e.since(run.StartedAt), Grace: e.Definition.timeLimit()}
		o.Cause = "the time for polling is over, and a poll has been in progress since " + instantText(api.At(run.StartedAt))
		if o.IsOverdue(e.MinGrace) {
			return o
		}
	}
	return nil
}

// isPastPollDeadline reports whether the time for polling is over, given a poll in progress. The
// last poll of a firing has no deadline in its record.
func (e *evaluator) isPastPollDeadline(run *history.Run) bool {
	if run.PollUntil.IsZero() {
		return run.Attempt > 1
	}
	return e.since(run.PollUntil) >= 0
}

// gaveUpPolling reports whether a run has ended the polling of a firing without a result. Later firings do not make up for
// what that round was waiting for, so the failure is reported even if the next firing succeeds at once.
func (p *Policy) gaveUpPolling(run *history.Run) bool {
	if !p.Definition.Polls {
		return false
	}
	isUnanswered := run.Code == history.NotReady || run.IsDroppedRetry()
	return isUnanswered && !run.Firing.IsZero() && !run.IsPoll()
}

// withoutChecks returns the runs without the manual checks, which say nothing about a job's health;
// see history.Run.IsCheck.
func withoutChecks(runs []*history.Run) []*history.Run {
	if !slices.ContainsFunc(runs, (*history.Run).IsCheck) {
		return runs
	}
	return slices.DeleteFunc(slices.Clone(runs), (*history.Run).IsCheck)
}

// ignoreChecks removes the manual checks of a polling job from the timeline. It does not change the caller's data.
func (e *evaluator) ignoreChecks() {
	if !e.Definition.Polls {
		return
	}
	e.Runs = withoutChecks(e.Runs)
	if e.Firings != nil {
		e.Firings = new(*e.Firings)
		e.Firings.Ended = withoutChecks(e.Firings.Ended)
	}
	if e.Limits != nil {
		e.Limits = new(*e.Limits)
		e.Limits.Ended = withoutChecks(e.Limits.Ended)
	}
}

func (s subject) polling() *api.Condition {
	if len(s.Results.Polls) == 0 {
		return nil
	}
	poll := s.Results.Polls[len(s.Results.Polls)-1]
	if s.wasInterrupted(api.At(poll.Firing)) { // The polling has stopped, and that problem says why.
		return nil
	}
	detail := fmt.Sprintf("not ready after %s; polling until %s", countText(poll.Attempt, "attempt"), instantText(api.At(poll.PollUntil)))
	var hosts []string
	for _, p := range s.Results.Polls {
		hosts = append(hosts, p.Node)
	}
	if s.onSeveralHosts() {
		detail += " on " + namesText(distinct(hosts), "host")
	}
	c := &api.Condition{
		Kind: api.ConditionWaiting, Detail: detail, Node: poll.Node, RunID: poll.ID, Until: api.At(poll.PollUntil),
		Advice: "To see the last attempt",
	}
	advise(c, api.Remedy{Action: api.RemedyLogs, Job: s.Name, RunID: poll.ID})
	return c
}
