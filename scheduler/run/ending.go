package run

import "time"

// Cancel ends the run: SIGTERM to its group and, after KillTimeout, SIGKILL. It does
// not wait; see Done. It has no effect on a run that has ended.
func (p *Process) Cancel() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.over {
		return
	}
	p.cancelled = true
	p.endGroup()
}

func (p *Process) timeout() {
	p.mu.Lock()
	defer p.mu.Unlock()
	// A process that has ended in time keeps its exit code, even if a helper
	// holds up its run.
	if p.exited || p.cancelled {
		return
	}
	p.timedOut = true
	p.endGroup()
}

// endGroup signals the group to end, once; p.mu is held.
func (p *Process) endGroup() {
	if p.ending {
		return
	}
	p.ending = true
	p.announce()
	if p.killTimeout <= 0 {
		p.killGroup()
		return
	}
	p.child.terminateGroup()
	p.killTimer = time.AfterFunc(p.killTimeout, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.killGroup()
	})
}

// killGroup sends SIGKILL to the group unless the run is over; p.mu is held.
func (p *Process) killGroup() {
	if p.over || p.killed {
		return
	}
	p.killed = true
	p.child.killGroup()
	p.announce()
}

// announce wakes what waits for the end of the run; p.mu is held.
func (p *Process) announce() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// state reports whether the group was signalled to end and was killed, and when to ask again.
func (p *Process) state() (ending, killed bool, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	return p.ending, p.killed, p.changed
}

// awaitGroup waits until a group that was signalled to end is empty or was killed. A group that
// was not signalled to end may live on.
func (p *Process) awaitGroup() {
	for pause := groupPollMin; ; pause = min(2*pause, groupPollMax) {
		ending, killed, changed := p.state()
		if !ending || killed || !p.child.groupLives() {
			return
		}
		timer := time.NewTimer(pause)
		select {
		case <-changed:
			timer.Stop()
		case <-timer.C:
		}
	}
}

// drain waits for the streams, at most DrainWait, and then cuts them. It returns notes on
// what was cut off.
func (p *Process) drain() (notes []string) {
	grace := time.NewTimer(DrainWait)
	defer grace.Stop()
	for _, s := range p.streams {
		for s != nil {
			_, _, changed := p.state()
			p.awaitGroup() // the run may have been cancelled meanwhile
			select {
			case <-s.done:
				s = nil
			case <-changed:
			case <-grace.C:
				return p.cut()
			}
		}
	}
	return nil
}

// cut ends the streams that other processes still have open.
func (p *Process) cut() (notes []string) {
	grace := time.NewTimer(stuckWait)
	defer grace.Stop()
	for _, s := range p.streams {
		if s == nil {
			continue
		}
		select {
		case <-s.done:
			continue
		default:
		}
		s.cut()
		note := s.name + ": cut off " + DrainWait.String() + " after the process had ended, while another process held it open"
		select {
		case <-s.done:
		case <-grace.C:
			grace.Reset(0)
			note = s.name + ": incomplete, the agent's own output did not take it in time"
		}
		p.logger.warn("output cut off", "stream", s.name, "pid", p.result.PID, "reason", note)
		notes = append(notes, note)
	}
	return notes
}
