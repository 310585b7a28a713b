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
	Since time.Time `json:"since"`          // when its agent was started: what was due since then needs no catch-up by other nodes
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
func (h *DB) SetOwed(o Owed) {
	_ = h.change(func() {
		if len(o.Spans) == 0 {
			delete(h.owed, o.Job)
			h.writer.delete(clusterKey(kindOwed, o.Job))
			return
		}
		h.owed[o.Job] = o
		h.writer.put(clusterKey(kindOwed, o.Job), &o)
	})
}

// Owed returns the owed firings of all jobs, by job name.
func (h *DB) Owed() []Owed {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.SortedFunc(maps.Values(h.owed), func(a, b Owed) int { return strings.Compare(a.Job, b.Job) })
}

// Watched returns the scheduling progress of the last agent that used this store.
func (h *DB) Watched() Watch {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.watch
}

// SetWatched replaces Until, and the rest if Jobs is not nil. See OnCommit for the stored Until.
func (h *DB) SetWatched(w Watch) {
	_ = h.change(func() {
		if !w.Until.IsZero() {
			h.watch.Until = w.Until
		}
		if w.Jobs != nil && w.Backend != h.watch.Backend {
			h.watch.Backend = w.Backend
			h.writer.put(clusterKey(kindBackend, ""), w.Backend)
		}
		if w.Jobs != nil && !slices.Equal(w.Jobs, h.watch.Jobs) {
			h.watch.Jobs = w.Jobs
			h.writer.put(clusterKey(kindJobs, ""), w.Jobs)
		}
	})
}

// Due signals that firings are due, so that Until has to be written.
func (h *DB) Due() { h.writer.requestCommit() }

// OnCommit sets the function that returns Watch.Until before each write to the file. It may use the DB.
func (h *DB) OnCommit(until func() time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.until = until
}
