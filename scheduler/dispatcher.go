package scheduler

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// The errors of manual requests.
var (
	ErrUnknownJob = errors.New("no such job")
	ErrDisabled   = errors.New("the job is disabled")
	ErrNotRunning = errors.New("the job is not running")
	ErrStopping   = errors.New("the agent is stopping")
	ErrNotPaused  = errors.New("the job is not paused")

	// ErrPausedEverywhere is returned by ResumeJob for a job that is paused on all nodes.
	ErrPausedEverywhere = errors.New("the job is paused on all nodes")

	// ErrNoFiring is returned by StartFiring for an instant at which the job was not due.
	ErrNoFiring = errors.New("the job was not due then")
	// ErrRan is returned by StartFiring for a firing that has run, or that another process holds.
	ErrRan = errors.New("this firing has run")
)

// History stores runs and missed firings. Its methods are safe for concurrent use.
type History interface {
	// AddStarted records a run in progress, so that the record survives a crash. AddRun completes it;
	// DropStarted removes it without a trace in the history.
	AddStarted(run history.Run) error
	DropStarted(id string) error
	AddRun(run history.Run) error
	AddMissed(missed history.Missed) error
	// LastRun returns the newest finished run of the job.
	LastRun(job string) (history.Run, bool)
	// Pause returns the job's pause, in force or over. It is asked for every firing.
	Pause(job string) (history.Pause, bool)
	// Skip tells the other nodes that a firing is not to run at all.
	Skip(job string, firing time.Time)
	// Remind tells them that no node has settled a firing.
	Remind(job string, firing time.Time)
	// Propose sends them a decision on an approval.
	Propose(decision history.Run)
	// Settled reports whether a node has recorded the outcome of a firing.
	Settled(job string, firing time.Time) bool
	SetPause(pause history.Pause) error
	ClearPause(job string) (found bool, err error)
	// Ran reports whether a run of a firing is known: on any node, or only on the one named.
	Ran(job string, firing time.Time, node string) bool
	// Attempt returns the newest attempt of a firing, ended or running, on any node or only on the one
	// named; nil if none is known.
	Attempt(job string, firing time.Time, node string) *history.Run
	// Running returns the runs of a job that have not ended, on any node.
	Running(job string) []history.Run
	// ClusterRuns returns the last n ended runs of a job on any node, oldest first.
	ClusterRuns(job string, n int) []history.Run
	// ClusterMissed does the same for missed firings.
	ClusterMissed(job string, n int) []history.Missed
	// Owed and Watched return the owed firings and the scheduling progress left by the previous agent.
	// SetOwed and SetWatched replace them, and Due signals that time has advanced.
	Owed() []history.Owed
	SetOwed(o history.Owed)
	Watched() history.Watch
	SetWatched(w history.Watch)
	Due()
}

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
	// Silent reports whether a node runs a version that does not share its run records. It must not
	// block; nil: none does.
	Silent func(node string) bool
	// Others returns what other nodes know of firings that were due, and whether all reachable nodes
	// have reported. nil: there are no others.
	Others func() (seen history.Seen, complete bool)
	// Published returns history.Seen.Until of a node's page in the lease store, zero if there is none. It
	// must not block. It may be nil without a lease backend.
	Published func(node string) time.Time
	// Late returns the names of the SLA limits that a job has exceeded. It must not call the Dispatcher.
	// It is nil if SLAs are not monitored.
	Late func(job string) []string
	// AskSlots passes a sheet to AnswerSlots of another node. It is needed for shared limits under
	// election. Slots keeps the sheets of other nodes; nil: nothing does.
	AskSlots func(ctx context.Context, node string, own slots.Sheet) ([]slots.Sheet, error)
	Slots    slots.Store
	// Durable: the history outlives this process.
	Durable bool
	// Events receives events, in order, from one goroutine, never while the Dispatcher holds a lock. If
	// the receiver is too slow and the queue fills up, events are dropped with a warning. May be nil.
	Events func(Event)
}

// Plan is a configuration as the Dispatcher sees it.
type Plan struct {
	Jobs  []*Job // in configuration order, names unique
	Elect bool   // election is configured
	// Backend names the cluster backend that grants claims; "" without election.
	Backend string
	// JobSet is the ID under which the cluster records which @reboot jobs have run; "" if there is
	// no election.
	JobSet string
	Node   string // this node's name from now on; "" keeps it
}

// phase is the life-cycle state of a Dispatcher.
type phase int

