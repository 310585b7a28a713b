package lease

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// minRetryPause is the shortest pause after a failure.
	minRetryPause = 100 * time.Millisecond
	// minWatchPause and maxWatchPause bound the pause before a watch is restarted.
	minWatchPause, maxWatchPause = 200 * time.Millisecond, 10 * time.Second
	// maxAcquireAttempts limits how many times one pass tries to acquire a free lease.
	maxAcquireAttempts = 3
	// maintenanceInterval is how often old data is removed and the credentials are checked.
	maintenanceInterval = time.Minute
)

// runElection calls pass repeatedly until ctx ends. No other goroutine acquires, renews or releases the lease.
func (m *Manager) runElection(ctx context.Context, pause time.Duration) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		case <-m.kick:
		}
		pause = m.pass(ctx)
	}
}

// watchRecord calls changed whenever the record may have changed, until ctx ends.
func watchRecord(ctx context.Context, c *Config, changed func()) {
	for pause := minWatchPause; ; pause = min(2*pause, maxWatchPause) {
		start := c.Clock()
		err := c.Store.Watch(ctx, changed)
		if c.Clock()-start > maxWatchPause { // reset the backoff only after a long-lived watch
			pause = minWatchPause
		}
		if timing.Sleep(ctx, jitter(pause)) != nil {
			return
		}
		c.Logger.Debug("lease watch ended; restarting", "error", err, "pause", pause)
		changed() // changes since the watch ended were not reported
	}
}

// jitter keeps the nodes of a cluster from sending requests at the same moment.
func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d/2+1) //nolint:gosec // not used for security
}

// pass does everything that is due and returns the pause until the next pass. It holds mu, but releases it during
// calls to the store.
func (m *Manager) pass(ctx context.Context) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unlocked(func() { m.reloads.run(&m.cfg) }) // This comes first, because the store may reject the old credentials.
	if wait := m.release(ctx); wait > 0 {
		return wait
	}
	if wait := m.renew(ctx); wait > 0 {
		return wait
	}
	if wait := m.observe(ctx); wait > 0 {
		return wait
	}
	m.maintain(ctx)
	return m.untilDue()
}

// reloads checks the store's credentials for changes. Only pass uses it.
type reloads struct {
	at      time.Duration
	failure string // the last error that was logged
}

// run loads changed credentials, at most once per maintenanceInterval.
func (r *reloads) run(c *Config) {
	now := c.Clock()
	if now-r.at < maintenanceInterval {
		return
	}
	r.at = now
	switch err := c.Store.Reload(); {
	case err == nil:
		r.failure = ""
	case err.Error() != r.failure:
		r.failure = err.Error()
		c.Logger.Warn("failed to reload the store's credentials; keeping the current ones", "error", err)
	}
}

// maintain removes old data and checks the store's space, at most once per maintenanceInterval.
func (m *Manager) maintain(ctx context.Context) {
	now := m.clock()
	if now-m.maintainedAt < maintenanceInterval {
		return
	}
	m.maintainedAt = now
	m.stale = true        // Force a read: a holder does not poll, and must learn if the store is full.
	m.restartStateWatch() // a watch on a store that was restored may stay silent
	if m.hold == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, m.cfg.Timing.Renew) // the next renewal waits for this
	defer cancel()
	m.dropBeats(ctx)
}

// untilDue returns the pause until something is due.
func (m *Manager) untilDue() time.Duration {
	due := m.nextRead()
	if m.hold != nil {
		due = m.next
	}
	wait := due - m.clock()
	if m.stale {
		wait = 0
	}
	return min(max(wait, 0), maintenanceInterval)
}

// failed notes a failure of the store and returns the pause before the next attempt.
func (m *Manager) failed(ctx context.Context, doing string, err error, started time.Duration) time.Duration {
	if ctx.Err() != nil {
		return m.cfg.Timing.Retry
	}
	m.failure = fmt.Sprintf("%s: %v", doing, err)
	m.failures.warn(m.log, m.clock(), "lease store request failed; retrying", err, "while", doing)
	return max(m.cfg.Timing.Retry-(m.clock()-started), minRetryPause) + rand.N(minRetryPause) //nolint:gosec // not used for security
}

// responded records that the store has answered a request. sent is when the request was sent.
func (m *Manager) responded(sent time.Duration) {
	if m.failure != "" {
		m.restartStateWatch() // The connection of the watch may be dead.
		m.publish()           // The outage must not count as an absence of the other nodes.
	}
	m.readAt = sent
	m.wasRead = true
	m.failure = ""
}

// renew renews the hold if a renewal is due. It returns the pause after a failure, and otherwise 0.
func (m *Manager) renew(ctx context.Context) time.Duration {
	now := m.clock()
	if m.hold == nil || now < m.next {
		return 0
	}
	hold := *m.hold

	var renewed Hold
	err := m.call(ctx, "renew", func(ctx context.Context) (err error) {
		renewed, err = m.store.Renew(ctx, hold)
		return err
	})
	switch {
	case err == nil:
		m.holdState.begin(&m.cfg, renewed, now)
		m.responded(now)                            // like a read, a renewal proves that this process holds the record
		m.stale = m.stale || m.snapshot.Full != nil // keep reading a full store, to learn when it has space again
		m.publish()
		return 0
	case errors.Is(err, ErrLost):
		m.lose(hold.Token, err)
		return 0
	}
	m.health.tried = m.clock()
	wait := m.failed(ctx, "renewing the lease", err, now)
	if m.clock() >= m.renewed+hold.Duration {
		// The next successful read shows who holds the record.
		m.hold = nil
		m.stale = true
		m.log.Warn("lease expired before it could be renewed")
		m.publish()
	}
	return wait
}

