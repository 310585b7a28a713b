package core

import "slices"

// SetBack is how far the clock must be behind State.Decided to count as set back. It is well above the difference
// between the clocks of two nodes.
const SetBack Time = 10_000

// repeat continues from the present time after the clock was set back, unless that is a small step. See Chain.Repeats.
func (s *State) repeat(t Schedule, now Time) {
	const smallStep = 60_000
	if step := s.Decided - now; step > 0 && (step >= smallStep || step >= s.Next-s.Decided) {
		s.Backlog.cut(t, now, s.Decided)
		s.Since, s.Decided, s.Next, s.Gap, s.Unrun, s.Ahead = min(s.Since, now), now, t.Next(now), Span{}, nil, nil
	}
}

// rewind takes back what was decided while the clocks were ahead. Of that time it keeps only the periods in which
// a firing may have started. It returns when to try again; 0: there is no need.
func (s *State) rewind(t Schedule, now Time) (again Time) {
	if now+SetBack >= s.Decided {
		return 0
	}
	if since := now - s.Rewound; -SetBack < since && since < SetBack { // two nodes whose clocks differ must not keep writing
		return s.Rewound + SetBack
	}
	from := now
	if !s.Dormant && s.Gap.Has(now) { // the firings whose true time has passed meanwhile
		from = s.Gap.First - 1
	}
	doubtful := Spans{{from + 1, s.Decided}}
	for _, free := range slices.Concat(s.Unrun, s.Backlog.cut(t, from+1, s.Decided), Spans{s.Gap, {1, s.Fence}}) { // fenced ones get a record
		doubtful.cut(instants{}, free.First, free.Last)
	}
	s.Ahead.cut(instants{}, 0, from)
	for _, x := range doubtful {
		if x.First > s.Since { // only firings of t have started, and another timetable may use the time around them
			x = Span{t.Next(x.First - 1), t.Prev(x.Last)}
		}
		if x.Has(x.First) {
			s.Ahead.cut(instants{}, x.First, x.Last)
			s.Ahead.add(instants{}, 0, x)
		}
	}
	s.Unrun.cut(instants{}, from+1, s.Decided)
	s.Since, s.Decided, s.Next, s.Gap, s.Dormant, s.Rewound = min(s.Since, from), from, s.next(t, from), Span{}, false, now
	return 0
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
