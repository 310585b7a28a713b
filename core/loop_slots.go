package core

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

// trackedSlots tracks this node's use of the shared limits, or of its own limits. A run acquires its slots first, and is granted
// afterwards.
type trackedSlots struct {
	trackedKey
	sizes map[string]int
	// held contains the slots that the store has confirmed, and that no later write has tried to release.
	held Slots
	// heldAt is the uptime at which the confirmed write was planned.
	heldAt Time
	// seen contains the held tickets in the value that was planned last.
	seen map[Run]Holder
	// next is the result of the last plan.
	next Queue

	// proposed holds Ticket.Due for each ticket of this node that the store may contain, until the
	// ticket is released.
	proposed map[Run]Time

	// running holds the limits that this node's running jobs use.
	running Slots
	// waiting holds the tickets of this node's chains for each limit, in queue order.
	waiting map[string][]Ticket
}

func newTrackedSlots() trackedSlots {
	return trackedSlots{key: SlotsKey, running: make(Slots), waiting: make(map[string][]Ticket)}
}

// keepWhileRunning keeps the slots of a run until releaseSlots.
func (s *trackedSlots) keepWhileRunning(e Entry) {
	s.running[e.Run] = e.Uses
	s.changed = true
}

// releaseSlots gives back the slots of a run that has ended. The tickets of its chain may still include that
// run, so they are dropped until the next plan.
func (l *Loop) releaseSlots(t *trackedChain, e *Entry) {
	s := l.slotsFor(e.Uses)
	delete(s.running, e.Run)
	s.changed = true
	l.setTickets(t, nil)
}

// setTickets replaces the tickets of a chain. Its jobs may use different kinds of limits.
func (l *Loop) setTickets(t *trackedChain, tickets []Ticket) {
	for _, s := range []*trackedSlots{&l.slots, &l.nodeSlots} {
		isForOtherQueue := func(ticket Ticket) bool { return l.slotsFor(ticket.Uses) != s }
		s.replaceTickets(slices.DeleteFunc(slices.Clone(t.tickets), isForOtherQueue), slices.DeleteFunc(slices.Clone(tickets), isForOtherQueue))
	}
	t.tickets = tickets
}

// replaceTickets replaces the tickets of one chain.
func (s *trackedSlots) replaceTickets(before, now []Ticket) {
	same := func(a, b Ticket) bool { return compareTickets(a, b) == 0 && slices.Equal(a.Uses, b.Uses) }
	if slices.EqualFunc(before, now, same) {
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

// ownTickets returns, in any order, the tickets for this node's running, granted and waiting work. To keep the
// state small, it includes only as many waiting tickets per limit as the limit has slots.
func (l *Loop) ownTickets(s *trackedSlots) []Ticket {
	wanted := make(map[Run]Ticket)
	for limit, queue := range s.waiting {
		room := cmp.Or(s.sizes[limit], len(queue))
		for _, t := range queue {
			if room == 0 {
				break
			}
			wanted[t.Run] = t
			if s.running[t.Run] == nil {
				room--
			}
		}
	}
	for _, t := range s.next {
		if t.Holder == l.agent.Holder && l.isBeingGranted(s, t.Run) { // The run keeps its slots even if older work has arrived.
			t.Held = false
			wanted[t.Run] = t
		}
	}
	for run, uses := range s.running {
		wanted[run] = Ticket{Run: run, Holder: l.agent.Holder, Uses: uses, Held: true}
	}
	return slices.Collect(maps.Values(wanted))
}

// isBeingGranted reports whether a run already holds all the slots that its chain has requested for it.
func (l *Loop) isBeingGranted(s *trackedSlots, run Run) bool {
	return slices.ContainsFunc(l.Wants(run.Chain), func(t Ticket) bool { return t.Run == run && s.held.cover(run, t.Uses) })
}

// planSlots takes the encoded state of the shared limits and returns the new value to store.
func (l *Loop) planSlots(value []byte, fence Time) ([]byte, error) {
	q, err := decodeQueue(value)
	if err != nil {
		return nil, err
	}
	l.hearNewSlotHolders(q)
	if fence != 0 {
		q = append(q, l.ticketsOfLostState(fence)...)
	}
	l.slots.wake = 0
	presence := make(map[Claim]Presence)
	for _, t := range q {
		if t.Holder != l.agent.Holder {
			presence[t.claim()] = l.presenceOfTicket(t)
		}
	}
	l.slots.next = PlanSlots(q, l.renewReleased(l.ownTickets(&l.slots)), l.slots.sizes, l.agent.Holder, presence)
	return l.slots.next.encode(), nil
}

// presenceOfTicket returns the presence of the holder of another node's ticket.
func (l *Loop) presenceOfTicket(t Ticket) Presence {
	facts := l.factsOf(t)
	if t.Held && l.hasRecordedEnd(t, facts) || facts.releaseOf(t.Run, t.Holder).voids(t) {
		return Gone
	}
	if limit := l.contactLimitOf(t.Run); limit.isSet() && t.Held {
		return limit.presence(l.watchHolder(t.Holder, limit).confirmedLength)
	}
	return l.cluster.Presence(t.Holder)
}

// hearNewSlotHolders treats each newly acquired slot as a sign that its node is alive.
func (l *Loop) hearNewSlotHolders(q Queue) {
	known := l.slots.seen
	l.slots.seen = nil
	for _, t := range q {
		if !t.Held || t.standsForLostTickets() {
			continue
		}
		put(&l.slots.seen, t.Run, t.Holder)
		if known[t.Run] != t.Holder {
			l.heardOf(t.Holder)
		}
	}
}

// ticketsOfLostState returns placeholder tickets for use after data loss. They block all limits until every
// node that may hold a slot has written its tickets again.
func (l *Loop) ticketsOfLostState(fence Time) (q Queue) {
	for _, h := range l.cluster.Holders(fence) {
		q = append(q, Ticket{Holder: h, Held: true})
	}
	return q
}

func (l *Loop) slotsNeedUpdate() bool {
	s := &l.slots
	next, _ := l.planSlots(s.value, 0) // Change reports the error.
	sameSlots := maps.EqualFunc(s.next.slotsOf(l.agent.Holder), s.held, slices.Equal)
	return s.mustWrite || !sameSlots || !bytes.Equal(next, s.value)
}

func (l *Loop) changeSlots(value []byte, fence Time) ([]byte, error) {
	next, err := l.planSlots(value, fence)
	l.rememberTickets()
	// The write may succeed without confirmation, so the slots that it releases must no longer count as held.
	kept := l.slots.next.slotsOf(l.agent.Holder)
	maps.DeleteFunc(l.slots.held, func(run Run, uses []string) bool { return !kept.cover(run, uses) })
	return next, err
}

func (l *Loop) slotsStored() {
	l.slots.changed = true
	l.slots.held = l.slots.next.slotsOf(l.agent.Holder)
	l.slots.heldAt = l.slots.proposedAt
	l.slots.proposed = nil
	l.rememberTickets()
	for run := range l.slots.held {
		l.touch(run.Chain).changed = true
	}
}