// lose ends the current hold, unless token belongs to a different hold.
func (m *Manager) lose(token uint64, why error) {
	m.stale = true
	if m.hold == nil || m.hold.Token != token {
		return
	}
	m.hold = nil
	m.snapshot.Record.Own = false
	m.cfg.count("lost")
	m.log.Warn("lease lost", "reason", why)
	m.publish()
}

// observe reads the record if a read is due, and acquires the record if it is free. It returns the pause after a
// failure, and otherwise 0.
func (m *Manager) observe(ctx context.Context) time.Duration {
	for range maxAcquireAttempts {
		now := m.clock()
		if !m.readIsDue(now) {
			return 0
		}
		if err := m.readRecord(ctx); err != nil {
			defer m.publish()
			m.health.tried = m.clock()
			return m.failed(ctx, "reading the lease", err, now)
		}
		now = m.clock()
		if !m.mayAcquire(now) {
			return 0
		}
		switch err := m.acquire(ctx); {
		case err == nil:
			return 0
		case errors.Is(err, ErrLockDelay):
			return m.cfg.Timing.Retry
		case !errors.Is(err, ErrHeld):
			m.recordWrite(err, false, now)
			return m.failed(ctx, "acquiring the lease", err, now)
		}
	}
	return m.cfg.Timing.Retry
}

// readIsDue reports whether the record must be read now. A holder does not poll, because its renewals check the record.
func (m *Manager) readIsDue(now time.Duration) bool {
	if m.stale || !m.wasRead {
		return true
	}
	return m.hold == nil && now >= m.nextRead()
}

// mayAcquire reports whether this process should request the record now.
func (m *Manager) mayAcquire(now time.Duration) bool {
	wantsRecord := m.hold == nil && m.candidate()
	return wantsRecord && m.observation.free(now) && now >= m.deferredUntil(now)
}

// nextRead returns when a process without a hold must read the record again: after the usual pause, or
// when it may take over an unchanged record.
func (m *Manager) nextRead() time.Duration {
	at := m.readAt + m.cfg.Timing.Observe
	if deferred := m.deferredUntil(m.readAt); deferred > m.readAt {
		return min(at, deferred)
	}
	if r := m.snapshot.Record; m.candidate() && r.TTL > 0 && r.Holder != "" {
		return min(at, m.recordSince+r.TTL)
	}
	return at
}

// readRecord replaces the snapshot.
func (m *Manager) readRecord(ctx context.Context) error {
	m.stale = false // before the call, so that a change during it is not missed
	sent := m.clock()
	var s Snapshot
	err := m.call(ctx, "read", func(ctx context.Context) (err error) {
		s, err = m.store.Read(ctx)
		return err
	})
	if err != nil {
		m.stale = true
		return err
	}
	m.observation.replace(s, m.clock())
	m.responded(sent)
	if m.hold != nil && !s.Record.Own {
		m.hold = nil
		m.cfg.count("lost")
		m.log.Warn("lease lost: it was changed or deleted by another client", "holder", s.Record.Holder)
	}
	m.publish()
	return nil
}

// acquire makes this process the holder, provided that the record is still as it was read.
func (m *Manager) acquire(ctx context.Context) error {
	m.stale = true // whatever the result, the next read shows who holds the record
	sent := m.clock()
	seen := m.snapshot.Record
	var hold Hold
	err := m.call(ctx, "acquire", func(ctx context.Context) (err error) {
		hold, err = m.store.Acquire(ctx, seen)
		return err
	})
	if err != nil {
		return err
	}
	m.cfg.count("acquired")
	m.health.tried = m.clock()
	m.health.err = nil
	m.holdState.begin(&m.cfg, hold, sent)
	m.responded(sent)
	m.snapshot.Record.Holder = m.cfg.Identity.NodeName
	m.snapshot.Record.Own = true
	m.publish()
	return nil
}

// release frees the record once this process no longer wants it. It returns the pause after a failure, else 0.
func (m *Manager) release(ctx context.Context) time.Duration {
	if m.candidate() {
		return 0
	}
	if hold := m.hold; hold != nil {
		started := m.clock()
		m.releasing = true
		err := m.call(ctx, "release", func(ctx context.Context) error { return m.store.Release(ctx, *hold) })
		if err != nil && !errors.Is(err, ErrLost) && m.clock() < m.renewed+hold.Duration {
			return m.failed(ctx, "releasing the lease", err, started)
		}
		r := &m.snapshot.Record
		r.Own = false
		r.Holder, r.HolderID, r.HoldID = "", "", ""
		m.hold = nil
		m.stale = true
		m.publish()
	}
	m.releasing = false
	if m.phase != running {
		m.releasedOnce.Do(func() { close(m.released) })
	}
	return 0
}
