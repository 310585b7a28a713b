package core

import (
	"cmp"
	"slices"
)

// RequestLimit is how long a node tries to store a request.
const RequestLimit Time = 15_000

// receiptsKept is how long a state shows that a request was applied.
const receiptsKept = 4 * RequestLimit

// Action is what a person asks for.
type Action uint8

// The actions.
const (
	// StartJob runs one job on the node that was asked, without retries and without the steps after it.
	StartJob Action = iota + 1
	// Boot lets the owner run an @reboot job, with retries.
	Boot
	// Backfill runs a job on the node that was asked for a past firing, and then the steps after it. It takes the
	// place of what these have yet to do for that firing.
	Backfill
	// StartRound is Backfill for a first job in a new round. The owners start the other first jobs, unless
	// requests for those arrive within RequestLimit.
	StartRound
	// Approve and Reject decide an approval that waits in the round of a firing. The first decision wins.
	Approve
	Reject
	// CancelRetries ends the retries of a job that wait, in all rounds.
	CancelRetries
)

// Request is an action on a chain.
type Request struct {
	ID         uint64 // random, not 0
	Action     Action
	Chain, Job string
	Firing     Time // 0 for StartJob, Boot and CancelRetries. The caller checks that it is a firing in the past, or a free instant for a new round
	At         Time // when it was received

	// Again: the firing may have run. For a decision: it replaces the one whose Work.Asked is Replaces.
	Again    bool
	Replaces Time
	// With has jobs that a Backfill with Again leaves to their owners to repeat. A step after several of them runs
	// once. If Job is among them, the request starts nothing itself, and so never waits for a slot.
	With []string
	// Once: the job is not retried, because only this request has the values of its parameters.
	Once bool
	// Ended has the results of the other jobs in the round of Firing, in case the state no longer has it.
	Ended map[string]Result
	// Passed: for that case, the history shows that the round passed the job over.
	Passed bool

	proposed Time // when a write that may have been stored first applied it; 0: none has
}

// Reply says what became of a request.
type Reply uint8

// The replies.
const (
	Accepted     Reply = iota + 1
	NoSuchJob          // or it is disabled, or not of the kind that the action needs
	StillRunning       // its concurrency policy allows no further run, or the round still runs it
	HasRun             // a Backfill without Again, of a firing that the state shows as granted
	MayHaveRun         // the same, of a firing that is too old to tell
	NotWaiting         // the round does not wait for this approval, or no retry waits
	NotReached         // a Backfill without Again, of a step that follows work in progress or an approval that was not given
	Unconfirmed        // the store did not answer within RequestLimit, or has lost writes; the request may have been applied
)

// Answer is the reply to a request.
type Answer struct {
	ID    uint64
	Reply Reply
	Asked Time // of the work that it has added or decided
}

// plan applies a request once, however often it is planned.
func (q Request) plan(p *planner) {
	// Only this node can start a single job. If it has not used its grant, nothing has happened, whatever was lost.
	unused := func(r Round) bool { w := r.Of(q.Job); return w != nil && w.Request == q.ID && w.Waiting() }
	receipt := func(r Receipt) bool { return r.ID == q.ID }
	if q.Action == StartJob && slices.ContainsFunc(p.Rounds, unused) {
		p.Rounds, p.Answered = slices.DeleteFunc(p.Rounds, unused), slices.DeleteFunc(p.Answered, receipt)
	}
	if i := slices.IndexFunc(p.Answered, receipt); i >= 0 {
		q.repeated(p, p.Answered[i])
		return
	}
	for _, w := range p.all() {
		if w.Request == q.ID && w.Job == q.Job { // a step of the clock has expired the receipt
			q.repeated(p, Receipt{Asked: w.Asked})
			return
		}
	}
	w, reply := q.apply(p)
	a := Answer{ID: q.ID, Reply: reply}
	if reply == Accepted {
		a.Asked = w.Asked
		p.Answered = append(p.Answered, Receipt{q.ID, p.Now, w.Asked})
	}
	if reply != 0 {
		p.out.Answers = append(p.out.Answers, a)
	}
}

// repeated answers a request that an earlier write has applied. Its job may have yet to start.
func (q Request) repeated(p *planner, applied Receipt) {
	reply := Accepted
	for r, w := range p.all() {
		if w.Request != q.ID || !w.Manual || !w.Waiting() {
			continue
		}
		if j := p.chain.job(w.Job); j != nil && !p.fenced(r, w) && q.admit(p, j) == Accepted {
			p.hold(r, w, j)
		} else {
			w.Result, w.Cause, reply = Cancelled, Resolved, Unconfirmed
		}
	}
	p.out.Answers = append(p.out.Answers, Answer{q.ID, reply, applied.Asked})
}

