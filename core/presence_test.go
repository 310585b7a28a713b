package core

import "testing"

// On a store, the last heartbeat of a crashed agent may be read before the first one of its successor.
func TestOlderJournalDoesNotEndItsSuccessor(t *testing.T) {
	const older, newer Holder = 1, 2
	r := PresenceTracker{SuspectAfter: 3000, SilentAfter: 15_000, GoneAfter: 60_000, Node: func(Holder) string { return "a" }}
	r.Heard(newer)
	if r.Tick(1000, map[Holder]string{older: "a"}, true); r.Presence(newer) != Alive {
		t.Errorf("the successor is %v", r.Presence(newer))
	}
	if r.Tick(3000, map[Holder]string{newer: "a"}, true); r.Presence(older) != Gone {
		t.Errorf("the crashed one is %v", r.Presence(older))
	}
}
