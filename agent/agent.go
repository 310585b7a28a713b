package agent

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/boot"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/readiness"
	"github.com/yacron2/yacron2/agent/watch"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

// Agent is one yacron2 process. It owns the life cycle of its parts, which are listed in the order in which wire
// builds them.
type Agent struct {
	*base
	storage
	coordination *coordination
	membership   *membership
	scheduling
	monitoring
	drains     *drain.List
	orders     *order.Book
	auditor    *trail.Auditor
	readiness  *readiness.Monitor
	preflight  *readiness.Preflight
	copies     *jobfiles.Copies
	hostJobs   *hostjobs.Publisher
	replicator *replication.Replicator
	guard      *confine.Guard
	peers      *peer.Client
	applied    *apply.Node
	peerServer *peer.Server
	backends   *backends
	diagnosis  *diagnosis
	inspector  *inspect.Inspector
	jobFiles   inspect.JobFiles
	web        *httpapi.Server

	// change serialises Start, Reload and Stop.
	change   chanMutex
	started  bool
	stopped  bool      // Start and Reload are no longer allowed
	previous *handover // the previous agent's state, if any; cleared by Start
	down     cleanupStack
	watch    *watch.Watcher
	seen     *watch.Stamps // file stamps taken before the latest load read each file; never modified in place
	leftover leftover      // for the configuration in effect
	unpaused removedPauses

	registration registration

	formerPeers formerPeers   // for the configuration in effect
	peerCheck   chan struct{} // schedules a check of formerPeers

	dataDirIsOptional      bool  // see dataDirAtStart
	dataDirFailure         error // why the agent has given up its default data directory
	defaultDataDirIsMarked bool  // see markUnusedDefaultDataDir

	reloaded  chan struct{} // wakes the self-reports
	quiescing atomic.Bool   // for probes
	contacted atomic.Bool   // see firstContact
	hurry     chan struct{} // signalled by CancelRunning
	stopping  sync.Once
	stopErr   error
	// handingOver is set before the parts are stopped, if a successor will get the state of this agent.
	handingOver bool
}

// New reads the configuration, builds the components and binds the addresses of the HTTP API.
// If the configuration is invalid, the error is config.Diagnostics. An address that cannot be
// bound is only logged.
func New(opts Options) (*Agent, error) {
	previous, err := inherit(opts.Handover)
	if err != nil {
		return nil, err
	}
	seen := new(watch.Stamps)
	cfg, diags := loadAtStart(opts, previous, seen)
	if cfg == nil {
		return nil, diags.Errors()
	}
	dataDir, optional := dataDirAtStart(opts, cfg, previous)
	left, err := leftoverAtStart(opts, cfg, dataDir)
	if err != nil && previous == nil { // After a handover, a refusal would leave no agent.
		return nil, err
	}
	diags = append(diags, left.diagnostics(cfg)...)
	diags = append(diags, lostApplySection(cfg, dataDir, seen)...)
	peers := storedPeers(dataDir).review(context.Background(), opts, cfg)
	diags = append(diags, peers.diagnostics(cfg)...)
	cfg = peers.restrict(left.restrict(cfg, seen))

	b, err := newBase(opts, cfg, dataDir)
	if err != nil {
		return nil, err
	}
	if previous == nil {
		previous = leftBehind(b.log, dataDir)
	}
	if previous == nil && optional { // The previous agent may have run in memory.
		previous = leftBehind(b.log, "")
	}
	a := &Agent{
		base: b, seen: seen, leftover: left, formerPeers: peers, previous: previous, dataDirIsOptional: optional,
		change: newChanMutex(), reloaded: make(chan struct{}, 1), hurry: make(chan struct{}, 1), peerCheck: make(chan struct{}, 1),
	}
	if err := a.wireAndCheck(cfg); err != nil {
		defer a.logs.Close()
		return nil, errors.Join(err, a.down.unwind(context.Background()))
	}
	a.installFirst(cfg, append(diags, a.dataDirDiagnostics(cfg)...))
	return a, nil
}

// wireAndCheck is wire, followed by the checks of the first configuration that need the history.
func (a *Agent) wireAndCheck(cfg *config.Config) error {
	if err := a.wire(cfg); err != nil {
		return err
	}
	if errs := a.checkNewRenames(cfg); len(errs) > 0 {
		return errs
	}
	return nil
}

