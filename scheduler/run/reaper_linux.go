package run

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

const (
	// reapAgain is the retry interval after a zombie was skipped.
	reapAgain = 20 * time.Millisecond

	// ownSessionGrace is how long a zombie in our own session is left for the code that started it to reap.
	ownSessionGrace = 10 * time.Second
)

// IsReaper reports whether orphans become children of this process.
func IsReaper() bool {
	if os.Getpid() == 1 {
		return true
	}
	var set int32
	err := unix.Prctl(unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&set)), 0, 0, 0) //nolint:gosec // the kernel writes an int there
	return err == nil && set != 0
}

// unreaped lists the runs of this process, so that a Reaper leaves their exit status to them.
var unreaped struct {
	forking sync.RWMutex // held for reading while a run forks, and for writing while a zombie is checked
	runs    sync.Map     // the *child by PID, or its *Handover until it is resumed
}

// Reaper reaps orphans: processes left by a job and reparented to this process because it is PID 1 or a
// subreaper. They would otherwise remain zombies.
//
// Waiting for any child would consume exit statuses that other code is waiting for. Reaper therefore
// peeks first and then waits for a specific pid, but:
//
//   - not for a run. Its fork and the entry of its pid happen under one lock, so there
//     is no moment at which a run that has ended already looks like an orphan;
//   - not for a process of this process's own session, such as one started by
//     os/exec, unless it stayed a zombie for a long time. Jobs and what they leave
//     behind are in sessions of their own.
type Reaper struct {
	log  hclog.Logger
	stop context.CancelFunc
	wg   sync.WaitGroup

	// The zombie of this session that was last skipped, and since when. Only loop uses these.
	skipped int
	since   time.Time
}

// NewReaper starts reaping orphans, until Close. It leaves the runs alone that are to be resumed. The logger
// may be nil.
func NewReaper(log hclog.Logger, resumed ...*Handover) *Reaper {
	ctx, stop := context.WithCancel(context.Background())
	r := &Reaper{log: cmp.Or(log, hclog.NewNullLogger()), stop: stop}
	for _, h := range resumed {
		if h.Child && h.Exit == nil {
			unreaped.runs.Store(h.Identity.PID, h)
		}
	}
	r.wg.Go(func() { r.loop(ctx) })
	return r
}

// Close stops reaping and waits until it has stopped. Runs are not affected.
func (r *Reaper) Close() {
	r.stop()
	r.wg.Wait()
}

func (r *Reaper) loop(ctx context.Context) {
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGCHLD)
	defer signal.Stop(ended)
	for {
		var retry <-chan time.Time
		if !r.sweep() {
			retry = time.After(reapAgain)
		}
		select {
		case <-ctx.Done():
			return
		case <-ended:
		case <-retry:
		}
	}
}

// sweep reports whether it has reaped all zombies. The kernel shows only the first one, so a skipped
// zombie hides the others until its owner reaps it.
func (r *Reaper) sweep() bool {
	for pid := firstZombie(); pid != 0; pid = firstZombie() {
		if !r.reap(pid) {
			return false
		}
	}
	r.skipped = 0
	return true
}

// reap reaps the zombie unless it belongs to a run or to other code of this process.
func (r *Reaper) reap(pid int) bool {
	if !unreaped.forking.TryLock() { // waiting for a fork that hangs would block all others
		return false
	}
	defer unreaped.forking.Unlock()
	if _, isRun := unreaped.runs.Load(pid); isRun {
		return false
	}
	theirs, err := unix.Getsid(pid)
	if ours, _ := unix.Getsid(0); err == nil && theirs == ours {
		if r.skipped != pid {
			r.skipped, r.since = pid, time.Now()
		}
		if time.Since(r.since) < ownSessionGrace {
			return false
		}
	}
	var status syscall.WaitStatus
	got, err := syscall.Wait4(pid, &status, syscall.WNOHANG, nil)
	if got == pid {
		r.log.Debug("reaped an orphan", "pid", pid, "exit_code", status.ExitStatus())
	}
	return got == pid || errors.Is(err, syscall.ECHILD) || errors.Is(err, syscall.EINTR)
}

// firstZombie returns a child that has ended, without taking its status; 0: none.
func firstZombie() int {
	var info unix.Siginfo
	for {
		err := unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil {
			return 0
		}
		return siginfoPID(&info)
	}
}

// siginfoPID reads si_pid of a SIGCHLD. It follows the three ints that begin every
// siginfo_t, aligned as a pointer is.
func siginfoPID(info *unix.Siginfo) int {
	const offset = (3*4 + unsafe.Sizeof(uintptr(0)) - 1) &^ (unsafe.Sizeof(uintptr(0)) - 1)
	return int(*(*int32)(unsafe.Add(unsafe.Pointer(info), offset))) //nolint:gosec // within the siginfo, see above
}
