package lease

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-metrics"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// phase is a stage in the life cycle of a Manager.
type phase int

const (
	running  phase = iota
	resigned       // not a candidate, but still observes
	stopped
)

// Manager takes part in the election for one node. It implements the scheduler's
// Coordinator, and store.Store. All methods are safe for concurrent use.
type Manager struct {
	states
	cfg   Config
	store Store
	log   hclog.Logger
	clock func() time.Duration

	updates chan struct{}
	kick    chan struct{} // starts the next pass early
	dirty   chan struct{} // has an element while the store lacks this node's page
	rebeat  chan struct{} // the heartbeat may be outdated
	cancel  context.CancelFunc
	workers sync.WaitGroup
	claims  *coalescer[string, election.Verdict]

	// mu guards the fields below. call releases it while it waits for the store.
	mu           sync.Mutex
	phase        phase
	released     chan struct{} // closed once a resigned process holds nothing
	releasedOnce sync.Once
	jobs         JobSet
	presence     presence
	reboots      *coalescer[string, error] // records one-shots under jobSetID
	view         *election.View
	expires      time.Duration // when view must be recomputed; 0: never
	expiry       *time.Timer   // fires then

	releasing bool // a request to free hold was sent, and may have succeeded
	hold      *Hold
	renewed   time.Duration // when the newest successful renewal was sent
	next      time.Duration // when the next renewal is due

	snapshot Snapshot
	read     time.Duration // when the newest successful read was sent
	wasRead  bool
	stale    bool // the snapshot may be outdated, so the next pass reads
	// recordSince is when this process first saw this version of the record. Timestamps written by other
	// machines are not trusted.
	recordSince time.Duration
	// deletedHeldUntil is the time until which a record deleted by a third party still counts as held, because its
	// holder may not have noticed yet.
	deletedHeldUntil time.Duration

	claimed    map[string]bool // one-shots whose claim is not settled
	failure    string          // the last failure of a read or a renewal
	failures   warnings        // of reads and renewals
	lowGrant   bool            // the granted duration is below the floor, and that was logged
	lastLeader string

	page        []byte // of this node, as of the last Publish
	unpublished warnings
	duplicates  warnings // other processes with this node's name

	maintainedAt  time.Duration
	reloadedAt    time.Duration
	reloadFailure string
}

