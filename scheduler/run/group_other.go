//go:build unix && !linux

package run

import (
	"errors"
	"os"
	"syscall"
)

// group needs no state here, because a process group is identified by the PID of its leader.
type group struct{}

func newGroup(*os.Process) (group, error) { return group{}, nil }

func (group) close() {}

func exitOfState(state *os.ProcessState, floor int64) exit {
	return exitOf(state.Sys().(syscall.WaitStatus), state.SysUsage().(*syscall.Rusage), floor)
}

// terminateAll also sends SIGCONT, because a stopped process does not handle SIGTERM.
func (c *child) terminateAll() {
	_ = c.signal(syscall.SIGTERM, syscall.SIGCONT) // the group may be empty
}

func (c *child) killAll() error { return c.signal(syscall.SIGKILL) }

// signal sends signals to the process group.
func (c *child) signal(signals ...syscall.Signal) (err error) {
	for _, sig := range signals {
		err = syscall.Kill(-c.pid, sig)
	}
	return err
}

// anyRunning reports whether the group has members; here zombies count, too.
func (c *child) anyRunning() bool { return !errors.Is(c.signal(0), syscall.ESRCH) }
