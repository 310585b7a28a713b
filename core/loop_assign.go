package core

import (
	"maps"
	"slices"
)

// passAsks passes the asks of the chains to the homes of their jobs, and begins to update those.
func (l *Loop) passAsks() {
	for _, ask := range l.asks {
		_, answered := l.unit(ask.Chain).ours[Mark{ask.Job, ask.Firing}]
		if u := l.unit(home(ask.Chain, ask.Job)); !answered && !slices.Contains(u.asks, ask) {
			u.asks, u.changed = append(u.asks, ask), true
		}
	}
	l.asks = nil
	for _, u := range l.touched {
		if len(u.asks) > 0 {
			l.review(&u.key, func() bool { return true })
		}
	}
}

// answerAsks takes the answers from a stored decision.
func (l *Loop) answerAsks(u *unit) {
	d := u.decision
	for i, given := range d.Given {
		asker := l.unit(u.asks[i].Chain)
		if asker.changed = true; asker.ours == nil {
			asker.ours = make(map[Mark]bool)
		}
		asker.ours[Mark{u.asks[i].Job, u.asks[i].Firing}] = given
	}
	u.asks = slices.Delete(u.asks, 0, len(d.Given))
	if len(u.requests) == 0 { // a backfill has no round yet
		maps.DeleteFunc(u.ours, func(m Mark, _ bool) bool { return d.State.Round(m.At) == nil })
	}
}
