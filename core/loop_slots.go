package core

import (
	"bytes"
	"maps"
)

// slotsKey is this node's side of the shared limits. It takes the slots first, and then the grant.
type slotsKey struct {
	key
	sizes map[string]int
	held  map[Run]bool   // stored as held, and not given back in any write since
	seen  map[Run]Holder // the held tickets of the value that was planned last
	next  Queue          // of the newest plan
}

// tickets returns what this node needs slots for: its runs, its grants, and the next work of its jobs.
func (l *Loop) tickets() (wanted []Ticket) {
	for _, u := range l.ordered {
		for _, e := range u.journal {
			if e.Result == 0 && len(e.Uses) > 0 {
				wanted = append(wanted, Ticket{Run: e.Run, Holder: l.me, Uses: e.Uses, Held: true})
			}
		}
		for _, t := range u.wants {
			if u.journal[t.Run] == nil {
				wanted = append(wanted, t)
			}
		}
	}
	return wanted
}

// planSlots plans the limits from a value, and returns the next one.
func (l *Loop) planSlots(value []byte, fence Time) ([]byte, error) {
	var q Queue
	if err := decode(SlotsKey, value, q.code); err != nil {
		return nil, err
	}
	known := l.slots.seen
	l.slots.seen = make(map[Run]Holder)
	for _, t := range q {
		if t.Held && len(t.Uses) > 0 {
			if l.slots.seen[t.Run] = t.Holder; known[t.Run] != t.Holder {
				l.cluster.Heard(t.Holder)
			}
		}
	}
	if fence != 0 {
		for _, h := range l.cluster.Holders(fence) {
			q = append(q, Ticket{Holder: h, Held: true})
		}
	}
	l.slots.next = PlanSlots(q, l.tickets(), l.slots.sizes, l.me, l.cluster)
	if len(l.slots.next) == 0 {
		return []byte{}, nil
	}
	return encode(SlotsKey, l.slots.next.code), nil
}

// mine returns the runs for which the newest plan gives this node slots.
func (s *slotsKey) mine(me Holder) map[Run]bool {
	held := make(map[Run]bool)
	for _, t := range s.next {
		if t.Held && t.Holder == me {
			held[t.Run] = true
		}
	}
	return held
}

func (l *Loop) slotsNeedUpdate() bool {
	s := &l.slots
	next, _ := l.planSlots(s.value, 0) // Change reports the error
	return s.rewrite || !maps.Equal(s.mine(l.me), s.held) || !bytes.Equal(next, s.value)
}

func (l *Loop) changeSlots(value []byte, fence Time) ([]byte, error) {
	next, err := l.planSlots(value, fence)
	keeps := l.slots.mine(l.me)
	maps.DeleteFunc(l.slots.held, func(run Run, _ bool) bool { return !keeps[run] }) // the write may succeed unnoticed
	return next, err
}

func (l *Loop) slotsStored() {
	l.slots.held = l.slots.mine(l.me)
	for run := range l.slots.held {
		l.unit(run.Chain).changed = true
	}
}
