package gossip

import (
	"encoding/json"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

// Maximum age of the cached summaries, and how long an exchange waits for new ones. They are for display
// and must not delay elections.
const (
	summariesFresh = time.Second
	summariesWait  = 50 * time.Millisecond
)

// localState caches the encoded state that this node advertises.
type localState struct {
	refreshing singleflight.Group

	mu        sync.Mutex
	version   uint64
	json      []byte
	summaries map[string]wireSummary
	// summariesJSON is the same, encoded; nil if that is too much.
	summariesJSON []byte
	truncated     bool
	refreshed     time.Time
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
		m.log.Error("cannot encode node state", "error", err)
		return l.json
	}
	l.json, l.version = data, w.Version
	return data
}

// refreshSummaries updates stale summaries, waiting at most summariesWait.
func (m *Manager) refreshSummaries() {
	l := &m.local
	l.mu.Lock()
	fresh := time.Since(l.refreshed) < summariesFresh
	l.mu.Unlock()
	if fresh || m.cfg.Summaries == nil {
		return
	}
	done := l.refreshing.DoChan("", func() (any, error) {
		jobs, truncated := m.ownSummaries()
		if jobs == nil {
			return nil, nil // stopped
		}
		wire := encodeSummaries(jobs)
		encoded, err := json.Marshal(wire)
		if err != nil || len(encoded) > maxStateBytes {
			encoded, truncated = nil, true
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.summaries, l.summariesJSON, l.truncated = wire, encoded, truncated
		l.refreshed, l.json = time.Now(), nil
		return nil, nil
	})
	select {
	case <-done:
	case <-time.After(summariesWait):
	}
}
