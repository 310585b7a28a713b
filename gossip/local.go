package gossip

import (
	"encoding/json"
	"sync"
	"time"
)

// Maximum age of the cached summaries, and how long an exchange waits for new ones. They are for display
// and must not delay elections.
const (
	summariesFresh = time.Second
	summariesWait  = 50 * time.Millisecond
)

// localState caches the encoded state that this node advertises.
type localState struct {
	mu        sync.Mutex
	version   uint64
	json      []byte
	summaries map[string]wireSummary
	// summariesJSON is the same, encoded; nil if that is too much.
	summariesJSON []byte
	truncated     bool
	refreshed     time.Time
	refreshing    chan struct{} // closed when the refresh in progress ends
}

// stateJSON returns the advertised state.
func (m *Manager) stateJSON() []byte {
	m.refreshSummaries()
	w, _ := m.table.reportSince(0)
	l := &m.local
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.json != nil && l.version >= w.Version {
		return l.json
	}
	w.Summaries, w.SummariesTruncated = l.summaries, l.truncated
	data, err := w.encode()
	if err != nil {
		m.log.Error("the state of this node cannot be sent", "error", err)
		return l.json
	}
	l.json, l.version = data, w.Version
	return data
}

// refreshSummaries updates stale summaries, waiting at most summariesWait.
func (m *Manager) refreshSummaries() {
	if m.cfg.Summaries == nil {
		return
	}
	l := &m.local
	l.mu.Lock()
	taking := l.refreshing
	if taking == nil {
		if time.Since(l.refreshed) < summariesFresh || !m.enter() {
			l.mu.Unlock()
			return
		}
		taking = make(chan struct{})
		l.refreshing = taking
		m.requests.Go(func() {
			jobs, truncated := capSummaries(m.cfg.Summaries())
			wire := encodeSummaries(jobs)
			encoded, err := json.Marshal(wire)
			if err != nil || len(encoded) > maxStateBytes {
				encoded, truncated = nil, true
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			l.summaries, l.truncated, l.refreshed, l.json = wire, truncated, time.Now(), nil
			l.summariesJSON = encoded
			close(l.refreshing)
			l.refreshing = nil
		})
		m.leave()
	}
	l.mu.Unlock()
	select {
	case <-taking:
	case <-time.After(summariesWait):
	}
}
