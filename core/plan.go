package core

import (
	"iter"
	"slices"
)

// Role is this node's part in a job, according to the election.
type Role uint8

// The roles.
const (
	Elsewhere Role = iota // another node decides, or this node's jobs are not those of the majority
	Here                  // this node runs the job
	Nowhere               // no node can run it, and this one records its firings
)

// Presence is what this node knows of another holder.
type Presence uint8

// The presences. Silence counts only while this node hears a majority.
const (
	Alive  Presence = iota
	Silent          // its runs may go on. They keep their slots and hold up their chains, but not their next firings
	Gone            // it was removed or has lost its disk, or has been silent for a day: its runs are lost
)

// Cluster is what a node knows besides the states. None of it has to be current.
type Cluster interface {
	Role(job string) Role
	Presence(Holder) Presence
	// Heard says that a state shows a new grant or slot of a holder. Its earlier silence must not count against that.
	Heard(Holder)
	// Pauses returns when the job was or is paused, in any order.
	Pauses(job string) []Span
}

// Entry is a run in the journal of its node.
type Entry struct {
	Run
	Token   uint64   // fencing token: it rises from grant to grant of a chain
	Uses    []string // the limits of which it has a slot
	Result  Result   // 0 while its process may exist
	EndedAt Time
}

// Input is all that Plan depends on besides the chain and its state.
type Input struct {
	Cluster
	Me      Holder
	Now     Time
	Started Time // of this agent
	Jumped  Span // what this node's clock was last set forward over

	Journal   map[Run]*Entry
	Slots     map[Run]bool     // the runs for which this node has all slots
	Delivered map[Outcome]bool // what has reached the history
	Requests  []Request
}

// Start is a grant to this node.
type Start struct {
	Entry
	Until Time // the last instant at which it may start; 0: any
}

// Decision is a new state and what follows once that is stored.
type Decision struct {
	State   State
	Starts  []Start
	Cancels []Run    // of this node, for Replace
	Answers []Answer // requests without one still wait
	Wants   []Ticket // for the work that lacks only its slots, and for Starts
	Wake    Time     // when to plan again if nothing changes; 0: never
}

// planner holds one call of Plan.
type planner struct {
	Input
	State
	chain  *Chain
	out    Decision
	queued []Ticket // by the newest pass of grant
}

// Plan returns the next state of a chain. A node that has no role in it only adds what no other node
// knows: the ends of its runs, and the requests that it received. s is not changed.
func Plan(c *Chain, s State, in Input) Decision {
	p := &planner{Input: in, State: s.clone(), chain: c}
	p.report()
	if decides(in.Cluster, c.firsts()) {
		p.due()
	}
	plans := decides(in.Cluster, c.Jobs)
	if plans {
		p.settle() // so that requests see the steps that are ready
	}
	for _, r := range in.Requests {
		p.request(r)
	}
	for again := plans; again; {
		p.settle()
		again = p.grant() || p.open()
	}
	if len(p.Backlog) > 0 && decides(in.Cluster, c.firsts()) {
		p.wakeAfter(c.lead().until(p.Backlog[0].First))
	}
	p.out.State, p.out.Wants = p.State, append(p.out.Wants, p.queued...)
	return p.out
}

// decides reports whether a node has a role in one of the jobs.
func decides(node Cluster, jobs []*Job) bool {
	return slices.ContainsFunc(jobs, func(j *Job) bool { return node.Role(j.Name) != Elsewhere })
}

// report brings the state in line with this node's journal.
func (p *planner) report() {
	p.forget(p.Delivered, p.Now)
	for r, w := range p.all() {
		if w.Holder != p.Me || !w.held() {
			continue
		}
		switch e := p.Journal[p.run(r, w)]; {
		case e == nil: // it never started, because this node learned of the grant too late or not at all
			w.Holder, w.Token = 0, 0
		case e.Result != 0:
			w.Result, w.From = e.Result, e.EndedAt
		}
	}
}

// all yields the work of all rounds, oldest first.
func (p *planner) all() iter.Seq2[*Round, *Work] {
	return func(yield func(*Round, *Work) bool) {
		for i := range p.Rounds {
			r := &p.Rounds[i]
			for k := range r.Work {
				if !yield(r, &r.Work[k]) {
					return
				}
			}
		}
	}
}

func (p *planner) run(r *Round, w *Work) Run {
	return Run{p.chain.Key, w.Job, r.Firing, r.Request, w.Attempt}
}

// wakeAt asks for another call at an instant, if that is in the future.
func (p *planner) wakeAt(at Time) {
	if at > p.Now && (p.out.Wake == 0 || at < p.out.Wake) {
		p.out.Wake = at
	}
}

// wakeAfter is wakeAt for the end of an interval, which may be 0.
func (p *planner) wakeAfter(last Time) { p.wakeAt(last + 1) }

// paused reports whether a job is paused at an instant, and asks for a call at the end of that pause.
func (p *planner) paused(job string, at Time) bool {
	return slices.ContainsFunc(p.Pauses(job), func(s Span) bool {
		if s.has(at) {
			p.wakeAfter(s.Last)
		}
		return s.has(at)
	})
}
