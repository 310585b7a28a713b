package core

import (
	"cmp"
	"maps"
	"slices"
)

// Membership lists the jobs that the chain had when it was last planned, so that the next plan notices a reload.
//
// A simple rule applies when a job moves to a different chain. The new chain runs only the firings that are
// due after the deciding node loaded the change. Firings that were still waiting in the old chain are recorded
// as removed. Running processes finish and are recorded. While nodes disagree about the move, Assignments keep
// the two states from both starting the same firing.
type Membership struct {
	// FirstJobs lists the enabled first jobs, sorted. It is empty if the only first job is the job that the
	// state is named after.
	FirstJobs []JobID
	// Joined lists, sorted by name, when each job joined the chain. It omits the job that the state is named
	// after. A job does not run in this chain for firings up to its joining time. The time is 0 for a job that
	// had never run before it joined.
	Joined Marks
	// Left lists the jobs that left or were disabled while the chain had a backlog. Each job's firings up to
	// the marked time have been recorded as removed. They stay removed even if the job returns while the other
	// jobs are still working through the backlog.
	Left Marks
}

// storedFirstJobs returns the jobs to which the firings in the state belong.
func (p *planner) storedFirstJobs() []JobID {
	if len(p.state.Membership.FirstJobs) == 0 {
		return []JobID{p.chain.name()}
	}
	return p.state.Membership.FirstJobs
}

// matches reports whether the chain still consists of the same jobs.
func (m *Membership) matches(c *Chain) bool {
	if len(m.Joined) != max(len(c.Jobs)-1, 0) {
		return false
	}
	name := c.name()
	return !slices.ContainsFunc(m.Joined, func(j Mark) bool { return j.Job == name || c.job(j.Job) == nil })
}

// wasRecordedOnLeaving reports whether the firing was already recorded as removed when the job left the chain.
func (m *Membership) wasRecordedOnLeaving(job JobID, firing Time) bool {
	return firing <= m.Left.Of(job)
}

// updateMembership updates State.Membership, and records the pending firings of jobs that have left the chain.
func (p *planner) updateMembership() {
	formerFirstJobs := p.storedFirstJobs()
	departed := p.updateJoined()
	p.updateFirstJobs()
	if len(departed) == 0 && slices.Equal(formerFirstJobs, p.storedFirstJobs()) {
		return
	}
	p.endFiringsOfNewSteps(formerFirstJobs)
	p.recordFiringsLeftBehind(formerFirstJobs, departed)
}

// updateJoined updates Membership.Joined, and returns the jobs that are no longer in it.
func (p *planner) updateJoined() (departed []JobID) {
	m := &p.state.Membership
	if !m.matches(p.chain) {
		before := m.Joined.byJob()
		m.Joined = nil
		for _, j := range p.chain.Jobs {
			if j.ID == p.chain.name() {
				continue
			}
			at, known := before[j.ID]
			if !known {
				at = p.joiningTime(j.ID)
			}
			m.Joined = append(m.Joined, Mark{j.ID, at})
			delete(before, j.ID)
		}
		// Two nodes that list the jobs in different orders must not keep overwriting each other's state.
		slices.SortFunc(m.Joined, func(a, b Mark) int { return cmp.Compare(a.Job, b.Job) })
		departed = slices.Sorted(maps.Keys(before))
	}
	for i := range m.Joined {
		if m.Joined[i].At > p.in.Now+ClockTolerance { // The clocks were ahead.
			m.Joined[i].At = p.in.Now
		}
	}
	return departed
}

// joiningTime returns the time up to which a newly joined job may have run in a different chain.
func (p *planner) joiningTime(job JobID) Time {
	known := p.knownDecisions(job)
	if len(known) == 0 || p.state.Progress.IsNew() { // A new state begins after those firings anyway.
		return 0
	}
	at := min(p.in.Agent.Reloaded, p.in.Now)
	for _, decided := range known {
		at = max(at, decided.Last)
	}
	return at
}

func (p *planner) updateFirstJobs() {
	var names []JobID
	for _, j := range p.chain.enabledFirstJobs() {
		names = append(names, j.ID)
	}
	slices.Sort(names)
	if len(names) == 1 && names[0] == p.chain.name() {
		names = nil
	}
	p.state.Membership.FirstJobs = names
}

