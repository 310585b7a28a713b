package core

import "slices"

// startManually applies StartJob, Backfill and StartRound.
func (p *planner) startManually(q Request, j *Job) (*Work, Reply) {
	leftToOwner := q.Again && slices.Contains(q.With, q.Job)
	if q.Action != StartJob && !q.Again {
		if reply := p.checkFirstRun(q); reply != Accepted {
			return nil, reply
		}
	}
	if q.IsRepair && !p.mayRepair(q) {
		return nil, Outdated
	}
	if !leftToOwner {
		if p.lacksValues(q) {
			return nil, NoValues
		}
		if j.Concurrency == Replace && q.Action != Backfill {
			p.replaceOwnRuns(j.ID)
		}
		if reply := p.admit(q, j); reply != Accepted {
			if j.Concurrency == Replace && q.Action != Backfill {
				p.manualStartWaits = append(p.manualStartWaits, j.ID)
			}
			return nil, reply
		}
	}
	r := p.addRequestedWork(q)
	if r == nil {
		return nil, StillRunning
	}
	w := r.Of(j.ID)
	if !leftToOwner {
		// Grant the work in the same write, so that the Forbid policy sees the job as running. A manual run is
		// retried only if it is a repair, or in a chain with several jobs, where steps may depend on it.
		w.Kind = Manual
		w.NoRetry = q.NoRetry || q.Action == StartJob || len(p.chain.Jobs) == 1 && !q.IsRepair
		p.grant(r, w, j)
	}
	return w, Accepted
}

// renewGrant grants a manual start again if an earlier write has applied its request, but that grant was not used.
func (p *planner) renewGrant(q Request) Reply {
	for r, w := range p.state.Rounds.all() {
		if w.Request != q.ID || w.Kind != Manual || w.Phase != Waiting {
			continue
		}
		j := p.chain.job(w.Job)
		if j == nil || p.state.Fence.covers(r, w) || p.admit(q, j) != Accepted {
			w.end(Cancelled, Resolved)
			return Unconfirmed
		}
		p.grant(r, w, j)
	}
	return Accepted
}

// admit applies the concurrency policy and the shared limits to a manual start. It requests any slots that the
// run still needs.
func (p *planner) admit(q Request, j *Job) Reply {
	a := p.activityOf(j.ID)
	run := Run{Chain: p.chain.Key, Job: j.ID, Firing: q.Firing, Request: q.ID, Attempt: 1}
	switch {
	case j.Concurrency == Forbid && a.isRunning():
		return StillRunning
	case p.yieldsToCurrentFiring(q, j):
		return CurrentFirst
	case j.Concurrency == Replace && a.runsHere:
		return stillWaiting
	case p.lacksSlots(run, j):
		p.out.Tickets = append(p.out.Tickets, Ticket{Run: run, Holder: p.in.Agent.Holder, Uses: j.Uses, Due: q.At})
		return stillWaiting
	}
	return Accepted
}

// checkFirstRun implements "without -again, a backfill starts only a firing that has certainly not run".
func (p *planner) checkFirstRun(q Request) Reply {
	switch {
	case p.state.showsGrant(q.Job, q.Firing):
		return HasRun
	case !p.hasCertainlyNotRun(q):
		return MayHaveRun
	case !p.roundHasReached(q):
		return NotReached
	case q.Action == StartRound: // A manual round has no scheduled firing that another chain could claim.
		return Accepted
	}

	assignment, requests := p.assignmentOf(q.Job, q.Firing)
	switch assignment {
	case assignedHere:
		return Accepted
	case assignedElsewhere:
		return MayHaveRun
	default:
	}
	p.out.AssignmentRequests = append(p.out.AssignmentRequests, requests...)
	giveUp := max(q.At, p.in.Agent.Reloaded) + RequestLimit // After an upgrade in place, the new agent has to ask again.
	if p.in.Now > giveUp {
		return Unconfirmed
	}
	p.wakeAfter(giveUp)
	return stillWaiting
}

// showsGrant reports whether the state still shows that a job was granted for a firing.
func (s *State) showsGrant(job JobID, firing Time) bool {
	if w := s.Rounds.At(firing).Of(job); w != nil && (w.WasGranted || w.isRetry()) {
		return true
	}
	return slices.ContainsFunc(s.Outbox, func(o Outcome) bool { return o.Job == job && o.Firing == firing && o.Holder != 0 })
}

// hasCertainlyNotRun looks for a proof that the job of a request has not run for its firing.
func (p *planner) hasCertainlyNotRun(q Request) bool {
	s := &p.state
	mayHaveRunUnseen := q.Firing <= s.Membership.Joined.Of(q.Job) || s.Clocks.DecidedEarly.Has(q.Firing)
	if q.Action == Backfill && mayHaveRunUnseen {
		return false
	}
	r := s.Rounds.At(q.Firing)
	if w := r.Of(q.Job); w != nil {
		// If another request added this work, the firing may already have run once.
		isOriginal := w.isScheduled() || q.Action == StartRound && w.Phase == Waiting
		unstarted := w.Phase == Waiting || w.Result.provesNoStart()
		return isOriginal && unstarted && !s.Fence.covers(r, w)
	}
	neverStarted := s.NeverStarted.Has(q.Firing) && p.lastFiringOfLostState() == 0
	if neverStarted || p.inBacklog(q.Firing) {
		return true
	}
	callerHasChecked := q.Action == StartRound || q.PassedOver && q.Firing > s.Fence.UpTo
	return callerHasChecked && !p.in.Facts[q.Job].hasRun(q.Firing) // The job may have run since the caller checked.
}

// roundHasReached implements "a backfill of a step passes no approval, and no job that has yet to end".
func (p *planner) roundHasReached(q Request) bool {
	if p.chain.job(q.Job).isStep() && p.inBacklog(q.Firing) {
		return false
	}
	r := p.state.Rounds.At(q.Firing)
	for _, j := range p.chain.jobsBefore(q.Job) {
		result := q.Ended[j.ID]
		if w := r.Of(j.ID); w != nil {
			if w.Phase != Settled {
				return false
			}
			result = w.Result
		}
		if j.Approval && result != Succeeded {
			return false
		}
	}
	return true
}

// jobsBefore returns the jobs that a step depends on, directly or indirectly.
func (c *Chain) jobsBefore(step JobID) (jobs []*Job) {
	needed := map[JobID]bool{step: true}
	for _, j := range slices.Backward(c.Jobs) {
		if !needed[j.ID] {
			continue
		}
		if j.ID != step {
			jobs = append(jobs, j)
		}
		for _, name := range j.After {
			needed[name] = true
		}
	}
	return jobs
}
