package run

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"
)

// The members of a run are the processes of its sessions. The first process group is not enough, because timeout(1) and
// shells with job control create further groups. The first session is not enough either, because su -c, sudo and script
// create further sessions.
//
// A session joins the run when a search finds that its leader is the child of a member. It then remains part of the
// run, even if that parent exits. A daemon that left both its parent and the session before the search is never
// found. Searches happen only while a run is being ended.

// forkGrace covers a process that a member has forked between two polls, just before the member exited.
const forkGrace = 3 * pollMax

// members tracks the sessions of one run.
type members struct {
	mu       sync.Mutex              // guards what follows, and is held during a search
	first    trackedSession          // the session that the run was started in
	sessions map[int]*trackedSession // by ID, including first; nil until the run is being ended
	running  map[int][]procStat      // the running processes of the latest search, by session
	unproven bool                    // a process may have been missed, or could not be signalled

	lackedFiles bool // the current search could not read a process, because no file descriptor was free
}

// memberList is the result of a search.
type memberList struct {
	all   []procStat // including zombies; parents come first
	known bool       // if false, /proc was unusable, and all holds the processes that were last seen running
}

func (l memberList) anyRunning() bool {
	return slices.ContainsFunc(l.all, func(p procStat) bool { return p.running })
}

func (l memberList) hasSession(id int) bool {
	return slices.ContainsFunc(l.all, func(p procStat) bool { return p.session == id })
}

// hasGrownSince reports whether the list contains a process that an earlier list does not.
func (l memberList) hasGrownSince(earlier memberList) bool {
	seen := make(map[int]bool, len(earlier.all))
	for _, p := range earlier.all {
		seen[p.pid] = true
	}
	return slices.ContainsFunc(l.all, func(p procStat) bool { return !seen[p.pid] })
}

// search lists the members, and tracks the sessions that they have created since the last search.
func (m *members) search() memberList {
	m.mu.Lock()
	defer m.mu.Unlock()
	table := currentSessions()
	m.unproven = m.unproven || table.partial
	if table.pids == nil {
		return memberList{all: flatten(m.running)}
	}

	m.lackedFiles = false
	found := make(map[int][]procStat)
	for id, session := range m.tracked() {
		if list := m.readSession(table, id); m.isSameSession(session, list) {
			found[id] = list
		}
	}
	m.addMoved(found, table)
	m.addNested(found, table)
	if m.lackedFiles { // The processes that could not be read must not count as ended.
		return memberList{all: flatten(m.running)}
	}

	m.running = make(map[int][]procStat)
	for id, list := range found {
		m.remember(id, list, table.taken)
	}
	return memberList{all: flatten(found), known: true}
}

// flatten returns the processes of all sessions. Parents come first, so that a shell is signalled before it can react
// to the end of its child.
func flatten(sessions map[int][]procStat) (all []procStat) {
	for _, list := range sessions {
		all = append(all, list...)
	}
	slices.SortFunc(all, oldestFirst)
	return all
}

func oldestFirst(a, b procStat) int {
	return cmp.Or(cmp.Compare(a.started, b.started), cmp.Compare(a.pid, b.pid))
}

// tracked returns m.sessions, which a run that ends by itself never allocates; m.mu is held.
func (m *members) tracked() map[int]*trackedSession {
	if m.sessions == nil {
		m.sessions = map[int]*trackedSession{m.first.ID: &m.first}
	}
	return m.sessions
}

// readSession describes the processes of a session, unless the session is protected; m.mu is held.
func (m *members) readSession(table sessionTable, id int) (list []procStat) {
	if isProtected(id) {
		m.unproven = true
		return nil
	}
	for _, pid := range table.pids[id] {
		if p, err := readStat(pid); err == nil {
			list = append(list, p)
		} else if isFailure(err) {
			m.unproven = true
			m.lackedFiles = m.lackedFiles || errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
		}
	}
	return list
}

