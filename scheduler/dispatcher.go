package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/output"
	"github.com/yacron2/yacron2/store"
)

// DispatcherConfig holds the settings and dependencies of a Dispatcher.
type DispatcherConfig struct {
	Node    string // Node is this node's name, which is passed to the jobs. A Plan can change it.
	Runner  Runner
	History *history.DB // History also stores the journal and the states of local jobs.
	Logger  hclog.Logger

	// Now reads the wall clock; nil means time.Now.
	Now func() time.Time
	// ClockSet receives a value when the wall clock is set or the machine wakes; see ClockWatch. If it is nil,
	// the wall clock is polled every few seconds.
	ClockSet <-chan struct{}
	// Environ is the environment that every job inherits, KEY=value; nil means the
	// agent's own.
	Environ []string
	// Stdout and Stderr receive the jobs' output; nil means the agent's own.
	Stdout, Stderr io.Writer
	// Output stores the complete captured output of runs. If it is nil, only the last lines are kept.
	Output *output.Store
	// Archived returns the archived records of some jobs for a firing. It may be nil.
	Archived func(ctx context.Context, jobs []string, firing time.Time) ([]history.Record, error)
	// TempDir is the directory for very long lines of output, and for values that jobs write; "" means the system's.
	TempDir string
	// Files holds the copies of the jobs' files. The Dispatcher maintains and closes it. If it is nil, no copy can be made.
	Files *jobfiles.Copies
	// Synced reports whether this node has the records and pauses of all reachable nodes. It must not block,
	// and may be nil without a cluster.
	Synced func() bool
	// Shared returns the sequence number of the newest local record that has been replicated to the given
	// number of peers, or to the lease store; see history.DB.ReplicaID. It must not block. If it is nil, all
	// records count as replicated.
	Shared func(peers int) uint64
	// Late returns the names of the SLA limits that a job has exceeded. It must not call the Dispatcher.
	// It is nil if SLAs are not monitored.
	Late func(job string) []string
	// BeforeEnd is called without a lock when the process of a job has ended. The steps after the job wait until it
	// returns. May be nil.
	BeforeEnd func(job string)
	// Lacks reports whether this node is not ready for a job, so that it must not take over the job's retries. It must
	// not block. May be nil.
	Lacks func(job string) bool
	// CronRuns reports whether a cron daemon runs on this machine. May be nil.
	CronRuns func() bool
	// Durable is set if the history persists after this process exits.
	Durable bool
	// Events receives events, in order, from one goroutine, never while the Dispatcher holds a lock. If
	// the receiver is too slow and the queue fills up, events are dropped with a warning. May be nil.
	Events func(Event)
}

// Coordinator is the cluster's backend: gossip, or a lease in a store. The agent owns its life cycle. All
// methods are safe for concurrent use.
type Coordinator interface {
	store.Store // The embedded Store keeps the states of the shared lane.

	// Start connects to the cluster. After an error, the node has no backend until a later Start succeeds; see
	// election.CodeNoManager.
	Start(ctx context.Context) error
	// Resign tells the cluster that this node is stopping: leadership moves at once, while this node remains
	// responsible for its running jobs.
	Resign(ctx context.Context) error
	// Stop resigns, if that was not done yet, and ends every goroutine.
	Stop(ctx context.Context) error
	// View returns the newest snapshot, never nil after Start. After Stop, it returns the final snapshot,
	// which shows this node as stopping.
	View() *election.View
	// Updates is signalled (never blocking, coalesced) after the view or the result of Heard has changed.
	Updates() <-chan struct{}
	// MakeContact returns once a majority or the lease store has acknowledged a message of this node. It may reuse a
	// recent message, and returns how long before the call that message was sent. Different jobs, a drain and a wrong
	// clock do not make it fail.
	MakeContact(ctx context.Context) (age time.Duration, err error)
	// Absence returns the length of a period that ends at the start of the call, and in which the lease store, or each
	// member of some majority, has certainly not acknowledged a message of the holder.
	Absence(ctx context.Context, holder core.Holder) (time.Duration, error)
	// Claim asks the cluster for permission to run @reboot jobs, and returns one verdict per job, in order. It
	// returns when all claims are decided, when no more answers are expected, or when ctx ends. Undecided
	// claims are Pending.
	Claim(ctx context.Context, firings []election.Firing) []election.Verdict
	// RebootRan reports whether the job's @reboot one-shot is known to have run
	// under the current job-set id.
	RebootRan(job string) bool
	// MarkRebootRan records that the @reboot job is starting, and tells the cluster.
	MarkRebootRan(ctx context.Context, job string) error
}

