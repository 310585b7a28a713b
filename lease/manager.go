package lease

import (
	"cmp"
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

// maxStartWait limits how long Start waits for a slow store, because the wait also delays jobs that do not need the
// store.
const maxStartWait = 5 * time.Second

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
	pages
	oneShots
	cfg   Config
	store Store
	log   hclog.Logger
	clock func() time.Duration

	updates   chan struct{}
	kick      chan struct{} // starts the next pass early
	cancel    context.CancelFunc
	workers   sync.WaitGroup
	heartbeat heartbeat

	// mu guards the fields below. call releases it while it waits for the store.
	mu           sync.Mutex
	phase        phase
	released     chan struct{} // closed once a resigned process holds nothing
	releasedOnce sync.Once
	jobs         JobSet
	presence     presence
	view         *election.View
	expires      time.Duration // when view must be recomputed; 0: never
	expiry       *time.Timer   // fires at expires

	releasing bool // hold is being given up; a request to free it may have succeeded
	holdState
	health writeHealth

	observation
	readAt  time.Duration // when the newest successful read was sent
	wasRead bool
	stale   bool // the snapshot may be outdated, so the next pass reads

	failure    string   // the last failure of a read or a renewal
	failures   warnings // limits the logging of failed reads and renewals
	lastLeader string

	maintainedAt time.Duration
	reloads      reloads
}

// New returns a Manager for cfg without contacting the store. The Manager takes ownership of the store.
func New(cfg Config) (*Manager, error) {
	if cfg.Store == nil || cfg.Identity.NodeName == "" || cfg.Identity.InstanceID == "" {
		return nil, errors.New("lease: a store, a node name and an instance ID are required")
	}
	if err := cfg.Timing.Validate(); err != nil {
		return nil, err
	}
	cfg.Logger = cmp.Or(cfg.Logger, hclog.NewNullLogger()).Named("lease")
	if cfg.Metrics == nil {
		cfg.Metrics = &metrics.BlackholeSink{}
	}
	if cfg.Received == nil {
		cfg.Received = func([]Page) {}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Clock == nil {
		cfg.Clock = bootClock()
	}
	if cfg.Clock == nil {
		start := time.Now()
		cfg.Clock = func() time.Duration { return time.Since(start) }
	}
	m := &Manager{
		cfg: cfg, store: cfg.Store, log: cfg.Logger, clock: cfg.Clock,
		updates: make(chan struct{}, 1), kick: make(chan struct{}, 1),
		released: make(chan struct{}), jobs: cfg.JobSet,
	}
	m.oneShots = oneShots{m: m, claims: newCoalescer(m.claim), claimed: map[string]bool{}}
	m.recorder = m.newRecorder(cfg.JobSet.rebootKeys())
	m.heartbeat = heartbeat{m: m, outdated: make(chan struct{}, 1)}
	m.states = states{m: m, batches: newCoalescer(m.write), keys: map[string]bool{}, restartStateWatch: func() {}}
	m.presence = presence{
		instance: cfg.Identity.InstanceID, since: m.clock(), window: cfg.Timing.Duration,
		beats: map[string]seenBeat{}, alive: map[core.Holder]liveness{}, lastBeats: map[core.Holder]time.Duration{},
	}
	m.pages = pages{cfg: &m.cfg, dirty: make(chan struct{}, 1), merging: make(chan struct{}, 1)}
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
	m.maintainedAt, m.reloads.at = m.clock(), m.clock()
	joined := make(chan struct{})
	m.workers.Go(func() {
		defer close(joined)
		m.join(run)
	})
	select {
	case <-joined:
	case <-ctx.Done():
	case <-time.After(min(m.cfg.Timing.Call, maxStartWait) + time.Second): // long enough for one request to time out and report why
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.view == nil {
		m.publish()
	}
	return nil
}

// join makes the first requests, and starts the other goroutines.
func (m *Manager) join(ctx context.Context) {
	pause := m.pass(ctx)
	m.workers.Go(func() { m.runElection(ctx, pause) })
	m.workers.Go(func() { m.follow(ctx) })
	if m.View().Quorate() {
		m.heartbeat.send(ctx, false)
	}
	m.workers.Go(func() { m.heartbeat.run(ctx) })
	m.workers.Go(func() {
		watchRecord(ctx, &m.cfg, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.reread()
		})
	})
	m.workers.Go(func() { m.pages.run(ctx) })
}

// Resign gives up leadership immediately and permanently. It returns when the store has freed the lease.
// If ctx ends first, the other nodes must wait for the lease to expire.
func (m *Manager) Resign(ctx context.Context) error {
	m.mu.Lock()
	if m.phase == running {
		m.phase = resigned
		m.pages.leaving.Store(true)
		m.publish()
		m.log.Info("resigning")
	}
	m.mu.Unlock()
	notify.Send(m.kick)
	select {
	case <-m.released:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the lease was not released: %w", ctx.Err())
	}
}

// HasReachedStore reports whether the store has ever accepted a heartbeat of this Manager, which proves that the
// node can both read and write.
func (m *Manager) HasReachedStore() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.heartbeat.sent.Count > 0
}

// SetJobSet replaces Config.JobSet. Leadership continues.
func (m *Manager) SetJobSet(jobs JobSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.jobs.JobSet != jobs.JobSet {
		m.recorder = m.newRecorder(jobs.rebootKeys())
		m.reread()
	}
	m.jobs = jobs
	m.publish()
}

// Reload loads credentials and certificates whose files changed.
func (m *Manager) Reload() error { return m.store.Reload() }

// Updates returns a channel that is signalled after the view has changed. Several changes may share one signal.
func (m *Manager) Updates() <-chan struct{} { return m.updates }

// View returns the newest snapshot. It is nil before Start.
func (m *Manager) View() *election.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refreshView()
	return m.view
}

// refreshView recomputes the view if the view has expired or the wall clock was set. The expiry timer is not enough,
// because the process may have been frozen. mu is held.
func (m *Manager) refreshView() {
	expired := m.expires != 0 && m.clock() >= m.expires
	if expired || (m.view != nil && m.clockWasSet()) {
		m.publish()
	}
}

// reread starts a pass that reads the record. mu is held.
func (m *Manager) reread() {
	m.stale = true
	notify.Send(m.kick)
}

// unlocked runs do without mu, which is held before and after.
func (m *Manager) unlocked(do func()) {
	m.mu.Unlock()
	defer m.mu.Lock()
	do()
}

// call calls the store as Config.call does. mu is held, and released during the call.
func (m *Manager) call(ctx context.Context, name string, do func(context.Context) error) (err error) {
	m.unlocked(func() { err = m.cfg.call(ctx, name, do) })
	return err
}
