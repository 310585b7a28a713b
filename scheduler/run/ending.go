package run

import (
	"errors"
	"io/fs"
	"time"
)

// Cancel ends the run: SIGTERM to its processes and, after KillTimeout, SIGKILL. It does
// not wait for their end; see Done. It has no effect on a run that has ended.
func (p *Process) Cancel() {
	p.announceTermination(false)
	p.cancel()
}

func (p *Process) cancel() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.over {
		return
	}
	p.cancelled = true
	p.endAll()
}

// Kill is like Cancel, but sends SIGKILL at once. It does not call Spec.BeforeSignal, which could delay the signal.
func (p *Process) Kill() {
	p.cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.killAll()
}

func (p *Process) timeout() {
	p.announceTermination(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	// A process that exited in time keeps its exit code, even if a background process keeps its pipes open.
	if p.exited || p.over || p.cancelled {
		return
	}
	p.timedOut = true
	p.endAll()
}

// endAll sends SIGTERM to the run's processes, once, and SIGKILL after KillTimeout; p.mu is held.
func (p *Process) endAll() {
	if isClosed(p.ending) {
		return
	}
	close(p.ending)
	if p.settings.KillTimeout <= 0 {
		p.killAll()
		return
	}
	if p.signalsProcesses() {
		p.child.terminateAll()
	}
	p.killAfter(p.settings.KillTimeout)
}

// killAfter sends SIGKILL to the run's processes after a delay, and tracks them meanwhile; p.mu is held.
func (p *Process) killAfter(delay time.Duration) {
	p.killAt = time.Now().Add(delay)
	p.killTimer = time.AfterFunc(delay, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.killAll()
	})
	time.AfterFunc(pollMax, p.track)
}

// track polls the run's processes until the first one exits and awaitAll takes over. Without polling, a session
// whose processes have all been replaced by their children would look like an unrelated session with a reused ID.
func (p *Process) track() {
	p.mu.Lock()
	isNeeded := p.signalsProcesses() && !p.exited && !p.over && !isClosed(p.killed)
	p.mu.Unlock()
	if isNeeded && p.child.anyRunning() {
		time.AfterFunc(pollMax, p.track)
	}
}

// killAll sends SIGKILL to the run's processes once, unless the run is over; p.mu is held.
func (p *Process) killAll() {
	if p.over || isClosed(p.killed) {
		return
	}
	defer close(p.killed)
	if !p.signalsProcesses() {
		return
	}
	// Some systems give the same error for a group in which only zombies are left.
	if err := p.child.killAll(); errors.Is(err, fs.ErrPermission) && !p.exited {
		p.unkillable.Store(true)
		p.logger.warn("cannot end a run", "pid", p.result.PID, "reason", unkillableNote)
	}
}

const unkillableNote = "it ran on, because the agent is not permitted to signal its processes: that needs the capability CAP_KILL"

// Unkillable reports whether the system has refused to kill the run.
func (p *Process) Unkillable() bool { return p.unkillable.Load() }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// awaitAll waits until the run's processes have ended, if they were signalled. Otherwise they may outlive the run.
func (p *Process) awaitAll() {
	if !isClosed(p.ending) || p.awaited || p.remote != nil {
		return
	}
	p.awaited = true
	for pause := pollMin; p.child.anyRunning(); pause = min(2*pause, pollMax) {
		select {
		case <-p.killed:
			p.awaitKilled()
			return
		case <-time.After(pause):
		}
	}
}

// awaitKilled waits up to killedWait for the processes to exit. It repeats SIGKILL for those that were being forked.
func (p *Process) awaitKilled() {
	deadline := time.Now().Add(killedWait)
	for pause := pollMin; p.child.anyRunning(); pause = min(2*pause, pollMax) {
		if time.Now().After(deadline) {
			p.hasSurvivors = true
			return
		}
		_ = p.child.killAll() // a refusal leads to survivorNote
		<-time.After(pause)
	}
}

const survivorNote = "some of the run's processes survived SIGKILL: they wait for a device, or the agent is not permitted to signal them"

// drain waits up to DrainWait for the streams, and then cuts them. It returns a note for each cut stream.
func (p *Process) drain() (notes []string) {
	defer p.awaitAll() // the run can be cancelled until it is over
	grace := time.After(DrainWait - p.awaitWrites())
	for _, s := range p.streams {
		if s == nil {
			continue
		}
		select {
		case <-s.done:
		case <-grace:
			p.awaitAll() // capture what it writes while it terminates
			return p.cut()
		}
	}
	return nil
}

// awaitWrites implements Spec.AwaitWrites. It waits for the streams, and returns how much of DrainWait it has used.
// The time in which a Write blocks does not count.
func (p *Process) awaitWrites() (used time.Duration) {
	if !p.awaitsWrites {
		return 0
	}
	for _, s := range p.streams {
		for s != nil && !isClosed(s.done) && !isClosed(p.ending) && used < DrainWait {
			select {
			case <-s.done:
			case <-time.After(pollMax):
				if !s.writing.Load() {
					used += pollMax
				}
			}
		}
	}
	return used
}

// cut ends the streams that other processes still have open.
func (p *Process) cut() (notes []string) {
	grace := time.NewTimer(stuckWait)
	defer grace.Stop()
	for _, s := range p.streams {
		if s == nil || isClosed(s.done) {
			continue
		}
		s.cut()
		note := s.name + ": cut off " + DrainWait.String() + " after the process had ended, while another process held it open"
		select {
		case <-s.done:
		case <-grace.C:
			grace.Reset(0)
			note = s.name + ": incomplete, writing to the agent's output timed out"
		}
		p.logger.warn("output cut off", "stream", s.name, "pid", p.result.PID, "reason", note)
		notes = append(notes, note)
	}
	return notes
}
