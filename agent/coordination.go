package agent

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/notify"
)

// Backoff limits for restarting a coordination backend.
const (
	firstRestart = 250 * time.Millisecond
	lastRestart  = 5 * time.Second
)

// claimsLimit bounds how long in-flight claims delay the shutdown of coordination.
const claimsLimit = 2 * time.Second

// coordination keeps one cluster backend running. It retries failed starts, and replaces the backend when the
// cluster section changes. While no backend is running, Leader jobs stay idle and all other jobs run.
type coordination struct {
	log     hclog.Logger
	install func(backend)         // called with nil when there is no backend
	settle  func(context.Context) // waits until no claim is in progress

	kick     chan struct{}
	cancel   context.CancelFunc
	done     sync.WaitGroup
	resigned atomic.Bool

	change    chanMutex    // held while a backend is started or stopped; guards the next three fields
	plan      *backendPlan // nil if there is no cluster section
	set       jobSet
	installed bool // the dispatcher has a backend, which may have stopped

	mu      sync.Mutex // guards current and failure; writers also hold change; never held during a call
	current backend
	failure error
}

func newCoordination(log hclog.Logger, install func(backend), settle func(context.Context)) *coordination {
	return &coordination{log: log, install: install, settle: settle, kick: make(chan struct{}, 1), change: newChanMutex()}
}

// Start makes a first attempt and retries in the background.
func (c *coordination) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	failed := c.attempt(ctx)
	c.done.Go(func() {
		for pause := firstRestart; ctx.Err() == nil; failed = c.attempt(ctx) {
			var again <-chan time.Time
			if failed {
				again = time.After(pause)
			}
			select {
			case <-ctx.Done():
			case <-c.kick:
				pause = firstRestart
			case <-again:
				pause = min(2*pause, lastRestart)
			}
		}
	})
}

// attempt starts the configured backend if it is not running, and reports whether the start failed.
func (c *coordination) attempt(ctx context.Context) (failed bool) {
	c.change.Lock()
	defer c.change.Unlock()
	before := c.failure
	if c.resigned.Load() || c.plan == nil || c.current != nil || ctx.Err() != nil {
		return false
	}
	b, err := c.plan.build(c.set)
	if err == nil {
		err = b.Start(ctx)
	}
	if err != nil {
		c.setCurrent(nil, err)
		c.uninstall()
		if before == nil || before.Error() != err.Error() {
			c.log.Error("coordination cannot start: Leader jobs stay idle, PreferLeader and EveryNode jobs run on this node; trying again",
				"error", err)
		} else {
			c.log.Debug("coordination still cannot start", "error", err)
		}
		return true
	}
	c.setCurrent(b, nil)
	if before != nil {
		c.log.Info("coordination recovered")
	}
	c.installed = true
	c.install(b)
	if c.resigned.Load() { // Resign was called during the start, so tell the peers now
		if err := b.Resign(ctx); err != nil {
			c.log.Warn("leadership was not handed over cleanly", "error", err)
		}
	}
	return false
}

// setCurrent publishes the running backend, or the error that prevented its start. The caller must hold
// c.change.
func (c *coordination) setCurrent(b backend, failure error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current, c.failure = b, failure
}

// uninstall leaves the dispatcher without a coordinator. The caller must hold c.change.
func (c *coordination) uninstall() {
	if c.installed {
		c.installed = false
		c.install(nil)
	}
}

// Check rejects a plan whose backend cannot start, because applying it would stop Leader jobs. If the
// current backend is already down, any plan is accepted.
func (c *coordination) Check(plan *backendPlan) error {
	c.change.Lock()
	defer c.change.Unlock()
	switch {
	case plan == nil:
		return nil
	case c.plan == nil:
		return plan.check(nil)
	case c.current == nil || canAdopt(c.plan.cluster, plan.cluster) && samePeers(c.plan.cluster, plan.cluster):
		return nil
	}
	return plan.check(c.plan.cluster)
}

// Apply activates a backend plan and a job set. A nil plan means that there is no cluster. A running backend
// is kept if it can adopt the plan.
func (c *coordination) Apply(ctx context.Context, plan *backendPlan, set jobSet) {
	c.change.Lock()
	defer c.change.Unlock()
	defer notify.Send(c.kick)
	old, before := c.current, c.plan
	c.plan, c.set = plan, set
	switch {
	case plan == nil:
		c.setCurrent(nil, nil)
		if old != nil {
			c.log.Info("cluster section removed: stopping coordination")
			if v := old.View(); v != nil && v.Quorate() {
				waiting, cancel := context.WithTimeout(ctx, claimsLimit)
				c.settle(waiting)
				cancel()
			}
		}
		c.uninstall()
	case old == nil:
	case canAdopt(before.cluster, plan.cluster) && before.seat.Continues(plan.seat):
		old.Adopt(plan, set)
		return
	default:
		// The dispatcher keeps the old backend, whose final view shows this node as stopping, until the new
		// backend has started. Without a coordinator, PreferLeader jobs could run both here and elsewhere.
		c.setCurrent(nil, nil)
		c.log.Info("cluster section changed: restarting coordination")
	}
	if old != nil {
		if err := old.Stop(ctx); err != nil {
			c.log.Warn("coordination did not stop cleanly", "error", err)
		}
	}
}

// Resign hands leadership over and prevents further backend starts.
func (c *coordination) Resign(ctx context.Context) error {
	c.resigned.Store(true)
	if b := c.running(); b != nil {
		return b.Resign(ctx)
	}
	return nil
}

// Stop ends the backend and the attempts to start one.
func (c *coordination) Stop(ctx context.Context) error {
	if c.cancel != nil {
		c.cancel()
		c.done.Wait()
	}
	c.change.Lock()
	defer c.change.Unlock()
	b := c.current
	c.plan = nil
	if b == nil {
		return nil
	}
	c.setCurrent(nil, nil)
	c.uninstall()
	return b.Stop(ctx)
}

// View returns the newest view, nil without a running backend.
func (c *coordination) View() *election.View {
	v, _ := c.State()
	return v
}

// State returns the newest view. If the configured backend could not start, it returns nil and the error.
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

// Fleet returns the job summaries of all nodes, starting with this node. It returns false if no backend is
// running or the backend does not share summaries.
func (c *coordination) Fleet() ([]gossip.FleetNode, bool) {
	b := c.running()
	if b == nil {
		return nil, false
	}
	nodes := b.Fleet()
	return nodes, len(nodes) > 0
}

// AwaitPage calls AwaitPage on the running backend, or returns false if there is no backend.
func (c *coordination) AwaitPage(ctx context.Context, matches func(page []byte) bool) bool {
	b := c.running()
	return b != nil && b.AwaitPage(ctx, matches)
}
