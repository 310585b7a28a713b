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
func PlanSlots(q Queue, wanted []Ticket, sizes map[string]int, me Holder, c Cluster) Queue {
	held := make(Slots)
	var next Queue
	for _, t := range q {
		if t.Holder == me {
			if t.Held {
				held[t.Run] = t.Uses
			}
		} else if presence := c.Presence(t.Holder); presence == Alive || presence == Silent && t.Held {
			next = append(next, t)
		}
	}
	for _, t := range wanted {
		t.Held = t.Held || held.cover(t.Run, t.Uses)
		next = append(next, t)
	}
	slices.SortFunc(next, compareTickets)

	taken := make(map[string]int)
	take := func(t *Ticket) {
		for _, limit := range t.Uses {
			taken[limit]++
		}
	}
	unknown := false
	for i := range next {
		if next[i].Held {
			take(&next[i])
			unknown = unknown || len(next[i].Uses) == 0
		}
	}
	full := func(limit string) bool { size, ok := sizes[limit]; return unknown || ok && taken[limit] >= size }
	for i := range next {
		if t := &next[i]; !t.Held {
			t.Held = t.Holder == me && !slices.ContainsFunc(t.Uses, full)
			take(t) // later tickets do not overtake it
		}
	}
	return next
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
