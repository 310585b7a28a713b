package core

import (
	"cmp"
	"slices"
)

// addRequestedWork gives the jobs of a request and the steps after them new work in the round of its firing, and returns
// that round. If one of them is still running there, it changes nothing and returns nil.
func (p *planner) addRequestedWork(q Request) *Round {
	asked := p.in.Now
	for _, w := range p.workToRepeat(q) {
		if p.isRunning(w) {
			return nil
		}
		asked = max(asked, w.Asked+1) // The records of repeats are ordered by this, and clocks differ.
	}

	origins := p.chain.requestedJobs(q)
	r := p.requestedRound(q)
	joined := p.state.Membership.Joined.byJob()
	for _, j := range p.chain.Jobs {
		if origin, requested := origins[j.Name]; requested {
			p.replaceWork(r, Work{
				Job: j.Name, Attempt: 1, Origin: origin, Request: q.ID, Asked: asked,
				AfterSum: AfterSum(j.After), BeforeJoining: origin == Backfilled && q.Firing <= joined[j.Name],
			})
		}
	}
	p.chain.moveRequestedWorkLast(r, q.ID)
	return r
}

// workToRepeat returns what the jobs of a request and the steps after them have in its round so far.
func (p *planner) workToRepeat(q Request) (work []*Work) {
	r := p.state.Rounds.At(q.Firing)
	if r == nil {
		return nil
	}
	origins := p.chain.requestedJobs(q)
	for i := range r.Work {
		if _, requested := origins[r.Work[i].Job]; requested {
			work = append(work, &r.Work[i])
		}
	}
	return work
}

// requestedJobs returns the jobs that get new work by a request, with the origin of that work.
func (c *Chain) requestedJobs(q Request) map[string]Origin {
	usual := Requested
	if q.Action == Backfill && !q.Again {
		usual = Backfilled
	}
	origins := map[string]Origin{q.Job: usual}
	isRequested := func(job string) bool {
		_, ok := origins[job]
		return ok
	}
	for _, j := range c.Jobs {
		switch {
		case j.Disabled:
		case q.Action != StartJob && slices.ContainsFunc(j.After, isRequested):
			origins[j.Name] = usual
		case q.Again && !j.Approval && slices.Contains(q.With, j.Name):
			origins[j.Name] = Repeated
		}
	}
	return origins
}

// replaceWork puts work into a round. What the job had there before gets its outcome first.
func (p *planner) replaceWork(r *Round, next Work) {
	old := p.chain.work(r, next.Job)
	if old == nil {
		r.Work = append(r.Work, next)
		return
	}
	isPlaceholder := old.Request == next.Request // requestedRound has just added it.
	if old.Phase != Settled && !isPlaceholder {
		switch old.Phase {
		case Granted: // Its holder is silent.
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
		// The owner may be behind. The firing must become due first, because the other jobs still have to run it.
		p.undoRewind()
		p.state.advance(t, q.Firing)
	}
	if p.inBacklog(q.Firing) {
		p.openRound(q.Firing, CatchUp)
	}
	p.state.noteManualStart(t, q.Firing)
	if r := p.state.Rounds.At(q.Firing); r != nil {
		return r
	}

	r := Round{Firing: q.Firing}
	for _, j := range p.chain.Jobs {
		w := Work{Job: j.Name, Attempt: 1, Origin: Requested, Request: q.ID}
		switch {
		case q.Ended[j.Name] != 0:
			w.Phase, w.Result = Settled, q.Ended[j.Name]
		case q.Action == StartRound && !j.Disabled:
			w.Asked, w.AfterSum = p.in.Now, AfterSum(j.After)
			if !j.isStep() {
				w.NotBefore = p.in.Now + RequestLimit // Its own request is probably on the way.
			}
		default:
			continue
		}
		r.Work = append(r.Work, w)
	}
	return p.state.Rounds.Insert(r)
}

// moveRequestedWorkLast keeps each step after the jobs that it follows, if the round began with other definitions.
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
