package core

import "slices"

// settle turns ended work into outcomes and retries, and removes the rounds that are over.
func (p *planner) settle() {
	for r, w := range p.all() {
		if w.Held() && w.Holder != p.Me && p.Presence(w.Holder) == Gone {
			if w.Result, w.From = p.Reported(p.run(r, w), w.Asked), p.Now; w.Result == 0 {
				w.Result, w.Cause = Lost, Unheard
			}
		}
		// In a chain, only runs of the same round count.
		if !w.Settled && w.Holder != 0 && len(p.chain.Jobs) == 1 && (w.Manual && w.Result == Succeeded || w.Result == Cancelled) {
			p.endRetries(r, w, Resolved)
		}
	}
	for r, w := range p.all() {
		if w.Result != 0 && !w.Settled {
			p.conclude(r, w)
		}
	}
	p.Rounds = slices.DeleteFunc(p.Rounds, func(r Round) bool {
		if p.void(&r) {
			p.neverStarted(p.chain.Timetable, Span{r.Firing, r.Firing}, r.Work[0].Result)
			return true
		}
		repeats := func(q Request) bool { return q.Action == Backfill && q.Firing == r.Firing && q.Ended != nil } // its Ended may be outdated
		return !slices.ContainsFunc(r.Work, func(w Work) bool { return !w.Settled }) && !slices.ContainsFunc(p.Requests, repeats)
	})
}

// conclude records the end of an attempt, and plans the next one.
func (p *planner) conclude(r *Round, w *Work) {
	j, run := p.chain.jobOf(r, w), p.run(r, w)
	if w.Holder == 0 && p.fenced(r, w) { // a lost state may have started it, or ended it in another way
		w.Result, w.Cause = Unknown, Fenced
	}
	p.halt(p.chain, &p.Input, r, w)
	retry := j.retries(w, w.Result, len(r.Work) > 1)
	var ended Time
	if w.Attempt > 1 && w.Holder != 0 {
		ended = w.From
	}
	p.Outbox = append(p.Outbox, Outcome{Run: run, First: r.Firing, Count: 1, Asked: w.Asked, Ended: ended,
		Result: w.Result, Cause: w.Cause, Holder: w.Holder, Final: !retry})
	if w.Settled = true; retry {
		delay := j.Retry.delay(run)
		next := Work{Job: w.Job, Request: w.Request, Asked: w.Asked, Attempt: w.Attempt + 1, From: w.From + delay, Owed: w.Owed}
		if j.step() { // no newer firing can have ended it in a lost state, so it may outlast a fence
			next.Delays = w.Delays + delay
			next.From = max(next.From, r.earliest(&next))
		}
		*w = next
	} else {
		w.Holder, w.Token, w.From, w.Until, w.Delays, w.Follows = min(w.Holder, 1), 0, 0, 0, 0, 0 // these take most of its room
	}
}

// halt updates Halts after the end of some work. The state can't tell a replaced run from a cancelled one.
func (s *State) halt(c *Chain, in *Input, r *Round, w *Work) {
	j, at := c.job(w.Job), w.From
	if j == nil || w.Holder == 0 || w.Result > Lost || w.Result == Cancelled && j.Concurrency == Replace || !j.OnlyIfLastSucceeded && len(s.Halts) == 0 {
		return
	}
	if w.Result == Lost || w.Holder != in.Me && in.Presence(w.Holder) == Gone {
		at = r.earliest(w)
	}
	if newer := s.Halts.Of(w.Job); newer > at+SetBack && newer <= in.Now { // its node has reported it late
		return
	}
	if s.Halts.set(c, w.Job, 0); w.Result != Succeeded && j.OnlyIfLastSucceeded {
		s.Halts.set(c, w.Job, at)
	}
}

// void reports whether a round never began: all of its first jobs were missed or skipped. Its steps then
// have no outcome, as if the firing had been dropped from the backlog.
func (p *planner) void(r *Round) bool {
	passed := false
	for _, w := range r.Work {
		j := p.chain.jobOf(r, &w)
		switch unstarted := w.Holder == 0 && w.Attempt == 1 && w.Request == 0; {
		case unstarted && w.Settled && (w.Result == Missed || w.Result == Skipped):
			passed = passed || j == nil || !j.step()
		case !unstarted || w.Result != 0 || j == nil || !j.step():
			return false
		}
	}
	return passed
}
