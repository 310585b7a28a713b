package run

import (
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// newPipe returns a pipe whose write end is open for reading, too. The child gets that end, so
// the pipe has a reader if this process dies: the child's next output does not raise SIGPIPE,
// and a later agent can read it, see Adopt. The end of the stream depends on writers only.
func newPipe() (r, w *os.File, err error) {
	var p [2]int
	if err := syscall.Pipe2(p[:], syscall.O_CLOEXEC|syscall.O_NONBLOCK); err != nil {
		return nil, nil, os.NewSyscallError("pipe2", err)
	}
	both, err := syscall.Open("/proc/self/fd/"+strconv.Itoa(p[1]), syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err == nil {
		syscall.Close(p[1])
		p[1] = both
	} else { // without /proc the child cannot outlive this process
		_ = syscall.SetNonblock(p[1], false)
	}
	return os.NewFile(uintptr(p[0]), "pipe"), os.NewFile(uintptr(p[1]), "pipe"), nil
}

// inodeOf returns the inode number of an open file; 0: it has none.
func inodeOf(fd int) uint64 {
	var stat syscall.Stat_t
	if syscall.Fstat(fd, &stat) != nil {
		return 0
	}
	return stat.Ino
}

// relay passes the pipe of a finished run to a detached process, and returns the pipe to which that process copies it.
// Once the returned pipe is closed, the process discards the rest. A daemon that the job started then neither blocks
// nor gets SIGPIPE, even after this agent has exited. If there is no shell, relay returns its argument.
func relay(pipe *os.File) *os.File {
	r, w, err := os.Pipe()
	if err != nil {
		return pipe
	}
	defer w.Close()
	_ = syscall.SetNonblock(int(pipe.Fd()), false)
	cmd := exec.Command("/bin/sh", "-c", "exec 3<&0; { cat || exec cat >/dev/null; } <&3 3<&- &")
	cmd.Stdin, cmd.Stdout = pipe, w
	cmd.Dir, cmd.Env = "/", []string{"PATH=/usr/bin:/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if cmd.Run() != nil {
		r.Close()
		return pipe
	}
	pipe.Close()
	return r
}