// apply returns the work that an accepted request is about. The reply is 0 if the request has to wait.
func (q Request) apply(p *planner) (*Work, Reply) {
	j, decision := p.chain.job(q.Job), q.Action == Approve || q.Action == Reject
	if r := p.Round(q.Firing); decision && r.Of(q.Job) != nil {
		j = p.chain.jobOf(r, r.Of(q.Job))
	}
	switch {
	case (decision || q.Action == StartRound || q.Action == CancelRetries || len(q.With) > 0) && q.proposed != 0 && q.proposed <= max(p.Fence, p.Now-receiptsKept):
		return nil, Unconfirmed // its receipt may be lost or expired, and other nodes may have acted on it
	case q.Action == CancelRetries:
		return q.cancelRetries(p)
	case j == nil || j.Disabled || j.Approval != decision, q.Action == Backfill && q.Firing > p.Now: // a clock was ahead
		return nil, NoSuchJob
	case decision && q.Firing > max(p.Now, p.Decided) && p.Round(q.Firing) == nil: // its round would replace that firing
		return nil, NotWaiting
	case p.Now <= p.Fence && (!decision || q.Again):
		p.wakeAfter(p.Fence)
		return nil, 0
	case decision:
		return q.decide(p, j)
	case q.Action == Boot:
		for r, w := range p.all() {
			if r.Firing == 0 && w.Waiting() && w.Attempt == 1 { // an earlier agent has asked for it
				w.Result, w.Cause = Cancelled, Resolved
			}
		}
		r := p.insert(Round{Work: []Work{{Job: j.Name, Request: q.ID, Asked: p.Now, Attempt: 1}}})
		p.endRetries(r, &r.Work[0], Superseded) // one that is due would start beside it
		return &r.Work[0], Accepted
	case q.Again && slices.Contains(q.With, q.Job):
		if w := q.add(p).Of(q.Job); w != nil {
			return w, Accepted
		}
		return nil, StillRunning
	case q.Action == StartJob, q.Again:
	case p.granted(q.Job, q.Firing):
		return nil, HasRun
	case !q.unrun(p):
		return nil, MayHaveRun
	case !q.reached(p):
		return nil, NotReached
	case q.Action == Backfill:
		limit := max(q.At, p.Loaded) + RequestLimit // a new agent has to ask again
		switch ours, known := p.assigned(q.Job, q.Firing); {
		case !known && p.Now > limit:
			return nil, Unconfirmed
		case !known:
			p.wakeAfter(limit)
			return nil, 0
		case !ours:
			return nil, MayHaveRun
		}
	}
	if reply := q.admit(p, j); reply != Accepted {
		if j.Concurrency == Replace {
			p.yields = append(p.yields, j.Name)
		}
		return nil, reply
	}
	r := q.add(p)
	if r == nil {
		return nil, StillRunning
	}
	// The work is held in the same write, so that Forbid sees it.
	w := r.Of(j.Name)
	w.Manual, w.Last = true, q.Once || q.Action == StartJob || len(p.chain.Jobs) == 1
	p.hold(r, w, j)
	return w, Accepted
}

// granted reports whether the state still shows a grant of a job for a firing.
func (s *State) granted(job string, firing Time) bool {
	w := s.Round(firing).Of(job)
	return w != nil && (w.Holder != 0 || w.Attempt > 1) ||
		slices.ContainsFunc(s.Outbox, func(o Outcome) bool { return o.Job == job && o.Firing == firing && o.Holder != 0 })
}

// unrun reports whether a job has certainly not run for the firing of a request, for which it shows no grant.
func (q Request) unrun(p *planner) bool {
	if q.Action == Backfill && (q.Firing <= p.had()[q.Job] || p.Ahead.has(q.Firing)) {
		return false
	}
	if r := p.Round(q.Firing); r.Of(q.Job) != nil {
		w := r.Of(q.Job)
		first := w.Request == 0 || q.Action == StartRound && w.Waiting() // other requests may repeat a run
		return first && (w.Result == 0 || w.Result >= Missed) && !p.fenced(r, w)
	}
	return p.Unrun.has(q.Firing) || p.owes(q.Firing) ||
		(q.Action == StartRound || q.Passed && q.Firing > p.Fence) && !p.hasRun(q.Job, q.Firing) // since it was asked
}

// reached reports whether no job before that of a request is in progress, and all approvals among them were given.
func (q Request) reached(p *planner) bool {
	r, before := p.Round(q.Firing), make(map[string]bool)
	for _, j := range slices.Backward(p.chain.Jobs) {
		if before[j.Name] {
			w := cmp.Or(r.Of(j.Name), &Work{Result: q.Ended[j.Name], Settled: true})
			if !w.Settled || j.Approval && w.Result != Succeeded {
				return false
			}
		}
		for _, name := range j.After {
			before[name] = before[name] || before[j.Name] || j.Name == q.Job
		}
	}
	return !p.chain.job(q.Job).step() || !p.owes(q.Firing)
}

// cancelRetries returns one of the retries that it has ended.
func (q Request) cancelRetries(p *planner) (ended *Work, reply Reply) {
	reply = NotWaiting
	for _, w := range p.all() {
		if w.Job == q.Job && w.Waiting() && w.Attempt > 1 {
			w.Result, w.Cause, ended, reply = Cancelled, Unwanted, w, Accepted
		}
	}
	return ended, reply
}

// owes reports whether an instant is a firing in the backlog.
func (p *planner) owes(at Time) bool {
	t := p.chain.Timetable
	return p.Timetable == t.Sum && at > p.Fence && p.Backlog.has(at) && t.Next(at-1) == at
}

