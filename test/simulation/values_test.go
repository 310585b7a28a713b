package simulation

import (
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/core"
)

// In the scenarios with values, a chain polls and passes values on. The value of a run is the ID of its record. No disk is
// lost, because a step would wait for a lost record for longer than the scenario lasts.

var valueScenarios = []scenario{
	{name: "single, values", store: local, size: 1, records: true, values: true},
	{name: "store, values", store: shared, size: 3, records: true, recordDelay: 2000, values: true},
	{name: "gossip, values", store: gossip, size: 3, records: true, recordDelay: 2000, values: true},
}

// withPipeline adds the chain with values.
func (s jobSet) withPipeline() jobSet {
	polls := core.Retry{Maximum: 3, InitialDelay: 400, MaximumDelay: 400, Multiplier: 1, Interrupted: true, Polls: true}
	return newJobSet(append(slices.Clone(s.chains), periodic(4000,
		&job{Job: core.Job{ID: "await", Retry: polls, IsSource: true}, lasts: 400, fails: 2},
		&job{Job: core.Job{ID: "load", After: after("await"), Retry: retry, Sources: after("await"), IsSource: true}, lasts: 200, fails: 3, pinned: true},
		&job{Job: core.Job{ID: "announce", After: after("load"), Sources: after("await", "load")}, lasts: 50, fails: 4},
	)))
}

// retryPipeline repeats recent rounds of that chain from any of its jobs, while the faults last. Some repeats are trials.
func (w *world) retryPipeline() {
	if !w.faulty {
		return
	}
	c, n := w.chainOf["await"], w.member()
	round := every(c.periods[0]).Prev(n.now() - w.upTo(12_000))
	q := core.Request{Action: core.Backfill, Job: c.jobs[w.rand.IntN(len(c.jobs))].ID, Firing: round, Again: true}
	q.ID = core.NewRequestID(0, w.oneIn(4))
	n.submit(q)
	w.after(w.upTo(2000), nil, w.retryPipeline)
}

// describeValues completes a request with the results of the sources, as far as this node has their records.
func (n *node) describeValues(q *core.Request) {
	q.Sources = n.jobs[q.Job].Sources
	q.EndedRequestedAt = make(map[core.JobID]Time)
	var repeated Time // A repeat voids the earlier results of the steps after it.
	for _, j := range n.chainOf[q.Job].jobs {
		if !j.IsSource {
			continue
		}
		q.Ended[j.ID] = core.Missed
		for _, p := range n.processes {
			isKnown := p.Job == j.ID && p.Firing == q.Firing && p.arrived[n.index].end != 0 && !core.IsTrial(p.Request)
			if isKnown && p.RequestedAt >= repeated {
				q.Ended[j.ID], q.EndedRequestedAt[j.ID], repeated = p.result, p.RequestedAt, p.RequestedAt
			}
		}
	}
}

// lastAttempt returns the process of a job that was granted last in a round and that counts, or nil.
func (w *world) lastAttempt(job core.JobID, firing Time, counts func(*process) bool) (last *process) {
	for _, p := range w.processes {
		if p.Job == job && p.Firing == firing && counts(p) && (last == nil || p.Token > last.Token) {
			last = p
		}
	}
	return last
}

// checkValues checks that a step gets exactly the value of its own round's last attempt. It reports whether the step
// starts, which it does only if all values are known.
func (w *world) checkValues(e core.Start) (starts bool) {
	starts = true
	for _, source := range e.Sources {
		isOfOtherTrial := func(p *process) bool { return core.IsTrial(p.Request) && p.Request != e.Request }
		trial := w.lastAttempt(source.Job, e.Firing, func(p *process) bool { return isOfOtherTrial(p) && recordID(p) == source.Record })
		w.check(trial == nil, "value of a trial", []any{e.Run, source})
		last := w.lastAttempt(source.Job, e.Firing, func(p *process) bool { return !isOfOtherTrial(p) })
		switch source.Status {
		case core.Recorded:
			isLast := last != nil && source.Record == recordID(last)
			w.check(isLast || w.wasReopenedWithout(e, source, last) || last != nil && last.Token > e.Token, "wrong value", []any{e.Run, source})
		case core.DidNotRun:
			w.check(last == nil || w.wasReopenedWithout(e, source, last), "default instead of a value", []any{e.Run, source})
		default:
			starts = false
		}
	}
	w.check(starts || e.Firing < calmFrom, "no value in the calm phase", e.Run)
	return starts
}

// wasReopenedWithout reports whether a run belongs to a round that a node reopened while it lacked the result of an earlier
// run. The state does not have a closed round, so the reopened round follows the newest record that this node had. So does a
// further repeat that finds the round still open.
func (w *world) wasReopenedWithout(e core.Start, source core.Source, earlier *process) bool {
	if e.Request == 0 || earlier == nil {
		return false
	}
	hadTheRecord := func(q *request) bool {
		return slices.ContainsFunc(w.recent[source.Job], func(p *process) bool {
			return recordID(p) == source.Record && p.RequestedAt == q.EndedRequestedAt[source.Job] && p.result == q.Ended[source.Job]
		})
	}
	for _, q := range w.requests {
		reopened := q.ID == e.Request || q.Again && q.Firing == e.Firing && q.at > earlier.plan.at && hadTheRecord(q)
		if arrived := earlier.arrived[q.agent.index].end; reopened && earlier.Request != q.ID && (arrived == 0 || arrived > q.at) {
			return true
		}
	}
	return false
}

func recordID(p *process) string { return string(p.Job) + " " + strconv.FormatUint(p.Token, 10) }

// finishPolls checks that polling never ends in silence. A poll whose record announces another poll is not reported, so
// the next poll needs an outcome, unless a repeat of the round has taken its place or the poll was reported as lost.
func (w *world) finishPolls() {
	for _, p := range w.processes {
		if !w.jobs[p.Job].Retry.Polls || !p.record.RetryFollows || p.plan.at > calmTo {
			continue
		}
		next := p.Run
		next.Attempt++
		_, hasOutcome := w.outcomes[next]
		isRepeated := w.lastAttempt(p.Job, p.Firing, func(*process) bool { return true }) != p
		w.check(hasOutcome || isRepeated || w.outcomes[p.Run].Result == core.Lost, "polling ended without a report", p.Run)
	}
}
