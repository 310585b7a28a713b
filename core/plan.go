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
	// Role is also asked about jobs and chains that were removed. One node should answer Nowhere for those.
	Role(chain, job string) Role
	Presence(Holder) Presence
	// Heard says that a state shows a new grant or slot of a holder. Its earlier silence must not count against that.
	Heard(Holder)
	// Reported returns Succeeded or Failed if the holder of a run has shared a record of that end; else 0. It stands
	// in for the journal of a holder that is gone. For asked, see Work.
	Reported(run Run, asked Time) Result
	// Pauses returns when the job was or is paused, in any order.
	Pauses(job string) []Span
	// Busy reports whether this node knows of a run of a job, or of one that comes first, which the state of a chain
	// need not have.
	Busy(chain, job string) bool
	// ManualElsewhere is Busy for only the manual runs of other nodes. A run that is left from a partition must not stop
	// a job that runs until it is replaced.
	ManualElsewhere(chain, job string) bool
	// Handled returns periods, from an instant on, in which firings of some jobs were decided outside of a chain's
	// state: without a majority, by an older version, in another chain, or in a state that was lost.
	Handled(chain string, from Time, jobs ...string) []Span
	// LastFailed reports whether the newest run of a job did not succeed. Unless halted is 0, that also holds while no
	// success after that instant is known.
	LastFailed(job string, halted Time) bool
	// Mended returns when a person last made a retry needless outside of its state; 0: nobody has. That is a repeat of
	// its firing, or for a job without steps a manual success.
	Mended(retry Run) Time
	// Outvoted returns until when a node with other jobs may have planned a chain; 0: none has. A timetable that
	// this node has loaded meanwhile applies from then on.
	Outvoted(chain string) Time
	// RecordDelay returns how long a record about a chain usually needs at most to reach the other nodes.
	RecordDelay(chain string) Time
	// Holders returns the other nodes that may have taken slots before an instant, and may still have them.
	Holders(before Time) []Holder
}

// Entry is a run in the journal of its node.
type Entry struct {
	Run
	Asked   Time     // see Work
	Token   uint64   // fencing token: it never falls from grant to grant of a chain
	Uses    []string // the limits of which it has a slot
	Result  Result   // 0 while its process may exist
	EndedAt Time
}

// Input is all that Plan depends on besides the chain and its state.
type Input struct {
	Cluster
	Me      Holder
	Now     Time
	Started Time   // of this agent, or when the one before handed over to it
	Loaded  Time   // when it last loaded its chains
	Resumed Time   // the end of the pause of such a handover; 0: there was none
	Jumped  Span   // what this node's clock was last set forward over
	Token   uint64 // the fencing token of a lease; 0: tokens are derived from the firings

	Journal   map[Run]*Entry
	Offered   map[Run]bool     // the grants that this agent has tried to store, and has not started
	Slots     Slots            // of this node
	Delivered map[Outcome]bool // what has reached the history
	Requests  []Request

	Guest bool          // the job in the key belongs to another chain, so its assignments are still needed
	Asks  []Run         // of other chains, for firings of the job in the key
	Ours  map[Mark]bool // the stored answers to the Asks of this chain, by job and firing
}

// Start is a grant to this node.
type Start struct {
	Entry
	Until        Time // the last instant at which it may start; 0: any
	Owed, Manual bool // see Work
}

// Decision is a new state and what follows once that is stored.
type Decision struct {
	State   State
	Starts  []Start
	Cancels []Run    // of this node, for Replace
	Answers []Answer // requests without one still wait
	Wants   []Ticket // for the work that lacks only its slots, and for Starts
	Asks    []Run    // to be passed to the homes of their jobs; see assign.go
	Given   []bool   // for each of Input.Asks, whether its chain has the firing
	Records bool     // this node passes the outbox on to the history
	Wake    Time     // when to plan again if nothing changes; 0: never
}

// planner holds one call of Plan.
type planner struct {
	Input
	State
	chain  *Chain
	out    Decision
	apart  bool     // see Chain.apart
	queued []Ticket // by the newest pass of grant
	yields []string // jobs with a waiting request, which would replace each run of their queues
}

