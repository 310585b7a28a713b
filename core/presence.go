package core

import "maps"

// Presence is what this node knows of another holder. Silence counts only while this node hears a majority.
type Presence uint8

const (
	// Alive means that the holder was heard within PresenceTracker.SilentAfter, which is 3 seconds in the agent.
	Alive Presence = iota
	// Silent means that its runs may go on. They keep their slots and hold up their steps, but Forbid ignores them.
	Silent
	// Gone means that it was removed, has lost its disk, or has been silent for a day. Its runs are lost.
	Gone
)

// PresenceTracker turns signs of life into presences. Connections provide those on gossip, and heartbeats on a store.
type PresenceTracker struct {
	SilentAfter, GoneAfter Time // of silence; positive
	// Node returns the name of the node of a holder that was never heard, or "". It may be nil.
	Node func(Holder) string
	// Removed reports whether a node is no longer a member. It may be nil.
	Removed func(node string) bool

	silence map[Holder]Time
	nodes   map[Holder]string
}

// Presence returns the presence of a holder. The silence of an unknown one counts from now on.
func (t *PresenceTracker) Presence(h Holder) Presence {
	t.track(h)
	switch silence := t.silence[h]; {
	case silence >= t.GoneAfter:
		return Gone
	case silence >= t.SilentAfter:
		return Silent
	}
	return Alive
}

// Heard ends the silence of a holder.
func (t *PresenceTracker) Heard(h Holder) {
	t.track(h)
	t.silence[h] = 0
}

func (t *PresenceTracker) track(h Holder) {
	if t.silence == nil {
		t.silence = make(map[Holder]Time)
		t.nodes = make(map[Holder]string)
	}
	if _, known := t.silence[h]; !known {
		t.silence[h] = 0
	}
}

// Tick counts the time since the last call, and reports whether a presence has changed. heard has the holders that this
// node hears or that those hear, with the names of their nodes.
func (t *PresenceTracker) Tick(elapsed Time, heard map[Holder]string, majority bool) (changed bool) {
	answering := make(map[string]bool, len(heard))
	for h, node := range heard {
		t.track(h)
		answering[node] = true
	}
	maps.Copy(t.nodes, heard)
	for h := range t.silence {
		before := t.Presence(h)
		if t.nodes[h] == "" && t.Node != nil {
			t.nodes[h] = t.Node(h)
		}
		switch {
		case heard[h] != "":
			t.silence[h] = 0
		case before != Alive && t.wasRemoved(t.nodes[h]):
			t.silence[h] = t.GoneAfter
		case silenceCounts(majority):
			t.silence[h] += elapsed
			// A node that answers with another journal has lost its disk. The holder must be silent as well, because
			// the other journal may be the older one.
			if answering[t.nodes[h]] && t.silence[h] >= t.SilentAfter {
				t.silence[h] = t.GoneAfter
			}
		}
		changed = changed || t.Presence(h) != before
	}
	return changed
}

// silenceCounts reports whether silence says something about the other node. Without a majority, the fault may be this one's.
func silenceCounts(majority bool) bool { return majority }

func (t *PresenceTracker) wasRemoved(node string) bool {
	return node != "" && t.Removed != nil && t.Removed(node)
}

// Waits reports whether a holder is not heard and still Alive, so that Tick must be called often.
func (t *PresenceTracker) Waits(heard map[Holder]string) bool {
	for h, silence := range t.silence {
		if heard[h] == "" && silence < t.SilentAfter {
			return true
		}
	}
	return false
}