// endFiringsOfNewSteps records the waiting firings of first jobs that have become steps. Otherwise these
// firings could go unrecorded, because steps get no outcome in a round that never begins.
func (p *planner) endFiringsOfNewSteps(formerFirstJobs []JobID) {
	for r, w := range p.state.Rounds.all() {
		if w.Phase != Waiting || !w.isScheduledFirstAttempt() {
			continue
		}
		if j := p.chain.jobOf(r, w); j != nil && j.isStep() && slices.Contains(formerFirstJobs, w.Job) {
			w.end(Missed, Changed)
		}
	}
}

// recordFiringsLeftBehind records the pending firings of jobs that a reload took out of the chain. It handles
// only firings that have no round yet; jobWasRemoved handles the rest.
func (p *planner) recordFiringsLeftBehind(formerFirstJobs, departed []JobID) {
	reloaded := min(max(p.in.Agent.Reloaded, p.in.OutvotedUntil), p.in.Now)
	pending := slices.Concat(p.state.Backlog.Firings, p.state.overduePeriods(reloaded))
	if len(pending) == 0 {
		return
	}
	isFirstJob := func(job JobID) bool { return slices.Contains(p.storedFirstJobs(), job) }
	jobs := formerFirstJobs
	if !p.chain.isRemoved() && slices.ContainsFunc(formerFirstJobs, isFirstJob) {
		// The remaining jobs will still run these firings, so the removed steps need an outcome too.
		jobs = slices.Concat(formerFirstJobs, departed)
		slices.Sort(jobs)
		jobs = slices.Compact(jobs)
	}
	recordedUpTo := pending.last()
	if recordedUpTo > p.in.Now+ClockTolerance { // The clocks were ahead, so those firings will be due again.
		recordedUpTo = p.in.Now
	}
	for _, job := range jobs {
		if isFirstJob(job) {
			continue
		}
		for _, firings := range pending {
			p.recordFiringsOf(job, firings, unknownCount, missed(Changed))
		}
		p.state.Membership.Left.set(job, recordedUpTo)
	}
}

// forgetJobsThatLeft removes entries from Membership.Left that are older than the whole backlog, or that lie
// in the future because a clock was wrong.
func (p *planner) forgetJobsThatLeft() {
	m := &p.state.Membership
	m.Left = slices.DeleteFunc(m.Left, func(left Mark) bool {
		return !p.state.Backlog.hasOlderThan(left.At+1) || left.At > p.in.Now+ClockTolerance
	})
}

// ranInAnotherState reports whether the job may have run this firing before it joined the chain. Assignments
// work only within one store, so this check is needed for other lanes and for lost states. For a chain with a
// single job, dropDecidedElsewhere performs the check.
func (c *candidate) ranInAnotherState() bool {
	w, firing := c.work, c.round.Firing
	repeatsOnPurpose := c.chain.FollowsClockBack && firing > c.in.Agent.Reloaded
	if len(c.round.Work) == 1 || w.isRetry() || repeatsOnPurpose {
		return false
	}
	return w.BeforeJoining || w.isScheduled() && c.in.Facts[w.Job].hasRun(firing)
}

// Retention is how long the state of a removed chain is kept, in case a node still has the chain.
const Retention Time = 7 * 24 * 3_600_000

// expireRemovedChain empties the state of a removed chain once nothing is left to do and no node can need it.
func (p *planner) expireRemovedChain() {
	s := &p.state
	p.releaseUnusedPast()
	s.NeverStarted = nil // The jobs may run those firings in a different chain.

	inUse := p.in.JobIsInOtherChain || p.in.Naming != Naming{} || len(s.Rounds) > 0 || len(s.Outbox) > 0
	if inUse || s.guardsNoFiring() {
		return
	}
	expires := max(s.Progress.Since, s.Fence.UpTo, s.Clocks.DecidedEarly.last(), s.Assignments.newest(), s.Naming.At) + Retention
	if p.in.Now <= expires {
		p.wakeAfter(expires)
		return
	}
	p.state = State{}
}

// guardsNoFiring reports whether the state contains no data that prevents a past firing from running again.
func (s *State) guardsNoFiring() bool {
	return s.Progress.IsNew() && s.Fence.UpTo == 0 && len(s.Assignments) == 0 && s.Naming == Naming{}
}
