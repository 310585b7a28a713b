package display

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file explains why work is waiting. The decision to wait is made by package core.

// Owed describes the firings that a job must still run.
type Owed struct {
	Count       int64
	First, Last time.Time
	Waits       string // Waits says what the next firing is waiting for, or is "" if it is about to start.
}

func (o *Owed) add(firings core.Span, count int64) {
	if first := firings.First.UTC(); o.Count == 0 || first.Before(o.First) {
		o.First = first
	}
	if last := firings.Last.UTC(); last.After(o.Last) {
		o.Last = last
	}
	o.Count += count
}

// Owed returns the firings that a job must still run, or nil.
func (c *Chain) Owed(job string) *Owed {
	j := c.job(job)
	var owed Owed
	var next *core.Work
	for _, round := range c.State.Rounds {
		if w := round.Of(c.id(job)); w != nil && w.IsWaitingFirstAttempt() && round.Firing != 0 {
			next = cmp.Or(next, w)
			owed.add(core.Span{First: round.Firing, Last: round.Firing}, 1)
		}
	}
	for _, firings := range c.firingsWithoutRound(j) {
		owed.add(firings, 1+c.Timetable.Count(firings.First, firings.Last))
	}

	backlog := c.State.Backlog.Firings
	oldestIsInBacklog := len(backlog) > 0 && backlog[0].First == core.TimeOf(owed.First)
	switch {
	case owed.Count == 0:
		return nil
	case j.isStep():
		owed.Waits = c.Step(job, owed.First).Reason
	case next == nil || oldestIsInBacklog:
		owed.Waits = cmp.Or(c.obstacle(j, nil), c.obstacleOfBacklog())
	default:
		owed.Waits = c.obstacle(j, next)
	}
	return &owed
}

// firingsWithoutRound returns the backlog of a job that queues, and the firings that no node has planned in time.
func (c *Chain) firingsWithoutRound(j *Job) core.Spans {
	progress := c.State.Progress
	if j.isStep() || !j.Queues || !progress.Follows(c.Timetable) {
		return nil
	}
	firings := slices.Clip(c.State.Backlog.Firings)
	isOverdue := progress.Next != 0 && c.Node.Now.Sub(progress.Next.UTC()) > c.Node.RecordDelay
	if isOverdue && !c.InFallback {
		firings = append(firings, core.Span{First: progress.Next, Last: c.Timetable.Prev(core.TimeOf(c.Node.Now))})
	}
	return firings
}

// obstacleOfBacklog says which first job keeps the next round from opening. It returns "" if no job does.
func (c *Chain) obstacleOfBacklog() string {
	for _, round := range c.State.Rounds {
		for _, j := range c.firstJobs() {
			w := round.Of(c.id(j.Name))
			if w == nil || w.Request != 0 || w.Phase == core.Settled {
				continue
			}
			if w.Kind == core.CatchUp || w.IsWaitingFirstAttempt() {
				return j.Name + " has not ended in the round of " + timeText(round.Firing)
			}
		}
	}
	return ""
}

// Retry describes a pending retry.
type Retry struct {
	Attempt  int       // Attempt is the number of the coming attempt, which is at least 2.
	Firing   time.Time // Firing is zero if the run is not tied to a firing.
	At       time.Time // At is when the retry is or was due.
	Deferred string    // Deferred says why the retry was deferred, or is "".
}

// Retry returns the oldest pending retry of a job, or nil.
func (c *Chain) Retry(job string) *Retry {
	for _, round := range c.State.Rounds {
		w := round.Of(c.id(job))
		if w == nil || !w.IsWaitingRetry() || c.ranInFallback(round.Firing, w) {
			continue
		}
		retry := &Retry{Attempt: w.Attempt, Firing: round.Firing.UTC(), At: w.NotBefore.UTC()}
		if retry.At.Before(c.Node.Now) {
			retry.Deferred = c.obstacle(c.job(job), w)
		}
		copyMayBeOld := c.Shared && !c.InFallback && c.Node.CutOff
		if retry.Deferred != "" && copyMayBeOld {
			retry.Deferred += outcome.OutOfReachText
		}
		return retry
	}
	return nil
}

// ranInFallback reports whether a retry that the copy of the shared state shows as waiting has run without a majority.
func (c *Chain) ranInFallback(firing core.Time, w *core.Work) bool {
	if firing == 0 {
		return false
	}
	last := c.Recent.Attempt(c.name(w.Job), firing.UTC(), c.Node.Name)
	return last != nil && !last.AloneSince.IsZero() && last.Attempt >= w.Attempt && last.AttemptID().RequestedAt == w.RequestedAt
}

