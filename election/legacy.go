package election

// Legacy marks a peer that runs a version before 0.3, during a rolling upgrade.
type Legacy struct {
	// Older is set for such a peer.
	Older bool
}

// Compatible reports whether the peer can share the states of the jobs. If not, it counts as drifted.
func (l Legacy) Compatible() bool { return !l.Older }
