package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/metrics"
	"github.com/yacron2/yacron2/agent/notifier"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/store"
)

// How long shutdown waits for reports to be delivered, and for peers to receive the newest records.
const (
	reportStopLimit = 20 * time.Second
	recordsLimit    = time.Second
)

// wire builds the components and binds the addresses. Each step registers its cleanup; Stop
// runs these in reverse order.
func (a *Agent) wire(log hclog.Logger, cfg *config.Config) error {
	hist, err := a.openHistory(log, cfg)
	if err != nil {
		return err
	}
	a.history = hist
	a.down.push("history", func(context.Context) error { return hist.Close() })
	a.archive = openArchive(a, log)
	a.down.push("archive", func(context.Context) error { return a.archive.Close() })
	a.stored = openOutput(a, log)
	notes := trail.Records{Node: a.node, History: hist, Archive: a.archive, Logger: log.Named("history")}
	a.actions, a.schedules = trail.Actions{Records: notes}, &trail.Schedules{Records: notes}
	// The replica may be opened later, and must be closed after the cluster has stopped.
	a.down.push("replica", func(context.Context) error { return a.voting.close() })
	a.settings = store.NewSettings()
	a.settings.SetAlone(cfg.Cluster == nil)
	a.down.pushFunc(a.settings.Close)
	a.members = seating{a}.newRoster()
	if err := a.prepareVoting(cfg, a.node()); err != nil {
		return err
	}
	if cfg.Apply != nil && a.dataInUse == "" {
		return errApplyNeedsDataDir
	}
	a.applied = apply.New(applyLink{a}.dependencies())
	reports := report.Config{Logger: log, Version: version.Version, Stdout: fileOf(a.opts.Stdout), Stderr: fileOf(a.opts.Stderr)}
	if a.opts.Machine != nil {
		reports.Dial = a.opts.Machine.Dial
	}
	reporter := report.New(reports)
	a.down.push("reporters", limited(reportStopLimit, reporter.Stop))
	a.metrics, err = metrics.New(time.Now(), metrics.Sources{
		Config:       a.config.Load,
		Jobs:         func() []scheduler.JobStatus { return a.dispatcher.Jobs() },
		View:         func() *election.View { return a.coordination.View() },
		Reports:      reporter,
		Certificates: a.certificates,
		Limits:       func() map[string][]alarm.Check { return a.alarms.Checks() },
	})
	if err == nil && a.opts.ProcessMetrics {
		err = a.metrics.AddProcess()
	}
	if err != nil {
		return fmt.Errorf("metrics: %w", err)
	}
	a.events = httpapi.NewEvents(a.instanceID[:8], a.node, func() (*election.View, error) {
		view, err := a.coordination.State()
		a.metrics.ViewChanged(view)
		return view, err
	})
	a.reports = notifier.Sender{
		Reporter: reporter, History: hist, Output: a.stored, Config: a.config.Load, Node: a.node, Durable: a.dataInUse != "",
		Backlog:     &notifier.Backlog{Logger: a.log},
		NextAttempt: func(r *history.Run) time.Time { return a.dispatcher.Chains.NextAttempt(r) },
	}
	a.alarms = alarm.New(alarm.Config{
		Process: a.instanceID, Node: a.node, Store: hist, Findings: a.findings, Report: a.reports.Alarm, Beat: a.reports.Heartbeat,
		Role:       func() alarm.Role { return alarm.RoleOf(a.config.Load().Cluster != nil, a.coordination.View()) },
		Unfinished: func(job string) (time.Time, string) { return a.dispatcher.Chains.Unfinished(job) },
		Reaches:    func(node string) bool { return a.dispatcher.Reaches(node) },
		Awaiting: func(job string) []scheduler.Awaited {
			status, _ := a.dispatcher.Job(job) // a reload may have removed it
			return status.Awaiting
		},
	})
	stdout, stderr := &run.Shared{Writer: a.opts.Stdout}, &run.Shared{Writer: a.opts.Stderr}
	dispatcher, err := scheduler.NewDispatcher(scheduler.DispatcherConfig{
		Node:    a.node(),
		Runner:  a.newRunner(log),
		History: hist,
		Logger:  log.Named("scheduler"),
		Stdout:  stdout,
		Stderr:  stderr,
		TempDir: a.dataInUse,
		Output:  a.stored,

		ClockSet: a.watchClock(log.Named("scheduler")),
		Synced:   func() bool { return a.ledger.Synced() },
		Shared:   func(peers int) uint64 { return a.ledger.Shared(peers) },
		Legacy:   func() *history.Legacy { return a.ledger.Legacy() },
		Late:     a.alarms.Late,
		Durable:  a.dataInUse != "",
		Events: func(e scheduler.Event) {
			if e.Chained {
				a.ledger.Hurry()
			}
			if e.Kind == scheduler.ViewChanged {
				a.reportLost(nil)
			}
			a.reports.Observe(e)
			a.metrics.Observe(e)
			a.events.Observe(e)
		},
	})
	if err != nil {
		return fmt.Errorf("scheduler: %w", err)
	}
	a.dispatcher = dispatcher
	a.coordination = newCoordination(log.Named("cluster"), func(c scheduler.Coordinator) {
		share(a.ledger, c, a.members, a.node)
		if c != nil {
			c = switching{c, a.applied}
		}
		dispatcher.SetCoordinator(c)
		a.events.ViewChanged()
	}, dispatcher.AwaitClaims)
	const drainedValue = "drained"
	a.drains = drain.New(drain.Config{
		Settings: a.settings, Saved: hist.Values.Get(drainedValue), Save: func(list []byte) { hist.Values.Set(drainedValue, list) },
		Node: a.node, View: a.coordination.View, AwaitRuns: dispatcher.AwaitRuns, Logger: log.Named("cluster"),
	})
	a.ledger = replication.New(replication.Config{
		Node: a.node, Store: hist, Logger: log, Output: a.output, Answer: a.answerPeer, Compared: a.archive.CatchUp,
		Removed: func(node string) bool {
			return scheduler.Removed(a.coordination.View(), node) && !a.members.Outside(node)
		},
		Jobs: func() []string { return jobNames(a.config.Load()) },
		Seen: func() *history.Seen {
			return &history.Seen{Volatile: a.dataInUse == "", Until: time.Now(), Current: true, Legacy: hist.Values.Legacy()}
		},
		Paused: func(news []history.ClusterPause) {
			dispatcher.PausesChanged()
			a.events.Paused(news)
		},
		OnRemoteRecords: func(news []history.Entry) {
			dispatcher.OnRemoteRecords(news)
			a.events.OnRemoteRecords(news)
			a.reportLost(news)
		},
	})
	node := peer.Node{Name: a.node, Config: a.config.Load, Cluster: a.coordination, Replicator: a.ledger, Dispatcher: dispatcher, History: hist, Stored: a.stored}
	a.peers = &peer.Client{Node: node, Members: a.members}
	a.peerServer = &peer.Server{Node: node, Logger: log.Named("http"), Archive: a.archive, Apply: a.applied,
		ReloadFailed: func() bool { return a.loaded.Load().Failure != nil }}
	handler := httpapi.NewHandler(httpapi.Config{
		Logger:     log.Named("http"),
		Node:       a.node,
		Current:    a.config.Load,
		Loaded:     func() httpapi.LoadStatus { return *a.loaded.Load() },
		Reload:     func(ctx context.Context) error { return a.reloadFor(ctx, TriggerAPI) },
		Ready:      a.ready,
		Dispatcher: dispatcher,
		Apply:      a.applied,
		History:    hist,
		Archive:    a.archive,
		Durable:    a.dataInUse != "",
		Actions:    a.actions,
		Auditor: &trail.Auditor{
			Schedules: a.schedules, Progress: dispatcher.Progress, View: a.coordination.View, Synced: a.ledger.Synced,
			Volatile: a.ledger.Volatile, Durable: a.dataInUse != "",
		},
		Peers:        a.peers,
		Cluster:      clusterState{a.coordination, a},
		Drains:       a.drains,
		Members:      a.members,
		Certificates: a.certificates,
		Events:       a.events,
		Log:          a.logs,
		LogBlocked:   func() bool { return a.logs.Blocked() || stdout.Stalled() || stderr.Stalled() },
		Metrics:      a.metrics.Scrape,
		Undelivered:  reporter.Undelivered,
		TestReports:  a.reports.Sample,
		MaxStreams:   a.opts.maxStreams,
	})
	if a.opts.wrapAPI != nil {
		handler = a.opts.wrapAPI(handler)
	}
	if a.web = httpapi.NewServer(log.Named("http"), handler); a.opts.Machine != nil {
		a.opts.Machine.Serve(a.web)
	}
	a.down.push("http", a.web.Stop)
	a.down.push("cluster", a.stopCluster)
	a.down.push("members", a.members.Stop)
	a.down.push("ledger", limited(recordsLimit, func(ctx context.Context) error {
		a.ledger.Stop(ctx)
		return nil
	}))
	a.down.push("schedules", a.schedules.Stop)
	a.down.push("scheduler", dispatcher.Stop)
	a.down.push("apply", a.applied.Stop)
	a.down.push("alarms", a.alarms.Stop)
	a.down.push("drains", a.drains.Stop)

	web, err := httpapi.NewSettings(cfg.Web, a.node())
	if err != nil {
		// Without its token the API would be unauthenticated.
		a.log.Error("cannot start the HTTP API", "error", err)
		web = httpapi.Settings{}
	}
	a.install(context.Background(), cfg, a.backendPlan(cfg), web)
	return nil
}