// admit returns Accepted if a job may start here now, and 0 if it has to wait.
func (q Request) admit(p *planner, j *Job) Reply {
	l := cmp.Or(p.loads()[j.Name], p.newLoad(j.Name))
	switch run := (Run{p.chain.Key, j.Name, q.Firing, q.ID, 1}); {
	case j.Concurrency == Forbid && l.running():
		return StillRunning
	case j.Concurrency == Replace && len(l.mine) > 0:
		p.out.Cancels = append(p.out.Cancels, l.mine...)
		return 0
	case j.limited() && !p.Slots.cover(run, j.Uses):
		p.out.Wants = append(p.out.Wants, Ticket{Run: run, Holder: p.Me, Uses: j.Uses, Due: q.At})
		return 0
	}
	return Accepted
}

// decide ends an approval.
func (q Request) decide(p *planner, j *Job) (*Work, Reply) {
	r := p.Round(q.Firing)
	w := r.Of(j.Name)
	switch {
	case w != nil && w.Waiting() && !p.fenced(r, w):
		if settled, obstacle := p.chain.upstream(r, w, j); !settled || obstacle != 0 {
			return nil, NotWaiting
		}
	case !q.Again || w != nil && (w.Result == Succeeded || w.Asked > q.Replaces):
		return nil, NotWaiting
	default:
		if w = q.add(p).Of(j.Name); w == nil {
			return nil, StillRunning
		}
	}
	switch w.Last = true; {
	case q.Action == Approve:
		w.Result = Succeeded
	case j.SkipOnReject:
		w.Result, w.Cause = Skipped, Rejected
	default:
		w.Result, w.Cause = Failed, Rejected
	}
	return w, Accepted
}

// add gives the jobs of a request and the steps after them new work in the round of its firing, and returns that
// round. It returns nil if one of them is still running in it.
func (q Request) add(p *planner) *Round {
	asked, old := p.Now, p.Round(q.Firing)
	names, forced := map[string]bool{q.Job: true}, make(map[string]bool)
	for _, j := range p.chain.Jobs {
		if q.Action != StartJob && slices.ContainsFunc(j.After, func(name string) bool { return names[name] }) {
			names[j.Name] = !j.Disabled
		} else if q.Again && !j.Disabled && !j.Approval && slices.Contains(q.With, j.Name) {
			names[j.Name], forced[j.Name] = true, true
		}
		if w := old.Of(j.Name); w != nil && names[j.Name] {
			if w.Held() && (w.Holder == p.Me || p.Presence(w.Holder) == Alive) {
				return nil
			}
			asked = max(asked, w.Asked+1)
		}
	}
	r, had := q.round(p), p.had()
	for _, j := range p.chain.Jobs {
		if !names[j.Name] {
			continue
		}
		next := Work{Job: j.Name, Request: q.ID, Asked: asked, Attempt: 1, Forced: forced[j.Name], Follows: j.follows()}
		next.Once = q.Action == Backfill && !q.Again
		next.Moved = next.Once && q.Firing <= had[j.Name]
		w := r.Of(j.Name)
		switch {
		case w == nil:
			r.Work = append(r.Work, next)
			continue
		case w.Request == q.ID: // q.round has just added it
			w.Settled = true
		case w.Held():
			w.Result, w.Cause = Lost, Unheard
		case w.Waiting():
			w.Result, w.Cause = Cancelled, Resolved
		}
		if w.Last = true; !w.Settled {
			p.conclude(r, w)
		}
		*w = next
	}
	p.chain.reorder(r, q.ID)
	return r
}

// round returns the round of a request, which it opens if necessary.
func (q Request) round(p *planner) *Round {
	if t := p.chain.Timetable; q.Again && p.Timetable == t.Sum && q.Firing <= p.Now {
		p.resume()
		p.advance(t, q.Firing) // the owner may be behind, and the other jobs still owe this firing
	}
	if p.owes(q.Firing) {
		p.begin(q.Firing, true)
	}
	p.Unrun.cut(p.chain.Timetable, q.Firing, q.Firing)
	// An edit may have taken it out of the timetable.
	p.Unrun.cut(instants{}, q.Firing, q.Firing)
	if g := &p.Gap; g.Has(q.Firing) && q.Firing-g.First > g.Last-q.Firing { // the longer part stays
		g.Last = q.Firing - 1
	} else if g.Has(q.Firing) {
		g.First = q.Firing + 1
	}
	if r := p.Round(q.Firing); r != nil {
		return r
	}
	r := Round{Firing: q.Firing}
	for _, j := range p.chain.Jobs {
		w := Work{Job: j.Name, Request: q.ID, Asked: p.Now, Attempt: 1, Follows: j.follows()}
		switch result := q.Ended[j.Name]; {
		case result != 0:
			w.Asked, w.Result, w.Settled, w.Follows = 0, result, true, 0
		case q.Action != StartRound || j.Disabled:
			continue
		case !j.step():
			w.From = p.Now + RequestLimit
		}
		r.Work = append(r.Work, w)
	}
	return p.insert(r)
}
