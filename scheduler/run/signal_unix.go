//go:build unix

package run

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// SignalName returns the name of a signal, such as SIGKILL; "unknown" if it has none.
func SignalName(number int) string {
	if name := unix.SignalName(syscall.Signal(number)); name != "" {
		return name
	}
	return "unknown"
}

func (c *child) terminateGroup() {
	_ = c.signal(syscall.SIGTERM) // the group may be empty
	_ = c.signal(syscall.SIGCONT) // a stopped process does not handle SIGTERM
}

func (c *child) killGroup() { _ = c.signal(syscall.SIGKILL) }

// setNice sets the priority of a process group.
func setNice(pgid, nice int) error { return syscall.Setpriority(syscall.PRIO_PGRP, pgid, nice) }
