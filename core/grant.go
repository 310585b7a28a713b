package core

import "cmp"

// candidate is one item of waiting work, together with the context that the rules need.
type candidate struct {
	*planner
	round    *Round
	work     *Work
	job      *Job // job is nil if the job has left the chain.
	activity *activity
	upstream upstream
}

// pass is the result of going through the waiting work once.
type pass struct {
	endedWork bool
	// These fields request the slots and assignments for work that is otherwise ready.
	tickets            []Ticket
	assignmentRequests []Run
}

// decideWaitingWork goes through the waiting work, oldest first. It ends the work that will never start, and
// grants the work that is ready.
func (p *planner) decideWaitingWork() pass {
	var result pass
	activities := make(map[JobID]*activity)
	c := &candidate{planner: p}
	for r, w := range p.state.Rounds.all() {
		if w.Phase != Waiting {
			continue
		}
		c.activity = activities[w.Job]
		if c.activity == nil {
			c.activity = p.activityOf(w.Job)
		}
		if len(p.state.Rounds) > 1 { // A later round may have work for the same job.
			activities[w.Job] = c.activity
		}
		c.round, c.work, c.job = r, w, p.chain.jobOf(r, w)
		c.upstream = p.chain.upstreamOf(r, w, c.job)
		if !w.isRetry() {
			c.activity.newerWaiting--
		}
		c.decide(&result)
	}
	return result
}

// decide ends the work, lets it wait, or grants it.
func (c *candidate) decide(result *pass) {
	w := c.work
	c.catchUpIfDelayed()

	if v := c.reasonToEnd(); v != undecided {
		w.end(v.result, v.cause)
		c.passOnQueuePosition()
		result.endedWork = true
		return
	}
	if c.decides(w.Job) {
		c.wakeAfter(w.NotAfter)
	}
	if c.mustWait() {
		if w.Kind == CatchUp {
			c.activity.olderCatchUpWaits = true
		}
		return
	}

	// The work is ready. It may still need an assignment and slots, each of which requires a write to a
	// different state.
	assignment, requests := c.assignment()
	if assignment == assignedElsewhere {
		w.end(Skipped, Changed)
		result.endedWork = true
		return
	}
	result.assignmentRequests = append(result.assignmentRequests, requests...)
	run := c.chain.run(c.round, w)
	if assignment == assignmentUnknown || c.lacksSlots(run, c.job) {
		if c.job.Concurrency == Allow || !c.isPastFiring() {
			c.activity.olderIsQueued = true
		}
		if c.job.needsSlots() {
			result.tickets = append(result.tickets, c.ticket(c.round, w, c.job))
		}
		return
	}

	c.recordTurn()
	c.grant(c.round, w, c.job)
	c.activity.runsHere = true
	c.activity.runsPastFiring = c.activity.runsPastFiring || c.isPastFiring()
	if c.supersedeOlderRetries() {
		result.endedWork = true
	}
}

// grant gives work to this node. It is the only source of a Start. The process starts once the state is stored.
func (p *planner) grant(r *Round, w *Work, j *Job) {
	p.state.Token = p.nextToken(r, w)
	w.GrantTo(p.in.Agent.Holder, p.state.Token)
	p.out.Starts = append(p.out.Starts, Start{
		Entry: Entry{Run: p.chain.run(r, w), RequestedAt: w.RequestedAt, Token: w.Token, Uses: j.Uses, ContactLimit: j.ContactLimit},
		Kind:  w.Kind, NotAfter: w.NotAfter, Sources: p.chain.sourcesOf(r, w, j.Sources, p.in.Facts),
	})
	if j.needsSlots() {
		p.out.Tickets = append(p.out.Tickets, p.ticket(r, w, j))
	}
	if !w.isRetry() && w.Kind != Manual {
		p.state.QueuePosition.setWithin(p.chain, w.Job, 0)
	}
}

// supersedeOlderRetries implements "a newer firing ends the retries of the one before". It reports whether it
// cancelled a waiting retry. The rule does not apply to steps, where a newer round waits for the older round.
func (c *candidate) supersedeOlderRetries() bool {
	if c.work.isStartedByPerson() || c.work.isRetry() || c.job.isStep() {
		return false
	}
	return c.state.Rounds.endOtherRetries(c.round, c.work, Superseded)
}

// nextToken implements "the fencing token increases with each run of a job".
func (p *planner) nextToken(r *Round, w *Work) uint64 {
	afterLostWrites := max(r.earliestGrant(w), p.lostUpTo())
	released := p.in.Facts[w.Job].releaseOf(p.chain.run(r, w), p.in.Agent.Holder).Token
	return max(p.state.Token+1, released+1, lowestTokenAt(min(afterLostWrites, p.in.Now)), p.in.LeaseToken)
}

// lowestTokenAt derives a minimum token from the time, so that tokens keep increasing after a state is lost.
// All work in the lost state is older than the fence, and all new work is newer.
func lowestTokenAt(at Time) uint64 { return uint64(max(at, 0)) * 1000 }

func (p *planner) lacksSlots(run Run, j *Job) bool {
	return j.needsSlots() && !p.in.Slots.cover(run, j.Uses) && !p.in.NodeSlots.cover(run, j.Uses)
}

// ticket returns a request for the slots that w needs.
func (p *planner) ticket(r *Round, w *Work, j *Job) Ticket {
	position := cmp.Or(p.state.QueuePosition.Of(w.Job), r.Firing)
	due := max(position, w.RequestedAt, w.NotBefore)
	if p.chain.movesRetry(r, w) { // The nodes keep their order while they wait for a slot.
		delay, _ := p.retryDelayHere(r, w)
		due += delay
	}
	return Ticket{Run: p.chain.run(r, w), Holder: p.in.Agent.Holder, Uses: j.Uses, Due: due}
}

// passOnQueuePosition saves a firing's position in the queue for slots when a newer firing displaces it, so
// that the newer firing inherits the position.
func (c *candidate) passOnQueuePosition() {
	w := c.work
	pushedOut := !w.isRetry() && (w.Cause == Superseded || w.Cause == Overflow)
	if pushedOut && c.job.needsSlots() && c.state.QueuePosition.Of(w.Job) == 0 {
		c.state.QueuePosition.setWithin(c.chain, w.Job, c.round.Firing)
	}
}
