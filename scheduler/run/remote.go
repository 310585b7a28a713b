package run

import (
	"context"
	"time"
)

// Remote is work outside of this process tree, such as a command in a container. The run's process only starts the work and carries
// its output. The run lasts until the work is over, and has the work's result.
type Remote interface {
	// StartedAt returns when the run started, or the zero time. An adopted run needs it if its process has gone.
	StartedAt() time.Time
	// Await returns when the run's process has exited and the work is over, or when ctx ends. It signals the work as Progress asks.
	Await(ctx context.Context, p Progress) RemoteEnd
}

// Progress tells a Remote about its run. A channel is closed when its event happens.
type Progress struct {
	Exited <-chan struct{} // the run's process has exited
	Ending <-chan struct{} // the work must get SIGTERM, and SIGKILL after KillTimeout

	KillTimeout time.Duration
}

// RemoteEnd describes how remote work has ended. Fields without a comment are as in Result.
type RemoteEnd struct {
	Code        int
	At          time.Time // zero if it is not known
	StartError  string
	Cause       string
	OutOfMemory bool
	Notes       []string

	Confirmed bool // the work is known to be over
	ByItself  bool // the work had ended before it could be signalled, so the time limit has not ended it
}

// followRemote begins to follow the run's Remote. It returns a function that must be called with the exit of the run's process.
// That function waits for the work, and returns the exit of the run. Without a Remote, it returns its argument.
func (p *Process) followRemote() (await func(exit) exit) {
	if p.remote == nil {
		return func(e exit) exit { return e }
	}
	exited, ended := make(chan struct{}), make(chan RemoteEnd, 1)
	go func() {
		ended <- p.remote.Await(p.following, Progress{Exited: exited, Ending: p.ending, KillTimeout: p.settings.KillTimeout})
	}()
	return func(exit) exit {
		p.mu.Lock()
		p.onlyRemote = true
		p.mu.Unlock()
		close(exited)
		p.remoteEnd = <-ended
		return p.remoteExit()
	}
}

// remoteExit converts p.remoteEnd. The time of the end may come from the clock of a different machine.
func (p *Process) remoteExit() exit {
	e := exit{code: p.remoteEnd.Code, at: time.Now()}
	if at := p.remoteEnd.At; p.remoteEnd.ByItself && at.After(p.result.StartedAt) && at.Before(e.at) {
		e.at = at
	}
	return e
}

// applyRemoteEnd completes the Result of a run that has a Remote.
func (p *Process) applyRemoteEnd() {
	r, end := &p.result, &p.remoteEnd
	if end.ByItself && end.Code != ExitUnknown {
		r.TimedOut, r.ExitCode = false, end.Code
	}
	r.StartError, r.Cause, r.OutOfMemory = end.StartError, end.Cause, end.OutOfMemory
	r.AllEnded = end.Confirmed && (r.TimedOut || r.Cancelled)
	r.Notes = append(r.Notes, end.Notes...)
}

// signalsProcesses reports whether the run may still have processes on this machine; p.mu is held. Otherwise, their IDs may have been
// reused, or may belong to the PID namespace of an earlier agent.
func (p *Process) signalsProcesses() bool { return !p.onlyRemote }
