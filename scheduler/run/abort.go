package run

import (
	"sync"
	"time"
)

const errAborted = refusal("the start hung: is the program or the directory on a mount that does not respond?")

// Abort lets another goroutine give up a Start that hangs. The zero value is ready for one Start.
type Abort struct {
	mu      sync.Mutex
	prevent func() bool // reports that the command will never run; nil: that cannot be ensured at present
	aborted bool
}

// Try ensures that the command does not run, and returns an ended Process to use in place of the result of Start.
// That call may still hang. Try returns nil if it is too early or too late, and within syscall.ForkExec.
func (a *Abort) Try(started time.Time, timedOut bool) *Process {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.aborted || a.prevent == nil || !a.prevent() {
		return nil
	}
	a.aborted = true
	spec := new(Spec)
	p := newProcess(spec)
	p.fail(spec, errAborted)
	if p.result.StartedAt, p.result.TimedOut = started, timedOut; timedOut {
		p.result.ExitCode = ExitTimeout
	}
	return p
}

// Aborted reports whether Try has succeeded. That is final once Start has returned.
func (a *Abort) Aborted() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.aborted
}

// set says how to prevent the command from now on. It returns an error if Try has succeeded. a may be nil.
func (a *Abort) set(prevent func() bool) error {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.prevent = prevent; a.aborted {
		return errAborted
	}
	return nil
}

// noChild is the argument for set while there is no child process. Start calls set again before it creates one.
func noChild() bool { return true }
