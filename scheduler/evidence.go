package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// A state forgets a round once the round has finished, so a backfill or a late approval must tell the core
// what happened in that round. This file reconstructs the results from each job's own records. In a cluster, a
// missing record proves nothing, because it may be delayed or may never reach this node. Package display
// guesses in that case, so requests must not rely on its results.

// pastRound is the evidence about one round of a chain.
type pastRound struct {
	history *history.DB
	chain   *jobChain
	at      time.Time
	scope   string      // see history.InScope
	outbox  core.Outbox // may contain outcomes that are not in the history yet
}

func (p *jobTable) pastRound(c *jobChain, at time.Time) pastRound {
	return pastRound{history: p.history, chain: c, at: at, scope: p.scope(c.firsts[0].job), outbox: p.loop.State(c.key()).Outbox}
}

// hasPassedOver implements "without -again, a job of a round that is over needs its own record that it did not
// start". Set synced if this node has the records of all reachable nodes.
func (r pastRound) hasPassedOver(job *jobspec.Job, synced bool) bool {
	recordMayBeDropped := !r.history.RunsSince(job.Name).Before(r.at)
	if recordMayBeDropped || r.mayHaveBeenReplaced(job) || !r.hasBegun() {
		return false
	}
	if r.chain.lane != sharedLane {
		// Only this node can have run the job, and it stores each start before the process begins.
		return job.IsStep() || r.recordShowsNoStart(job)
	}
	return r.hasLaterRecords(synced) && r.recordShowsNoStart(job)
}

// hasLaterRecords reports whether the local history is complete enough to show any later work that other nodes
// did in the round.
func (r pastRound) hasLaterRecords(synced bool) bool {
	return r.chain.lane != sharedLane || (synced && !r.history.Replica.HasGapAfter(r.at))
}

// hasBegun reports whether a job has run or waited in the round. Firings that never got a round are tracked in
// core.State.NeverStarted instead.
func (r pastRound) hasBegun() bool {
	return slices.ContainsFunc(r.chain.members, func(e *trackedJob) bool {
		if m := r.miss(e.name); m != nil && e.job.IsStep() && m.Firing.Equal(r.at) {
			return true
		}
		return r.history.Ran(e.name, r.at, r.scope)
	})
}

// mayHaveBeenReplaced reports whether a job may have had a run that leaves no record.
func (r pastRound) mayHaveBeenReplaced(job *jobspec.Job) bool {
	if !job.IsStep() && job.ConcurrencyPolicy == jobspec.Replace {
		return true
	}
	return slices.ContainsFunc(r.skips(job.Name), func(s Skip) bool { return s.Code == CodeReplaced })
}

// recordShowsNoStart reports whether a job was missed, skipped or blocked when the round first ran.
func (r pastRound) recordShowsNoStart(job *jobspec.Job) bool {
	if m := r.miss(job.Name); m != nil {
		return m.Code != CodeFenced
	}
	return slices.ContainsFunc(r.skips(job.Name), func(s Skip) bool {
		mayHaveRunInOtherChain := s.Code == CodeRemoved
		return !mayHaveRunInOtherChain && r.isFirstPass(s.Repeat)
	})
}

// isFirstPass reports whether work requested at the given time was part of the round's original execution
// rather than a repeat. The zero time denotes scheduled work.
func (r pastRound) isFirstPass(asked time.Time) bool {
	if asked.IsZero() {
		return true
	}
	return slices.ContainsFunc(r.chain.firsts, func(e *trackedJob) bool {
		run := r.history.RecordOf(e.name, r.at, asked, 1, r.scope)
		isNewRound := !firesAt(e.job, r.at) && asked.Sub(r.at) < roundSearch
		return run != nil && (run.Backfill || isNewRound)
	})
}

// describeIn adds the results of the round to a request that may reopen it.
func (r pastRound) describeIn(q *core.Request) { q.Ended, q.EndedAsked = r.results() }

// results returns core.Request.Ended and EndedAsked. Only a job with evidence of a success lets the steps after it run.
func (r pastRound) results() (ended map[string]core.Result, sources map[string]core.Time) {
	ended, sources = make(map[string]core.Result, len(r.chain.members)), make(map[string]core.Time)
	repeated := make(map[string]time.Time, len(r.chain.members))
	for _, e := range r.chain.members {
		var since time.Time // A repeat of a job voids the earlier results of the steps after it.
		for _, before := range e.job.After {
			since = timing.Later(since, repeated[before])
		}
		result, asked := r.recordedResult(e.job, since)
		repeated[e.name] = asked
		lacksEnd := result == core.Missed && r.showsRunning(e.name) // The job has started, so it may have values.
		if result != 0 && e.job.IsSource && !lacksEnd {
			sources[e.name] = millis(asked)
		}
		if result == 0 {
			result = r.presumedResult(e.job)
		}
		if result != 0 {
			ended[e.name] = result
		}
	}
	return ended, sources
}

// showsRunning reports whether the job's newest record in the round is the record of a start.
func (r pastRound) showsRunning(job string) bool {
	run := r.history.Attempt(job, r.at, r.scope)
	return run != nil && outcome.ResultOf(run.Outcome) == 0
}

