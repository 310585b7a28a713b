package run

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxStopRounds limits how often stopAll searches for processes that are still forking.
const maxStopRounds = 4

// terminateAll sends SIGTERM to the run's processes. It also sends SIGCONT, because a stopped process does not handle
// SIGTERM. The search comes first, because a nested session can be found only while the parent of its leader exists.
func (c *child) terminateAll() {
	list := c.members.search()
	_ = c.signal(list, syscall.SIGTERM, syscall.SIGCONT) // the first group may be empty

	// Track a session that was created between the search and the signal, before its parent exits.
	c.members.search()
}

// killAll sends SIGKILL to the run's processes. It returns the result for the first process group.
func (c *child) killAll() error { return c.signal(c.stopAll(), syscall.SIGKILL) }

// stopAll stops the run's processes and returns them. A process that kept running until SIGKILL could create a session
// after the last search, and that session would be lost when its parent dies.
func (c *child) stopAll() memberList {
	list := c.members.search()
	for range maxStopRounds {
		stopped := list
		_ = c.signal(stopped, syscall.SIGSTOP) // SIGKILL will fail in the same way
		list = c.members.search()
		if !list.hasGrownSince(stopped) {
			return list
		}
	}
	c.members.markUnproven()
	return list
}

// signal sends signals to the first process group and to the other members. It returns the result for that group.
func (c *child) signal(list memberList, signals ...syscall.Signal) (err error) {
	for _, sig := range signals {
		err = c.signalFirstGroup(list, sig)
	}
	if isFailure(err) {
		c.members.markUnproven()
	}
	for _, p := range list.all {
		if group, _ := unix.Getpgid(p.pid); group == c.pid || !p.running {
			continue
		}
		if err := p.signal(signals...); isFailure(err) {
			c.members.markUnproven()
		}
	}
	return err
}

// signalFirstGroup signals the group of the first process. This needs no /proc, and a concurrent fork cannot escape it.
func (c *child) signalFirstGroup(list memberList, sig syscall.Signal) error {
	if isProtected(c.pid) {
		return syscall.EPERM
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pidfd != nil {
		err := unix.PidfdSendSignal(int(c.pidfd.Fd()), sig, nil, unix.PIDFD_SIGNAL_PROCESS_GROUP) // since Linux 6.9
		if !isUnsupported(err) {
			return err
		}
	}
	mayBeReused := c.members.leaderEnded() && list.known && !list.hasSession(c.pid)
	if mayBeReused {
		return syscall.ESRCH
	}
	return syscall.Kill(-c.pid, sig)
}

// signal sends signals to the process. It checks the process after opening the pidfd, so a reused PID is not signalled.
func (p procStat) signal(signals ...syscall.Signal) error {
	pidfd := openPidfd(p.pid)
	if pidfd >= 0 {
		defer syscall.Close(pidfd)
	}
	if _, err := p.reread(); err != nil {
		return err
	}
	for _, sig := range signals {
		err := unix.PidfdSendSignal(pidfd, sig, nil, 0)
		if pidfd < 0 || isUnsupported(err) {
			err = syscall.Kill(p.pid, sig)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isUnsupported reports whether an old kernel or a seccomp filter may have rejected a system call.
func isUnsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.EPERM)
}

// anyRunning reports whether any process of the run may still be running.
func (c *child) anyRunning() bool {
	if c.members.unchanged() {
		return true
	}
	list := c.members.search()
	if list.anyRunning() {
		return true
	}
	if !list.known {
		return !errors.Is(c.signalFirstGroup(list, 0), syscall.ESRCH)
	}
	// One search can miss the child of a process that forks and exits meanwhile.
	again := c.members.search()
	return again.anyRunning() || again.hasGrownSince(list)
}
