package core

import "slices"

// open turns one firing of the backlog into a round if it is its turn, and reports whether it did. Firings
// that have to queue stay in the backlog, where any number of them takes the same room.
func (p *planner) open() bool {
	firsts := p.chain.firsts()
	if len(p.Backlog) == 0 || !slices.ContainsFunc(firsts, func(j *Job) bool { return p.role(j) == Here }) {
		return false
	}
	waiting, owing := false, false
	for _, w := range p.all() {
		if j := p.chain.job(w.Job); j != nil && !j.step() && w.Request == 0 {
			waiting = waiting || w.Waiting() && w.Attempt == 1
			owing = owing || w.Owed && (w.Waiting() || w.Held() && p.Presence(w.Holder) == Alive)
		}
	}
	lead := p.chain.lead()
	at, owed := p.Backlog[0].First, false
	// Of several firings that are all to run, one would skip or replace the other. So they take turns.
	inTurn := owing || lead.OnMissed == RunAll && at != p.Backlog[len(p.Backlog)-1].Last
	switch fresh := p.oldestFrom(p.Now - lead.Deadline); {
	case !lead.catchesUp():
		if waiting && lead.limited() && lead.Concurrency == Allow {
			return false
		}
	case fresh != 0 && !lead.limited() && !(p.chain.Sole && fresh <= p.Started) && (lead.Concurrency == Allow || fresh == at && !inTurn):
		at = fresh
	case waiting || owing:
		return false
	default:
		owed = true
	}
	p.begin(at, owed)
	return true
}

// begin moves a firing from the backlog into a round, unless a request has begun that round.
func (p *planner) begin(at Time, owed bool) {
	if p.Backlog.cut(p.chain.Timetable, at, at); p.Round(at) != nil {
		return
	}
	r, had := Round{Firing: at}, p.had()
	for _, j := range p.chain.Jobs {
		w := Work{Job: j.Name, Attempt: 1, Until: j.until(at), Owed: owed && j.catchesUp() && !j.step(), Moved: at <= had[j.Name], Follows: j.follows()}
		if w.Owed && at <= p.Started && j.CatchUpDelay > 0 {
			w.From = p.Started + j.CatchUpDelay
		}
		if !j.Disabled {
			r.Work = append(r.Work, w)
		}
	}
	p.insert(r)
}

// oldestFrom returns the first firing of the backlog that is not before an instant; 0: none.
func (p *planner) oldestFrom(from Time) Time {
	rest := slices.Clone(p.Backlog)
	if rest.cut(p.chain.Timetable, 0, from-1); len(rest) == 0 {
		return 0
	}
	return rest[0].First
}

// insert adds a round after those with the same or an earlier firing, and returns it.
func (p *planner) insert(r Round) *Round {
	i := len(p.Rounds)
	for i > 0 && p.Rounds[i-1].Firing > r.Firing {
		i--
	}
	p.Rounds = slices.Insert(p.Rounds, i, r)
	return &p.Rounds[i]
}
