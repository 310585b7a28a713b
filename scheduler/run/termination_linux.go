package run

// termination searches for the run's sessions, and describes them for a later agent.
func (c *child) termination() Termination {
	c.members.search()
	return Termination{LastSeen: c.members.firstLastSeen(), Sessions: c.members.nestedSessions()}
}

// CanBeAdopted reports whether the run still has a process that Adopt would take over. If t is nil, only the first
// process counts, because a run that ends by itself may leave background processes behind on purpose.
func (id *Identity) CanBeAdopted(t *Termination) bool {
	_, found := id.oldestProcess(t)
	return found
}

// Environ returns the environment of the oldest process that Adopt would take over. It returns nothing if there is no
// such process, or if the process belongs to a different account.
func (id *Identity) Environ(t *Termination) []string {
	if pid, found := id.oldestProcess(t); found {
		return environ(pid)
	}
	return nil
}

// oldestProcess returns the run's first process if that is alive, and otherwise the oldest process that has survived t.
func (id *Identity) oldestProcess(t *Termination) (pid int, found bool) {
	if id.Alive() {
		return id.PID, true
	}
	if t == nil || !id.isOfThisBoot() {
		return 0, false
	}
	m := members{first: trackedSession{ID: id.PID, Before: id.Before, LastSeen: t.LastSeen}}
	m.inherit(t.Sessions)
	for _, p := range m.search().all {
		if isOlderThanRun := p.started+clockTick <= id.After; isOlderThanRun {
			return 0, false // The run was in a different PID namespace, where the session's ID had a different meaning.
		}
		if p.running {
			return p.pid, true
		}
	}
	return 0, false
}

// repeatSIGTERM sends SIGTERM to an adopted run that was being ended. The earlier agent may have died before it had
// signalled all processes.
func (p *Process) repeatSIGTERM() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.over && p.signalsProcesses() && p.settings.KillTimeout > 0 {
		p.child.terminateAll()
	}
}
