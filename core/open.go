package core

import "slices"

// open turns one firing of the backlog into a round if it is its turn, and reports whether it did. Firings
// that have to queue stay in the backlog, where any number of them takes the same room.
func (p *planner) open() bool {
	firsts := p.chain.firsts()
	if len(p.Backlog) == 0 || !slices.ContainsFunc(firsts, func(j *Job) bool { return p.Role(j.Name) == Here }) {
		return false
	}
	waiting, owing := false, false
	for _, w := range p.all() {
		if j := p.chain.job(w.Job); j != nil && !j.step() && !w.Manual {
			waiting = waiting || w.waiting() && w.Attempt == 1
			owing = owing || w.Owed && (w.waiting() || w.held() && p.Presence(w.Holder) == Alive)
		}
	}
	t, lead := p.chain.Timetable, p.chain.lead()
	at, owed := p.Backlog[0].First, false
	switch fresh := p.oldestFrom(p.Now - lead.Deadline); {
	case !lead.catchesUp():
		if waiting && lead.limited() && lead.Concurrency == Allow {
			return false
		}
	case fresh != 0 && !lead.limited() && (lead.Concurrency == Allow || fresh == at && !owing):
		at = fresh
	case waiting || owing:
		return false
	default:
		owed = true
	}
	p.Backlog.cut(t, at, at)
	r := Round{Firing: at}
	for _, j := range p.chain.Jobs {
		r.Work = append(r.Work, Work{Job: j.Name, Attempt: 1, Until: j.until(at), Owed: owed && j.catchesUp() && !j.step()})
	}
	p.insert(r)
	return true
}

// oldestFrom returns the first firing of the backlog that is not before an instant; 0: none.
func (p *planner) oldestFrom(from Time) Time {
	rest := slices.Clone(p.Backlog)
	if rest.cut(p.chain.Timetable, 0, from-1); len(rest) == 0 {
		return 0
	}
	return rest[0].First
}

// insert adds a round after those with the same or an earlier firing.
func (p *planner) insert(r Round) {
	i := len(p.Rounds)
	for i > 0 && p.Rounds[i-1].Firing > r.Firing {
		i--
	}
	p.Rounds = slices.Insert(p.Rounds, i, r)
}
