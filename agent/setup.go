package agent

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/notifier"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/readiness"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// recordsLimit is how long shutdown waits for peers to receive the newest records.
const recordsLimit = time.Second

// wire builds the parts of the agent in dependency order, and passes each part its dependencies. If a part needs a
// part that is built later, it must use the functions in callbacks.go.
func (a *Agent) wire(cfg *config.Config) error {
	if cfg.Apply != nil && !a.durable() {
		return errApplyNeedsDataDir
	}
	if err := a.register(cfg); err != nil {
		return err
	}
	if err := a.wireNode(cfg); err != nil {
		return err
	}
	a.wireCluster()
	a.inspector = inspect.New(a.inspectorConfig())
	a.orders = order.New(order.Config{
		Node: a.node, History: a.history, Records: a.inspector, Requests: httpapi.NewOrderRequests(a.apiConfig()), Logger: a.logger("orders"),
	})
	a.web = newWebServer(a.opts, a.apiConfig())
	a.registerStops()
	return nil
}

// wireNode builds the parts that store, run and report jobs. They add what they open to the cleanup stack.
func (a *Agent) wireNode(cfg *config.Config) (err error) {
	if a.dataDirIsOptional {
		a.storage, err = a.openDefaultStorage(cfg)
	} else {
		a.storage, err = openStorage(a.base, a.previous, a.askArchive, &a.down)
	}
	if err != nil {
		return err
	}
	_, a.isInDefaultDir = a.defaultDataDirStatus()
	a.defaultDataDirIsMarked = a.markUnusedDefaultDataDir(cfg)
	a.markOtherDefaultDataDirs(cfg)
	if a.isInDefaultDir && a.opts.usesDefaultDataDir(cfg) {
		a.linkHashedDataDir()
	}
	if cfg.Cluster == nil {
		a.history.Silences().MoveTo(a.node())
	}
	a.coordination = newCoordination(a.logger("cluster"), a.useBackend, a.awaitClaims)
	a.membership, err = openMembership(a.base, cfg, membershipConfig{
		storage: a.storage, backend: a.coordination.running,
		changed: a.followRoster, answer: a.answerPeer, signers: a.signers,
	}, &a.down)
	if err != nil {
		return err
	}
	a.copies = jobfiles.NewCopies(a.opts.copyParents())
	a.readiness = &readiness.Monitor{Obstacle: a.opts.obstacle, Files: a.copies, Logger: a.logger("cluster")}
	a.scheduling, err = newScheduling(a.base, schedulingConfig{
		storage: a.storage, previous: a.previous, readiness: a.readiness, copies: a.copies,
		observe: a.observe, replicator: a.laterReplicator, alarms: a.laterAlarms,
	}, &a.down)
	if err != nil {
		return err
	}
	a.monitoring, err = newMonitoring(a.base, monitoringConfig{
		storage: a.storage, dispatcher: a.dispatcher, coordination: a.coordination, away: a.membership.roster.Away,
		replicator: a.laterReplicator, diagnosis: a.laterDiagnosis, inspector: a.laterInspector,
	}, &a.down)
	return err
}

// wireCluster builds the parts that work with other nodes. A single agent has them too, because a reload can add a
// cluster section.
func (a *Agent) wireCluster() {
	const drainedValue = "drained" // its key in the history
	members := a.membership.roster
	values := a.history.LocalKV
	a.drains = drain.New(drain.Config{
		Settings: a.membership.settings, Node: a.node, View: a.coordination.View,
		AwaitRuns: a.dispatcher.AwaitRuns, AskVoter: a.confirmDrain, Logger: a.logger("cluster"),
		Saved: values.Get(drainedValue), Save: func(list []byte) { values.Set(drainedValue, list) },
	})
	a.preflight = &readiness.Preflight{Obstacle: a.opts.obstacle}
	a.hostJobs = &hostjobs.Publisher{Node: a.node, History: a.history, Status: a.dispatcher.Job, Logger: a.logger("history")}
	a.replicator = newReplicator(a.base, replicatorConfig{
		storage: a.storage, dispatcher: a.dispatcher, events: a.events, losses: a.losses,
		alarms: a.alarms, view: a.coordination.View, answer: a.answerPeer,
	})

	a.guard = confine.New(confine.Config{
		Members:  func() []confine.Member { return guardedMembers(members.Identity()) },
		Jobs:     func() []*jobspec.Job { return a.config.Load().Jobs },
		Holdings: a.dispatcher.Holdings, View: a.coordination.View, Synced: a.replicator.Synced,
		History: a.history, Logger: a.logger("members"), Distribution: a.distribution,
	})
	local := peer.Node{
		Name: a.node, Config: a.config.Load, Cluster: a.coordination, Replicator: a.replicator,
		Dispatcher: a.dispatcher, History: a.history, Stored: a.stored, Archive: a.archive, Searching: make(chan struct{}, 1),
	}
	a.peers = &peer.Client{Node: local}
	a.applied = apply.New(applyAdapter{
		base: a.base, members: members, settings: a.membership.settings, peers: a.peers,
		view: a.coordination.View, reload: a.reloadFor, loadNext: a.loadNext, olderMembers: a.olderMembers,
	}.dependencies())
	a.peerServer = &peer.Server{
		Node: local, Logger: a.logger("http"), Apply: a.applied, IsWorker: members.IsWorker,
		Sample:       a.reports.Sample,
		Round:        a.showRound,
		Orders:       a.answerOrders,
		Drained:      a.drains.Confirm,
		PauseChanged: a.events.PauseChanged,
		ReloadFailed: func() bool { return a.loaded.Load().Failure != nil },
	}

	a.backends = &backends{
		base: a.base, history: a.history, membership: a.membership, replicator: a.replicator,
		guard: a.guard, drains: a.drains, readiness: a.readiness, metrics: a.metrics, applied: a.applied, jobStatus: a.dispatcher.Job,
	}
	a.auditor = &trail.Auditor{
		Schedules: a.schedules, Job: a.dispatcher.Job, Progress: a.dispatcher.Progress, View: a.coordination.View,
		Synced: a.replicator.Synced, Volatile: a.replicator.Volatile,
	}
	a.diagnosis = &diagnosis{
		base: a.base, coordination: a.coordination, dispatcher: a.dispatcher, archive: a.archive,
		replicator: a.replicator, applied: a.applied, away: members.Away, web: a.laterWeb,
	}
}