const (
	phaseNew phase = iota
	phaseRunning
	phaseQuiet   // no new firings
	phaseStopped // nothing starts any more; the last goroutines end, or have ended
)

// Dispatcher owns everything between due and run: gates, claims, late starts, the
// pending @reboot one-shots, concurrency, retries, cancellation and the record of it.
//
// One goroutine, the loop, watches the clock and the coordinator. Nothing slow happens there: processes
// are started by a few launchers in the order in which they became due, each batch of claims and each
// running instance has a goroutine of its own, and a recorder stores what did not run.
type Dispatcher struct {
	cfg     DispatcherConfig
	log     hclog.Logger
	records *recorder
	slots   *slots.Table
	live    liveCounts
	environ []string
	name    atomic.Pointer[string] // of this node

	wake    chan struct{} // wakes the loop
	ctx     context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup // the loop, claims and launchers
	runs    sync.WaitGroup // one per instance

	// mu guards what follows. No method of the coordinator, the runner, the history (but Pause and what
	// follows it, which use memory only, and see endRound) or a receiver is called while it is held, so
	// that any of them may call back and none can block a tick.
	mu          sync.Mutex
	phase       phase
	planned     bool      // a plan was applied
	booted      bool      // the @reboot jobs were launched or made pending
	began       time.Time // what was due before is not in the timetable
	elect       bool
	backend     history.Backend
	jobSet      string
	coordinator Coordinator
	view        *election.View // of the newest pass
	recheck     bool           // the view or the plan changed since
	jobs        []*entry       // in configuration order
	entries     map[string]*entry
	table       *Timetable
	clock       clock
	consumed    consumed
	opened      openFirings
	rounds      map[firingKey]keptStep // of chains, while they are in progress
	chains      chainCache
	swept       time.Time         // see sweepRounds; monotonic
	owing       map[string]*entry // those that have firings to make up for
	reserved    map[reservationKey]reservation
	reviewedAll time.Time // see unparked; monotonic
	inFlight    inFlight
	leap        struct{ from, to time.Time } // what the clock has jumped over

	// What was due before this agent was started: see reviewDowntime.
	before                  history.Watch
	caughtUpLocal, caughtUp bool      // for the jobs that only this node runs; for all
	informed                bool      // this node has the records of all reachable nodes; kept up to date while firings are owed
	quorate                 time.Time // since when there is a majority; monotonic
	retries                 retryHeap
	promised                map[string]history.Run // by job: failures whose next attempt is another node's, so far
	reboots                 map[string]*pendingReboot
	ranAlone                []string        // gated @reboot jobs that ran here without an election
	bootRan                 map[string]bool // see SkipReboots
	launcher                launcher
	logs                    finishedLogs
	claims                  int           // batches that are being claimed
	busy                    int           // claims, launches and instances that Drain waits for
	changed                 chan struct{} // closed and replaced when the view or the plan changed
	settled                 chan struct{} // closed and replaced when busy fell or an instance ended
}

// entry is the state of one job name. It remains after the job is removed while instances run.
type entry struct {
	name      string
	job       *Job      // nil while no such job is configured
	lastJob   *Job      // the last known definition, for events; never nil
	newest    time.Time // the latest firing that came due
	owed      *debt     // nil: nothing is owed
	chain     *jobChain // nil: the job is not part of one
	next      []*entry  // the steps that follow it directly
	retired   bool      // a removed step that rounds in progress still need
	abandoned string    // ID of the newest run whose retry was given up here
	instances []*instance
	retry     *retryState
	finished  finishedLog
	missed    *history.Missed
	decided   decisionRing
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
	if cfg.Stdout == nil {
		cfg.Stdout = os.Stdout
	}
	if cfg.Stderr == nil {
		cfg.Stderr = os.Stderr
	}
	if cfg.Silent == nil {
		cfg.Silent = func(string) bool { return false }
	}
	if cfg.Others == nil {
		cfg.Others = func() (history.Seen, bool) { return history.Seen{}, true }
	}
	environ := cfg.Environ
	if environ == nil {
		environ = os.Environ()
	}
	d := &Dispatcher{
		cfg:      cfg,
		log:      cfg.Logger.Named("dispatcher"),
		environ:  inheritedEnvironment(environ),
		wake:     make(chan struct{}, 1),
		entries:  make(map[string]*entry),
		consumed: newConsumed(),
		opened:   newOpenFirings(),
		owing:    make(map[string]*entry),
		reserved: make(map[reservationKey]reservation),
		rounds:   make(map[firingKey]keptStep),
		inFlight: make(inFlight),
		promised: make(map[string]history.Run),
		reboots:  make(map[string]*pendingReboot),
		changed:  make(chan struct{}),
		settled:  make(chan struct{}),
	}
	d.name.Store(&cfg.Node)
	d.live.running = make(map[string]int)
	d.slots = d.newSlots()
	d.logs.limit = logBytes
	d.records = newRecorder(cfg.History, cfg.Events, d.log)
	d.records.wrote = d.wakeLoop // a step may wait for the record
	d.launcher.width = max(4, runtime.GOMAXPROCS(0))
	return d, nil
}

