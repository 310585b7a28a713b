package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/boot"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/agent/metrics"
	"github.com/yacron2/yacron2/agent/notifier"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/agent/watch"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/output"
	"github.com/yacron2/yacron2/store"
)

// Agent is one yacron2 process.
type Agent struct {
	opts Options
	logs *logging.Log
	log  hclog.Logger
	name atomic.Pointer[string] // of this node

	dataInUse  string // the data directory, which a reload cannot change; "": none
	instanceID string // of this process

	history      *history.DB
	archive      *archive.Archive
	stored       *output.Store // nil without a data directory
	voting       voting
	members      *roster.Node
	settings     *store.Settings
	applied      *apply.Node
	drains       *drain.List
	actions      trail.Actions
	schedules    *trail.Schedules
	dispatcher   *scheduler.Dispatcher
	ledger       *replication.Ledger // the records of all nodes
	coordination *coordination
	peers        *peer.Client
	peerServer   *peer.Server
	events       *httpapi.Events
	reports      notifier.Sender
	lost         notifier.LostRuns
	alarms       *alarm.Watcher
	metrics      *metrics.Metrics
	web          *httpapi.Server

	// change serialises Start, Reload and Stop.
	change   turn
	started  bool
	stopped  bool      // no Start and no Reload any more
	leaving  bool      // it stops for a handover
	previous *handover // from New until Start; nil: none
	down     cleanupStack
	watch    *watch.Watcher
	seen     watch.Stamps // the files of the newest load, each before it was read; replaced, never changed

	quiescing atomic.Bool // for probes
	stopping  sync.Once
	stopErr   error

	config atomic.Pointer[config.Config]      // in effect
	loaded atomic.Pointer[httpapi.LoadStatus] // of the newest attempt
}

// New reads the configuration, builds the components and binds the addresses of the HTTP API.
// If the configuration is invalid, the error is config.Diagnostics. An address that cannot be
// bound is only logged.
func New(opts Options) (*Agent, error) {
	opts.Stdout, opts.Stderr = cmp.Or[io.Writer](opts.Stdout, os.Stdout), cmp.Or[io.Writer](opts.Stderr, os.Stderr)
	previous, err := inherit(opts.Handover)
	if err != nil {
		return nil, err
	}
	seen := watch.Stamps{}
	cfg, diags := loadAtStart(opts, previous, seen)
	if cfg == nil {
		return nil, diags.Errors()
	}
	node, err := configuredName(opts, cfg)
	if err != nil {
		return nil, err
	}
	instance := gossip.NewInstanceID()
	logs := logging.New(opts.Stdout, opts.Stderr, instance[8:16])
	target, err := logs.Open(logSettings(opts, cfg))
	if err != nil {
		return nil, err
	}
	logs.Use(target)
	if opts.Stdout, opts.Stderr, err = logging.JobOutput(opts.Stdout, opts.Stderr); err != nil {
		logs.Root.Warn("the output of jobs shares the log's connection to the journal", "error", err)
	}
	a := &Agent{opts: opts, logs: logs, log: logs.Root.Named("agent"), instanceID: instance, seen: seen, previous: previous, change: make(turn, 1)}
	a.name.Store(&node)
	if err := a.wire(logs.Root, cfg); err != nil {
		defer logs.Close()
		return nil, errors.Join(err, a.down.unwind(context.Background()))
	}
	now := time.Now()
	status := httpapi.LoadStatus{Trigger: string(TriggerStart), At: now, LoadedAt: now, Problems: diags}
	if diags.HasErrors() {
		status.Failure = diags.Errors()
		logProblems(a.log, status.Failure)
		a.log.Error("starting without the current version of the applied jobs, which cannot be loaded", "in-effect", cfg.Version)
	}
	a.loaded.Store(&status)
	a.metrics.Loaded(now, status.Failure == nil)
	a.metrics.Restore(func(job string, outcome history.Outcome) *history.Run { return a.archive.Newest(job, node, outcome) })
	logWarnings(a.log, diags)
	a.log.Info("yacron2", "version", version.Version, "node", node, "jobs", len(cfg.Jobs), "job-set-id", cfg.JobSetID)
	return a, nil
}

