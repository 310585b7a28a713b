package run

import (
	"errors"
	"os"
	"runtime"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// manyRuns is the number of runs in progress from which a forker saves more than the switch to its thread costs.
const manyRuns = 128

// A forker is a thread with a descriptor table of its own, which is almost empty. A fork copies the table of its
// thread and exec closes the copies, so on other threads each start pays for the pipes and pidfds of all runs.
//
// Only serve may run on that thread: the number of any other file means nothing there.
type forker struct {
	socket int // carries the files of a child to the thread
	calls  chan func(socket int)
	done   chan struct{}
}

// forkerPool has forkers while they are worth it.
type forkerPool struct {
	mu      sync.Mutex // guards what follows
	runs    int        // in progress
	idle    []*forker
	created int // including failed attempts, so that a system that refuses them is not asked for each run
}

var forkers forkerPool

// countRuns adds to the number of runs in progress. The forkers end with the last run and no earlier,
// because the end of a thread signals those of its children that use PR_SET_PDEATHSIG.
func countRuns(n int) {
	p := &forkers
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs += n; p.runs == 0 {
		for _, f := range p.idle {
			syscall.Close(f.socket)
			close(f.calls)
		}
		p.idle, p.created = nil, 0
	}
}

// take returns an idle forker, or nil.
func (p *forkerPool) take() (f *forker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs < manyRuns {
		return nil
	}
	if n := len(p.idle); n > 0 {
		f, p.idle = p.idle[n-1], p.idle[:n-1]
	} else if p.created < max(4, runtime.GOMAXPROCS(0)) {
		p.created++
		f = newForker()
	}
	return f
}

func (p *forkerPool) put(f *forker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, f)
}

// errNoForker says that nothing was started, and that the caller has to fork.
var errNoForker = errors.New("no forker is available")

// forkExec is syscall.ForkExec on a forker. attr must not ask for a pidfd, which would be in the wrong table.
func (p *forkerPool) forkExec(path string, argv []string, attr *syscall.ProcAttr) (pid int, err error) {
	f := p.take()
	if f == nil {
		return 0, errNoForker
	}
	defer p.put(f)
	files := make([]int, len(attr.Files))
	for i, fd := range attr.Files {
		files[i] = int(fd)
	}
	if unix.Sendmsg(f.socket, []byte{0}, unix.UnixRights(files...), nil, 0) != nil {
		return 0, errNoForker
	}
	f.calls <- func(socket int) {
		own := *attr
		own.Files, err = receiveFiles(socket, len(files)), errNoForker
		if len(own.Files) == len(files) {
			pid, err = syscall.ForkExec(path, argv, &own) //nolint:gosec // the command comes from the configuration
		}
		for _, fd := range own.Files {
			syscall.Close(int(fd))
		}
	}
	<-f.done
	return pid, err
}

// receiveFiles returns up to n descriptors from the message that waits in a socket.
func receiveFiles(socket, n int) (files []uintptr) {
	control := make([]byte, unix.CmsgSpace(4*n))
	_, size, _, _, err := unix.Recvmsg(socket, make([]byte, 1), control, unix.MSG_CMSG_CLOEXEC|unix.MSG_DONTWAIT)
	if err != nil {
		return nil
	}
	messages, _ := unix.ParseSocketControlMessage(control[:size])
	for i := range messages {
		fds, _ := unix.ParseUnixRights(&messages[i])
		for _, fd := range fds {
			files = append(files, uintptr(fd))
		}
	}
	return files
}

// newForker returns nil if the system lacks something that a forker needs.
func newForker() *forker {
	pidfd := openPidfd(os.Getpid())
	if pidfd < 0 {
		return nil
	}
	syscall.Close(pidfd)
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer syscall.Close(pair[1]) // the thread has a copy
	f, ready := &forker{socket: pair[0], calls: make(chan func(int)), done: make(chan struct{})}, make(chan bool)
	go f.serve(pair[1], ready)
	if !<-ready {
		syscall.Close(f.socket)
		return nil
	}
	return f
}

// serve turns its thread into the forker. It returns with the thread locked, which ends the thread.
func (f *forker) serve(socket int, ready chan<- bool) {
	runtime.LockOSThread()
	if unix.Gettid() == os.Getpid() { // /proc/self/fd shows the table of the main thread: occupy it, and use another
		defer runtime.UnlockOSThread()
		other := make(chan bool)
		go f.serve(socket, other)
		ready <- <-other
		return
	}
	low, err := isolateDescriptors(socket)
	if ready <- err == nil; err != nil {
		return
	}
	for call := range f.calls {
		call(low)
		f.done <- struct{}{}
	}
}

// isolateDescriptors gives the calling thread its own table. It keeps the standard descriptors, and those of the
// network poller, which the Go runtime uses on any thread. It also keeps one more, and returns its new number.
func isolateDescriptors(keep int) (int, error) {
	// The first needs Linux 5.9, and containers commonly forbid the second.
	const none = 1<<32 - 1
	if unix.CloseRange(none, none, unix.CLOSE_RANGE_UNSHARE) != nil {
		if err := unix.Unshare(unix.CLONE_FILES); err != nil {
			return 0, err
		}
	}
	const dir = "/proc/thread-self/fd/"
	entries, err := os.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		target, err := os.Readlink(dir + e.Name())
		if err == nil && fd > syscall.Stderr && fd != keep && target != "anon_inode:[eventpoll]" && target != "anon_inode:[eventfd]" {
			syscall.Close(fd)
		}
	}
	defer syscall.Close(keep) // a fork copies up to the highest number
	return unix.FcntlInt(uintptr(keep), unix.F_DUPFD_CLOEXEC, 0)
}