// Start begins scheduling. Cancelling ctx stops new firings like Quiesce; running jobs continue until
// Stop. @reboot jobs run once, with the first plan.
func (d *Dispatcher) Start(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.phase != phaseNew {
		return errors.New("dispatcher: started before")
	}
	d.phase = phaseRunning
	d.ctx, d.cancel = context.WithCancel(context.WithoutCancel(ctx))
	d.clock.reset(d.now())
	d.began = d.clock.wall
	if d.planned {
		// Nothing that was due before the start is made up for.
		d.table = NewTimetable(d.plannedJobs(), d.clock.wall)
		d.restore()
	}
	d.records.start()
	d.slots.Start(slices.ContainsFunc(d.plannedJobs(), (*Job).limited))
	d.workers.Go(func() { d.loop(ctx) })
	return nil
}

// Apply puts a plan into effect, before or after Start; running instances keep the
// job they were started with.
func (d *Dispatcher) Apply(plan Plan) {
	d.pass() // with the newest view
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	if d.phase == phaseRunning && d.planned {
		d.tick(now, nil) // what is due by the old plan is due
	}
	plan.Jobs = d.keepRounds(plan.Jobs)
	before := d.entries
	d.entries = make(map[string]*entry, len(plan.Jobs))
	d.jobs = make([]*entry, 0, len(plan.Jobs))
	for _, job := range plan.Jobs {
		e := before[job.Name]
		if e == nil {
			e = &entry{name: job.Name}
		}
		delete(before, job.Name)
		d.entries[job.Name] = e
		d.jobs = append(d.jobs, e)
		if !job.Enabled {
			d.abandonRetry(e, abandonedDisabled)
		}
		if job.Excluded && (!plan.Elect || job.ClusterPolicy == election.EveryNode) {
			d.abandonRetry(e, abandonedMoved)
		}
		d.reloadOpen(e, job)
		d.reloadOwed(e, job)
		e.job, e.lastJob = job, job
	}
	for name, e := range before {
		d.abandonRetry(e, abandonedRemoved)
		d.reloadOpen(e, nil)
		d.reloadOwed(e, nil)
		e.job = nil
		d.logs.drop(e)
		if len(e.instances) > 0 {
			d.entries[name] = e
		}
	}
	d.linkChains()
	d.consumed.forget(d.entries)
	d.elect, d.jobSet, d.backend.Name = plan.Elect, plan.JobSet, plan.Backend
	if plan.Node != "" {
		d.name.Store(&plan.Node)
	}
	d.planned = true
	if d.table != nil {
		d.table.Replace(plan.Jobs, now)
	} else if d.phase == phaseRunning {
		d.table = NewTimetable(plan.Jobs, now)
		d.restore()
	}
	d.saveJobs()
	d.announceChange()
}

// plannedJobs returns the jobs in configuration order. mu is held.
func (d *Dispatcher) plannedJobs() []*Job {
	jobs := make([]*Job, len(d.jobs))
	for i, e := range d.jobs {
		jobs[i] = e.job
	}
	return jobs
}

// SetCoordinator sets the active coordinator, or nil when there is none ("no manager"). The Dispatcher
// is the only reader of its Updates channel and reports updates as an Event of kind ViewChanged.
func (d *Dispatcher) SetCoordinator(c Coordinator) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.coordinator = c
	d.announceChange()
}

// announceChange wakes the loop and all waiting claims. mu is held.
func (d *Dispatcher) announceChange() {
	d.recheck = true
	close(d.changed)
	d.changed = make(chan struct{})
	d.wakeLoop()
}

func (d *Dispatcher) wakeLoop() { signal(d.wake) }

// signal sends on c unless a signal is already pending.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// node returns this node's name.
func (d *Dispatcher) node() string { return *d.name.Load() }

// now reads the wall clock, without the monotonic reading.
func (d *Dispatcher) now() time.Time { return d.cfg.Now().Round(0).UTC() }
