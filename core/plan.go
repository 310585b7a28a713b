package core

import "slices"

// Decision is the next state of a chain, and what follows once that is stored.
type Decision struct {
	State State

	// Starts has the work that State grants to this node.
	Starts []Start
	// Cancels has the runs of this node that a newer one replaces.
	Cancels []Run
	// Answers has the replies to Input.Requests. A request without one still waits.
	Answers []Answer
	// Tickets asks for the slots of Starts, and of the work that lacks only its slots.
	Tickets []Ticket
	// AssignmentRequests asks the states of single jobs for their firings.
	AssignmentRequests []Run
	// AssignmentAnswers says for each of Input.AssignmentRequests whether its chain has the firing.
	AssignmentAnswers []bool
	// Borrowed has the retries that State has taken from OtherLanes.StrandedRetries, by job and firing.
	Borrowed []Mark
	// OwnsState says that this node passes the outbox on to the history.
	OwnsState bool
	// Wake is when to plan again if nothing else changes. 0 means never.
	Wake Time
}

// Start is a grant to this node.
type Start struct {
	Entry
	Origin   Origin
	NotAfter Time // as in Work
}

// Plan returns the next state of a chain. It changes none of its arguments, and equal arguments give equal decisions.
// A node without a role in the chain adds only what no other node knows: the ends of its runs, and its requests.
func Plan(c *Chain, s State, in Input) Decision {
	p := newPlanner(c, s, in)
	ownsState := p.decides(c.name())
	decidesFirings := ownsState || p.decidesAny(c.firstJobs())
	decidesWork := decidesFirings || p.decidesAny(c.Jobs) || p.decidesOpenWork()

	p.state.prune(in.Delivered, in.Now)
	p.reportOwnRuns()
	if ownsState || len(in.AssignmentRequests) > 0 {
		p.answerAssignmentRequests()
	}
	if decidesFirings {
		p.collectDueFirings()
		p.borrowRetries()
	}
	if decidesWork {
		p.settle() // The requests must see which steps are ready.
	}
	for _, q := range in.Requests {
		p.handleRequest(q)
	}
	if decidesWork {
		p.advanceRounds()
	}
	p.cancelReplacedRuns()
	if p.state.Backlog.isEmpty() && len(p.state.Rounds) == 0 {
		p.state.QueuePosition = nil
	}
	if decidesFirings {
		p.tidyUp()
	}

	p.out.State, p.out.OwnsState = p.state, ownsState
	return p.out
}

// planner holds one call of Plan.
type planner struct {
	chain *Chain
	in    Input
	state State // a copy, which becomes the next state
	out   Decision

	// manualStartWaits has the jobs with the policy Replace for which a manual start is waiting.
	manualStartWaits []string
}

func newPlanner(c *Chain, s State, in Input) *planner {
	return &planner{chain: c, in: in, state: s.clone()}
}

// advanceRounds settles ended work, decides on waiting work and opens rounds, until nothing changes any more.
func (p *planner) advanceRounds() {
	for {
		p.settle()
		pass := p.decideWaitingWork()
		if pass.endedWork {
			continue // Other work may be ready now.
		}
		if p.openNextRound() {
			continue
		}
		p.out.Tickets = append(p.out.Tickets, pass.tickets...)
		p.out.AssignmentRequests = append(p.out.AssignmentRequests, pass.assignmentRequests...)
		return
	}
}

// tidyUp prepares what is left of the backlog for the next plan, which may be that of another node.
func (p *planner) tidyUp() {
	if !p.state.Backlog.isEmpty() {
		p.wakeAfter(p.chain.backlogPolicy().latestStart(p.state.Backlog.oldest()))
	}
	p.forgetJobsThatLeft()
	p.state.Backlog.makePortable(p.chain.Timetable)
	if p.chain.isRemoved() {
		p.expireRemovedChain()
	}
}

// owns reports whether this node may grant the work of a job to itself.
func (p *planner) owns(job string) bool { return p.in.Roles[job] == Owner }

// decides reports whether this node says what becomes of the work of a job, as its owner or its recorder.
func (p *planner) decides(job string) bool { return p.in.Roles[job] != Bystander }

func (p *planner) decidesAny(jobs []*Job) bool {
	return slices.ContainsFunc(jobs, func(j *Job) bool { return p.decides(j.Name) })
}

// decidesOpenWork reports whether this node decides on a job in an open round. That job may have left the chain.
func (p *planner) decidesOpenWork() bool {
	for _, w := range p.state.Rounds.all() {
		if p.decides(w.Job) {
			return true
		}
	}
	return false
}

// wakeAt asks for another plan at an instant, if that is in the future.
func (p *planner) wakeAt(at Time) {
	if at > p.in.Now {
		p.out.Wake = sooner(p.out.Wake, at)
	}
}

// wakeAfter asks for another plan when an instant has passed. The instant may be 0.
func (p *planner) wakeAfter(last Time) { p.wakeAt(last + 1) }

// isPaused reports whether a job is paused at an instant. If so, it asks for another plan at the end of that pause.
func (p *planner) isPaused(job string, at Time) bool {
	for _, pause := range p.pauses(job) {
		if pause.Has(at) {
			p.wakeAfter(pause.Last)
			return true
		}
	}
	return false
}

func (p *planner) pauses(job string) []Span { return p.in.Facts[job].Pauses }
