package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A job with "poll" is waiting while its attempts say "not yet". That is no problem as long as the polls continue.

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

// nextPollAt does not use RetryAt, which the record of a lost run lacks.
func (e *evaluator) nextPollAt(poll *history.Run) time.Time {
	return e.Clock.Adjust(poll.FinishedAt).Add(e.Definition.Retry.InitialDelay)
}

// keepsPolling reports whether the firings that this node follows are being polled on time.
func (e *evaluator) keepsPolling() bool {
	return slices.ContainsFunc(e.results.Polls, func(poll *history.Run) bool {
		return e.subject().actsFor(e.Placement.Self, poll.Node) && e.isFollowedInTime(poll)
	})
}

func (s subject) polling() *api.Condition {
	if len(s.Results.Polls) == 0 {
		return nil
	}
	poll := s.Results.Polls[len(s.Results.Polls)-1]
	detail := fmt.Sprintf("not ready after %s; polling until about %s", countText(poll.Attempt, "attempt"), instantText(api.At(poll.PollUntil)))
	var hosts []string
	for _, p := range s.Results.Polls {
		hosts = append(hosts, p.Node)
	}
	if s.onSeveralHosts() {
		detail += " on " + namesText(distinct(hosts), "host")
	}
	return &api.Condition{
		Kind: api.ConditionWaiting, Detail: detail, Node: poll.Node, RunID: poll.ID, Until: api.At(poll.PollUntil),
		Advice: "To see the last attempt", Command: commandLine("job logs", s.Name, "-run", poll.ID),
	}
}
