package core

import (
	"cmp"
	"slices"
)

// Assignments keep two chains from starting the same job for the same firing.
//
// A reload can move a job to another chain, and nodes reload at different times. Two states can therefore
// contain the same firing of the same job, and a compare-and-swap protects only one state. To prevent a
// duplicate start, the state named after the job assigns each of the job's firings to the first chain that
// asks for it. For most jobs, that state belongs to the job's own chain, so no extra write is needed. A step,
// or an additional first job of a chain, needs one extra write before it can be granted.
//
// An assignment is permanent unless the clocks are set back. A node that has stored an assignment can rely on
// it, even if the node's job definitions or its view of the cluster are outdated.
type Assignments []Assignment

// Assignment reserves a job's firings in a span of time for one chain. No other chain may start the job for those
// firings.
type Assignment struct {
	Span
	Chain string
}

// assignmentsKept bounds the length of Assignments.
const assignmentsKept = 6

// noChain is a placeholder that replaces the chain in assignments that are too old to keep, so that no chain
// can start those firings. It is not a valid job name. The value is part of the stored format.
const noChain = "\x00slots"

// assignmentKey returns the key of the state that stores the assignments of a job in a chain.
func assignmentKey(chain string, job JobID) string { return LaneOf(chain).Key(job) }

// assign assigns a firing to a chain, unless the firing belongs to a different chain. It reports whether the
// firing now belongs to the given chain. Neighbouring assignments to the same chain are merged, including the
// firings between them.
func (as *Assignments) assign(chain string, firing Time) bool {
	list := *as
	i, _ := slices.BinarySearchFunc(list, firing, func(a Assignment, at Time) int { return cmp.Compare(a.Last, at) })
	switch {
	case i < len(list) && list[i].Has(firing):
		return list[i].Chain == chain
	case i > 0 && list[i-1].Chain == chain:
		list[i-1].Last = firing
	case i < len(list) && list[i].Chain == chain:
		list[i].First = firing
	default:
		list = slices.Insert(list, i, Assignment{Span{firing, firing}, chain})
	}
	if len(list) > assignmentsKept {
		list[1] = Assignment{Span{list[0].First, list[1].Last}, noChain}
		list = list[1:]
	}
	*as = list
	return true
}

// newest returns the newest firing that is assigned, or 0.
func (as Assignments) newest() Time {
	if len(as) == 0 {
		return 0
	}
	return as[len(as)-1].Last
}

// dropFuture removes the assignments that were made while the clocks were ahead. Otherwise, a job that moves
// to a different chain would be skipped until the real time had caught up.
func (as *Assignments) dropFuture(now Time) {
	if as.newest() <= now+ClockTolerance {
		return
	}
	*as = slices.DeleteFunc(*as, func(a Assignment) bool { return a.First > now })
	for i, a := range *as {
		(*as)[i].Last = min(a.Last, now)
	}
}

// assignToOwnChain assigns a firing to the chain of this state. If there are no assignments yet, the chain
// also gets all earlier firings.
func (p *planner) assignToOwnChain(firing Time) bool {
	if len(p.state.Assignments) == 0 {
		p.state.Assignments = Assignments{{Span{1, firing}, p.chain.Key}}
	}
	return p.state.Assignments.assign(p.chain.Key, firing)
}

// releaseUnusedPast releases the earlier firings that assignToOwnChain claimed, if they are known never to
// have started in this chain. Another chain can then backfill them.
func (p *planner) releaseUnusedPast() {
	if len(p.state.Assignments) == 0 || p.state.NeverStarted.first() != 1 {
		return
	}
	if oldest := &p.state.Assignments[0]; oldest.Chain == p.chain.Key {
		oldest.First = min(p.state.NeverStarted[0].Last+1, oldest.Last)
	}
}

// answerAssignmentRequests assigns the firings that other chains ask for.
func (p *planner) answerAssignmentRequests() {
	p.state.Assignments.dropFuture(p.in.Now)
	for _, request := range p.in.AssignmentRequests {
		p.releaseUnusedPast()
		assigned := p.state.Assignments.assign(request.Chain, request.Firing)
		p.out.AssignmentAnswers = append(p.out.AssignmentAnswers, assigned)
	}
}

// assignmentStatus says whether a chain may start a job for a firing.
type assignmentStatus uint8

const (
	assignmentUnknown assignmentStatus = iota // The state that is named after the job has not answered yet.
	assignedHere
	assignedElsewhere
)

// assignment returns whether the candidate's firing is assigned to this chain. Retries and repeats that a user
// requested need no assignment.
func (c *candidate) assignment() (status assignmentStatus, requests []Run) {
	w := c.work
	switch {
	case c.ranInAnotherState():
		return assignedElsewhere, nil
	case w.isScheduledFirstAttempt() || w.Kind == Backfilled:
		return c.assignmentOf(w.Job, c.round.Firing)
	}
	return assignedHere, nil
}

// assignmentOf returns whether a firing of a job belongs to this chain. If that is not known yet, it also returns a request
// to assign the firing to this chain.
func (p *planner) assignmentOf(job JobID, firing Time) (status assignmentStatus, requests []Run) {
	assigned, known := p.in.AssignedFirings[Mark{job, firing}]
	if job == p.chain.name() {
		assigned, known = p.assignToOwnChain(firing), true
	}
	switch {
	case !known:
		return assignmentUnknown, []Run{{Chain: p.chain.Key, Job: job, Firing: firing}}
	case !assigned:
		return assignedElsewhere, nil
	}
	return assignedHere, nil
}