// inspectorConfig lists the parts that the inspector reads.
func (a *Agent) inspectorConfig() inspect.Config {
	return inspect.Config{
		Clock:        a.clock,
		OutputError:  a.stored.Err,
		Node:         a.node,
		Current:      a.config.Load,
		Loaded:       func() inspect.LoadStatus { return *a.loaded.Load() },
		JobFiles:     &a.jobFiles,
		Preflight:    a.preflight.Lack,
		Files:        a.copies,
		Dispatcher:   a.dispatcher,
		History:      a.history,
		Archive:      a.archive,
		Durable:      a.durable(),
		Actions:      a.actions,
		Auditor:      a.auditor,
		Peers:        a.peers,
		Cluster:      clusterState{a.coordination, a.diagnosis, a.membership.roster},
		Members:      a.membership.roster,
		Certificates: a.diagnosis.certificates,
		LogBlocked:   func() bool { return a.logs.Blocked() || a.stdout.Stalled() || a.stderr.Stalled() },
		Undelivered:  a.reports.Reporter.Undelivered,
		WhyNoAlerts:  a.alarms.WhyNoAlerts,
		LeftOrders:   a.leftOrders,
		IsOrdered:    a.isOrdered,
	}
}

// apiConfig lists what the HTTP API needs of the other parts.
func (a *Agent) apiConfig() httpapi.Config {
	tester := notifier.Tester{Sender: a.reports, View: a.coordination.View, ProblemSender: a.alarms.ProblemSender, Ask: a.peers.Sample}
	return httpapi.Config{
		Config:      a.inspectorConfig(),
		Inspector:   a.inspector,
		Logger:      a.logger("http"),
		Reload:      func(ctx context.Context) error { return a.reloadFor(ctx, TriggerAPI) },
		Ready:       a.ready,
		Contact:     a.firstContact,
		Apply:       a.applied,
		Orders:      a.orders,
		Drains:      a.drains,
		Leave:       a.leave,
		Events:      a.events,
		Log:         a.logs,
		Metrics:     a.metrics.Scrape,
		TestReports: tester.Test,
		MaxStreams:  a.opts.maxStreams,
	}
}

// registerStops adds the parts that work in the background to the cleanup stack. They stop in reverse order:
// first the parts that create records, then the parts that replicate records, and finally the API.
func (a *Agent) registerStops() {
	a.down.push("http", a.web.Stop)
	a.down.push("cluster", a.coordination.Stop)
	a.down.push("members", a.membership.roster.Stop)
	a.down.push("replication", limited(recordsLimit, func(ctx context.Context) error {
		a.replicator.Stop(ctx)
		return nil
	}))
	a.down.push("last problems", a.flushProblems)
	a.down.push("schedules", a.schedules.Stop)
	a.down.push("scheduler", a.dispatcher.Stop)
	a.down.pushFunc(a.losses.Stop)
	a.down.push("apply", a.applied.Stop)
	a.down.push("alarms", a.alarms.Stop)
	a.down.push("host jobs", a.hostJobs.Stop)
	a.down.push("drains", a.drains.Stop)
	a.down.pushFunc(a.guard.Stop)
	a.down.pushFunc(a.readiness.Stop)
	a.down.pushFunc(a.preflight.Stop)
	a.down.pushFunc(a.orders.Stop)
}