// New returns a Manager for cfg without contacting the store. The Manager takes ownership of the store.
func New(cfg Config) (*Manager, error) {
	if cfg.Store == nil || cfg.Identity.NodeName == "" || cfg.Identity.InstanceID == "" {
		return nil, errors.New("lease: a store, a node name and an instance ID are required")
	}
	if err := cfg.Timing.Validate(); err != nil {
		return nil, err
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	if cfg.Metrics == nil {
		cfg.Metrics = &metrics.BlackholeSink{}
	}
	if cfg.Received == nil {
		cfg.Received = func([]Page) {}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	m := &Manager{
		cfg: cfg, store: cfg.Store, log: cfg.Logger.Named("lease"), clock: cfg.Clock,
		updates: make(chan struct{}, 1), kick: make(chan struct{}, 1),
		dirty: make(chan struct{}, 1), released: make(chan struct{}), rebeat: make(chan struct{}, 1),
		jobs: cfg.JobSet, claimed: map[string]bool{},
	}
	m.claims, m.reboots = newCoalescer(m.claim), m.newRebootRecorder(cfg.JobSet.ID)
	m.states = states{m: m, batches: newCoalescer(m.write), keys: map[string]bool{}, refollow: func() {}}
	m.presence = presence{window: cfg.Timing.Duration, beats: map[string]seenBeat{}, signs: map[core.Holder]sign{}}
	if m.clock == nil {
		m.clock = bootClock()
	}
	if start := time.Now(); m.clock == nil {
		m.clock = func() time.Duration { return time.Since(start) }
	}
	return m, nil
}

// Start makes a first attempt to read and acquire the lease, and continues in the
// background. A store that cannot be reached is not an error: Leader jobs then stay idle, and
// PreferLeader jobs run.
func (m *Manager) Start(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	m.log.Info("joining the election", "backend", m.cfg.Backend, "node", m.cfg.Identity.NodeName,
		"instance", m.cfg.Identity.InstanceID, "duration", m.cfg.Timing.Duration)
	run, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	m.maintainedAt, m.reloadedAt = m.clock(), m.clock()
	pause := m.pass(ctx)
	m.workers.Go(func() { m.keep(run, pause) })
	m.workers.Go(func() { m.follow(run) })
	if m.View().Quorate() {
		m.beat(ctx, false)
	}
	m.workers.Go(func() { m.keepBeating(run) })
	m.workers.Go(func() { m.watch(run) })
	m.workers.Go(func() { m.receivePages(run) })
	return nil
}

// Resign gives up leadership immediately and permanently. It returns when the store has freed the lease.
// If ctx ends first, the other nodes must wait for the lease to expire.
func (m *Manager) Resign(ctx context.Context) error {
	m.mu.Lock()
	if m.phase == running {
		m.phase = resigned
		m.publish()
		m.log.Info("resigning")
	}
	m.mu.Unlock()
	m.wake()
	select {
	case <-m.released:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the lease was not released: %w", ctx.Err())
	}
}

// Stop resigns, unless that was done, and ends every goroutine.
func (m *Manager) Stop(ctx context.Context) error {
	if m.cancel == nil { // never started
		return m.store.Close()
	}
	m.mu.Lock()
	over := m.phase == stopped
	m.mu.Unlock()
	if over {
		return nil
	}
	err := m.Resign(ctx)
	m.cancel()
	m.workers.Wait()
	if _, reachable := m.Heard(); reachable {
		m.beat(ctx, true)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.phase = stopped
	m.publish()
	if len(m.dirty) > 0 {
		if err := m.putPage(ctx); err != nil {
			m.log.Info("failed to store this node's latest history", "error", err)
		}
	}
	m.unlocked(func() { err = errors.Join(err, m.store.Close()) })
	m.log.Info("left the election")
	return err
}

// SetJobSet replaces Config.JobSet. Leadership continues.
func (m *Manager) SetJobSet(jobs JobSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.jobs.ID != jobs.ID {
		m.reboots, m.stale = m.newRebootRecorder(jobs.ID), true
		m.wake()
	}
	m.jobs = jobs
	m.publish()
}

// Reload loads credentials and certificates whose files changed.
func (m *Manager) Reload() error { return m.store.Reload() }

// Updates is signalled, never blocking and coalesced, after the view has changed.
func (m *Manager) Updates() <-chan struct{} { return m.updates }

// View returns the newest snapshot. It is nil before Start.
func (m *Manager) View() *election.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.catchUp()
	return m.view
}

// catchUp recomputes the view if its time is over, because the process may have been frozen. mu is held.
func (m *Manager) catchUp() {
	if m.expires != 0 && m.clock() >= m.expires {
		m.publish()
	}
}

func (m *Manager) wake() { notify.Send(m.kick) }

// unlocked runs do without mu, which is held before and after.
func (m *Manager) unlocked(do func()) {
	m.mu.Unlock()
	defer m.mu.Lock()
	do()
}

// call calls the store with a timeout and records metrics. mu is held, and released during the call.
func (m *Manager) call(ctx context.Context, name string, do func(context.Context) error) (err error) {
	limit := m.cfg.Timing.Call
	switch name {
	case "renew":
		limit = m.cfg.Timing.RenewCall
	case "claim", "mark":
		limit = max(limit, updateLimit)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	start := m.clock()
	m.unlocked(func() { err = do(ctx) })
	switch {
	case err == nil:
		m.cfg.Metrics.AddSample([]string{"yacron2", "lease", name}, float32((m.clock()-start).Seconds()*1000))
	case !errors.Is(err, ErrHeld) && !errors.Is(err, ErrLockDelay) && !errors.Is(err, ErrLost):
		m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "failure"}, 1)
	}
	return err
}
