package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// A state forgets a round once the round has finished, so a backfill or a late approval must tell the core what happened
// in that round. This file decides what the ledger of that round allows. In a cluster, a missing record proves nothing.

// pastRound is the evidence about one round of a chain.
type pastRound struct {
	*ledger.Round
	history    *history.DB
	chain      *jobChain
	nodeFilter string
	outbox     core.Outbox // It has the outcomes that the history may not have yet.
	at         time.Time
}

func (p *jobTable) pastRound(c *jobChain, at time.Time) pastRound {
	_, nodeFilter := p.recentOf(c)
	return pastRound{
		Round:   ledger.ReadRound(p.recordsAt(c, at, c.keptRecords(at)), at),
		history: p.history, chain: c, nodeFilter: nodeFilter, outbox: p.loop.State(c.key()).Outbox, at: at,
	}
}

// mayLackRuns reports whether the recent history may have dropped a job's runs in the round.
func (r pastRound) mayLackRuns(job string) bool { return !r.history.RunsSince(job).Before(r.at) }

// hasPassedOver implements "without -again, a job of a round that is over needs its own record that it did not
// start". Set synced if this node has the records of all reachable nodes.
func (r pastRound) hasPassedOver(job *jobspec.Job, synced bool) bool {
	if r.mayLackRuns(job.Name) || r.mayHaveBeenReplaced(job) || !r.hasBegun() {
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
	return r.Has(func(e *ledger.Entry) bool {
		m := e.RecordedMiss()
		return e.HasRun() || m != nil && e.Job.IsStep() && m.Firing.Equal(r.at)
	})
}

// mayHaveBeenReplaced reports whether a job may have had a run that leaves no record.
func (r pastRound) mayHaveBeenReplaced(job *jobspec.Job) bool {
	if !job.IsStep() && job.ConcurrencyPolicy == jobspec.Replace {
		return true
	}
	return r.Of(job.Name).HasSkip(func(s *Skip) bool { return s.Code == CodeReplaced })
}

// recordShowsNoStart reports whether a job was missed, skipped or blocked when the round first ran.
func (r pastRound) recordShowsNoStart(job *jobspec.Job) bool {
	if m := r.Of(job.Name).RecordedMiss(); m != nil {
		return m.Code != CodeFenced
	}
	return r.Of(job.Name).HasSkip(func(s *Skip) bool {
		mayHaveRunInOtherChain := s.Code == CodeRemoved
		return !mayHaveRunInOtherChain && r.isFirstPass(s.RepeatedAt)
	})
}

// isFirstPass reports whether work requested at the given time was part of the round's original execution
// rather than a repeat. The zero time denotes scheduled work.
func (r pastRound) isFirstPass(requestedAt time.Time) bool {
	if requestedAt.IsZero() {
		return true
	}
	return slices.ContainsFunc(r.chain.firsts, func(e *trackedJob) bool {
		run := r.history.RecordOf(e.name, r.at, requestedAt, 1, r.nodeFilter)
		isNewRound := !firesAt(e.job, r.at) && requestedAt.Sub(r.at) < roundSearch
		return run != nil && (run.Backfill || isNewRound)
	})
}

// describeIn adds the results of the round to a request that may reopen it.
func (r pastRound) describeIn(q *core.Request) {
	ended, sources := r.results()
	q.Ended, q.EndedRequestedAt = byID(ended, r.history.Names()), byID(sources, r.history.Names())
}

func byID[T any](byName map[string]T, names core.Names) map[core.JobID]T {
	converted := make(map[core.JobID]T, len(byName))
	for name, value := range byName {
		converted[names.ID(name)] = value
	}
	return converted
}

// results returns core.Request.Ended and EndedRequestedAt. Only a job with evidence of a success lets the steps after
// it run.
func (r pastRound) results() (ended map[string]core.Result, sources map[string]core.Time) {
	ended, sources = make(map[string]core.Result, len(r.chain.members)), make(map[string]core.Time)
	for i := range r.Entries {
		e := &r.Entries[i]
		result, repeatedAt := r.resultOf(e), millis(e.RepeatedAt())
		o := r.outbox.Final(r.history.Names().ID(e.Job.Name), millis(r.at))
		if o != nil && o.RequestedAt >= repeatedAt && !core.IsTrial(o.Request) {
			result, repeatedAt = o.Result, o.RequestedAt
		}
		if lacksEnd := result == core.Missed && e.Run != nil; result != 0 && e.Job.IsSource && !lacksEnd { // It may have values.
			sources[e.Job.Name] = repeatedAt
		}
		if final := cmp.Or(result, r.presumedResult(e.Job.Job)); final != 0 {
			ended[e.Job.Name] = final
		}
	}
	return ended, sources
}

// resultOf converts an entry of the ledger. It returns 0 if no record shows the result. A run without an end counts as missed.
func (r pastRound) resultOf(e *ledger.Entry) core.Result {
	// The record of a miss or a poll can stay in the history after the record of a later run was dropped.
	mayBeOutdated := r.mayLackRuns(e.Job.Name)
	switch {
	case e.Run != nil && e.Run.Outcome == history.NotYet && mayBeOutdated:
		return 0
	case e.Run != nil && e.Cause != ledger.Skipped:
		return cmp.Or(outcome.ResultOf(e.Run.Outcome), core.Missed)
	case e.IsRecordedAsMissed():
		if mayBeOutdated {
			return 0
		}
		return core.Missed
	case e.Cause == ledger.Blocked:
		return core.Blocked
	case e.Cause == ledger.Skipped, e.Cause == ledger.Paused, e.Cause == ledger.Missed, e.Job.SwitchedOff():
		return core.Skipped
	}
	return 0
}

// presumedResult returns the result of a job without a record in the round. It is 0 if the record may have been dropped.
func (r pastRound) presumedResult(job *jobspec.Job) core.Result {
	switch {
	case r.mayLackRuns(job.Name):
		return 0
	case job.IsStep(): // The step may have joined the chain later.
		return core.Skipped
	}
	return core.Missed
}

// mayDecideAgain implements "with -again, you can replace a rejection, or decide a round that has stopped at the approval
// without asking". It also returns core.Request.Replaces.
func (r pastRound) mayDecideAgain(gate *jobspec.Job) (allowed bool, replaces time.Time) {
	ended, _ := r.results()
	for _, before := range gate.After {
		replaces = timing.Later(replaces, r.Of(before).LastRequest())
	}
	if ended[gate.Name] == core.Succeeded || ended[gate.Name] == core.Blocked {
		return false, replaces
	}
	if decision := r.Of(gate.Name).Run; decision != nil && !decision.RepeatedAt.Before(replaces) {
		return true, decision.RepeatedAt
	}
	if r.Of(gate.Name).WasFenced() {
		return r.mayHaveWaitedAt(gate, ended), replaces
	}
	return r.stoppedAt(gate, ended), replaces
}

// mayHaveWaitedAt reports whether the round reached an approval that is now fenced, and no record shows that
// the following steps ran. Only a person can find out whether the steps ran on the nodes that were lost.
func (r pastRound) mayHaveWaitedAt(gate *jobspec.Job, ended map[string]core.Result) bool {
	isObstacle := func(before string) bool {
		return ended[before] != core.Succeeded && gate.TriggerRule != jobspec.AllDone
	}
	wentOn := func(e *trackedJob) bool {
		return slices.Contains(e.job.After, gate.Name) && r.Of(e.name).HasRun()
	}
	return !slices.ContainsFunc(gate.After, isObstacle) && !slices.ContainsFunc(r.chain.members, wentOn)
}

// stoppedAt reports whether the round stopped at an approval: its dependencies were satisfied, but the steps
// after it did not start. This can happen if a reload replaced the approval or too many rounds were waiting.
func (r pastRound) stoppedAt(gate *jobspec.Job, ended map[string]core.Result) (stopped bool) {
	missed := r.Of(gate.Name).RecordedMiss()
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
	e := r.Of(job)
	return e.HasRun() || e.RecordedMiss() != nil || e.HasSkip(func(*Skip) bool { return true })
}
