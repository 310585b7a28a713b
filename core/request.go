package core

import "slices"

// RequestLimit is how long a node tries to store a request.
const RequestLimit Time = 15_000

// Action is what a person asks for.
type Action uint8

// The actions.
const (
	// StartJob runs one job on the node that was asked, without retries and without the steps after it.
	StartJob Action = iota + 1
	// Backfill runs a job on that node for a past firing, and then the steps after it.
	Backfill
	// StartRound lets the owners run jobs and the steps after them. It takes the place of what these have
	// yet to do for the same firing.
	StartRound
	// Approve and Reject decide an approval that waits in the round of a firing. The first decision wins.
	Approve
	Reject
)

// Request is an action on a chain.
type Request struct {
	ID     uint64 // random, not 0
	Action Action
	Chain  string
	Jobs   []string // exactly one, except for StartRound
	Firing Time     // 0 for StartJob. The caller checks that it is a firing in the past, or a free instant for a new round
	Again  bool     // Backfill: although the firing may have run
	At     Time     // when it was received
}

// Reply says what became of a request.
type Reply uint8

// The replies.
const (
	Accepted     Reply = iota + 1
	NoSuchJob          // or it is disabled, or not of the kind that the action needs
	StillRunning       // its concurrency policy allows no further run, or the round still runs it
	MayHaveRun         // a Backfill without Again, of a firing that has run or is too old to tell
	NotWaiting         // the round does not wait for this approval
	Unconfirmed        // the store did not answer within RequestLimit; the request may have been applied
)

// Answer is the reply to a request.
type Answer struct {
	ID    uint64
	Reply Reply
}

// request applies a request once, however often it is planned.
func (p *planner) request(q Request) {
	reply := Accepted
	if !slices.ContainsFunc(p.Answered, func(r Receipt) bool { return r.ID == q.ID }) {
		if reply = p.apply(q); reply == Accepted {
			p.Answered = append(p.Answered, Receipt{q.ID, p.Now})
		}
	}
	if reply != 0 {
		p.out.Answers = append(p.out.Answers, Answer{q.ID, reply})
	}
}

// apply returns 0 if the request has to wait.
func (p *planner) apply(q Request) Reply {
	decision := q.Action == Approve || q.Action == Reject
	for _, name := range q.Jobs {
		if j := p.chain.job(name); j == nil || j.Disabled || j.Approval != decision && q.Action != StartRound {
			return NoSuchJob
		}
	}
	switch {
	case len(q.Jobs) == 0:
		return NoSuchJob
	case decision:
		return p.decide(q, p.chain.job(q.Jobs[0]))
	case p.Now <= p.Fence:
		p.wakeAfter(p.Fence)
		return 0
	case q.Action == StartRound:
		return p.addRound(q)
	}
	return p.startHere(q, p.chain.job(q.Jobs[0]))
}

// decide ends an approval.
func (p *planner) decide(q Request, j *Job) Reply {
	for r, w := range p.all() {
		if r.Firing != q.Firing || w.Job != j.Name || !w.waiting() || p.fenced(r) {
			continue
		}
		if settled, obstacle := r.upstream(j); !settled || obstacle != 0 {
			continue
		}
		switch w.Last = true; {
		case q.Action == Approve:
			w.Result = Succeeded
		case j.SkipOnReject:
			w.Result, w.Cause = Skipped, Rejected
		default:
			w.Result, w.Cause = Failed, Rejected
		}
		return Accepted
	}
	return NotWaiting
}

// startHere adds a round and holds its first work in the same write, so that Forbid sees it.
func (p *planner) startHere(q Request, j *Job) Reply {
	once := q.Action == Backfill && !q.Again
	l := p.loads()[j.Name]
	switch run := (Run{p.chain.Key, j.Name, q.Firing, q.ID, 1}); {
	case once && !p.Unrun.has(q.Firing):
		return MayHaveRun
	case l != nil && (j.Concurrency == Forbid && l.running() || j.Concurrency == Replace && l.elsewhere):
		return StillRunning
	case l != nil && j.Concurrency == Replace && len(l.mine) > 0:
		p.out.Cancels = append(p.out.Cancels, l.mine...)
		return 0
	case j.limited() && !p.Slots[run]:
		p.out.Wants = append(p.out.Wants, Ticket{Run: run, Holder: p.Me, Uses: j.Uses, Due: q.At})
		return 0
	}
	if reply := p.addRound(q); reply != Accepted {
		return reply
	}
	r := &p.Rounds[slices.IndexFunc(p.Rounds, func(r Round) bool { return r.Request == q.ID })]
	w := r.work(j.Name)
	w.Last = q.Action == StartJob || len(p.chain.Jobs) == 1
	p.hold(r, w, j)
	return Accepted
}

// addRound adds the round of a request, and ends the same work in other rounds of its firing.
func (p *planner) addRound(q Request) Reply {
	r := Round{Firing: q.Firing, Request: q.ID, Asked: p.Now}
	for _, j := range p.chain.Jobs {
		follows := q.Action != StartJob && slices.ContainsFunc(j.After, func(name string) bool { return r.work(name) != nil })
		if manual := slices.Contains(q.Jobs, j.Name); manual || follows {
			r.Work = append(r.Work, Work{Job: j.Name, Attempt: 1, Manual: manual})
		}
	}
	if q.Action != StartJob {
		var earlier []*Work
		for old, w := range p.all() {
			if old.Firing != q.Firing || r.work(w.Job) == nil || w.Settled {
				continue
			}
			if w.held() && (w.Holder == p.Me || p.Presence(w.Holder) == Alive) {
				return StillRunning
			}
			earlier = append(earlier, w)
		}
		for _, w := range earlier {
			if w.Last = true; w.held() {
				w.Result = Lost
			} else if w.waiting() {
				w.Result, w.Cause = Cancelled, Superseded
			}
		}
		p.Unrun.cut(p.chain.Timetable, q.Firing, q.Firing)
		if g := &p.Gap; g.has(q.Firing) && q.Firing-g.First > g.Last-q.Firing { // the longer part stays
			g.Last = q.Firing - 1
		} else if g.has(q.Firing) {
			g.First = q.Firing + 1
		}
	}
	p.insert(r)
	return Accepted
}