// node returns the name of this node. A reload that adds or removes the cluster section can
// change it.
func (a *Agent) node() string { return *a.name.Load() }

func configuredName(opts Options, cfg *config.Config) (string, error) {
	if opts.NodeName != "" {
		return opts.NodeName, nil
	}
	if cfg.Cluster != nil && cfg.Cluster.NodeName != "" {
		return cfg.Cluster.NodeName, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("no node name is configured and the host name cannot be read: %w", err)
	}
	return host, nil
}

// Start starts the cluster first, so that it has a view when the first job is due, and then the
// rest. The agent also runs if the cluster cannot start.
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
	if err := a.takeOver(); err != nil { // first, since the runs count in the cluster too
		return err
	}
	a.recordLoad(ctx, TriggerStart, nil, nil)
	a.coordination.Start()
	a.members.Start()
	if err := (applyLink{a}).catchUp(ctx); err != nil {
		return err
	}
	a.schedules.Start() // after that, so that a new node does not note that it has no jobs
	a.dispatcher.SkipReboots(boot.Ran(a.log, a.dataInUse, a.config.Load().Crontabs))
	if err := a.dispatcher.Start(context.WithoutCancel(ctx)); err != nil {
		return fmt.Errorf("scheduler: %w", err)
	}
	a.reports.Resume()
	a.alarms.Start()
	a.archive.Start()
	a.drains.Start()
	if !a.opts.Dev && a.opts.Machine == nil {
		a.watch = watch.Start(a.log, a.fileMatters, a.reloadIfChanged)
		a.watch.Watch(a.config.Load())
		a.down.push("file watch", a.watch.Stop)
	}
	a.log.Info("started", "node", a.node())
	a.web.Start() // last: clients wait at the bound addresses until every route works
	return nil
}

// Stop starts no more jobs, hands leadership over, waits for running jobs, and stops everything
// else. If ctx ends first, it cancels the running jobs. See also ErrStopHangs. Stop is idempotent.
func (a *Agent) Stop(ctx context.Context) error {
	a.quiescing.Store(true)
	a.dispatcher.Quiesce()
	a.stopping.Do(func() { a.stopErr = a.shutdown(ctx) })
	return a.stopErr
}

// stopLimit is how long the components may take to stop after the last job has ended.
const stopLimit = reportStopLimit + 5*time.Second

// ErrStopHangs means that Stop has given up. The process must exit, which is as safe as a crash.
var ErrStopHangs = errors.New("not everything has stopped within " + stopLimit.String() + ": does a disk or a mount hang?")

func (a *Agent) shutdown(ctx context.Context) error {
	// Wait for a reload, and prevent others. Do not hold the lock any longer: components that are stopped below may wait for it.
	settled := make(chan struct{})
	go func() {
		a.change.Lock()
		a.stopped = true
		a.change.Unlock()
		close(settled)
	}()
	select {
	case <-settled:
	case <-time.After(time.Second): // a reload can hang on a file, and this node grants no more work
	}
	a.log.Info("stopping: no new firings")
	if err := a.coordination.Resign(ctx); err != nil {
		a.log.Warn("leadership was not handed over cleanly", "error", err)
	}
	if limit := a.config.Load().ShutdownTimeout; limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	if err := a.dispatcher.Drain(ctx); err != nil {
		a.log.Warn("shutdown wait ended: cancelling the remaining jobs", "reason", err)
		a.dispatcher.CancelAll()
	}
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
	case <-time.After(stopLimit):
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

// CancelRunning cancels every running job and returns at once. The second signal calls it.
func (a *Agent) CancelRunning() {
	a.log.Warn("cancelling running jobs")
	a.dispatcher.CancelAll()
}

// Addresses lists the addresses on which the HTTP API listens.
func (a *Agent) Addresses() []string { return a.web.Addresses() }

// Ping blocks until the scheduler responds, which lets a watchdog detect a hung scheduler.
func (a *Agent) Ping() { a.dispatcher.Job("") }
