//go:build unix

package run

import (
	"os"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// exitOf converts the result of wait4. floor is the peak memory of this process at the start
// of the child: the kernel counts it for the child too, because both share their memory until
// exec. So a smaller peak of the child is not known.
func exitOf(status syscall.WaitStatus, usage *syscall.Rusage, floor int64) exit {
	e := exit{
		code:   exitCode(status),
		user:   time.Duration(usage.Utime.Nano()),
		system: time.Duration(usage.Stime.Nano()),
		maxRSS: peakOf(usage),
	}
	if e.maxRSS <= floor {
		e.maxRSS = 0
	}
	return e
}

// exitCode returns the exit status of a process, or -N if signal N ended it.
func exitCode(status syscall.WaitStatus) int {
	if status.Signaled() {
		return -int(status.Signal())
	}
	return status.ExitStatus()
}

// peakOf returns the peak memory in bytes.
func peakOf(usage *syscall.Rusage) int64 {
	if runtime.GOOS == "darwin" {
		return int64(usage.Maxrss)
	}
	return int64(usage.Maxrss) * 1024 // kilobytes everywhere else
}

// ownPeak returns the peak memory of this process.
func ownPeak() int64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0
	}
	return peakOf(&usage)
}

// attributes returns how the child is started: in a session of its own. A session makes the start slower, but it keeps
// terminal signals away from the job, and adoption and the reaping of orphans depend on it.
func (s *Spec) attributes() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setsid: true}
	if s.Cred != nil {
		attr.Credential = &syscall.Credential{Uid: s.Cred.UID, Gid: s.Cred.GID, Groups: s.Cred.groupsOn(runtime.GOOS)}
	}
	return attr
}

// groupsOn returns the argument of setgroups on an operating system. macOS rejects more than 16 groups, and uses the
// first entry for the primary group.
func (c *Credential) groupsOn(goos string) []uint32 {
	if goos != "darwin" {
		return c.Groups
	}
	const limit = 16
	groups := []uint32{c.GID}
	for _, g := range c.Groups {
		if g != c.GID && len(groups) < limit {
			groups = append(groups, g)
		}
	}
	return groups
}

// SignalName returns the name of a signal, such as SIGKILL; "unknown" if it has none.
func SignalName(number int) string {
	if name := unix.SignalName(syscall.Signal(number)); name != "" {
		return name
	}
	return "unknown"
}

// setNice sets the priority of a process group.
func setNice(pgid, nice int) error {
	// Outside of cgroups, Linux may share the processor equally among sessions, and each run has its own.
	if f, err := os.OpenFile("/proc/"+strconv.Itoa(pgid)+"/autogroup", os.O_WRONLY, 0); err == nil {
		_, _ = f.WriteString(strconv.Itoa(nice)) // only root may do this more than ten times a second
		f.Close()
	}
	return syscall.Setpriority(syscall.PRIO_PGRP, pgid, nice)
}

// closeInherited marks the descriptors that this process was itself started with, apart
// from the standard ones, to be closed in every job. Go opens its own that way.
var closeInherited = sync.OnceFunc(func() {
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1)
	for _, name := range names {
		if fd, err := strconv.Atoi(name); err == nil && fd > syscall.Stderr {
			syscall.CloseOnExec(fd)
		}
	}
})
