package testcluster

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// ProcessAttributes starts a process in a new process group, so that Ctrl-C reaches only the test. The
// kernel kills it if the test process dies.
func ProcessAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// stopped returns nil once all threads of a child have stopped. It does not consume the wait status, so it
// can be called again.
func stopped(pid int) error {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, pid, &info, unix.WSTOPPED|unix.WNOHANG|unix.WNOWAIT, nil)
	if err == nil && info.Signo == 0 {
		err = errors.New("the process has not stopped")
	}
	return err
}
