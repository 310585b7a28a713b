package core

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

// slotsKey is this node's side of the shared limits. It takes the slots first, and then the grant.
type slotsKey struct {
	key
	sizes map[string]int
	held  Slots          // stored as held, and not given back in any write since
	seen  map[Run]Holder // the held tickets of the value that was planned last
	next  Queue          // of the newest plan

	running map[Run][]string    // the limits of this node's runs
	waiting map[string][]Ticket // what its chains want, by limit, in their order
}

// want replaces the tickets of one chain.
func (s *slotsKey) want(before, now []Ticket) {
	if slices.EqualFunc(before, now, func(a, b Ticket) bool { return compareTickets(a, b) == 0 && slices.Equal(a.Uses, b.Uses) }) {
		return
	}
	for _, t := range before {
		for _, limit := range t.Uses {
			if i, found := slices.BinarySearchFunc(s.waiting[limit], t, compareTickets); found {
				s.waiting[limit] = slices.Delete(s.waiting[limit], i, i+1)
			}
		}
	}
	for _, t := range now {
		for _, limit := range t.Uses {
			if i, found := slices.BinarySearchFunc(s.waiting[limit], t, compareTickets); !found {
				s.waiting[limit] = slices.Insert(s.waiting[limit], i, t)
			}
		}
	}
	s.changed = true
}

// tickets returns what this node needs slots for: its runs, its grants, and the next work of its jobs. Of the
// work that waits for a limit, only as much can be next as that has slots, so the state stays small.
func (l *Loop) tickets() []Ticket {
	s, wanted := &l.slots, make(map[Run]Ticket)
	for limit, queue := range s.waiting {
		room := cmp.Or(s.sizes[limit], len(queue))
		for _, t := range queue {
			if room == 0 {
				break
			}
			if wanted[t.Run] = t; s.running[t.Run] == nil {
				room--
			}
		}
	}
	for _, t := range s.next { // it is being granted, even if earlier work has arrived since
		if t.Holder == l.me && slices.ContainsFunc(l.Wants(t.Chain), func(w Ticket) bool { return w.Run == t.Run && s.held.cover(w.Run, w.Uses) }) {
			t.Held = false
			wanted[t.Run] = t
		}
	}
	for run, uses := range s.running {
		wanted[run] = Ticket{Run: run, Holder: l.me, Uses: uses, Held: true}
	}
	return slices.Collect(maps.Values(wanted)) // PlanSlots sorts them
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

// mine returns the slots that the newest plan gives this node.
func (s *slotsKey) mine(me Holder) Slots {
	held := make(Slots)
	for _, t := range s.next {
		if t.Held && t.Holder == me {
			held[t.Run] = t.Uses
		}
	}
	return held
}

func (l *Loop) slotsNeedUpdate() bool {
	s := &l.slots
	next, _ := l.planSlots(s.value, 0) // Change reports the error
	return s.rewrite || !maps.EqualFunc(s.mine(l.me), s.held, slices.Equal) || !bytes.Equal(next, s.value)
}

func (l *Loop) changeSlots(value []byte, fence Time) ([]byte, error) {
	next, err := l.planSlots(value, fence)
	keeps := l.slots.mine(l.me)
	maps.DeleteFunc(l.slots.held, func(run Run, uses []string) bool { return !keeps.cover(run, uses) }) // the write may succeed unnoticed
	return next, err
}

func (l *Loop) slotsStored() {
	l.slots.held = l.slots.mine(l.me)
	for run := range l.slots.held {
		l.unit(run.Chain).changed = true
	}
}
