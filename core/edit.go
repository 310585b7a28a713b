package core

import "slices"

// Portable is a Schedule whose backlog can pass to a node that has never had it, as in a rolling update.
type Portable interface {
	Schedule
	Plain() Schedule            // the same without its excepted dates
	Text() string               // of Plain, with its zone; "" if that is too long to store
	Parse(text string) Schedule // the inverse, for the Text of any schedule; nil if this node can't compute that
}

// describeBacklog makes the backlog independent of the nodes that know its timetable: no span reaches over an excepted
// date, and Source has the schedule.
func (s *State) describeBacklog(t Timetable) {
	own, portable := t.Schedule.(Portable)
	if !portable || !slices.ContainsFunc(s.Backlog, func(x Span) bool { return x.First < x.Last }) {
		s.Source = ""
		return
	}
	var parts Spans
	for _, x := range s.Backlog {
		parts = append(parts, x.split(own, own.Plain())...)
	}
	if s.Backlog = parts; s.Source == "" {
		s.Source = own.Text()
	}
}

// pending returns the firings up to an instant that have neither a round nor an outcome, without their timetable.
func (s *State) pending(upTo Time) Spans {
	if s.Next == 0 || s.Next > upTo {
		return s.Backlog
	}
	return slices.Concat(s.Backlog, s.undecided(instants{}, upTo))
}

// changeTimetable finishes the old timetable up to the change. Nothing is recorded about the time before a
// chain was first loaded.
func (p *planner) changeTimetable() {
	c := p.chain
	since := min(max(c.Since, p.Outvoted(c.Key)), p.Now)
	own, portable := c.Timetable.Schedule.(Portable)
	names := make([]string, len(c.Jobs))
	for i, j := range c.Jobs {
		names[i] = j.Name
	}
	keepBacklog := func(old Schedule) {
		if old != nil {
			p.trim(old)
			p.Backlog = p.Backlog.singly(old)
		}
	}
	if c.Earlier > max(p.Decided, p.Outvoted(c.Key)) && p.Timetable != Never.Sum { // from Next on, the records of the old timetable apply
		p.recordUnplanned(c.Earlier, sooner(p.Next, since+1)-1, Missed, Down)
	}
	switch {
	case p.Timetable == 0:
		handled := p.Handled(c.Key, 0, names...) // they may have had another state
		if len(handled) == 0 {
			p.Unrun = Spans{{1, since}}
		} else if since <= p.Fence { // another owner's state was lost, with its backlog
			since = min(since, c.Since)
		}
		for _, s := range handled {
			if c.Sole && !c.Repeats && s.First > p.Now+SetBack { // it ran early, and trim removes handled firings only in a cluster
				p.Ahead.include(s)
			}
			if s.First < s.Last || c.Timetable.Prev(s.Last) == s.Last { // a manual round says nothing about earlier firings
				since = max(since, min(s.Last, p.Now))
			}
		}
		p.recordExpired(since)
		since = max(since, p.Now-Retention)
	case p.Timetable == Never.Sum && !c.Sole && c.Key == Name(c.Key):
		loaded := max(p.Decided, min(sooner(c.Earlier, c.Since), since))
		p.recordUnplanned(p.Decided, loaded, Skipped, Changed)
		p.recordUnplanned(loaded, since, Missed, Lacked)
	case p.Timetable == c.Before.Sum:
		p.advance(c.Before, since)
		keepBacklog(c.Before)
	case portable && uint32(p.Timetable) == uint32(c.Timetable.Sum): //nolint:gosec // only the excepted dates differ
		plain := own.Plain()
		if keepBacklog(plain); p.Next == 0 || p.Next > since {
			break
		}
		for _, s := range (Span{p.Next, max(p.Next, plain.Prev(since))}).excepted(own, plain) { // they may have been due
			p.record(s, s.count(plain), Missed, Changed)
		}
		p.Next = own.Next(p.Next - 1)
		p.advance(own, since)
	default:
		if portable && p.Source != "" {
			keepBacklog(own.Parse(p.Source))
		}
		pending, owed := p.pending(since), len(p.Backlog)
		p.Backlog = nil
		for i, s := range pending {
			if i < owed && s.First == s.Last {
				p.Backlog = append(p.Backlog, s)
			} else {
				p.record(s, 0, Missed, Changed)
				p.widenGap(s, false)
			}
		}
	}
	if p.Timetable != 0 && (p.Next == 0 || p.Next > since) { // the clocks may be ahead
		p.widenGap(Span{max(p.Decided, p.Fence) + 1, since}, true)
		p.Dormant = p.Dormant || p.Timetable == Never.Sum
	}
	if p.Timetable == Never.Sum { // its jobs may have had firings of the gap in another state
		for _, s := range p.Handled(c.Key, p.Gap.First, names...) {
			if s.First <= p.Gap.Last {
				p.Gap.First = max(p.Gap.First, min(s.Last, p.Gap.Last)+1)
			}
		}
	}
	for i := range p.Rewound.Peaks {
		p.Rewound.Peaks[i].Next = 0
	}
	p.Decided = max(p.Decided, since)
	p.Timetable, p.Source, p.Since, p.Next = c.Timetable.Sum, "", p.Decided, p.next(c.Timetable, p.Decided)
}

// recordExpired records the firings after an instant that are older than Retention. They do not start, because a state
// that had them may have been removed since.
func (p *planner) recordExpired(after Time) {
	t, upTo := p.chain.Timetable, p.Now-Retention
	if after >= upTo {
		return
	}
	if s := (Span{t.Next(after), t.Prev(upTo)}); s.Has(s.First) && !p.Jumped.Has(s.Last) {
		p.record(s, s.count(t), Unknown, Fenced)
	}
}

// recordUnplanned records the firings between two instants at which a node had the timetable, and the state did not.
// They do not start, because a job may have had them under another name.
func (p *planner) recordUnplanned(after, upTo Time, result Result, cause Cause) {
	t := p.chain.Timetable
	for _, job := range p.firsts() {
		due := Spans{{t.Next(after), t.Prev(upTo)}}
		if !due.has(due[0].First) {
			return
		}
		for _, s := range p.Handled(p.chain.Key, after+1, job) {
			if s.First == s.Last { // another state has decided all up to that run
				s.First = 0
			}
			due.cut(t, s.First, s.Last)
		}
		for _, a := range p.Assigned {
			if job == Name(p.chain.Key) && a.Chain != p.chain.Key {
				due.cut(t, a.First, a.Last)
			}
		}
		for _, pause := range p.Pauses(job) {
			for _, s := range due.cut(t, pause.First, pause.Last) {
				p.recordFor(job, s, s.count(t), Skipped, Paused)
			}
		}
		for _, s := range due {
			p.recordFor(job, s, s.count(t), result, cause)
		}
	}
}
