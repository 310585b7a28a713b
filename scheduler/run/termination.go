package run

import "time"

// Termination describes a run that is about to be signalled. The first process usually exits before the others, so a
// later agent needs this description to find the remaining processes. Other versions read its JSON form.
type Termination struct {
	TimedOut bool `json:"timed_out,omitempty"` // otherwise the run was cancelled

	// LastSeen is when the first session was last known to belong to the run, since the boot.
	LastSeen time.Duration `json:"last_seen"`
	// Sessions are the further sessions that descend from the run.
	Sessions []trackedSession `json:"sessions,omitempty"`
}

// announceTermination calls Spec.BeforeSignal, unless the run is over or has already been signalled. p.mu is not held.
func (p *Process) announceTermination(timedOut bool) {
	p.mu.Lock()
	isNeeded := p.beforeSignal != nil && !p.over && !isClosed(p.ending)
	p.mu.Unlock()
	if isNeeded {
		t := p.child.termination()
		t.TimedOut = timedOut
		p.beforeSignal(t)
	}
}