// Dispatcher runs the jobs of one agent.
//
// Exported methods lock mu. Unexported methods, including the methods of its parts, are called with mu held
// unless their comment says otherwise. No lock is needed for now, node, wakeLoop and events.
type Dispatcher struct {
	Chains Chains

	*self
	*tasks
	cfg     DispatcherConfig
	history *history.DB
	events  *eventQueue
	clock   *clock
	loop    *core.Loop

	// Each part depends only on parts listed above it; see buildParts.
	plan      *jobTable
	roles     *roles
	inspector *inspector
	outcomes  *recorder
	ticker    *ticker
	requests  *requests
	runs      *supervisor
	manual    *manualStarts
	reboots   *reboots
	stores    *stores
	contact   *contact
}

// ReplicaIDOf is the inverse of HolderOf.
func ReplicaIDOf(holder core.Holder) string { return fmt.Sprintf("%016x", uint64(holder)) }

// HolderOf converts the replica ID of a history to the ID of its journal; see history.DB.ReplicaID.
func HolderOf(replicaID string) core.Holder {
	// A replica ID consists of 16 hex digits, so parsing cannot fail.
	n, _ := strconv.ParseUint(replicaID, 16, 64)
	return core.Holder(n)
}

// NewDispatcher validates the configuration. Nothing runs before Start.
func NewDispatcher(cfg DispatcherConfig) (*Dispatcher, error) {
	switch {
	case cfg.Runner == nil:
		return nil, errors.New("dispatcher: no runner")
	case cfg.History == nil:
		return nil, errors.New("dispatcher: no history")
	}
	cfg.Logger = cmp.Or(cfg.Logger, hclog.NewNullLogger())
	cfg.Stdout = cmp.Or[io.Writer](cfg.Stdout, os.Stdout)
	cfg.Stderr = cmp.Or[io.Writer](cfg.Stderr, os.Stderr)
	cfg.Files = cmp.Or(cfg.Files, jobfiles.NewCopies(nil))
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Synced == nil {
		cfg.Synced = func() bool { return true }
	}
	if cfg.Shared == nil {
		cfg.Shared = func(int) uint64 { return math.MaxUint64 }
	}
	if cfg.Lacks == nil {
		cfg.Lacks = func(string) bool { return false }
	}
	if cfg.Environ == nil {
		cfg.Environ = os.Environ()
	}
	cfg.Environ = withDirectory(inheritedEnvironment(cfg.Environ), "")
	d := &Dispatcher{
		self: newSelf(cfg), tasks: new(tasks), cfg: cfg,
		history: cfg.History, events: newEventQueue(cfg.Events), clock: new(newClock(cfg.Now)),
	}
	d.started = d.clock.wall
	d.buildParts()
	d.restore()
	return d, nil
}

// SetCoordinator sets the active coordinator. Pass nil while no cluster backend is running. The Dispatcher is
// the only reader of its Updates channel and reports updates as an Event of kind ViewChanged.
func (d *Dispatcher) SetCoordinator(c Coordinator) {
	d.mu.Lock()
	d.stores.coordinator = c
	d.mu.Unlock()
	if c != nil {
		c.Watch(watcher{d.stores, d.runs, c})
	}
	d.wakeLoop()
}
