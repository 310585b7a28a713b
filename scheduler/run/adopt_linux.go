package run

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// reapWait is how long to wait for init to reap an adopted process. Its exit code is unknown until then.
const reapWait = 5 * time.Second

// Adopt takes over a process that an earlier agent started for spec and that outlived it.
// Time limits count from its start, and its output is that in the Recorder and all that follows. The
// exit code comes from the kernel (Linux 6.15 or later), otherwise it is ExitUnknown, as it
// is if the process has ended before.
//
// t is nil unless the earlier agent had begun to end the run. In that case t is the value that Spec.BeforeSignal
// received, and the remaining processes get SIGTERM, and SIGKILL after a new KillTimeout.
func Adopt(spec Spec, id Identity, t *Termination) *Process {
	h := &Handover{Identity: id, Settings: spec.settings()}
	if t != nil {
		h.TimedOut, h.Cancelled = t.TimedOut, !t.TimedOut
		h.DetachedAt, h.Sessions = t.LastSeen, t.Sessions
		h.KillIn = spec.KillTimeout
	}
	if spec.Recorder != nil {
		h.Log, h.Lines = spec.Recorder.Last()
		h.replay = true
	}
	for tag, inode := range id.Pipes {
		if inode != 0 {
			h.Streams[tag] = new(handedStream)
		}
	}
	p := Resume(spec, h)
	if t != nil {
		p.repeatSIGTERM()
	}
	return p
}

// reopen opens the pipe of a stream that an earlier agent captured; nil if that fails.
func (p *Process) reopen(id Identity, tag int) *os.File {
	fd, err := openPipe(id.PID, p.child.members.nestedSessions(), id.Pipes[tag])
	if err != nil {
		p.logger.warn("cannot read the output of an adopted job", "pid", id.PID, "stream", streamNames[tag], "error", err)
	}
	if fd < 0 {
		return nil
	}
	return os.NewFile(uintptr(fd), "pipe")
}

// openPipe opens the pipe for reading that a process was started with. The process may have
// replaced its standard files or exited since, while other processes of its session or of the
// nested sessions still write to the pipe. Without an error, -1 means that nobody has it open any more.
func openPipe(session int, nested []trackedSession, inode uint64) (fd int, err error) {
	fd, err = openPipeOf(session, inode)
	if fd >= 0 {
		return fd, nil
	}
	table := currentSessions()
	writers := slices.Clone(table.pids[session])
	for _, s := range nested {
		writers = append(writers, table.pids[s.ID]...)
	}
	for _, pid := range writers {
		if fd, otherErr := openPipeOf(pid, inode); fd >= 0 {
			return fd, nil
		} else if otherErr != nil {
			err = otherErr
		}
	}
	return -1, err
}

// openPipeOf is openPipe for one process.
func openPipeOf(pid int, inode uint64) (fd int, err error) {
	dir := liveProcDir(pid) + "/fd/"
	files, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) { // the process has ended
		return -1, nil
	}
	want := "pipe:[" + strconv.FormatUint(inode, 10) + "]"
	for _, f := range files {
		if target, _ := os.Readlink(dir + f.Name()); target != want {
			continue
		}
		fd, openErr := syscall.Open(dir+f.Name(), syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
		switch {
		case openErr != nil:
			err = openErr
		case inodeOf(fd) == inode:
			return fd, nil
		default: // replaced between both calls
			syscall.Close(fd)
		}
	}
	return -1, err
}

// adoptedExit returns how an adopted process ended, which the kernel reports once the process
// has been reaped.
func (c *child) adoptedExit() exit {
	fd := int(c.pidfd.Fd()) // -1: none
	info := unix.PidfdInfo{Mask: unix.PIDFD_INFO_EXIT}
	if fd < 0 || errors.Is(unix.IoctlPidfdInfo(fd, &info), unix.ENOTTY) {
		return exit{code: ExitUnknown}
	}
	// Without requested events, poll returns when the process has been reaped.
	for until := time.Now().Add(reapWait); time.Now().Before(until); {
		_, err := unix.Poll([]unix.PollFd{{Fd: int32(fd)}}, int(time.Until(until).Milliseconds())) //nolint:gosec // descriptors have 32 bits
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	info = unix.PidfdInfo{Mask: unix.PIDFD_INFO_EXIT}
	if err := unix.IoctlPidfdInfo(fd, &info); err != nil || info.Mask&unix.PIDFD_INFO_EXIT == 0 {
		return exit{code: ExitUnknown}
	}
	return exit{code: exitCode(syscall.WaitStatus(info.Exit_code))} //nolint:gosec // the bits of a wait status
}
