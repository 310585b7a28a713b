package history

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Span is some firings of a schedule in a row, from the first to the last of them.
type Span struct {
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Owed are firings of a job that could not run when they were due, and that are still to run.
type Owed struct {
	Job      string `json:"job"`
	Schedule uint64 `json:"schedule"` // identifies the schedule and zone by which they were due
	Spans    []Span `json:"spans"`    // in order
}

// Watch records an agent's scheduling progress.
type Watch struct {
	// Until is the instant up to which everything that was due is on record, running, or owed. Zero:
	// there was no agent.
	Until time.Time
	// Jobs identifies the jobs that it had, in ascending order.
	Jobs []uint64
	// Backend is the one that granted its claims.
	Backend Backend
}

// Backend says where firings were claimed.
type Backend struct {
	Name string `json:"name"` // "" without election
	// Since is when an agent first started with it after another one; zero if there was no other.
	// Claims from before are not known.
	Since time.Time `json:"since,omitzero"`
}

// Seen is sent to a starting node so that it knows which firings were due before its start.
type Seen struct {
	Until time.Time `json:"until"`          // see Watch
	Since time.Time `json:"since"`          // when its agent was started: what was due since then is no other's to make up for
	Owed  []Owed    `json:"owed,omitempty"` // by jobs of which one node runs each firing
	// Open has the oldest firings that no node has settled, by job. They are in memory only, and would be
	// forgotten if all nodes were restarted in turn.
	Open map[string][]time.Time `json:"open,omitempty"`
	// Volatile: the node has no data directory.
	Volatile bool `json:"volatile,omitempty"`
}

// Knows reports whether the agent had a job.
func (w Watch) Knows(job uint64) bool {
	_, known := slices.BinarySearch(w.Jobs, job)
	return known
}

// SetOwed replaces the owed firings of a job; without spans there are none any more.
func (m *Memory) SetOwed(o Owed) {
	_ = m.change(func() {
		if len(o.Spans) == 0 {
			delete(m.owed, o.Job)
			m.journal.shared("w"+o.Job, nil)
			return
		}
		m.owed[o.Job] = o
		m.journal.shared("w"+o.Job, &o)
	})
}

// Owed returns the owed firings of all jobs, by job name.
func (m *Memory) Owed() []Owed {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.SortedFunc(maps.Values(m.owed), func(a, b Owed) int { return strings.Compare(a.Job, b.Job) })
}

// Watched returns the scheduling progress of the last agent that used this store.
func (m *Memory) Watched() Watch {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.watch
}

// SetWatched replaces Until, and the rest if Jobs is not nil. A File asks for Until itself: see OnCommit.
func (m *Memory) SetWatched(w Watch) {
	_ = m.change(func() {
		if !w.Until.IsZero() {
			m.watch.Until = w.Until
		}
		if w.Jobs != nil && w.Backend != m.watch.Backend {
			m.watch.Backend = w.Backend
			m.journal.shared("b", w.Backend)
		}
		if w.Jobs != nil && !slices.Equal(w.Jobs, m.watch.Jobs) {
			m.watch.Jobs = w.Jobs
			m.journal.shared("j", w.Jobs)
		}
	})
}

// Due signals that firings are due, so that Until has to be written.
func (m *Memory) Due() { m.journal.progressed() }

// OnCommit makes a File ask until for Watch.Until before it writes. The function may use the store.
// Memory alone never calls it.
func (m *Memory) OnCommit(until func() time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.until = until
}