// installFirst puts the first configuration into effect. Any errors in diags concern only the applied jobs.
func (a *Agent) installFirst(cfg *config.Config, diags config.Diagnostics) {
	node := a.node()
	web, err := httpapi.NewSettings(cfg.Web, node)
	if err != nil {
		// Without its token the API would be unauthenticated.
		a.log.Error("cannot start the HTTP API", "error", err)
		web = httpapi.Settings{}
	}
	// A stored pause names its crontab entry, so it reveals an edit that was made while the agent was stopped.
	a.unpaused = findRemovedPauses(a.history, cfg.Jobs, cfg.Jobs, a.clock.Now())
	logWarnings(a.log, a.unpaused.warnings(a.clock.Now()))
	a.install(context.Background(), cfg, a.backends.plan(cfg), web)
	diags = append(diags, a.registryDiagnostics()...)
	logWarnings(a.log, crontabWarnings(a.history.LastEdit(), a.clock.Now()))

	now := a.clock.Now()
	status := inspect.LoadStatus{Trigger: string(TriggerStart), At: now, LoadedAt: now, Problems: diags}
	if diags.HasErrors() {
		status.Failure = diags.Errors()
		logDiagnostics(a.log, status.Failure)
		a.log.Error("starting without the current version of the applied jobs, which cannot be loaded", "in-effect", cfg.Version)
	}
	a.loaded.Store(&status)
	a.metrics.Loaded(now, status.Failure == nil)
	a.metrics.Restore(node, func(job string, outcome history.Outcome) *history.Run { return a.archive.Newest(job, node, outcome) })
	logWarnings(a.log, diags)
	a.log.Info("yacron2", "version", version.Version, "node", node, "jobs", len(cfg.Jobs), "job-set-id", cfg.JobSetID)
}

// Start starts all components. The cluster backend starts first, so that election results are available when
// the first job is due. The agent also runs if the cluster cannot start.
func (a *Agent) Start(ctx context.Context) error {
	a.change.Lock()
	defer a.change.Unlock()
	switch {
	case a.stopped:
		return scheduler.ErrStopping
	case a.started:
		return errors.New("the agent is already running")
	}
	a.started = true
	if err := a.takeOver(); err != nil { // first, because the cluster must see the inherited runs
		return err
	}
	a.recordLoad(ctx, TriggerStart, nil, nil)
	a.coordination.Start()
	a.membership.roster.Start()
	if err := a.catchUp(ctx); err != nil {
		return err
	}
	a.schedules.Start() // after catchUp, so that a new node does not record an empty job list
	ran, stopRecording := boot.Ran(a.log, a.dataInUse, a.config.Load().Crontabs)
	a.down.pushFunc(stopRecording)
	a.dispatcher.SkipReboots(ran)
	if err := a.dispatcher.Start(context.WithoutCancel(ctx)); err != nil {
		return fmt.Errorf("scheduler: %w", err)
	}
	a.reports.Resume()
	a.alarms.Start()
	a.archive.Start()
	a.drains.Start()
	a.orders.Start()
	a.startSelfReports()
	a.startSweeper()
	a.startMarks()
	if !a.opts.Dev && a.opts.Machine == nil {
		a.watch = watch.Start(a.log, a.fileMatters, a.reloadIfChanged)
		a.watch.Watch(a.config.Load())
		a.down.push("file watch", a.watch.Stop)
		a.startPeerWatch()
	}
	a.log.Info("started", "node", a.node())
	a.web.Start() // last: clients wait at the bound addresses until every route works
	return nil
}

// jobsForSweeper counts a shared job as removed only if the nodes that control the cluster lack it too.
func (a *Agent) jobsForSweeper() history.JobNames {
	cfg, view := a.config.Load(), a.coordination.View()
	agreed := cfg.Cluster == nil || view.HasJobsOfCluster()
	return history.JobNames{Configured: jobNames(cfg), Complete: !cfg.Incomplete, Agreed: agreed}
}

// startSweeper starts the background removal of data about hosts that have left the member list.
func (a *Agent) startSweeper() {
	sweeper := &hostjobs.Sweeper{History: a.history, Jobs: a.jobsForSweeper, Members: func() map[string]string {
		if a.config.Load().Confined {
			return nil
		}
		addresses := make(map[string]string)
		for _, m := range a.membership.roster.Status().Members {
			addresses[m.Name] = m.Address
		}
		return addresses
	}}
	sweeper.Start()
	a.down.push("former hosts", sweeper.Stop)
}

