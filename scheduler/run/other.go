//go:build !linux

package run

import (
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Adopting processes, pipes that outlive the agent, and reaping orphans need Linux. These are the fallbacks.

// child is a started process.
type child struct {
	pid     int
	floor   int64 // own peak memory when it was started, see exitOf
	process *os.Process
	group   group
}

// startChild forks and executes. The error wraps the errno.
func startChild(l *launch) (*child, error) {
	closeInherited()
	attr := &os.ProcAttr{Dir: l.spec.Dir, Env: l.spec.Env, Files: l.files[:], Sys: l.spec.attributes()}
	if attr.Env == nil {
		attr.Env = []string{} // nil would inherit
	}
	process, err := os.StartProcess(l.program, l.spec.Argv, attr)
	if err != nil {
		return nil, err
	}
	g, err := newGroup(process)
	if err != nil {
		_ = process.Kill()
		_ = process.Release()
		return nil, err
	}
	return &child{pid: process.Pid, floor: ownPeak(), process: process, group: g}, nil
}

// wait blocks until the process has ended.
func (c *child) wait() (e exit, ok bool) {
	state, err := c.process.Wait()
	e = exit{code: ExitUnknown} // if something else in this process took the status
	if err == nil {
		e = exitOfState(state, c.floor)
	}
	e.at = time.Now()
	return e, true
}

func (c *child) release() { c.group.close() }

// reachedAll reports false. A process group does not show the processes that have left it, as those under timeout(1)
// do. On Windows, the run does not wait until its job object is empty.
func (c *child) reachedAll() bool { return false }

func (c *child) identity([2]*stream) Identity { return Identity{PID: c.pid} }

// Alive reports false: processes are found again on Linux only.
func (id *Identity) Alive() bool { return false }

// CanBeAdopted reports false: processes are found again on Linux only.
func (id *Identity) CanBeAdopted(*Termination) bool { return false }

func (c *child) termination() Termination { return Termination{} }

// Kill does nothing: processes are found again on Linux only.
func (id *Identity) Kill() {}

// Environ returns nothing: processes are found again on Linux only.
func (id *Identity) Environ(*Termination) []string { return nil }

// Find returns nothing: processes are found again on Linux only.
func Find() map[string]*Identity { return nil }

// Adopt returns a run that has ended with ExitUnknown: processes of an earlier agent are
// found again on Linux only.
func Adopt(spec Spec, id Identity, _ *Termination) *Process {
	p := newProcess(&spec)
	p.child = &child{pid: id.PID}
	p.result.PID, p.result.StartedAt = id.PID, time.Now()
	p.finish(exit{code: ExitUnknown, at: time.Now()}, nil)
	return p
}

// SessionHelper returns false: sessions apply on Linux only.
func SessionHelper([]string) (code int, isHelper bool) { return 0, false }

// Detach returns nil: runs are handed over on Linux only.
func (p *Process) Detach() *Handover { return nil }

// Inherit does nothing.
func (h *Handover) Inherit(bool) {}

// Release does nothing.
func (h *Handover) Release() {}

// Resume is Adopt.
func Resume(spec Spec, h *Handover) *Process { return Adopt(spec, h.Identity, nil) }

func newPipe() (r, w *os.File, err error) { return os.Pipe() }

func inodeOf(int) uint64 { return 0 }

// relay returns its argument, so the processes that still write to the pipe get SIGPIPE after the agent has exited.
func relay(pipe *os.File) *os.File { return pipe }

// IsReaper reports whether orphans become children of this process.
func IsReaper() bool { return false }

// Reaper only starts runs: this process is never PID 1 here.
type Reaper struct{}

// NewReaper returns a Reaper.
func NewReaper(hclog.Logger, ...*Handover) *Reaper { return &Reaper{} }

// Close does nothing.
func (*Reaper) Close() {}
