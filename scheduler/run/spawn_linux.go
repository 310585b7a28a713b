package run

import (
	"errors"
	"fmt"
	"math"
	"os/signal"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/scheduler/run/vfork"
)

// syscall.ForkExec copies the descriptor table, which has a pidfd and up to two pipes for each run in progress. Its child
// also resets each signal handler with a system call, and reports errors through a pipe. A script does none of this.

// The ways to start a process, the fastest first.
const (
	withClone3   = iota // needs Linux 5.5
	withClone           // the same, where a container forbids clone3
	withForkExec        // needs Linux 5.2
	withoutPidfd        // for gVisor and the user mode of QEMU
)

// fastestWay is the first way that the system has not refused.
var fastestWay = sync.OnceValue(func() *atomic.Int32 {
	way := new(atomic.Int32)
	if !vfork.Supported || !linuxIsAtLeast(5, 5) { // the filters of such systems may end a process that calls clone3
		way.Store(withForkExec)
	}
	return way
})

// copiesPart reports whether a child can copy only the beginning of the descriptor table.
var copiesPart = sync.OnceValue(func() bool {
	return linuxIsAtLeast(5, 9) && unix.CloseRange(math.MaxUint32, math.MaxUint32, 0) == nil && (linuxIsAtLeast(6, 11) || partialCopyIsSound())
})

// partialCopyIsSound tests for the fix of CVE-2024-45025, which distributions have added to kernels before 6.11. Without it, each
// block of 64 numbers that is full in the parent counts as full in the copy, and the child may be unable to open files.
func partialCopyIsSound() bool {
	const block, affected = 64, 64 * 64
	var held []int
	defer func() {
		for _, fd := range held {
			syscall.Close(fd)
		}
	}()
	first := block
	for next := first; next < first+block; next++ {
		fd, err := unix.FcntlInt(null.Fd(), unix.F_DUPFD_CLOEXEC, next)
		if err != nil {
			return false
		}
		if held = append(held, fd); fd != next { // the owner of that number may close it during the test
			first = fd - fd%block + block
			next = first - 1
		}
	}
	s := new(script)
	defer s.release()
	s.add(unix.SYS_CLOSE_RANGE, block, math.MaxUint32, unix.CLOSE_RANGE_UNSHARE)
	s.add(unix.SYS_FCNTL, null.Fd(), unix.F_DUPFD, uintptr(first))
	s.add(unix.SYS_CLOSE, uintptr(first)) // it fails if the copy got another number
	defer s.resetSignals()()
	s.add(unix.SYS_EXIT)
	clone := &vfork.Call{Number: unix.SYS_CLONE, A1: unix.CLONE_VM | unix.CLONE_VFORK | unix.CLONE_FILES | uintptr(unix.SIGCHLD)}
	pid := vfork.Run(clone, &s.calls[0], &s.failure)
	return pid > 0 && exitsWithZero(pid) && first < affected
}

// exitsWithZero reaps a child that has not become a command.
func exitsWithZero(pid int) bool {
	for {
		var status syscall.WaitStatus
		if _, err := syscall.Wait4(pid, &status, 0, nil); !errors.Is(err, syscall.EINTR) {
			return err == nil && status == 0
		}
	}
}

func linuxIsAtLeast(major, minor int) bool {
	var system unix.Utsname
	version := make([]int, 2)
	if unix.Uname(&system) == nil {
		_, _ = fmt.Sscanf(unix.ByteSliceToString(system.Release[:]), "%d.%d", &version[0], &version[1])
	}
	return slices.Compare(version, []int{major, minor}) >= 0
}

// spawn is syscall.ForkExec for the attributes that a run can have. The pidfd is -1 if the system gives none.
func spawn(path string, argv []string, attr *syscall.ProcAttr, abort *Abort) (pid, pidfd int, err error) {
	for way := fastestWay().Load(); ; way++ {
		var refused bool
		if pidfd = -1; way < withForkExec {
			pid, pidfd, refused, err = (&script{abort: abort}).run(way, path, argv, attr)
		} else {
			if attr.Sys.PidFD = nil; way == withForkExec {
				attr.Sys.PidFD = &pidfd
			}
			pid, err = syscall.ForkExec(path, argv, attr) //nolint:gosec // the command comes from the configuration
			refused = way == withForkExec && errors.Is(err, syscall.EINVAL)
		}
		if !refused {
			if err == nil {
				fastestWay().Store(way)
			}
			return pid, pidfd, err
		}
	}
}

