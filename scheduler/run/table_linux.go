package run

import (
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// sessionTable lists the sessions of the machine. No system call does that, so the table is read from /proc.
type sessionTable struct {
	taken   time.Duration // when the reading began, since the boot
	pids    map[int][]int // the processes of each session; nil if /proc is unusable
	nested  map[int][]int // for each session, the sessions that its processes have as children
	partial bool          // some processes may be missing
}

// sharedTable lets concurrent callers share a table, so that cancelling a thousand runs does not read /proc for each.
var sharedTable struct {
	mu    sync.Mutex // guards table, and is held while reading /proc
	table sessionTable
}

// currentSessions returns a table whose reading began after the call. The caller must not change it.
func currentSessions() sessionTable {
	asked := sinceBoot()
	sharedTable.mu.Lock()
	defer sharedTable.mu.Unlock()
	if sharedTable.table.taken <= asked {
		sharedTable.table = readSessions()
	}
	return sharedTable.table
}

func readSessions() sessionTable {
	t := sessionTable{taken: sinceBoot(), partial: true}
	self, _ := os.Readlink("/proc/self")
	all, err := procfs.AllProcs()
	if err != nil || self != strconv.Itoa(os.Getpid()) { // /proc is missing, or belongs to a different PID namespace
		return t
	}
	_, err = readStat(1)
	t.partial = err != nil // the mount option hidepid hides the processes of other accounts

	t.pids = make(map[int][]int)
	for _, p := range all {
		if session, err := unix.Getsid(p.PID); err == nil {
			t.pids[session] = append(t.pids[session], p.PID)
		} else if isFailure(err) {
			t.partial = true
		}
	}
	t.nested = make(map[int][]int)
	for session := range t.pids {
		t.linkToParents(session)
	}
	return t
}

// linkToParents adds a session to t.nested. Reading the parent of a process costs many times more than asking for its
// session, so only the leader is read. Without a leader, the parents of all processes count.
func (t *sessionTable) linkToParents(session int) {
	_, isRun := unreaped.runs.Load(session)
	if isRun || isSystemSession(session) { // neither descends from a run
		return
	}
	roots := t.pids[session]
	if slices.Contains(roots, session) {
		roots = []int{session}
	}
	for _, pid := range roots {
		p, err := readStat(pid)
		if err != nil {
			t.partial = t.partial || isFailure(err)
			continue
		}
		// The agent's other children must not join a run from which the agent descends.
		if outer, err := unix.Getsid(p.parent); err == nil && outer != session && !isProtected(outer) {
			t.nested[outer] = append(t.nested[outer], session)
		}
	}
}

// isSystemSession reports whether a session can contain PID 1. Session 0 also contains the kernel's threads.
func isSystemSession(session int) bool { return session <= 1 }

// isProtected reports whether a session must never be signalled. The agent's own session descends from a run if that
// run has restarted the agent.
func isProtected(session int) bool {
	own, _ := unix.Getsid(0) // cannot fail for this process
	return session == own || isSystemSession(session)
}
