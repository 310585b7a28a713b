package scheduler

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// DispatcherConfig holds the settings and dependencies of a Dispatcher.
type DispatcherConfig struct {
	Node    string // this node's name, passed to the jobs; a Plan can change it
	Runner  Runner
	History History
	Logger  hclog.Logger

	// Now reads the wall clock; nil means time.Now. Only firings are measured by it:
	// delays and time limits run on the monotonic clock.
	Now func() time.Time
	// ClockSet receives when the wall clock was set or the machine woke; see ClockWatch.
	// nil: the wall clock is read every few seconds instead.
	ClockSet <-chan struct{}
	// Random returns numbers in [0, 1) for jitter and is safe for concurrent use; nil
	// means math/rand.
	Random func() float64
	// Environ is the environment that every job inherits, KEY=value; nil means the
	// agent's own.
	Environ []string
	// Stdout and Stderr receive the jobs' output; nil means the agent's own.
	Stdout, Stderr io.Writer
	// TempDir is the directory for very long lines of output; "" means the system's.
	TempDir string
	// Silent reports whether a node runs a version that does not share its run records. It must not
	// block; nil: none does.
	Silent func(node string) bool
	// Others returns what other nodes know of firings that were due, and whether all reachable nodes
	// have reported. Without details, only the latter is needed. nil: there are no others.
	Others func(details bool) (seen history.Seen, complete bool)
	// Published returns history.Seen.Until of a node's page in the lease store, zero if there is none. It
	// must not block. It may be nil without a lease backend.
	Published func(node string) time.Time
	// Late returns the names of the SLA limits that a job has exceeded. It must not call the Dispatcher.
	// It is nil if SLAs are not monitored.
	Late func(job string) []string
	// AskSlots passes a slot state to AnswerSlots of another node. It is needed for shared limits under
	// election. Slots keeps the slot states of other nodes; nil: nothing does.
	AskSlots func(ctx context.Context, node string, own slots.NodeState) ([]slots.NodeState, error)
	Slots    slots.Store
	// Durable: the history outlives this process.
	Durable bool
	// Events receives events, in order, from one goroutine, never while the Dispatcher holds a lock. If
	// the receiver is too slow and the queue fills up, events are dropped with a warning. May be nil.
	Events func(Event)
}

// Dispatcher handles everything between a due firing and the record of its run.
//
// One goroutine, the loop, watches the clock and the coordinator. Nothing slow happens there: processes
// are started by a few launchers in the order in which they became due, each batch of claims and each
// running instance has a goroutine of its own, and a recorder stores what did not run.
//
// Exported methods lock mu. Unexported ones, also those of entry and evaluator, are called with mu held
// unless their comment says otherwise. now, node, wakeLoop, jitter and emit need no lock.
type Dispatcher struct {
	cfg      DispatcherConfig
	log      hclog.Logger
	recorder *recorder
	slots    *slots.Table
	live     liveCounts
	environ  []string
	name     atomic.Pointer[string] // of this node

	wake     chan struct{} // wakes the loop
	quiesced chan struct{} // closed by quiesce
	detach   chan struct{} // closed by HandOver
	ctx      context.Context
	cancel   context.CancelFunc
	workers  sync.WaitGroup // the loop, claims and launchers
	runs     sync.WaitGroup // one per instance

	// mu guards what follows. It is not held while the coordinator, the runner or an event receiver is
	// called, nor while the history writes (except in endRound). So they may call back and can't block a tick.
	mu       sync.Mutex
	phase    phase
	claims   int           // batches that are being claimed
	busy     int           // claims, launches and instances that Drain waits for
	released chan struct{} // closed and replaced when busy falls

	// The plan and the cluster.
	planned     bool     // a plan was applied
	jobs        []*entry // in configuration order
	entries     map[string]*entry
	elect       bool
	backend     history.Backend
	jobSet      string
	coordinator Coordinator
	view        *election.View // of the newest pass
	recheck     bool           // the view or the plan changed since
	changed     chan struct{}  // closed and replaced when they change

	// Firings on their way from the timetable to a run.
	table       *Timetable
	clock       clock
	claimed     claimedSet
	inFlight    inFlight
	unstored    inFlight  // missed firings whose records are with the recorder
	unjournaled []*launch // see journalQueued
	launcher    launcher
	logs        finishedLogs

	// Firings that wait.
	opened      openFirings
	owing       map[string]*entry // the jobs that have owed firings
	retries     timeQueue[*retryState]
	reviews     timeQueue[*entry]
	reviewedAll time.Time // see review; monotonic

	// Chains.
	rounds map[firingKey]keptStep // while they are in progress
	chains chainCache
	swept  time.Time // see sweepRounds; monotonic

	// The start of this agent.
	startedAt   time.Time       // what was due before is not in the timetable
	previous    history.Watch   // the progress of the previous agent
	booted      bool            // the first pass has handled @reboot jobs, and the downtime of local jobs
	caughtUp    bool            // the downtime of clustered jobs was handled too
	synced      bool            // this node has the records of all reachable nodes; current while firings are owed
	quorumSince time.Time       // since when there is a majority; monotonic
	recordsDue  context.Context // see awaitRecords; nil: none are due
	recordsCame context.CancelFunc
	reboots     map[string]*pendingReboot
	ranAlone    []string        // clustered @reboot jobs that ran here without an election
	bootRan     map[string]bool // see SkipReboots

	incoming, outgoing *Handover // from the previous agent and for the next; nil: none
}

