package core

import (
	"cmp"
	"slices"
)

// Span is the time from First to Last, both included. The zero value is empty.
type Span struct{ First, Last Time }

// Has reports whether an instant is in the span. No span contains the time 0.
func (s Span) Has(at Time) bool { return s.First <= at && at <= s.Last && at != 0 }

func (s Span) isEmpty() bool { return !s.Has(s.First) }

// isPeriod reports whether the span has more than one instant.
func (s Span) isPeriod() bool { return s.First < s.Last }

// firingsBetween returns the span from the first to the last firing in the interval (after, upTo].
func firingsBetween(t Schedule, after, upTo Time) Span { return Span{t.Next(after), t.Prev(upTo)} }

// count returns the number of firings in the span. Both ends of the span must be firings.
func (s Span) count(t Schedule) int64 { return 1 + t.Count(s.First, s.Last) }

// Spans is a sorted list of spans that do not overlap.
//
// Spans can also represent a set of firings. Each span then contains the firings at its two endpoints, and all
// firings that the timetable has between them. A span whose First equals its Last contains a single firing, so its
// meaning does not depend on the timetable.
type Spans []Span

// Has reports whether an instant is in one of the spans.
func (l Spans) Has(at Time) bool {
	return slices.ContainsFunc(l, func(s Span) bool { return s.Has(at) })
}

// first returns the oldest instant, or 0.
func (l Spans) first() Time {
	if len(l) == 0 {
		return 0
	}
	return l[0].First
}

// last returns the newest instant, or 0.
func (l Spans) last() Time {
	if len(l) == 0 {
		return 0
	}
	return l[len(l)-1].Last
}

// dropDisordered removes spans that are empty or out of order. Such spans occur only in a forged state, and
// would make loops over the firings run forever.
func (l *Spans) dropDisordered() {
	kept := (*l)[:0]
	for _, s := range *l {
		if kept.last() < s.First && s.First <= s.Last {
			kept = append(kept, s)
		}
	}
	*l = kept
}

// add inserts firings that are not in the set. It merges adjacent spans only if they are later than since, the
// time at which t took effect.
func (l *Spans) add(t Schedule, since Time, s Span) {
	i, _ := slices.BinarySearchFunc(*l, s.First, func(s Span, at Time) int { return cmp.Compare(s.First, at) })
	if i > 0 && (*l)[i-1].Last > since && t.Next((*l)[i-1].Last) == s.First {
		(*l)[i-1].Last = s.Last
		return
	}
	*l = slices.Insert(*l, i, s)
}

// include adds a period, which may overlap the existing spans.
func (l *Spans) include(s Span) {
	l.cut(instants{}, s.First, s.Last)
	l.add(instants{}, 0, s)
}

// cut removes the firings in the interval [from, to] and returns them. It does not modify the original backing
// array.
func (l *Spans) cut(t Schedule, from, to Time) (removed Spans) {
	if to < l.first() || from > l.last() {
		return nil
	}
	var kept Spans
	for _, s := range *l {
		part := s
		if s.First < from && from <= s.Last {
			part.First = min(cmp.Or(t.Next(from-1), s.Last), s.Last)
		}
		if s.Last < from || part.First > to {
			kept = append(kept, s)
			continue
		}
		if s.First < from {
			kept = append(kept, Span{s.First, max(s.First, t.Prev(from-1))})
		}
		if s.Last > to {
			part.Last = max(part.First, t.Prev(to))
			kept = append(kept, Span{min(cmp.Or(t.Next(to), s.Last), s.Last), s.Last})
		}
		removed = append(removed, part)
	}
	*l = kept
	return removed
}

// oldestFrom returns the first firing at or after the given time, or 0.
func (l Spans) oldestFrom(t Schedule, from Time) Time {
	l.cut(t, 0, from-1)
	return l.first()
}

// oldestOfNewest returns the nth newest firing, or 0 if the set contains at most n firings.
func (l Spans) oldestOfNewest(t Schedule, n int) Time {
	total := int64(0)
	for _, s := range l {
		total += s.count(t)
	}
	if total <= int64(n) {
		return 0
	}
	for _, s := range slices.Backward(l) {
		for at := s.Last; ; at = max(s.First, t.Prev(at-1)) {
			n--
			if n == 0 {
				return at
			}
			if at == s.First {
				break
			}
		}
	}
	return 0
}

// singly returns the same firings with one span for each.
func (l Spans) singly(t Schedule) (single Spans) {
	for len(l) > 0 {
		single = append(single, l.cut(t, 0, l[0].First)...)
	}
	return single
}

// split divides the span wherever the schedule plain has a firing that t excludes. The firings of t must be a
// subset of the firings of plain.
func (s Span) split(t, plain Schedule) Spans {
	if s.First == s.Last || s.count(t) == s.count(plain) {
		return Spans{s}
	}
	rest := Spans{s}
	parts := rest.cut(t, 0, (s.First+s.Last)/2)[0].split(t, plain)
	for _, part := range rest[0].split(t, plain) {
		parts.add(plain, 0, part)
	}
	return parts
}

// excepted returns the firings in the span that the schedule plain includes but t excludes.
func (s Span) excepted(t, plain Schedule) Spans {
	left := Spans{s}
	if first := t.Next(s.First - 1); s.Has(first) {
		for _, part := range (Span{first, t.Prev(s.Last)}).split(t, plain) {
			left.cut(plain, part.First, part.Last)
		}
	}
	return left
}
