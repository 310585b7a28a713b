package run

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// child is a started process. Its pidfd, where the kernel has them, signals its end without a
// blocked thread, and signals to the group go through it: they reach no other group, even if
// the process was reaped and its PID reused.
type child struct {
	pid   int
	floor int64 // own peak memory when it was started, see exitOf

	after, before time.Duration // see Identity
	adopted       *Identity     // set if an earlier agent started the process
	members       members

	mu       sync.Mutex // guards what follows, and reaping against signals by PID
	pidfd    *os.File   // nil: none
	reaped   *exit      // nil until the process was reaped
	detached bool       // the next agent reaps it
}

// startChild forks and executes. The error is the raw errno.
func startChild(l *launch) (*child, error) {
	closeInherited()
	attr := &syscall.ProcAttr{
		Dir:   l.spec.Dir,
		Env:   l.spec.Env,
		Files: []uintptr{l.files[0].Fd(), l.files[1].Fd(), l.files[2].Fd()},
		Sys:   l.spec.attributes(),
	}
	path, argv := l.program, l.spec.Argv
	if l.gate != nil {
		path, argv = gateShell, append([]string{gateShell, "-c", gateScript, "yacron2", path}, argv[1:]...)
		attr.Files = append(attr.Files, l.gate.Fd())
	}
	path, argv, err := l.spec.wrapInSession(path, argv, attr)
	if err != nil {
		return nil, err
	}
	unreaped.forking.RLock()
	defer unreaped.forking.RUnlock()
	c := &child{after: sinceBoot()}
	pid, pidfd, err := forkExec(path, argv, attr)
	if err != nil {
		return nil, err
	}
	c.pid, c.before = pid, sinceBoot()
	c.members.first = trackedSession{ID: pid, Before: c.before}
	unreaped.runs.Store(pid, c)
	if pidfd < 0 {
		pidfd = openPidfd(pid)
	}
	c.pidfd = pollable(pidfd)
	c.floor = ownPeak()
	return c, nil
}

// forkExec starts a process. The pidfd is -1 if the system gives none. os.StartProcess is of no use here, because
// waiting for its process takes a thread, and the next agent could not take that process over.
//
//nolint:gosec // the command comes from the configuration
func forkExec(path string, argv []string, attr *syscall.ProcAttr) (pid, pidfd int, err error) {
	pidfd = -1
	attr.Sys.PidFD = &pidfd
	pid, err = syscall.ForkExec(path, argv, attr)
	if errors.Is(err, syscall.EINVAL) { // gVisor and the user mode of QEMU refuse CLONE_PIDFD
		attr.Sys.PidFD = nil
		pid, err = syscall.ForkExec(path, argv, attr)
		return pid, -1, err
	}
	return pid, pidfd, err
}

// openPidfd returns a pidfd of a process that exists; -1: the kernel has none.
func openPidfd(pid int) int {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return -1
	}
	return fd
}

// pollable registers a pidfd with the network poller. It returns nil for -1.
func pollable(pidfd int) *os.File {
	if _, err := unix.FcntlInt(uintptr(pidfd), unix.F_SETFL, unix.O_NONBLOCK); err != nil {
		return nil
	}
	return os.NewFile(uintptr(pidfd), "pidfd")
}

// wait blocks until the process has ended. It returns false if the process was detached before.
func (c *child) wait() (e exit, ok bool) {
	if c.reaped != nil { // by the previous agent; only this goroutine sets it
		return *c.reaped, true
	}
	c.await()
	ended := time.Now()
	c.members.leaderEndedAt(sinceBoot())
	if c.adopted != nil {
		e := c.adoptedExit()
		e.at = ended
		return e, true
	}
	for !c.reap(ended) {
		c.block()
	}
	if c.reaped == nil {
		return e, false
	}
	return *c.reaped, true
}

// await waits for the end of the process.
func (c *child) await() {
	conn, err := c.pidfd.SyscallConn() // an error if there is no pidfd
	if err == nil {
		err = conn.Read(func(fd uintptr) bool {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0) //nolint:gosec // descriptors have 32 bits
			return n > 0 || err != nil && !errors.Is(err, unix.EINTR)
		})
	}
	if err != nil {
		c.block()
	}
}

// reap takes the status of the process if it has ended, and reports whether the wait is over. It holds
// the lock, so that no signal is sent to a reused PID.
func (c *child) reap(ended time.Time) (over bool) {
	var e exit
	var status syscall.WaitStatus
	var usage syscall.Rusage
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.detached {
		return true
	}
	pid, err := syscall.Wait4(c.pid, &status, syscall.WNOHANG, &usage)
	switch {
	case errors.Is(err, syscall.EINTR) || err == nil && pid != c.pid:
		return false
	case err != nil:
		e = exit{code: ExitUnknown} // something else in this process took it
	default:
		e = exitOf(status, &usage, c.floor)
	}
	unreaped.runs.CompareAndDelete(c.pid, c) // another run may have the PID by now
	e.at, c.reaped = ended, &e
	return true
}

// block waits until the process has ended, for kernels without pidfds: with a blocked thread,
// or by polling if it is no child of this process.
func (c *child) block() {
	for c.adopted != nil && c.adopted.Alive() {
		<-time.After(pollMax)
	}
	for {
		err := unix.Waitid(unix.P_PID, c.pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, syscall.EINTR) {
			return
		}
	}
}

// release closes the pidfd.
func (c *child) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pidfd.Close()
	c.pidfd = nil
}