// lowSlots has descriptors with low numbers, which refer to the null device while they are not in use. A child gets
// its files through them, because it has to copy the table up to the highest number that it needs.
var lowSlots = func() chan uintptr {
	slots := make(chan uintptr, 8)
	for range cap(slots) {
		if fd, err := unix.FcntlInt(null.Fd(), unix.F_DUPFD_CLOEXEC, 0); err == nil {
			slots <- uintptr(fd)
		}
	}
	return slots
}()

// lowEnough is the number up to which a descriptor needs no slot.
const lowEnough = 63

// script is what a child does before it becomes the command.
type script struct {
	abort   *Abort // may be nil
	calls   []vfork.Call
	pinned  runtime.Pinner
	slots   []uintptr // taken from lowSlots
	pidfd   int32
	sharing uint32 // the kernel clears it when the child has called exec or has ended
	failure int
}

func (s *script) add(number uintptr, args ...uintptr) {
	var a [4]uintptr
	copy(a[:], args)
	s.calls = append(s.calls, vfork.Call{Number: number, A1: a[0], A2: a[1], A3: a[2], A4: a[3]})
}

// address returns an argument for a call of a script. p may be nil.
func address[T any](s *script, p *T) uintptr {
	if p != nil {
		s.pinned.Pin(p)
	}
	return uintptr(unsafe.Pointer(p)) //nolint:gosec // it is pinned
}

// run starts the process. refused says that the system does not support that way, and that nothing was started.
func (s *script) run(way int32, path string, argv []string, attr *syscall.ProcAttr) (pid, pidfd int, refused bool, err error) {
	program, pathErr := syscall.BytePtrFromString(path)
	dir, dirErr := syscall.BytePtrFromString(attr.Dir)
	args, argsErr := syscall.SlicePtrFromStrings(argv)
	env, envErr := syscall.SlicePtrFromStrings(attr.Env)
	if errors.Join(pathErr, dirErr, argsErr, envErr) != nil {
		return 0, -1, false, syscall.EINVAL
	}
	defer s.release()
	s.calls = make([]vfork.Call, 0, 13)
	s.setFiles(slices.Clone(attr.Files))
	s.add(unix.SYS_SETSID)
	if c := attr.Sys.Credential; c != nil {
		s.add(unix.SYS_SETGROUPS, uintptr(len(c.Groups)), address(s, unsafe.SliceData(c.Groups))) //nolint:gosec // with its length
		s.add(unix.SYS_SETGID, uintptr(c.Gid))
		s.add(unix.SYS_SETUID, uintptr(c.Uid))
	}
	if attr.Dir != "" {
		s.add(unix.SYS_CHDIR, address(s, dir))
	}
	s.restoreFileLimit()

	s.sharing = 1
	flags := uintptr(unix.CLONE_VM | unix.CLONE_CHILD_CLEARTID | unix.CLONE_PIDFD)
	if copiesPart() {
		flags |= unix.CLONE_FILES // until close_range
	}
	clone := &vfork.Call{Number: unix.SYS_CLONE, A1: flags | uintptr(unix.SIGCHLD), A3: address(s, &s.pidfd), A4: address(s, &s.sharing)}
	if way == withClone3 {
		cloneArgs := &[8]uint64{0: uint64(flags) | unix.CLONE_CLEAR_SIGHAND, 1: uint64(clone.A3), 2: uint64(clone.A4), 4: uint64(unix.SIGCHLD)}
		*clone = vfork.Call{Number: unix.SYS_CLONE3, A1: address(s, cloneArgs), A2: unsafe.Sizeof(*cloneArgs)}
	} else {
		defer s.resetSignals()()
	}
	s.add(unix.SYS_EXECVE, address(s, program), address(s, &args[0]), address(s, &env[0]))

	if pid = vfork.Run(clone, &s.calls[0], &s.failure); pid < 0 {
		errno := syscall.Errno(-pid)
		return 0, -1, errno == syscall.ENOSYS || errno == syscall.EPERM || errno == syscall.EINVAL, errno
	}
	if s.awaitExec(pid); s.failure == 0 {
		return pid, int(s.pidfd), false, nil
	}
	syscall.Close(int(s.pidfd))
	exitsWithZero(pid)
	return 0, -1, false, syscall.Errno(-s.failure)
}

// briefWait is how long a start keeps its processor of the Go runtime while it waits for the exec.
const briefWait = 10 * time.Millisecond

