package core

import (
	"cmp"
	"slices"
)

// SetBack is how far the clock must be behind the end of State.Gap for the gap to be planned again. It is
// well above the difference between the clocks of two nodes.
const SetBack Time = 10_000

// unrunKept bounds State.Unrun.
const unrunKept = 16

// due moves the firings since the last plan into the backlog, and gives those an outcome that will never start.
func (p *planner) due() {
	t := p.chain.Timetable
	if p.Timetable != t.Sum {
		p.changeTimetable()
	}
	p.advance(t, p.Now)
	p.wakeAt(p.Next)
	if p.Now+SetBack < p.Gap.Last {
		p.replay()
	}
	p.trim(t)
}

// advance adds the firings up to an instant to the backlog. Decided never moves back.
func (p *planner) advance(t Schedule, upTo Time) {
	if p.Next == 0 || p.Next > upTo {
		return
	}
	p.Decided = max(p.Next, t.Prev(upTo))
	p.Backlog.add(t, p.Since, Span{p.Next, p.Decided})
	p.Next = t.Next(p.Decided)
}

// changeTimetable finishes the old timetable up to the change. Nothing is recorded about the time before a
// chain was first loaded.
func (p *planner) changeTimetable() {
	c := p.chain
	since := min(c.Since, p.Now)
	switch {
	case p.Timetable == 0:
		p.Unrun = Spans{{1, since}}
	case p.Timetable == c.Before.Sum:
		p.advance(c.Before, since)
		p.trim(c.Before)
		var single Spans // mean the same under the new timetable
		for len(p.Backlog) > 0 {
			single = append(single, p.Backlog.cut(c.Before, 0, p.Backlog[0].First)...)
		}
		p.Backlog = single
	default:
		if p.Next != 0 && p.Next <= since {
			p.Backlog = append(p.Backlog, Span{p.Next, since})
		}
		for _, s := range p.Backlog {
			p.record(s, 0, Missed, Changed)
		}
		p.Backlog = nil
	}
	p.Decided = max(p.Decided, since)
	p.Timetable, p.Since, p.Next = c.Timetable.Sum, p.Decided, c.Timetable.Next(p.Decided)
}

// replay returns the firings of the gap to the backlog as they become due again. Those after the gap stay
// decided, because they may have run while the clocks were ahead.
func (p *planner) replay() {
	t := p.chain.Timetable
	if first := t.Next(p.Gap.First - 1); first != 0 && first <= p.Now {
		s := Span{first, t.Prev(p.Now)}
		p.Unrun.cut(t, p.Gap.First, s.Last)
		p.record(s, s.count(t), Withdrawn, 0)
		p.Backlog.add(t, p.Since, s)
		p.Gap.First = s.Last + 1
	}
	p.wakeAt(t.Next(p.Now))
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
				p.neverStarted(t, s)
			}
		}
	}
	drop(0, p.Fence, Unknown, Fenced)
	if len(p.chain.firsts()) == 1 { // or the others may have to run
		for _, s := range p.Pauses(lead.Name) {
			drop(s.First, s.Last, Skipped, Paused)
		}
	}
	overdue := p.Now - lead.Deadline - 1
	drop(p.Jumped.First, min(p.Jumped.Last, overdue), Missed, ClockJump)
	if !lead.catchesUp() {
		drop(0, min(p.Started, overdue), Missed, Down)
	}
	if window := lead.until(0); window != 0 {
		drop(0, p.Now-window-1, Missed, p.lateCause(lead))
	}
	if len(p.Backlog) == 0 {
		return
	}
	switch older := p.Backlog[len(p.Backlog)-1].Last - 1; {
	case lead.OnMissed == RunOnce && !lead.limited():
		drop(0, min(older, overdue), Missed, Superseded)
	case lead.OnMissed == RunOnce, p.chain.NewestOnly && !lead.catchesUp() && !lead.limited():
		drop(0, older, Missed, Superseded)
	}
	drop(0, p.Backlog.newest(t, p.chain.MaxWaiting)-1, Missed, Overflow)
}

func (p *planner) lateCause(j *Job) Cause {
	if p.Role(j.Name) == Nowhere {
		return NoNode
	}
	return Late
}

// record gives each first job one outcome for firings that have no round.
func (p *planner) record(s Span, count int64, result Result, cause Cause) {
	if s.First <= p.Fence && result != Withdrawn {
		result, cause = Unknown, Fenced
	}
	for _, j := range p.chain.firsts() {
		p.Outbox = append(p.Outbox, Outcome{
			Run: Run{Chain: p.chain.Key, Job: j.Name, Firing: s.Last, Attempt: 1}, First: s.First, Count: count,
			Result: result, Cause: cause, Final: true,
		})
	}
}

// neverStarted notes firings that were passed over without a grant.
func (p *planner) neverStarted(t Schedule, s Span) {
	if s.reach() > p.Gap.reach() {
		p.Gap = s
	}
	if p.Unrun.add(t, p.Since, s); len(p.Unrun) > unrunKept {
		// The first one reaches back to before the chain was loaded, and so outranks all others.
		least := slices.MinFunc(p.Unrun, func(a, b Span) int { return cmp.Compare(a.reach(), b.reach()) })
		p.Unrun = slices.DeleteFunc(p.Unrun, func(s Span) bool { return s == least })
	}
}