// entry is the state of one job name. It remains after the job is removed while instances run.
type entry struct {
	queueItem // its next review

	name      string
	job       *Job       // nil while no such job is configured
	lastJob   *Job       // the last known definition, for events; never nil
	newest    time.Time  // the latest firing that came due
	owed      *owedQueue // nil: nothing is owed
	chain     *jobChain  // nil: the job is not part of one
	next      []*entry   // the steps that follow it directly
	retired   bool       // a removed step that rounds in progress still need
	abandoned string     // ID of the newest run whose retry was given up here
	instances []*instance
	retry     *retryState
	handover  *history.Run    // a failure whose next attempt this node may have to take over
	waiters   map[*entry]bool // steps to review when this job changes
	finished  finishedLog
	missed    *history.Missed
	decided   decisionRing

	owedSlots, retrySlots reservation
	yieldUntil            time.Time // see yields
}

// NewDispatcher validates the configuration. Nothing runs before Start.
func NewDispatcher(cfg DispatcherConfig) (*Dispatcher, error) {
	switch {
	case cfg.Runner == nil:
		return nil, errors.New("dispatcher: no runner")
	case cfg.History == nil:
		return nil, errors.New("dispatcher: no history")
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Random == nil {
		cfg.Random = rand.Float64
	}
	cfg.Stdout = cmp.Or[io.Writer](cfg.Stdout, os.Stdout)
	cfg.Stderr = cmp.Or[io.Writer](cfg.Stderr, os.Stderr)
	if cfg.Silent == nil {
		cfg.Silent = func(string) bool { return false }
	}
	if cfg.Others == nil {
		cfg.Others = func(bool) (history.Seen, bool) { return history.Seen{}, true }
	}
	environ := cfg.Environ
	if environ == nil {
		environ = os.Environ()
	}
	d := &Dispatcher{
		cfg:      cfg,
		log:      cfg.Logger.Named("dispatcher"),
		environ:  inheritedEnvironment(environ),
		recorder: newRecorder(),
		wake:     make(chan struct{}, 1),
		entries:  make(map[string]*entry),
		claimed:  make(claimedSet),
		opened:   openFirings{byJob: make(map[string][]*openFiring)},
		owing:    make(map[string]*entry),
		rounds:   make(map[firingKey]keptStep),
		inFlight: make(inFlight),
		unstored: make(inFlight),
		reboots:  make(map[string]*pendingReboot),
		changed:  make(chan struct{}),
		released: make(chan struct{}),
		quiesced: make(chan struct{}),
		detach:   make(chan struct{}),
	}
	d.name.Store(&cfg.Node)
	d.live.running = make(map[string]int)
	d.slots = d.newSlots()
	d.logs.limit = logBytes
	d.launcher.width = max(4, runtime.GOMAXPROCS(0))
	return d, nil
}

// SetCoordinator sets the active coordinator, or nil when there is none ("no manager"). The Dispatcher
// is the only reader of its Updates channel and reports updates as an Event of kind ViewChanged.
func (d *Dispatcher) SetCoordinator(c Coordinator) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.coordinator = c
	d.announceChange()
}

// announceChange wakes the loop and all waiting claims.
func (d *Dispatcher) announceChange() {
	d.recheck = true
	close(d.changed)
	d.changed = make(chan struct{})
	d.wakeLoop()
}

func (d *Dispatcher) wakeLoop() { notify.Send(d.wake) }

// node returns this node's name.
func (d *Dispatcher) node() string { return *d.name.Load() }
