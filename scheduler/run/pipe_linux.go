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

// abandon hands the pipe of a finished run to a detached process that discards its content. A daemon that
// the job started then neither blocks nor gets SIGPIPE, even after this agent has exited.
func abandon(pipe *os.File) {
	defer pipe.Close()
	_ = syscall.SetNonblock(int(pipe.Fd()), false)
	cmd := exec.Command("/bin/sh", "-c", "exec 3<&0; cat <&3 3<&- >/dev/null 2>&1 &")
	cmd.Stdin, cmd.Dir, cmd.Env = pipe, "/", []string{"PATH=/usr/bin:/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	_ = cmd.Run() // without a shell and cat, the writer blocks once the pipe is full
}
