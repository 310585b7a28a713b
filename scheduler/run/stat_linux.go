package run

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// clockTick is the unit of start times in /proc/PID/stat, on all architectures of Go.
const clockTick = 10 * time.Millisecond

// procStat describes a process at the time when its /proc/PID/stat was read.
type procStat struct {
	pid     int
	parent  int
	session int
	started time.Duration // since the boot, rounded down

	running         bool // at least one thread has not ended
	mainThreadEnded bool
}

// readStat describes a process, which may be a zombie.
func readStat(pid int) (procStat, error) {
	text, err := os.ReadFile(procDir(pid) + "/stat")
	if err != nil {
		return procStat{}, err
	}
	// The name in parentheses may contain anything, so the fields are counted from its end.
	const state, parent, session, threads, started = 0, 1, 3, 17, 19
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) <= started {
		return procStat{}, fmt.Errorf("the status of process %d has only %d fields", pid, len(fields))
	}
	number := func(field int) int64 {
		n, _ := strconv.ParseInt(fields[field], 10, 64) // the kernel writes valid numbers
		return n
	}
	// The state is that of the main thread, which stays a zombie for as long as other threads run.
	mainThreadEnded := fields[state] == "Z" || fields[state] == "X"
	return procStat{
		pid:             pid,
		parent:          int(number(parent)),
		session:         int(number(session)),
		started:         time.Duration(number(started)) * clockTick,
		running:         !mainThreadEnded || number(threads) > 1,
		mainThreadEnded: mainThreadEnded,
	}, nil
}

// reread describes the same process again. If a different process has the PID by now, the error is ESRCH.
func (p procStat) reread() (procStat, error) {
	now, err := readStat(p.pid)
	if err == nil && now.started != p.started {
		return procStat{}, syscall.ESRCH
	}
	return now, err
}

// isFailure reports whether err leaves open if a process exists, as a lack of permissions or descriptors does.
func isFailure(err error) bool {
	return err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ESRCH)
}

func procDir(pid int) string { return "/proc/" + strconv.Itoa(pid) }

// liveProcDir returns the directory that shows the open files and the environment of a process. Once the main thread
// has ended, only the directories of the other threads show them.
func liveProcDir(pid int) string {
	dir := procDir(pid)
	if p, _ := readStat(pid); !p.mainThreadEnded {
		return dir
	}
	threads, _ := os.ReadDir(dir + "/task") // the process may have ended
	for _, thread := range threads {
		if thread.Name() != strconv.Itoa(pid) {
			return dir + "/task/" + thread.Name()
		}
	}
	return dir
}

// environ returns the environment that a process was started with. It returns nothing if the process has ended or
// belongs to a different account.
func environ(pid int) []string {
	text, _ := os.ReadFile(liveProcDir(pid) + "/environ")
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == 0 })
}
