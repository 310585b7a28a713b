package agent

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler"
)

// Backoff limits for restarting a coordination backend.
const (
	firstRestart = 250 * time.Millisecond
	lastRestart  = 5 * time.Second
)

// backend is the agent's interface to a coordination backend.
type backend interface {
	scheduler.Coordinator
	// SetJobSet announces a new job set to the cluster without a restart.
	SetJobSet(set jobSet)
	// CanAdopt reports whether the backend can keep running with a new cluster section; Adopt applies such a
	// section. Neither is called concurrently.
	CanAdopt(next *config.Cluster) bool
	Adopt(next *config.Cluster)
}

// jobSet holds the jobs and their fingerprint, for the backend.
type jobSet struct {
	id   string
	jobs map[string]*scheduler.Job // by name
}

// backendPlan describes a backend to run.
type backendPlan struct {
	cluster *config.Cluster
	build   func(set jobSet) (backend, error)
	// check tests, without side effects, that the new backend could replace one configured by before (nil if
	// there was no cluster section).
	check func(before *config.Cluster) error
}

// claimsLimit bounds how long in-flight claims delay the shutdown of coordination.
const claimsLimit = 2 * time.Second

// coordination keeps one backend running: it starts it, tries again while it cannot
// start, and replaces it when the cluster section changes. While there is none, the
// dispatcher has no coordinator, so that Leader jobs stay idle and the others run.
type coordination struct {
	log     hclog.Logger
	install func(scheduler.Coordinator) // nil: none
	settle  func(context.Context)       // waits until no claim is in progress

	kick   chan struct{}
	cancel context.CancelFunc
	done   sync.WaitGroup

	change sync.Mutex // held while a backend is started or stopped
	// gone is set if the installed backend was stopped and not yet replaced. Guarded by change.
	gone bool

	mu      sync.Mutex   // guards the fields below, and is never held over a call
	plan    *backendPlan // nil: no cluster section
	set     jobSet
	current backend
	failure error
	resign  bool
}

func newCoordination(log hclog.Logger, install func(scheduler.Coordinator), settle func(context.Context)) *coordination {
	return &coordination{log: log, install: install, settle: settle, kick: make(chan struct{}, 1)}
}

// Start makes a first attempt and retries in the background.
func (c *coordination) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	c.attempt(ctx)
	c.done.Go(func() { c.run(ctx) })
}

// Check rejects a plan whose backend cannot start, because applying it would stop Leader jobs. If the
// current backend is already down, any plan is accepted.
func (c *coordination) Check(plan *backendPlan) error {
	c.change.Lock()
	defer c.change.Unlock()
	c.mu.Lock()
	running, before := c.current, c.plan
	c.mu.Unlock()
	switch {
	case plan == nil:
		return nil
	case before == nil:
		return plan.check(nil)
	case running == nil || running.CanAdopt(plan.cluster):
		return nil
	}
	return plan.check(before.cluster)
}

// Apply activates plan (nil: no cluster) and set. A running backend is kept if it can adopt the plan.
func (c *coordination) Apply(ctx context.Context, plan *backendPlan, set jobSet) {
	c.change.Lock()
	defer c.change.Unlock()
	old := c.running()
	stays := old != nil && plan != nil && old.CanAdopt(plan.cluster)

	c.mu.Lock()
	c.plan, c.set = plan, set
	if !stays {
		c.current = nil
	}
	if plan == nil {
		c.failure = nil
	}
	c.mu.Unlock()

	switch {
	case stays:
		old.Adopt(plan.cluster)
		old.SetJobSet(set)
	case old != nil && plan != nil:
		// Keep the old backend's final view (the handover) until there is a new one. Without a coordinator,
		// PreferLeader jobs could run both here and elsewhere.
		c.log.Info("cluster section changed: restarting coordination")
		c.stopBackend(ctx, old)
		c.gone = true
	case old != nil:
		c.log.Info("cluster section removed: stopping coordination")
		if v := old.View(); v != nil && v.Quorate() {
			waiting, cancel := context.WithTimeout(ctx, claimsLimit)
			c.settle(waiting)
			cancel()
		}
		c.install(nil)
		c.stopBackend(ctx, old)
	case plan == nil:
		c.uninstall()
	}
	c.wake()
}

// uninstall removes the installed coordinator if its backend has stopped. change is held.
func (c *coordination) uninstall() {
	if c.gone {
		c.gone = false
		c.install(nil)
	}
}

func (c *coordination) wake() {
	notify.Send(c.kick)
}

func (c *coordination) run(ctx context.Context) {
	pause := firstRestart
	for {
		var again <-chan time.Time
		if c.needsStart() {
			again = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return
		case <-c.kick:
			pause = firstRestart
		case <-again:
			pause = min(2*pause, lastRestart)
		}
		c.attempt(ctx)
	}
}

// needsStart reports whether a backend is configured and none runs.
func (c *coordination) needsStart() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.plan != nil && c.current == nil && !c.resign
}

// attempt starts the configured backend unless it runs.
func (c *coordination) attempt(ctx context.Context) {
	c.change.Lock()
	defer c.change.Unlock()
	if !c.needsStart() || ctx.Err() != nil {
		return
	}
	c.mu.Lock()
	plan, set, before := c.plan, c.set, c.failure
	c.mu.Unlock()

	b, err := plan.build(set)
	if err == nil {
		err = b.Start(ctx)
	}
	c.mu.Lock()
	c.failure = err
	if err == nil {
		c.current = b
	}
	resigned := c.resign
	c.mu.Unlock()

	if err != nil {
		c.uninstall()
	}
	switch {
	case err == nil:
		if before != nil {
			c.log.Info("coordination recovered")
		}
		c.gone = false
		c.install(b)
		if resigned {
			// Resign was called during startup. Peers must learn that this node is stopping.
			if err := b.Resign(ctx); err != nil {
				c.log.Warn("leadership was not handed over cleanly", "error", err)
			}
		}
	case before == nil || before.Error() != err.Error():
		c.log.Error("coordination cannot start: Leader jobs stay idle, PreferLeader and EveryNode jobs run on this node; trying again",
			"error", err)
	default:
		c.log.Debug("coordination still cannot start", "error", err)
	}
}

// Resign hands leadership over and prevents further backend starts.
func (c *coordination) Resign(ctx context.Context) error {
	c.mu.Lock()
	c.resign = true
	b := c.current
	c.mu.Unlock()
	if b == nil {
		return nil
	}
	return b.Resign(ctx)
}

// Stop ends the backend and the attempts to start one.
func (c *coordination) Stop(ctx context.Context) error {
	if c.cancel != nil {
		c.cancel()
		c.done.Wait()
	}
	c.change.Lock()
	defer c.change.Unlock()
	c.mu.Lock()
	b := c.current
	c.current, c.plan = nil, nil
	c.mu.Unlock()
	if b == nil {
		return nil
	}
	c.install(nil)
	return b.Stop(ctx)
}

func (c *coordination) stopBackend(ctx context.Context, b backend) {
	if err := b.Stop(ctx); err != nil {
		c.log.Warn("coordination did not stop cleanly", "error", err)
	}
}

// View returns the newest view, nil without a running backend.
func (c *coordination) View() *election.View {
	v, _ := c.State()
	return v
}

// State returns the newest view, or nil and why a configured backend does not run.
func (c *coordination) State() (*election.View, error) {
	c.mu.Lock()
	b, failure := c.current, c.failure
	c.mu.Unlock()
	if b == nil {
		return nil, failure
	}
	return b.View(), nil
}

// running returns the backend that runs; nil if there is none.
func (c *coordination) running() backend {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}