// Plan returns the next state of a chain. A node that has no role in it only adds what no other node
// knows: the ends of its runs, and the requests that it received. s is not changed.
func Plan(c *Chain, s State, in Input) Decision {
	p := &planner{Input: in, State: s.clone(), chain: c, apart: c.apart()}
	p.report()
	p.out.Records = c.ownedBy(in.Cluster)
	if p.out.Records || len(in.Asks) > 0 {
		p.answer()
	}
	begins := p.out.Records || p.decides(c.firsts()...)
	if begins {
		p.due()
	}
	plans := begins || p.decides(c.Jobs...)
	for _, w := range p.all() { // its job may have left the chain
		plans = plans || p.Role(c.Key, w.Job) != Elsewhere
	}
	if plans {
		p.settle() // so that requests see the steps that are ready
	}
	for _, q := range in.Requests {
		q.plan(p)
	}
	for again, asked := plans, len(p.out.Asks); again; {
		p.out.Asks = p.out.Asks[:asked] // each pass asks anew
		p.settle()
		again = p.grant() || p.open()
	}
	if len(p.Backlog) > 0 && begins {
		p.wakeAfter(c.lead().until(p.Backlog[0].First))
	}
	if len(p.Backlog)+len(p.Rounds) == 0 {
		p.Places = nil
	}
	if begins {
		p.Left = slices.DeleteFunc(p.Left, func(m Mark) bool { return len(p.Backlog) == 0 || m.At < p.Backlog[0].First || m.At > p.Now+SetBack })
		p.describeBacklog(c.Timetable)
	}
	if len(c.Jobs) == 0 && begins {
		p.remove()
	}
	p.out.State, p.out.Wants = p.State, append(p.out.Wants, p.queued...)
	return p.out
}

// ownedBy reports whether a node looks after the state of the chain.
func (c *Chain) ownedBy(node Cluster) bool { return node.Role(c.Key, Name(c.Key)) != Elsewhere }

// decides reports whether this node has a role in one of the jobs.
func (p *planner) decides(jobs ...*Job) bool {
	return slices.ContainsFunc(jobs, func(j *Job) bool { return p.role(j) != Elsewhere })
}

func (p *planner) role(j *Job) Role { return p.Role(p.chain.Key, j.Name) }

// report brings the state in line with this node's journal.
func (p *planner) report() {
	p.forget(p.Delivered, p.Now)
	for r, w := range p.all() {
		if w.Holder != p.Me || !w.Held() {
			continue
		}
		run := p.run(r, w)
		switch e := p.Journal[run]; {
		case e != nil && e.Result != 0:
			w.Result, w.From = e.Result, e.EndedAt
		case e != nil:
		case !p.Offered[run] && !p.fenced(r, w): // an earlier agent may have started it while its disk was full
			w.Result, w.Cause, w.From = Lost, Unheard, p.Now
		default: // it never started, because this agent learned of the grant too late or not at all
			w.Holder, w.Token = 0, 0
		}
		if w.Waiting() && w.Manual && !p.asks(w) { // only its request has its parameters
			w.Result, w.Cause = Cancelled, Resolved
		}
	}
}

// asks reports whether this node has the request that added some work.
func (p *planner) asks(w *Work) bool {
	return slices.ContainsFunc(p.Requests, func(q Request) bool { return q.ID == w.Request })
}

// all yields the work of all rounds, oldest first.
func (s *State) all() iter.Seq2[*Round, *Work] {
	return func(yield func(*Round, *Work) bool) {
		for i := range s.Rounds {
			r := &s.Rounds[i]
			for k := range r.Work {
				if !yield(r, &r.Work[k]) {
					return
				}
			}
		}
	}
}

func (p *planner) run(r *Round, w *Work) Run {
	return Run{p.chain.Key, w.Job, r.Firing, w.Request, w.Attempt}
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
		if s.Has(at) {
			p.wakeAfter(s.Last)
		}
		return s.Has(at)
	})
}
