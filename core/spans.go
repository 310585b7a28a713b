package core

import (
	"cmp"
	"slices"
)

// Span is the time from First to Last, both included. The zero value is empty.
type Span struct{ First, Last Time }

// Has reports whether an instant is in the span. The instant 0 is in none.
func (s Span) Has(at Time) bool { return s.First <= at && at <= s.Last && at != 0 }

func (s Span) isEmpty() bool { return !s.Has(s.First) }

// isPeriod reports whether the span has more than one instant.
func (s Span) isPeriod() bool { return s.First < s.Last }

// firingsBetween returns the span from the first firing after one instant to the last one up to another.
func firingsBetween(t Schedule, after, upTo Time) Span { return Span{t.Next(after), t.Prev(upTo)} }

// count returns the firings of a span that begins and ends with one.
func (s Span) count(t Schedule) int64 { return 1 + t.Count(s.First, s.Last) }

// Spans are in order and do not overlap. As a set of firings, each span has its two ends and all firings of
// the timetable between them. A span of one instant therefore means the same under any timetable.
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

// dropDisordered removes the spans that are empty, or do not follow the one before. Only a forged state leads to those,
// and the loops that take one firing after the other out of a set would never end.
func (l *Spans) dropDisordered() {
	kept := (*l)[:0]
	for _, s := range *l {
		if kept.last() < s.First && s.First <= s.Last {
			kept = append(kept, s)
		}
	}
	*l = kept
}

// add inserts firings that are not in the set. It joins spans only after since, when t came into force.
func (l *Spans) add(t Schedule, since Time, s Span) {
	i, _ := slices.BinarySearchFunc(*l, s.First, func(s Span, at Time) int { return cmp.Compare(s.First, at) })
	if i > 0 && (*l)[i-1].Last > since && t.Next((*l)[i-1].Last) == s.First {
		(*l)[i-1].Last = s.Last
		return
	}
	*l = slices.Insert(*l, i, s)
}

// include adds a period to a set of instants, which may have some of it.
func (l *Spans) include(s Span) {
	l.cut(instants{}, s.First, s.Last)
	l.add(instants{}, 0, s)
}

// cut removes the firings from one instant to another, and returns them. It does not write to the old list.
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

// oldestFrom returns the first firing that is not before an instant, or 0.
func (l Spans) oldestFrom(t Schedule, from Time) Time {
	l.cut(t, 0, from-1)
	return l.first()
}

// oldestOfNewest returns the oldest of the newest n firings, or 0 if there are no more than n.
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

// split divides firings of t where plain has others between them. plain has all firings of t.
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

// excepted returns those firings of plain in a span that t lacks.
func (s Span) excepted(t, plain Schedule) Spans {
	left := Spans{s}
	if first := t.Next(s.First - 1); s.Has(first) {
		for _, part := range (Span{first, t.Prev(s.Last)}).split(t, plain) {
			left.cut(plain, part.First, part.Last)
		}
	}
	return left
}