// CountWaiting returns how many retries of a job wait, and in how many rounds with several jobs it has not started.
func (c *Chain) CountWaiting(job string) (retries, rounds int) {
	for _, round := range c.State.Rounds {
		switch w := round.Of(c.id(job)); {
		case w == nil:
		case w.IsWaitingRetry():
			retries++
		case w.IsWaitingFirstAttempt() && len(round.Work) > 1:
			rounds++
		}
	}
	return retries, rounds
}

// waitsFor says why a step has not started, and sets AwaitsApproval.
func (q *inquiry) waitsFor() string {
	switch oldest := q.chain.State.Rounds.OldestWaiting(q.chain.id(q.job.Name)); {
	case q.awaited != nil:
		return q.awaited.job.Name + " has not ended"
	case q.job.Approval:
		q.AwaitsApproval = true
		return "it waits for an approval"
	case oldest != 0 && oldest.UTC().Before(q.at):
		return "its round of " + timeText(oldest) + " comes first"
	}
	return q.chain.obstacle(q.chain.job(q.job.Name), q.work)
}

// obstacle says why some work of a job does not start although the jobs before it have ended. It
// returns "" if the work is about to start. w is nil for a firing in the backlog.
func (c *Chain) obstacle(j *Job, w *core.Work) string {
	if reason := cmp.Or(c.SlotWait(j.Name), c.obstacleInOtherRound(j, w)); reason != "" {
		return reason
	}
	switch {
	case w != nil && w.NotBefore.UTC().After(c.Node.Now):
		return "it will start at " + timeText(w.NotBefore)
	case j.Pause != "":
		return j.Pause
	case len(j.AwaitedRecords) > 0:
		return "it needs values from " + strings.Join(j.AwaitedRecords, ", ") + ", and the record of that run has not arrived; it fails after ten minutes"
	case j.AwaitsHistory:
		return "waiting for the history of other nodes"
	case c.isLeftToOtherNodes(j, w):
		return "it waits for a different node to start it"
	case c.Shared && !c.InFallback:
		return c.obstacleInCluster(j)
	}
	return ""
}

// isLeftToOtherNodes reports whether w is a retry that the job's owner does not start yet. w may be nil.
func (c *Chain) isLeftToOtherNodes(j *Job, w *core.Work) bool {
	mayMove := c.Shared && !c.InFallback && j.RetriesElsewhere && w != nil && w.IsWaitingRetry()
	return mayMove && core.TimeOf(c.Node.Now) < w.NotBefore+core.OwnerWait
}

func (c *Chain) obstacleInOtherRound(j *Job, w *core.Work) string {
	for _, round := range c.State.Rounds {
		other := round.Of(c.id(j.Name))
		if other == nil || other == w {
			continue
		}
		switch holder := c.Node.Peers[other.Holder]; {
		case other.IsWaitingRetry() && (w == nil || w.Attempt == 1):
			return "a retry of the previous firing is pending"
		case other.Phase != core.Granted:
		case other.Holder == c.Node.Holder:
			return "the job is still running"
		case j.isStep():
			state := c.Step(j.Name, round.Firing.UTC()).State
			return fmt.Sprintf("its round of %s is %s on node %s", timeText(round.Firing), state, holder.Name)
		case holder.Alive, j.Excludes:
			return "the job is still running on " + holder.Name
		}
	}
	return ""
}

func (c *Chain) obstacleInCluster(j *Job) string {
	isElected := j.Owner.Action == election.Run
	switch {
	case !isElected && j.Owner.Owner != "" && j.Owner.Owner != c.Node.Name:
		return "it will start on " + j.Owner.Owner
	case !isElected:
		return j.Owner.Reason
	case !j.MayGrant || c.Node.Stalled:
		return "the start must be confirmed by a majority of the nodes, and no majority is available"
	}
	return ""
}

// Stranded returns the unreachable nodes whose runs hold up a job. The job's own runs count if it
// is part of a chain, or is a Leader job with Forbid. Any run counts if it holds a slot that the
// job is waiting for.
func (c *Chain) Stranded(job string) (nodes []string) {
	var holders []core.Holder
	for _, round := range c.State.Rounds {
		if w := round.Of(c.id(job)); w != nil && w.Phase == core.Granted && (len(round.Work) > 1 || c.job(job).Excludes) {
			holders = append(holders, w.Holder)
		}
	}
	if c.SlotWait(job) != "" {
		for _, limit := range c.job(job).Uses {
			for _, t := range c.slotsOf(limit.Name) {
				holders = append(holders, t.Holder)
			}
		}
	}
	for _, h := range holders {
		if peer := c.Node.Peers[h]; !peer.Alive {
			nodes = append(nodes, cmp.Or(peer.Name, "unknown"))
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
