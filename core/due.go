package core

import (
	"cmp"
	"slices"
)

// Retention is how long the state of a removed chain is kept, in case a node still has the chain.
const Retention Time = 7 * 24 * 3_600_000

// unrunKept bounds State.Unrun.
const unrunKept = 16

// due moves the firings since the last plan into the backlog, and gives those an outcome that will never start.
func (p *planner) due() {
	t := p.chain.Timetable
	if p.Timetable == 0 && t.Sum == Never.Sum {
		return // there is nothing to remember
	}
	p.resume()
	if p.regroup(); p.Timetable != t.Sum {
		p.changeTimetable()
	}
	if p.chain.Repeats {
		p.repeat(t, p.Now)
	} else if t.Sum != Never.Sum {
		p.wakeAt(p.rewind(t, p.Now))
	}
	if r := &p.Rewound; len(r.Peaks) > 0 {
		p.wakeAt(r.At + trustAfter)
	}
	if p.advance(t, p.Now); t.Sum != Never.Sum {
		p.assignOwn(p.Decided) // also the firings that are skipped here
	}
	p.wakeAt(p.Next)
	p.trim(t)
}

// advance adds the firings up to an instant to the backlog.
func (s *State) advance(t Schedule, upTo Time) {
	for _, x := range s.take(t, upTo) {
		s.Backlog.add(t, s.Since, x)
	}
}

// take moves Decided over the firings up to an instant, and returns them.
func (s *State) take(t Schedule, upTo Time) Spans {
	if s.Next == 0 || s.Next > upTo {
		return nil
	}
	s.Decided = max(s.Next, t.Prev(upTo))
	due := s.undecided(t, s.Decided)
	s.Next = s.next(t, s.Decided)
	return due
}

// remove drops the state of a removed chain once nothing is left to do and no node can need it.
func (p *planner) remove() {
	p.releaseUnrun()
	p.Unrun = nil // its jobs may get those firings in another state
	if p.Guest || len(p.Rounds)+len(p.Outbox) > 0 || p.Timetable == 0 && p.Fence == 0 && len(p.Assigned) == 0 {
		return
	}
	until := max(p.Since, p.Fence, p.Ahead.last()) + Retention
	for _, a := range p.Assigned {
		until = max(until, a.Last+Retention)
	}
	if p.Now <= until {
		p.wakeAfter(until)
	} else {
		p.State = State{}
	}
}

// trim drops the firings from the backlog that will never start, with one outcome for each span of them.
func (p *planner) trim(t Schedule) {
	if len(p.Backlog) == 0 {
		return
	}
	lead := p.chain.lead()
	drop := func(from, to Time, result Result, cause Cause) {
		for _, s := range p.Backlog.cut(t, from, to) {
			p.record(s, s.count(t), result, cause)
			if result != Unknown {
				p.neverStarted(t, s, result)
			}
		}
	}
	if !p.chain.Sole {
		for _, s := range p.Handled(p.chain.Key, p.Backlog[0].First, p.firsts()...) {
			if s.First < s.Last || len(p.Firsts) < 2 { // or the others have to run; see moved
				p.Backlog.cut(t, s.First, s.Last)
			}
		}
	}
	drop(0, p.Fence, Unknown, Fenced)
	if !slices.ContainsFunc(p.chain.firsts(), func(j *Job) bool { return !j.Disabled }) {
		drop(0, p.Now, Missed, Changed)
	}
	if len(p.chain.firsts()) == 1 { // or the others may have to run
		for _, s := range p.Pauses(lead.Name) {
			drop(s.First, s.Last, Skipped, Paused)
		}
	}
	overdue := p.Now - lead.Deadline - 1
	drop(max(p.Jumped.First, p.Rewound.Owed+1), min(p.Jumped.Last, overdue), Missed, ClockJump)
	newestOnly := p.chain.Sole && !lead.queues()
	switch {
	case newestOnly:
		drop(0, p.Started, Missed, Down)
	case !lead.queues():
		drop(0, min(p.Started, overdue), Missed, Down)
	}
	if len(p.Backlog) == 0 {
		return
	}
	newest := p.Backlog.last()
	if newestOnly && newest > overdue {
		drop(min(p.Resumed, p.Now)+1, newest-1, Missed, Superseded) // all firings of a handover start late
	}
	if window := lead.until(0); window != 0 {
		drop(0, p.Now-window-1, Missed, p.lateCause(lead))
	}
	switch {
	case lead.OnMissed != RunOnce:
	case lead.limited():
		drop(0, newest-1, Missed, Superseded)
	default:
		drop(0, min(newest-1, overdue), Missed, Superseded)
	}
	room := p.chain.MaxWaiting
	for _, j := range p.chain.starters() {
		if p.apart { // early rounds count too, or they would push out the backlog one firing at a time
			room = min(room, max(1, p.chain.MaxWaiting-p.chain.reached(p.Rounds, j)))
		}
	}
	drop(0, p.Backlog.newest(t, room)-1, Missed, Overflow)
}

func (p *planner) lateCause(j *Job) Cause {
	if p.role(j) == Nowhere {
		return NoNode
	}
	return Late
}

// record gives each first job one outcome for firings that have no round.
func (p *planner) record(s Span, count int64, result Result, cause Cause) {
	for _, job := range p.firsts() {
		p.recordFor(job, s, count, result, cause)
	}
}

func (p *planner) recordFor(job string, s Span, count int64, result Result, cause Cause) {
	if s.First <= p.Fence {
		result, cause = Unknown, Fenced
	}
	p.Outbox = append(p.Outbox, Outcome{
		Run: Run{Chain: p.chain.Key, Job: job, Firing: s.Last, Attempt: 1}, First: s.First, Count: count,
		Result: result, Cause: cause, Final: true,
	})
}

// neverStarted notes firings that were passed over without a grant.
func (s *State) neverStarted(t Schedule, firings Span, result Result) {
	s.widenGap(firings, result != Missed)
	if s.Unrun.add(t, s.Since, firings); len(s.Unrun) > unrunKept {
		// The first one reaches back to before the chain was loaded, and so outranks all others.
		least := slices.MinFunc(s.Unrun, func(a, b Span) int { return cmp.Compare(a.reach(), b.reach()) })
		s.Unrun = slices.DeleteFunc(s.Unrun, func(x Span) bool { return x == least })
	}
}

// widenGap makes a period in which no firing has started the gap, if it is more worth keeping.
func (s *State) widenGap(to Span, dormant bool) {
	if to.First > s.Fence && to.First <= to.Last && to.reach() > s.Gap.reach() {
		s.Gap, s.Dormant = to, dormant
	}
}
