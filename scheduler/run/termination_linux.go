package run

import "cmp"

// termination searches for the run's sessions, and describes them for a later agent.
func (c *child) termination() Termination {
	now := sinceBoot()
	c.members.search()
	return Termination{LastSeen: cmp.Or(c.members.firstLastSeen(), now), Sessions: c.members.nestedSessions()}
}

// CanBeAdopted reports whether the run still has a process that Adopt would take over. If t is nil, only the first
// process counts, because a run that ends by itself may leave background processes behind on purpose.
func (id *Identity) CanBeAdopted(t *Termination) bool {
	return id.Alive() || t != nil && id.hasSurvivors(t)
}

// hasSurvivors reports whether a run that was being ended still has a running process.
func (id *Identity) hasSurvivors(t *Termination) bool {
	if !id.isOfThisBoot() {
		return false
	}
	m := members{first: trackedSession{ID: id.PID, Before: id.Before, LastSeen: t.LastSeen}}
	m.inherit(t.Sessions)
	list := m.search()

	// In a different PID namespace, the same ID can belong to a session that is older than the run.
	return list.anyRunning() && list.all[0].started+clockTick > id.After
}

// repeatSIGTERM sends SIGTERM to an adopted run that was being ended. The earlier agent may have died before it had
// signalled all processes.
func (p *Process) repeatSIGTERM() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.over && p.settings.KillTimeout > 0 {
		p.child.terminateAll()
	}
}
