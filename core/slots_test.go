package core

import "testing"

// The state that has survived a loss gives node 1 the only slot. But node 2 may have taken it in a write that was lost.
func TestSlotsInASurvivingStateAreTakenAgain(t *testing.T) {
	sizes := map[string]int{"db": 1}
	waiting := Ticket{Run: Run{Chain: "j", Job: "j", Request: 7, Attempt: 1}, Holder: 1, Uses: []string{"db"}}
	held := waiting
	held.Held = true
	rival := Ticket{Run: Run{Chain: "k", Job: "k", Firing: hour, Attempt: 1}, Holder: 2, Uses: []string{"db"}, Held: true}
	survivor := Queue{held, {Holder: 1, Held: true}, {Holder: 2, Held: true}}

	for _, tc := range []struct {
		name  string
		queue Queue
		own   Ticket
		want  bool
	}{
		{"node 2 has not written yet", survivor, waiting, false},
		{"node 2 uses the slot", PlanSlots(survivor, []Ticket{rival}, sizes, 2, nil), waiting, false},
		{"node 2 uses no slot", PlanSlots(survivor, nil, sizes, 2, nil), waiting, true},
		{"the process of node 1 exists", survivor, held, true},
	} {
		next := PlanSlots(tc.queue, []Ticket{tc.own}, sizes, 1, nil)
		if got := next.slotsOf(1).cover(tc.own.Run, tc.own.Uses); got != tc.want {
			t.Errorf("%s: node 1 has the slot: %v, want %v", tc.name, got, tc.want)
		}
	}
}
