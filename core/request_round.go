package core

import (
	"cmp"
	"slices"
)

// addRequestedWork adds work for the requested jobs and their dependent steps to the firing's round, and
// returns the round. If any of these jobs is still running in that round, it changes nothing and returns nil.
// A trial does not displace the round's own waiting work either.
func (p *planner) addRequestedWork(q Request) *Round {
	requestedAt := p.in.Now
	if q.Action == Backfill {
		requestedAt = p.state.Repeats.nextTime(p.in.Now)
	}
	for _, w := range p.workToRepeat(q) {
		if p.displacesOwnWork(q, w) || p.isRunning(p.state.Rounds.At(q.Firing), w) {
			return nil
		}
		requestedAt = max(requestedAt, w.RequestedAt+1) // This time orders the repeats, so it must increase even if clocks differ.
	}

	if q.Action == Backfill {
		p.state.Repeats.add(q.Firing, requestedAt)
	}
	kinds := p.requestedJobs(q)
	r := p.requestedRound(q)
	joined := p.state.Membership.Joined.byJob()
	for _, j := range p.chain.Jobs {
		if kind, requested := kinds[j.ID]; requested {
			p.replaceWork(r, Work{
				Job: j.ID, Attempt: 1, Kind: kind, Request: q.ID, RequestedAt: requestedAt,
				AfterSum: AfterSum(j.After), BeforeJoining: kind == Backfilled && q.Firing <= joined[j.ID],
			})
		}
	}
	p.chain.moveRequestedWorkLast(r, q.ID)
	return r
}

// displacesOwnWork reports whether a request is a trial that would replace waiting work of the round itself. A step does not
// count if the failure of the requested job is going to block it anyway.
func (p *planner) displacesOwnWork(q Request, w *Work) bool {
	if !IsTrial(q.ID) || w.Phase != Waiting || IsTrial(w.Request) {
		return false
	}
	r := p.state.Rounds.At(q.Firing)
	requested, step := r.Of(q.Job), p.chain.jobOf(r, w)
	hasFailed := requested != nil && requested.Phase == Settled && requested.Result != Succeeded
	return !hasFailed || w.isRetry() || step == nil || step.AllDone
}

// workToRepeat returns the existing work that a request would replace, including the work of dependent steps.
func (p *planner) workToRepeat(q Request) (work []*Work) {
	r := p.state.Rounds.At(q.Firing)
	if r == nil {
		return nil
	}
	kinds := p.requestedJobs(q)
	for i := range r.Work {
		if _, requested := kinds[r.Work[i].Job]; requested {
			work = append(work, &r.Work[i])
		}
	}
	return work
}

// requestedJobs returns the jobs for which a request adds work, with the kind of that work.
func (p *planner) requestedJobs(q Request) map[JobID]WorkKind {
	usual := Requested
	if q.Action == Backfill && !q.Again {
		usual = Backfilled
	}
	kinds := map[JobID]WorkKind{q.Job: usual}
	isRequested := func(job JobID) bool {
		_, ok := kinds[job]
		return ok
	}
	for _, j := range p.chain.Jobs {
		switch {
		case j.Disabled:
		case q.Action != StartJob && slices.ContainsFunc(j.After, isRequested):
			if !p.isDone(q, j.ID) {
				kinds[j.ID] = usual
			}
		case q.Again && !j.Approval && slices.Contains(q.With, j.ID):
			kinds[j.ID] = Repeated
		}
	}
	return kinds
}

// replaceWork puts work into a round. If the job already has work in the round, the outcome of that work is
// recorded first.
func (p *planner) replaceWork(r *Round, next Work) {
	old := p.chain.work(r, next.Job)
	if old == nil {
		r.Work = append(r.Work, next)
		return
	}
	isPlaceholder := old.Request == next.Request // requestedRound has just added this work.
	if old.Phase != Settled && !isPlaceholder {
		switch old.Phase {
		case Granted: // The holder is silent, or addRequestedWork would have refused the request.
			old.lose(p.in.Now)
		case Waiting:
			old.end(Cancelled, Resolved)
		default:
		}
		old.NoRetry = true
		p.conclude(r, old)
	}
	*old = next
}

// requestedRound returns the round of a request, which it opens if necessary.
func (p *planner) requestedRound(q Request) *Round {
	t := p.chain.Timetable
	if q.Again && p.state.Progress.Follows(t) && q.Firing <= p.in.Now {
		// The owner may not have processed this firing yet. The firing must become due first, because the
		// other jobs still have to run it.
		p.undoRewind()
		p.state.advance(t, q.Firing)
	}
	if p.inBacklog(q.Firing) {
		p.openRound(q.Firing, CatchUp)
	}
	p.state.recordManualStart(t, q.Firing)
	if r := p.state.Rounds.At(q.Firing); r != nil {
		return r
	}
	return p.state.Rounds.Insert(p.restoredRound(q))
}

// restoredRound returns the round of a request whose firing has no open round.
func (p *planner) restoredRound(q Request) Round {
	r := Round{Firing: q.Firing}
	for _, j := range p.chain.Jobs {
		w := Work{Job: j.ID, Attempt: 1, Kind: Requested, Request: q.ID}
		result := q.Ended[j.ID]
		if slices.Contains(q.Done, j.ID) {
			result = Succeeded
		}
		switch {
		case result != 0:
			w.Phase, w.Result = Settled, result
			requestedAt, isRecorded := q.EndedRequestedAt[j.ID]
			w.RequestedAt = requestedAt
			if j.IsSource && !isRecorded && w.Result.provesNoStart() {
				w.Cause = NoTrace
			}
		case q.Action == StartRound && !j.Disabled:
			w.RequestedAt, w.AfterSum = p.in.Now, AfterSum(j.After)
			if !j.isStep() {
				w.NotBefore = p.in.Now + RequestLimit // The job's own request is probably on the way.
			}
		default:
			continue
		}
		r.Work = append(r.Work, w)
	}
	return r
}

// moveRequestedWorkLast restores the dependency order of a round that began with different job definitions.
func (c *Chain) moveRequestedWorkLast(r *Round, request uint64) {
	if slices.IsSortedFunc(r.Work, func(a, b Work) int { return c.position(a.Job) - c.position(b.Job) }) {
		return
	}
	place := func(w Work) int {
		if w.Request != request || w.Phase == Settled {
			return -1
		}
		return c.position(w.Job)
	}
	slices.SortStableFunc(r.Work, func(a, b Work) int { return cmp.Compare(place(a), place(b)) })
}
