package core

import "slices"

// open turns one firing of the backlog into a round if it is its turn, and reports whether it did. Firings
// that have to queue stay in the backlog, where any number of them takes the same room. If the first jobs are
// apart, one must not hold up the new firings of the others, so those get rounds while the state has room.
func (p *planner) open() bool {
	c := p.chain
	if len(p.Backlog) == 0 || !slices.ContainsFunc(c.firsts(), func(j *Job) bool { return p.role(j) == Here }) {
		return false
	}
	lead, at, owed := c.lead(), p.Backlog[0].First, false
	waiting, owing := false, false
	for r, w := range p.all() {
		if j := c.job(w.Job); j != nil && !j.step() && w.Request == 0 && !p.early(r) {
			waiting = waiting || w.Waiting() && w.Attempt == 1
			owing = owing || p.catchingUp(w)
		}
	}
	switch fresh := p.Backlog.oldestFrom(c.Timetable, p.Now-lead.Deadline); {
	case p.apart && !waiting && !owing:
	case p.apart:
		if at = fresh; fresh == 0 || len(p.Rounds)*len(c.Jobs) >= MaxWork/2 {
			return false
		}
	case !lead.catchesUp():
		if waiting && lead.limited() && lead.Concurrency == Allow {
			return false
		}
	case fresh != 0 && !p.takesTurn(c, lead, fresh, owing || fresh != at, at != p.Backlog.last()):
		at = fresh
	case waiting || owing:
		return false
	default:
		owed = true
	}
	p.begin(at, owed)
	return true
}

// early reports whether a round was opened ahead of the backlog, for the first jobs that do not wait for that.
func (s *State) early(r *Round) bool { return len(s.Backlog) > 0 && s.Backlog[0].First < r.Firing }

// afterBacklog reports whether the backlog has a firing before a round that a job may still run.
func (p *planner) afterBacklog(r *Round, j *Job) bool {
	if early := j.keepsOld() && p.early(r); !early || j.MissedWithin == 0 {
		return early
	}
	at := p.Backlog.oldestFrom(p.chain.Timetable, p.Now-j.until(0))
	p.wakeAfter(j.until(at))
	return at != 0 && at < r.Firing
}

// catchingUp reports whether newer firings have to queue behind some work.
func (in *Input) catchingUp(w *Work) bool {
	return w.Owed && (w.Waiting() || w.Held() && in.Presence(w.Holder) == Alive)
}

// takesTurn reports whether a firing is to be caught up, given whether older ones are, and whether newer ones wait. Of
// several that are all to run, one would otherwise skip or replace the other.
func (in *Input) takesTurn(c *Chain, j *Job, at Time, older, newer bool) bool {
	return j.limited() || at < in.Now-j.Deadline || c.Sole && at <= in.Started || j.Concurrency != Allow && (older || newer && j.OnMissed == RunAll)
}

// owe sets Work.Owed.
func (in *Input) owe(w *Work, j *Job, at Time) {
	if w.Owed = true; at <= in.Started && j.CatchUpDelay > 0 {
		w.From = in.Started + j.CatchUpDelay
	}
}

// begin moves a firing from the backlog into a round, unless a request has begun that round.
func (p *planner) begin(at Time, owed bool) {
	if p.Backlog.cut(p.chain.Timetable, at, at); p.Round(at) != nil {
		return
	}
	r, had := Round{Firing: at}, p.had()
	for _, j := range p.chain.Jobs {
		w := Work{Job: j.Name, Attempt: 1, Until: j.until(at), Moved: at <= had[j.Name], Follows: j.follows()}
		if at <= p.Left.Of(j.Name) {
			w = Work{Job: j.Name, Attempt: 1, Result: Skipped, Cause: Changed, Settled: true} // see displaced
		} else if owed && j.catchesUp() {
			p.owe(&w, j, at)
		}
		if !j.Disabled {
			r.Work = append(r.Work, w)
		}
	}
	p.insert(r)
}

// insert adds a round after those with the same or an earlier firing, and returns it.
func (s *State) insert(r Round) *Round {
	i := len(s.Rounds)
	for i > 0 && s.Rounds[i-1].Firing > r.Firing {
		i--
	}
	s.Rounds = slices.Insert(s.Rounds, i, r)
	return &s.Rounds[i]
}
