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

// signal sends a signal to the process group.
func (c *child) signal(sig syscall.Signal) error { return syscall.Kill(-c.pid, sig) }

// groupLives reports whether the group has members; here zombies count, too.
func (c *child) groupLives() bool { return !errors.Is(c.signal(0), syscall.ESRCH) }