// awaitExec does the work of CLONE_VFORK, whose wait cannot be interrupted: an exec that hangs would block the garbage
// collector, and with it all goroutines. The first wait bypasses the runtime, which would wake other threads for each start.
func (s *script) awaitExec(pid int) {
	const futexWait = 0 // not FUTEX_WAIT_PRIVATE, which the kernel would not wake
	limit := unix.NsecToTimespec(int64(briefWait))
	_, _, _ = unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&s.sharing)), futexWait, 1, uintptr(unsafe.Pointer(&limit)), 0, 0) //nolint:gosec // the kernel reads both
	for atomic.LoadUint32(&s.sharing) != 0 {
		_ = s.abort.set(func() bool { return s.kill(pid) })
		_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&s.sharing)), futexWait, 1, 0, 0, 0) //nolint:gosec // the kernel reads it
		_ = s.abort.set(nil)
	}
}

// kill ends a child that has not called exec, and reports whether it did. The child is not reaped yet, so its PID is not reused.
func (s *script) kill(pid int) bool {
	if atomic.LoadUint32(&s.sharing) == 0 || syscall.Kill(pid, syscall.SIGKILL) != nil {
		return false
	}
	_ = syscall.Kill(-pid, syscall.SIGKILL) // the command may have begun just now
	return true
}

// setFiles gives each file of the child the number of its index.
func (s *script) setFiles(files []uintptr) {
	for i, fd := range files {
		if fd > lowEnough && slices.Index(files, fd) == i && copiesPart() {
			s.lower(files[i:])
		}
	}
	free := max(slices.Max(files)+1, uintptr(len(files)))
	if copiesPart() {
		s.add(unix.SYS_CLOSE_RANGE, free, math.MaxUint32, unix.CLOSE_RANGE_UNSHARE)
	}
	for i, fd := range files {
		if fd < uintptr(i) { // that number gets another file first
			s.add(unix.SYS_DUP3, fd, free, unix.O_CLOEXEC)
			files[i], free = free, free+1
		}
	}
	for i, fd := range files {
		if fd == uintptr(i) {
			s.add(unix.SYS_FCNTL, fd, unix.F_SETFD)
		} else {
			s.add(unix.SYS_DUP3, fd, uintptr(i))
		}
	}
	if copiesPart() { // a child that hangs before its exec must not hold the pipes of other runs, or the agent's locks
		s.add(unix.SYS_CLOSE_RANGE, uintptr(len(files)), math.MaxUint32)
	}
}

// lower puts the first file into a low slot if one is free, and replaces its number in the list.
func (s *script) lower(files []uintptr) {
	select {
	case slot := <-lowSlots:
		s.slots = append(s.slots, slot)
		s.add(unix.SYS_DUP3, files[0], slot, unix.O_CLOEXEC)
		for i, fd := range slices.Backward(files) {
			if fd == files[0] {
				files[i] = slot
			}
		}
	default:
	}
}

func (s *script) release() {
	for _, slot := range s.slots {
		_ = unix.Dup3(int(null.Fd()), int(slot), unix.O_CLOEXEC) // both are open
		lowSlots <- slot
	}
	s.pinned.Unpin()
}

// restoreFileLimit gives the child the limit that this process had before Go raised it, unless somebody has changed it since.
func (s *script) restoreFileLimit() {
	var now syscall.Rlimit
	if first := &vfork.FileLimit; first.Soft < first.Hard-1 && syscall.Getrlimit(syscall.RLIMIT_NOFILE, &now) == nil &&
		now.Max == first.Hard && now.Cur == first.Hard-1 {
		s.add(unix.SYS_PRLIMIT64, 0, unix.RLIMIT_NOFILE, address(s, first))
		s.calls[len(s.calls)-1].MayFail = true // as it does once fs.nr_open is below the hard limit
	}
}

// maskSize is the size of the kernel's set of signals, in bytes.
const maskSize = 8

// resetSignals does the work of CLONE_CLEAR_SIGHAND. It blocks all signals on this thread until unblock is called, so
// that the child gets none before it has reset the handlers.
func (s *script) resetSignals() (unblock func()) {
	const signals = 64
	all, before := new(unix.Sigset_t), new(unix.Sigset_t)
	all.Val[0]--
	runtime.LockOSThread()
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, all, before) // it fails only for invalid arguments
	byDefault := address(s, new([4]uintptr))
	for n := syscall.Signal(1); n <= signals; n++ {
		if n != syscall.SIGKILL && n != syscall.SIGSTOP && !signal.Ignored(n) {
			s.add(unix.SYS_RT_SIGACTION, uintptr(n), byDefault, 0, maskSize)
		}
	}
	s.add(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, address(s, before), 0, maskSize)
	return func() {
		_ = unix.PthreadSigmask(unix.SIG_SETMASK, before, nil)
		runtime.UnlockOSThread()
	}
}
