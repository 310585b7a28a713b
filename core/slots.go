package core

import (
	"cmp"
	"slices"
)

// SlotsKey is the key of the state of all shared limits. No job name has a NUL character.
const SlotsKey = "\x00slots"

// Ticket asks for one slot of each limit that a run uses.
type Ticket struct {
	Run
	Holder Holder
	Uses   []string // none: the state was lost, and the holder may have any slot until it writes its tickets again
	Due    Time     // waiting tickets are served in this order
	Held   bool     // it has its slots
}

// standsForLostTickets reports whether a ticket has no run, and takes the place of those that were lost with the state.
func (t Ticket) standsForLostTickets() bool { return len(t.Uses) == 0 }

// Queue is the state of all shared limits.
type Queue []Ticket

// Slots has the limits of which each run of a node has a slot.
type Slots map[Run][]string

// cover reports whether a run has its slots. A reload may have changed which it needs.
func (s Slots) cover(run Run, uses []string) bool { return slices.Equal(s[run], uses) }

// PlanSlots makes this node's tickets the wanted ones, and gives them their slots when it is their turn. A
// wanted ticket that is Held belongs to a process that exists, so it keeps its slots in any case. A limit that
// is not in sizes has no bound. q is not changed.
//
// A node takes slots only for itself, or a dead node could get one. It writes only to join, to take slots and
// to leave: waiters that polled by writing would outbid each other for ever.
func PlanSlots(q Queue, wanted []Ticket, sizes map[string]int, me Holder, presence map[Holder]Presence) Queue {
	var next Queue
	for _, t := range q {
		if t.Holder != me && t.staysInQueue(presence[t.Holder]) {
			next = append(next, t)
		}
	}
	held := q.slotsOf(me)
	for _, t := range wanted {
		t.Held = t.Held || held.cover(t.Run, t.Uses)
		next = append(next, t)
	}
	slices.SortFunc(next, compareTickets)

	use := usage{sizes: sizes, taken: make(map[string]int)}
	for _, t := range next {
		if t.Held {
			use.add(t)
		}
	}
	for i, t := range next {
		if !t.Held {
			next[i].Held = t.Holder == me && !slices.ContainsFunc(t.Uses, use.isFull)
			use.add(t) // Later tickets do not overtake it, even if it has to wait.
		}
	}
	return next
}

// staysInQueue reports whether the ticket of another node still counts. A silent node keeps its slots, because its
// processes may be running, but loses its place among those that wait.
func (t Ticket) staysInQueue(holder Presence) bool {
	return holder == Alive || holder == Silent && t.Held
}

// slotsOf returns the slots that a holder can rely on. After a loss it has none until it has written its tickets again,
// because a lost write may have given them to another node.
func (q Queue) slotsOf(h Holder) Slots {
	held := make(Slots)
	for _, t := range q {
		if !t.Held || t.Holder != h {
			continue
		}
		if t.standsForLostTickets() {
			return nil
		}
		held[t.Run] = t.Uses
	}
	return held
}

// usage counts the slots that are taken.
type usage struct {
	sizes, taken map[string]int
	unknown      bool // a node may have any slot
}

func (u *usage) add(t Ticket) {
	u.unknown = u.unknown || t.standsForLostTickets()
	for _, limit := range t.Uses {
		u.taken[limit]++
	}
}

// isFull implements "a shared limit is never exceeded".
func (u *usage) isFull(limit string) bool {
	size, bounded := u.sizes[limit]
	return u.unknown || bounded && u.taken[limit] >= size
}

func compareTickets(a, b Ticket) int {
	if a.Due != b.Due {
		return cmp.Compare(a.Due, b.Due)
	}
	return cmp.Or(compareRuns(a.Run, b.Run), cmp.Compare(a.Holder, b.Holder))
}

func compareRuns(a, b Run) int {
	return cmp.Or(cmp.Compare(a.Chain, b.Chain), cmp.Compare(a.Firing, b.Firing), cmp.Compare(a.Request, b.Request),
		cmp.Compare(a.Job, b.Job), cmp.Compare(a.Attempt, b.Attempt))
}