// dataDir returns the data directory, "" without one.
func (o Options) dataDir(cfg *config.Config) string { return cmp.Or(o.DataDir, cfg.DataDir) }

// openHistory opens the history in the data directory, or one in memory without it.
func (a *Agent) openHistory(log hclog.Logger, cfg *config.Config) (*history.DB, error) {
	dir := a.opts.dataDir(cfg)
	if a.previous != nil {
		dir = a.previous.DataDir // only a restart changes it
	} else {
		a.previous = leftBehind(a.log, dir)
	}
	a.dataInUse = dir
	if a.previous != nil && a.previous.History != nil {
		return history.Restore(a.previous.History)
	}
	if dir == "" {
		return history.NewMemory(), nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	file := history.DefaultFileConfig(filepath.Join(dir, "history.db"))
	file.Logger = log.Named("history")
	file.Node = a.node()
	file.HandedOver = a.previous.runIDs()
	return history.OpenFile(file)
}

// watchClock returns a channel that signals when the wall clock is set, or nil if that is unavailable.
func (a *Agent) watchClock(log hclog.Logger) <-chan struct{} {
	if a.opts.Machine != nil {
		return nil
	}
	watch, err := scheduler.WatchClock()
	if err != nil {
		log.Debug("cannot watch for clock changes; polling instead", "reason", err)
		return nil
	}
	a.down.pushFunc(watch.Close)
	return watch.C()
}

// newRunner returns the process runner. As PID 1 in a container, it also reaps orphans.
func (a *Agent) newRunner(log hclog.Logger) scheduler.Runner {
	if a.opts.Machine != nil {
		return a.opts.Machine
	}
	if run.IsReaper() {
		var resumed []*run.Handover
		if a.previous != nil {
			resumed = a.previous.Scheduler.Processes()
		}
		a.down.pushFunc(run.NewReaper(log.Named("reaper"), resumed...).Close)
	}
	return scheduler.ProcessRunner{}
}

// fileOf returns the file behind w, nil if there is none.
func fileOf(w io.Writer) *os.File {
	f, _ := w.(*os.File)
	return f
}

// backendPlan describes the backend configured by cfg; nil without a cluster section.
func (a *Agent) backendPlan(cfg *config.Config) *backendPlan {
	cluster := cfg.Cluster
	if cluster == nil {
		return nil
	}
	if cluster.Gossip != nil {
		replica, seat := a.voting.replica, *a.voting.seat.Load()
		var pinned *gossip.Pinned
		if advertised(cfg) {
			cluster, pinned = seating{a}.seated(*cluster, seat)
		}
		return &backendPlan{
			cluster: cluster,
			seat:    seat,
			pinned:  pinned,
			build: func(set jobSet) (backend, error) {
				if pinned != nil && seat.Key == "" {
					a.logs.Root.Named("members").Error("this node runs no Leader or PreferLeader job", "reason", seat.Barred)
				}
				return a.newGossip(cluster, pinned, set, replica)
			},
			check: func(before *config.Cluster) error { return a.checkGossip(before, cluster, pinned) },
		}
	}
	return &backendPlan{
		cluster: cluster,
		build:   func(set jobSet) (backend, error) { return a.newLease(cluster, set) },
		check:   func(*config.Cluster) error { return a.checkLease(cluster) },
	}
}

// cleanupStack undoes setup steps in reverse order. A failed New, a failed Start and Stop all use it, so
// there is a single shutdown path.
type cleanupStack []func(context.Context) error

func (s *cleanupStack) push(name string, run func(context.Context) error) {
	*s = append(*s, func(ctx context.Context) error {
		if err := run(ctx); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
}

// pushFunc is push for a step that does not wait or fail.
func (s *cleanupStack) pushFunc(run func()) {
	*s = append(*s, func(context.Context) error {
		run()
		return nil
	})
}

// unwind runs every step, the newest first, and empties the stack. A failing step
// does not keep the others from running.
func (s *cleanupStack) unwind(ctx context.Context) error {
	var errs []error
	for _, step := range slices.Backward(*s) {
		errs = append(errs, step(ctx))
	}
	*s = nil
	return errors.Join(errs...)
}

// limited returns a step whose context ends after a time.
func limited(limit time.Duration, step func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return step(ctx)
	}
}
