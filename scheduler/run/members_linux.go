package run

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// The members of a run are the processes of its session. The first process group is not enough, because timeout(1) and
// shells with job control create further groups. No system call lists a session, so the members are read from /proc.
// That happens only while a run is being ended.

// member is one process of a session.
type member struct {
	pid     int
	session int
	started time.Duration // since the boot
}

// state reports whether the process is still in the session, and whether it is running there. A zombie is not running.
func (m member) state() (exists, running bool) {
	session, err := unix.Getsid(m.pid)
	started, alive := startTime(m.pid)
	exists = err == nil && session == m.session && started == m.started
	return exists, exists && alive
}

func (m member) isRunning() bool {
	_, running := m.state()
	return running
}

// forkGrace covers a process that a member has forked between two polls, just before the member exited.
const forkGrace = 3 * pollMax

// members tracks the session of one run. Once a session is empty, the kernel can give its ID to an unrelated session.
// All processes of such a session have started after the run's session was last seen.
type members struct {
	mu       sync.Mutex
	lastSeen time.Duration // since the boot; 0 as long as the first process reserves the ID
	last     []member      // the latest list
}

// seenAt records a time at which the session still belonged to the run.
func (m *members) seenAt(at time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastSeen = max(m.lastSeen, at)
}

// leaderEnded reports whether the first process has ended, so that the session's ID may have been reused.
func (m *members) leaderEnded() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lastSeen != 0
}

// stillRunning reports whether a process of the latest list is running, which is cheaper than making a new list.
func (m *members) stillRunning() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := sinceBoot()
	if !slices.ContainsFunc(m.last, member.isRunning) {
		return false
	}
	m.lastSeen = now
	return true
}

// listMembers returns the processes of the run, including zombies. If /proc is unusable, known is false.
func (c *child) listMembers() (list []member, known bool) {
	now := sinceBoot()
	pids, known := sessions.processesOf(c.pid)
	for _, pid := range pids {
		if started, alive := startTime(pid); alive || started != 0 {
			list = append(list, member{pid: pid, session: c.pid, started: started})
		}
	}
	// Parents come first, so that a shell is signalled before it can react to the end of its child.
	slices.SortFunc(list, func(a, b member) int { return cmp.Or(cmp.Compare(a.started, b.started), cmp.Compare(a.pid, b.pid)) })

	m := &c.members
	m.mu.Lock()
	defer m.mu.Unlock()
	isNewLeader := func(p member) bool { return p.pid == c.pid && p.started > c.before }
	if slices.ContainsFunc(list, isNewLeader) {
		return nil, known
	}
	if m.lastSeen != 0 {
		provesSameSession := func(p member) bool { return p.started <= m.lastSeen+forkGrace }
		if !slices.ContainsFunc(list, provesSameSession) {
			return nil, known
		}
		m.lastSeen = max(m.lastSeen, now)
	}
	m.last = list
	return list, known
}

func (c *child) hasMembers() bool {
	list, _ := c.listMembers()
	return len(list) > 0
}

// sessions is shared, so that cancelling a thousand runs at once does not read /proc for each run.
var sessions sessionTable

type sessionTable struct {
	mu    sync.Mutex    // guards what follows; held while reading /proc
	taken time.Duration // when the reading began, since the boot
	pids  map[int][]int // by session; nil if unknown
}

// processesOf returns the PIDs of a session from a reading of /proc that began after the call.
func (t *sessionTable) processesOf(session int) (pids []int, known bool) {
	asked := sinceBoot()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.taken <= asked {
		t.taken = sinceBoot()
		t.pids = readSessions()
	}
	return t.pids[session], t.pids != nil
}

// readSessions returns nil if /proc is missing or belongs to a different PID namespace.
func readSessions() map[int][]int {
	self, _ := os.Readlink("/proc/self")
	all, err := procfs.AllProcs()
	if err != nil || self != strconv.Itoa(os.Getpid()) {
		return nil
	}
	pids := make(map[int][]int)
	for _, p := range all {
		if session, err := unix.Getsid(p.PID); err == nil {
			pids[session] = append(pids[session], p.PID)
		}
	}
	return pids
}