// recordedResult returns the job's latest result in the round, and the time at which that execution was
// requested. It ignores executions requested before since. The result is 0 if no record shows it.
func (r pastRound) recordedResult(job *jobspec.Job, since time.Time) (result core.Result, asked time.Time) {
	run := r.history.Attempt(job.Name, r.at, r.scope)
	if run != nil { // Outcomes leave the outbox in any order, so the history may show a newer repeat than the outbox.
		since = timing.Later(since, run.Repeat)
	}
	for _, o := range slices.Backward(r.outbox) {
		if o.Job == job.Name && o.Firing == millis(r.at) && o.Final && o.Asked >= millis(since) {
			return o.Result, timeOf(o.Asked)
		}
	}
	if run != nil && !run.Repeat.Before(since) {
		if job.Approval && run.Outcome == history.Cancelled { // by onReject: skip
			return core.Skipped, run.Repeat
		}
		if run.Outcome == history.NotYet && !r.history.RunsSince(job.Name).Before(r.at) {
			return 0, run.Repeat // A recent poll can outlast the record of its result.
		}
		return cmp.Or(outcome.ResultOf(run.Outcome), core.Missed), run.Repeat
	}
	skips := r.skips(job.Name)
	isBlocked := func(s Skip) bool { return s.Blocked && !s.Repeat.Before(since) }
	isSkipped := func(s Skip) bool { return s.Code != CodeReplaced && !s.Repeat.Before(since) }
	switch {
	case slices.ContainsFunc(skips, isBlocked):
		return core.Blocked, since
	case job.SwitchedOff(), slices.ContainsFunc(skips, isSkipped):
		return core.Skipped, since
	case r.miss(job.Name) != nil && r.history.RunsSince(job.Name).Before(r.at):
		return core.Missed, since
	}
	return 0, since
}

// presumedResult returns the result of a job without a record in the round. It is 0 if the record may have been dropped.
func (r pastRound) presumedResult(job *jobspec.Job) core.Result {
	switch {
	case !r.history.RunsSince(job.Name).Before(r.at):
		return 0
	case job.IsStep(): // It may have joined the chain later.
		return core.Skipped
	}
	return core.Missed
}

// mayDecideAgain implements "with -again, you can replace a rejection, or decide a round that has stopped at the approval
// without asking". It also returns core.Request.Replaces.
func (r pastRound) mayDecideAgain(gate *jobspec.Job) (allowed bool, replaces time.Time) {
	ended, _ := r.results()
	for _, before := range gate.After {
		if run := r.history.Attempt(before, r.at, r.scope); run != nil {
			replaces = timing.Later(replaces, run.Repeat)
		}
	}
	if ended[gate.Name] == core.Succeeded || ended[gate.Name] == core.Blocked {
		return false, replaces
	}
	if decision := r.history.Attempt(gate.Name, r.at, r.scope); decision != nil && !decision.Repeat.Before(replaces) {
		return true, decision.Repeat
	}
	if r.wasFenced(gate.Name) {
		return r.mayHaveWaitedAt(gate, ended), replaces
	}
	return r.stoppedAt(gate, ended), replaces
}

// wasFenced reports whether the round has stopped at a job because the cluster may have lost writes.
func (r pastRound) wasFenced(job string) bool {
	m := r.miss(job)
	return m != nil && m.Code == CodeFenced
}

// mayHaveWaitedAt reports whether the round reached an approval that is now fenced, and no record shows that
// the following steps ran. Only a person can find out whether the steps ran on the nodes that were lost.
func (r pastRound) mayHaveWaitedAt(gate *jobspec.Job, ended map[string]core.Result) bool {
	isObstacle := func(before string) bool {
		return ended[before] != core.Succeeded && gate.TriggerRule != jobspec.AllDone
	}
	wentOn := func(e *trackedJob) bool {
		return slices.Contains(e.job.After, gate.Name) && r.history.Ran(e.name, r.at, r.scope)
	}
	return !slices.ContainsFunc(gate.After, isObstacle) && !slices.ContainsFunc(r.chain.members, wentOn)
}

// stoppedAt reports whether the round stopped at an approval: its dependencies were satisfied, but the steps
// after it did not start. This can happen if a reload renamed the approval or too many rounds were waiting.
func (r pastRound) stoppedAt(gate *jobspec.Job, ended map[string]core.Result) (stopped bool) {
	missed := r.miss(gate.Name)
	for _, before := range gate.After {
		// A record that the approval was missed proves that it was part of the round. A dependency without
		// records either joined the chain later or has had its records dropped.
		isNoObstacle := ended[before] == core.Succeeded || (missed != nil && !r.hasRecordOf(before))
		if !isNoObstacle && gate.TriggerRule != jobspec.AllDone {
			return false
		}
	}
	for _, e := range r.chain.members {
		if e.job.TriggerRule == jobspec.AllDone || !slices.Contains(e.job.After, gate.Name) {
			continue
		}
		missedToo := missed != nil && ended[e.name] == core.Missed && r.recordShowsNoStart(e.job)
		if ended[e.name] != core.Blocked && !missedToo {
			return false
		}
		stopped = true
	}
	return stopped
}

func (r pastRound) hasRecordOf(job string) bool {
	return r.history.Ran(job, r.at, r.scope) || r.miss(job) != nil || len(r.skips(job)) > 0
}

// miss returns the record that a job has missed the round, or nil.
func (r pastRound) miss(job string) *history.Missed {
	missed := r.history.ClusterMissed
	if r.scope != "" {
		missed = r.history.Host(r.scope).ClusterMissed
	}
	for _, m := range missed(job, history.DefaultLimits().MissedPerJob) {
		if m.Covers(r.at) && (r.scope != "" || !m.HostJob) {
			return &m
		}
	}
	return nil
}

// skips returns the records that a job was skipped in the round.
func (r pastRound) skips(job string) []Skip {
	notes := r.history.Notes
	if r.scope != "" {
		notes = r.history.Host(r.scope).Notes
	}
	all := outcome.ReadSkips(r.scope, notes(SkipKind, job))
	return slices.DeleteFunc(all, func(s Skip) bool { return !s.Covers(r.at) })
}
