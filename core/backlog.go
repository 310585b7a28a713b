package core

import "slices"

// Backlog holds the firings that are due but have no round yet. Most firings are added and removed in the same
// call of Plan. Firings that have to wait are stored as time spans, so a long backlog needs no more space than
// a short one.
type Backlog struct {
	Firings Spans
	// Schedule is the Portable.Text of the timetable that produced Firings. It is stored only while a span has
	// several firings.
	Schedule string
}

func (b *Backlog) isEmpty() bool { return len(b.Firings) == 0 }

// oldest returns the oldest firing, or 0.
func (b *Backlog) oldest() Time { return b.Firings.first() }

// newest returns the newest firing, or 0.
func (b *Backlog) newest() Time { return b.Firings.last() }

// hasOlderThan reports whether a firing before the given time is still waiting for its round.
func (b *Backlog) hasOlderThan(at Time) bool { return !b.isEmpty() && b.oldest() < at }

// makePortable makes the backlog readable for nodes that do not know its timetable. The stored schedule text
// omits the dates excluded with "except", so spans are split at those dates.
func (b *Backlog) makePortable(t Timetable) {
	schedule, portable := t.Schedule.(Portable)
	if !portable || !slices.ContainsFunc(b.Firings, Span.isPeriod) {
		b.Schedule = ""
		return
	}
	var parts Spans
	for _, firings := range b.Firings {
		parts = append(parts, firings.split(schedule, schedule.Plain())...)
	}
	b.Firings = parts
	if b.Schedule == "" {
		b.Schedule = schedule.Text()
	}
}

// storedSchedule returns the schedule that makePortable has stored, or nil. The parser argument may be any
// timetable, because only its Parse method is used.
func (b *Backlog) storedSchedule(parser Timetable) Schedule {
	if portable, ok := parser.Schedule.(Portable); ok && b.Schedule != "" {
		return portable.Parse(b.Schedule)
	}
	return nil
}

// inBacklog reports whether the given time is a firing in the backlog that may still start.
func (p *planner) inBacklog(at Time) bool {
	t := p.chain.Timetable
	isFiring := p.state.Progress.Follows(t) && t.Next(at-1) == at
	return isFiring && at > p.state.Fence.UpTo && p.state.Backlog.Firings.Has(at)
}
