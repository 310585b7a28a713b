package core

import "slices"

// SetBack is how far the clock must be behind State.Decided to count as set back. It is well above the difference
// between the clocks of two nodes.
const SetBack Time = 10_000

// rewindsKept bounds Rewound.Peaks, and the past periods in State.Ahead.
const rewindsKept = 16

// Rewound is what a state keeps of the times that it has gone back from. The clocks may have been right then.
type Rewound struct {
	At     Time   // when it last went back
	Peaks  []Time // what State.Decided was, highest first
	Since  Time   // the highest State.Since
	Missed Span   // firings that were recorded as missed. The history withdraws that record when one of them runs
}

// notePeak updates Rewound before the state goes back.
func (s *State) notePeak(now Time) {
	r := &s.Rewound
	r.Peaks = slices.DeleteFunc(r.Peaks, func(peak Time) bool { return peak <= s.Decided })
	r.At, r.Since, r.Peaks = now, max(r.Since, s.Since), append(r.Peaks[:min(len(r.Peaks), rewindsKept-1)], s.Decided)
	if !s.Dormant && s.Gap.Last >= now {
		r.Missed = Span{s.Gap.First, max(s.Gap.Last, r.Missed.Last)}
	}
}

// repeat continues from the present time after the clock was set back, unless that is a small step. See Chain.Repeats.
func (s *State) repeat(t Schedule, now Time) {
	const smallStep = 60_000
	if step := s.Decided - now; step > 0 && (step >= smallStep || step >= s.Next-s.Decided) {
		s.notePeak(now)
		if owed := s.Backlog.cut(t, now, s.Decided); len(owed) > 0 { // they have no record yet
			s.Rewound.Peaks[len(s.Rewound.Peaks)-1] = owed[0].First - 1
		}
		s.Since, s.Decided, s.Next, s.Gap, s.Unrun, s.Ahead = min(s.Since, now), now, t.Next(now), Span{}, nil, nil
	}
}

// rewind takes back what was decided while the clocks were ahead. Of that time it keeps only the periods in which
// a firing may have started. It returns when to try again; 0: there is no need.
func (s *State) rewind(t Schedule, now Time) (again Time) {
	if now+SetBack >= s.Decided {
		return 0
	}
	r := &s.Rewound
	if since := now - r.At; -SetBack < since && since < SetBack { // two nodes whose clocks differ must not keep writing
		return r.At + SetBack
	}
	s.notePeak(now)
	from := now
	if !s.Dormant && s.Gap.Has(now) { // the firings whose true time has passed meanwhile
		from = s.Gap.First - 1
	}
	doubtful := Spans{{from + 1, s.Decided}}
	for _, free := range slices.Concat(s.Unrun, Spans{s.Gap, {1, s.Fence}}) { // fenced ones get a record
		doubtful.cut(instants{}, free.First, free.Last)
	}
	if len(s.Ahead) > rewindsKept {
		s.Ahead.cut(instants{}, 0, from)
		s.Unrun = nil // under another timetable, it may reach over those
	}
	for _, x := range doubtful {
		if x.First > r.Since { // only firings of t have started, and another timetable may use the time around them
			x = Span{t.Next(x.First - 1), t.Prev(x.Last)}
		}
		if x.Has(x.First) {
			s.Ahead.cut(instants{}, x.First, x.Last)
			s.Ahead.add(instants{}, 0, x)
		}
	}
	s.Unrun.cut(instants{}, from+1, s.Decided)
	s.Since, s.Decided, s.Next, s.Gap, s.Dormant = min(s.Since, from), from, s.next(t, from), Span{}, false
	return 0
}

// resume is for a clock that passes a peak. It takes out the firings up to that which are overdue, because they keep
// what was first decided. After a boot in 1970, a job would otherwise catch up on the time before it existed.
func (p *planner) resume(t Schedule, due *Spans, upTo Time) {
	r, lead := &p.Rewound, p.chain.lead()
	i := slices.IndexFunc(r.Peaks, func(peak Time) bool { return peak <= upTo })
	if i < 0 {
		return
	}
	kept := due.cut(t, 0, min(r.Peaks[i], p.Now-lead.Deadline-1))
	if r.Since <= upTo && len(kept) > 0 {
		p.Since = max(p.Since, r.Since)
	}
	r.Peaks = r.Peaks[:i]
	kept.cut(t, 0, p.Fence)
	for _, s := range kept.cut(t, r.Missed.First, r.Missed.Last) {
		p.record(s, s.count(t), Missed, Late)
		p.neverStarted(t, s, Missed)
	}
	for _, s := range kept {
		if !p.chain.Repeats { // or they may have run
			p.neverStarted(t, s, Skipped)
		}
	}
}

// next returns the first firing after an instant that has not been decided ahead of its time; 0: none.
func (s *State) next(t Schedule, after Time) Time {
	at := t.Next(after)
	for _, x := range s.Ahead {
		if x.Has(at) {
			at = t.Next(x.Last)
		}
	}
	return at
}

// Furthest returns the instant after which no firing has been decided, not even ahead of its time.
func (s *State) Furthest() Time { return max(s.Decided, s.Ahead.last()) }