// startMarks starts advancing the marks of the jobs with onMissed: run-all.
func (a *Agent) startMarks() {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		for wait := time.Second; timing.Sleep(ctx, wait) == nil; wait = inspect.MarkInterval {
			if a.change.TryLock() {
				a.inspector.UpdateMarks()
				a.change.Unlock()
			}
		}
	})
	a.down.pushFunc(func() {
		cancel()
		done.Wait()
	})
}

// startSelfReports starts publishing this node's own status to the other nodes.
func (a *Agent) startSelfReports() {
	reporter := &hostjobs.SelfReporter{
		Node: a.node, Report: a.inspector.SelfReport, History: a.history, Logger: a.logger("history"),
		Reloaded:  a.reloaded,
		Activity:  a.dispatcher.ActivityDuring,
		UsesLease: a.inspectorConfig().Local().UsesLease,
		Clustered: func() bool { return a.config.Load().Cluster != nil },
	}
	reporter.Start()
	a.down.push("self-reports", reporter.Stop)
}

// catchUp loads the cluster's current version of the applied jobs during Start. It temporarily releases
// a.change, which the reload needs.
func (a *Agent) catchUp(ctx context.Context) error {
	if a.opts.Handover == nil { // an upgrade in place has missed nothing, and has running jobs to attend to
		a.change.Unlock()
		a.applied.CatchUp(ctx)
		a.change.Lock()
	}
	if a.stopped {
		return scheduler.ErrStopping
	}
	a.applied.Start()
	return nil
}

// Stop starts no more jobs, hands leadership over, waits for running jobs, and stops everything
// else. If ctx ends first, it cancels the running jobs. See also ErrStopHangs. Stop is idempotent.
func (a *Agent) Stop(ctx context.Context) error {
	a.quiescing.Store(true)
	a.orders.Suspend()
	a.dispatcher.Quiesce()
	a.stopping.Do(func() { a.stopErr = a.shutdown(ctx) })
	return a.stopErr
}

// stopLimit is how long the components may take to stop after the last job has ended, not counting storeWait.
const stopLimit = reportStopLimit + 5*time.Second

// ErrStopHangs means that Stop timed out. The process must exit; the next agent recovers as it would after a crash.
var ErrStopHangs = errors.New("the shutdown did not finish within " + stopLimit.String() + ": check for a disk or a mount that does not respond")

func (a *Agent) shutdown(ctx context.Context) error {
	// Wait for a reload, and prevent others. Release the lock immediately, because components that are stopped
	// below may be waiting for it.
	settled := make(chan struct{})
	go func() {
		a.change.Lock()
		a.stopped = true
		a.rememberLeaseNodes() // The other nodes may have stopped a moment ago.
		a.change.Unlock()
		close(settled)
	}()
	select {
	case <-settled:
	case <-time.After(time.Second): // a reload can hang on a file, which must not delay resigning
	}
	a.log.Info("stopping: no new firings")
	a.resign(ctx)
	a.awaitJobs(ctx)
	lastWrites, release := a.storeResults(ctx)
	defer release()
	defer a.logs.Close()
	ctx, stopped := context.WithoutCancel(ctx), make(chan error, 1)
	go func() {
		<-settled
		stopped <- a.down.unwind(ctx)
	}()
	_ = a.dispatcher.Drain(ctx) // cancelled jobs have their killTimeout
	select {
	case err := <-stopped:
		a.log.Info("stopped")
		return err
	case <-time.After(lastWrites + stopLimit):
		return ErrStopHangs
	}
}

// ready returns the reason why the agent is not ready, or nil.
func (a *Agent) ready() error {
	if a.quiescing.Load() {
		return scheduler.ErrStopping
	}
	return nil
}

// CancelRunning cancels every running job, ends the wait for a lease store, and returns at once. It is called when
// the agent receives a second stop signal.
func (a *Agent) CancelRunning() {
	a.log.Warn("cancelling running jobs")
	notify.Send(a.hurry)
	a.dispatcher.CancelAll()
}

// Addresses lists the addresses on which the HTTP API listens.
func (a *Agent) Addresses() []string { return a.web.Addresses() }

// Ping blocks until the scheduler responds, which lets a watchdog detect a hung scheduler.
func (a *Agent) Ping() { a.dispatcher.Job("") }
