package core

import "slices"

// Backlog has the firings that are due and have no round yet. Most leave it in the plan that adds them. Those that
// have to queue stay here, where any number of them takes the same room.
type Backlog struct {
	Firings Spans
	// Schedule is the Portable.Text of their timetable. It is stored only while a span has several firings.
	Schedule string
}

func (b *Backlog) isEmpty() bool { return len(b.Firings) == 0 }

// oldest returns the oldest firing, or 0.
func (b *Backlog) oldest() Time { return b.Firings.first() }

// newest returns the newest firing, or 0.
func (b *Backlog) newest() Time { return b.Firings.last() }

// hasOlderThan reports whether a firing before an instant is still waiting for its round.
func (b *Backlog) hasOlderThan(at Time) bool { return !b.isEmpty() && b.oldest() < at }

// makePortable makes the backlog readable for nodes that do not know its timetable. The text of a schedule lacks
// the excepted dates, so no span may reach over one.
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

// storedSchedule returns the schedule that makePortable has stored, or nil. Any timetable can parse it.
func (b *Backlog) storedSchedule(parser Timetable) Schedule {
	if portable, ok := parser.Schedule.(Portable); ok && b.Schedule != "" {
		return portable.Parse(b.Schedule)
	}
	return nil
}

// inBacklog reports whether an instant is a firing in the backlog that may still start.
func (p *planner) inBacklog(at Time) bool {
	t := p.chain.Timetable
	isFiring := p.state.Progress.Follows(t) && t.Next(at-1) == at
	return isFiring && at > p.state.Fence.UpTo && p.state.Backlog.Firings.Has(at)
}