// isSameSession reports whether the processes in list belong to a tracked session. Once a session is empty, the kernel
// can give its ID to an unrelated session, whose processes have all started after the tracked session was last seen.
// m.mu is held.
func (m *members) isSameSession(session *trackedSession, list []procStat) bool {
	isNewLeader := func(p procStat) bool { return p.pid == session.ID && p.started > session.Before }
	if len(list) == 0 || slices.ContainsFunc(list, isNewLeader) {
		return false
	}
	if session.LastSeen == 0 {
		return true
	}
	provesSameSession := func(p procStat) bool { return p.started <= session.LastSeen+forkGrace }
	if !slices.ContainsFunc(list, provesSameSession) {
		m.unproven = true // the processes may still be the run's
		return false
	}
	return true
}

// addMoved adds the sessions that known members have moved to, whether or not their parents still exist; m.mu is held.
func (m *members) addMoved(found map[int][]procStat, table sessionTable) {
	for _, list := range m.running {
		for _, p := range list {
			// A process can only move to a new session that has its PID as the ID.
			if table.pids[p.pid] == nil || found[p.pid] != nil {
				continue
			}
			if _, err := p.reread(); err == nil {
				found[p.pid] = m.readSession(table, p.pid)
			}
		}
	}
}

// addNested adds all sessions that descend from the sessions in found; m.mu is held.
func (m *members) addNested(found map[int][]procStat, table sessionTable) {
	var pending []int
	for id := range found {
		pending = append(pending, table.nested[id]...)
	}
	for len(pending) > 0 {
		id := pending[0]
		pending = pending[1:]
		if _, isFound := found[id]; !isFound {
			found[id] = m.readSession(table, id)
			pending = append(pending, table.nested[id]...)
		}
	}
}

// remember records that a session with the given processes belonged to the run at some time; m.mu is held.
func (m *members) remember(id int, list []procStat, at time.Duration) {
	if len(list) == 0 {
		return
	}
	if id == m.first.ID {
		m.first.seenAgain(at)
	} else {
		m.sessions[id] = &trackedSession{ID: id, Before: slices.MinFunc(list, oldestFirst).started, LastSeen: at}
	}
	for _, p := range list {
		if p.running {
			m.running[id] = append(m.running[id], p)
		}
	}
}

// seenAgain records a later time at which the session still belonged to the run.
func (s *trackedSession) seenAgain(at time.Duration) {
	if s.LastSeen != 0 {
		s.LastSeen = max(s.LastSeen, at)
	}
}

// unchanged reports whether the latest search found running processes, and each of their sessions still contains one
// of them. This check is much cheaper than a search.
func (m *members) unchanged() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := sinceBoot()
	unchanged := len(m.running) > 0
	for id, list := range m.running {
		runsInSession := func(p procStat) bool {
			p, err := p.reread()
			return err == nil && p.running && p.session == id
		}
		if slices.ContainsFunc(list, runsInSession) {
			m.sessions[id].seenAgain(now)
		} else {
			unchanged = false
		}
	}
	return unchanged
}

// leaderEndedAt records the last time at which the first process is known to have reserved the ID of its session.
func (m *members) leaderEndedAt(at time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.first.LastSeen = max(m.first.LastSeen, at)
}

// leaderEnded reports whether the first process has ended, so that the ID of its session may have been reused.
func (m *members) leaderEnded() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.first.LastSeen != 0
}

// firstLastSeen returns when the ID of the first session was last known to belong to the run. While the first process
// exists, that is the current time.
func (m *members) firstLastSeen() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return cmp.Or(m.first.LastSeen, sinceBoot())
}

func (m *members) markUnproven() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unproven = true
}

// reachedAll reports whether every search was complete, and no signal was refused.
func (c *child) reachedAll() bool {
	c.members.mu.Lock()
	defer c.members.mu.Unlock()
	return !c.members.unproven
}

// nestedSessions returns the tracked sessions other than the first, for the next agent.
func (m *members) nestedSessions() (nested []trackedSession) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, session := range m.sessions {
		if id != m.first.ID {
			nested = append(nested, *session)
		}
	}
	return nested
}

// inherit continues the tracking of an earlier agent that had begun to end the run. That agent may have missed a
// process.
func (m *members) inherit(nested []trackedSession) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unproven = true
	for _, session := range nested {
		m.tracked()[session.ID] = &session
	}
}
