package run

import (
	"errors"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// signal sends signals to all processes of the run's session. It returns the result for the first process group.
func (c *child) signal(signals ...syscall.Signal) (err error) {
	for _, sig := range signals {
		err = c.signalFirstGroup(sig)
	}
	list, _ := c.listMembers()
	for _, m := range list {
		if group, _ := unix.Getpgid(m.pid); group != c.pid {
			m.signal(signals)
		}
	}
	return err
}

// signalFirstGroup signals the group of the first process. This needs no /proc, and a concurrent fork cannot escape it.
func (c *child) signalFirstGroup(sig syscall.Signal) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pidfd != nil {
		err := unix.PidfdSendSignal(int(c.pidfd.Fd()), sig, nil, unix.PIDFD_SIGNAL_PROCESS_GROUP) // since Linux 6.9
		if !isUnsupported(err) {
			return err
		}
	}
	if c.members.leaderEnded() {
		if list, known := c.listMembers(); known && len(list) == 0 {
			return syscall.ESRCH
		}
	}
	return syscall.Kill(-c.pid, sig)
}

// signal sends signals to the process. It checks the process after opening the pidfd, so a reused PID is not signalled.
func (m member) signal(signals []syscall.Signal) {
	pidfd := openPidfd(m.pid)
	if pidfd >= 0 {
		defer syscall.Close(pidfd)
	}
	if exists, _ := m.state(); !exists {
		return
	}
	for _, sig := range signals {
		if pidfd < 0 || isUnsupported(unix.PidfdSendSignal(pidfd, sig, nil, 0)) {
			_ = syscall.Kill(m.pid, sig) // awaitAll notices a process that survives
		}
	}
}

// isUnsupported reports whether an old kernel or a seccomp filter may have rejected a system call.
func isUnsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.EPERM)
}

// anyRunning reports whether any process of the run is still running after the first process has ended.
func (c *child) anyRunning() bool {
	if c.members.stillRunning() {
		return true
	}
	for range 2 { // One list can miss the child of a process that forks and exits meanwhile.
		list, known := c.listMembers()
		if !known {
			return !errors.Is(c.signalFirstGroup(0), syscall.ESRCH)
		}
		if slices.ContainsFunc(list, member.isRunning) {
			return true
		}
	}
	return false
}
