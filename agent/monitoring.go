package agent

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/metrics"
	"github.com/yacron2/yacron2/agent/notifier"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// reportStopLimit is how long shutdown waits for reports to be delivered.
const reportStopLimit = 20 * time.Second

// monitoring holds the components that send notifications, metrics and events.
type monitoring struct {
	reports notifier.Sender
	losses  *notifier.LossReporter
	alarms  *alarm.Watcher
	metrics *metrics.Metrics
	statsd  *metrics.Statsd
	events  *httpapi.Events
}

// monitoringConfig holds the dependencies of monitoring.
type monitoringConfig struct {
	storage      storage
	dispatcher   *scheduler.Dispatcher
	coordination *coordination
	away         health.Away

	// These return parts that are built later.
	replicator func() *replication.Replicator
	diagnosis  func() *diagnosis
	inspector  func() *inspect.Inspector
}

func newMonitoring(b *base, c monitoringConfig, down *cleanupStack) (monitoring, error) {
	reports := newSender(b, c.storage, c.dispatcher)
	down.push("reporters", limited(reportStopLimit, reports.Reporter.Stop))
	losses := notifier.NewLossReporter(notifier.LossConfig{
		Sender:   reports,
		Job:      c.dispatcher.Job,
		View:     c.coordination.View,
		Reported: func() { c.replicator().Hurry() },
	})
	alarms := newAlarms(b, c, reports)
	counters, err := metrics.New(time.Now(), metrics.Sources{
		Config:       b.config.Load,
		Jobs:         c.dispatcher.Jobs,
		View:         c.coordination.View,
		Away:         c.away,
		Reports:      reports.Reporter,
		Certificates: func() []api.Certificate { return c.diagnosis().certificates() },
		Problems:     func() []health.Problem { return c.inspector().PolledProblems(context.Background()).Problems },
		Limits:       alarms.Checks,
		Results:      reports.Results,
	})
	if err == nil && b.opts.ProcessMetrics {
		err = counters.AddProcess()
	}
	if err != nil {
		return monitoring{}, fmt.Errorf("metrics: %w", err)
	}
	statsd := metrics.NewStatsd(b.logger("telemetry"), c.coordination.View)
	down.push("telemetry", statsd.Stop)
	events := httpapi.NewEvents(b.instanceID[:8], b.node, func() (*election.View, error) {
		view, err := c.coordination.State()
		counters.ViewChanged(view)
		statsd.ViewChanged(view)
		return view, err
	})
	return monitoring{reports: reports, losses: losses, alarms: alarms, metrics: counters, statsd: statsd, events: events}, nil
}

func newSender(b *base, s storage, dispatcher *scheduler.Dispatcher) notifier.Sender {
	delivery := report.Config{Logger: b.logs.Root, Version: version.Version, Stdout: b.opts.Stdout, Stderr: b.opts.Stderr}
	if b.opts.Machine != nil {
		delivery.Dial = b.opts.Machine.Dial
	}
	return notifier.Sender{
		Reporter:    report.New(delivery),
		History:     s.history,
		Output:      s.stored,
		Config:      b.config.Load,
		Node:        b.node,
		Durable:     b.durable(),
		Backlog:     &notifier.Backlog{Logger: b.log},
		NextAttempt: dispatcher.Chains.NextAttempt,
	}
}

func newAlarms(b *base, c monitoringConfig, reports notifier.Sender) *alarm.Watcher {
	return alarm.New(alarm.Config{
		Clock:         b.clock,
		Process:       b.instanceID,
		Node:          b.node,
		History:       c.storage.history,
		ClusterHealth: func() health.ClusterHealth { return c.diagnosis().clusterHealth() },
		Report:        reports.Alarm,
		Beat:          reports.Heartbeat,
		Role:          func() alarm.Role { return c.alarmRole(b.config.Load()) },
		Unfinished:    c.dispatcher.Chains.Unfinished,
		Reaches:       c.dispatcher.Reaches,
		Awaiting: func(job string) []scheduler.Awaited {
			status, _ := c.dispatcher.Job(job) // a reload may have removed it
			return status.Awaiting
		},
		Problems:       func(ctx context.Context) health.List { return c.inspector().PolledProblems(ctx) },
		Silenced:       func(p *health.Problem) bool { return c.inspector().IsSilenced(p) },
		ReportProblems: reports.Problems,
		ProblemSenders: func() map[string]history.Seen { return c.replicator().ProblemSenders() },
		SenderChanged:  func() { c.replicator().SeenChanged() },
	})
}

// alarmRole returns what this node reports. A confined worker reports only on itself, even while it is not
// connected to a cluster.
func (c monitoringConfig) alarmRole(cfg *config.Config) alarm.Role {
	role := alarm.RoleOf(cfg.Cluster != nil, c.coordination.View(), c.away)
	role.Reports = role.Reports && !cfg.Confined
	return role
}

// flushProblems sends the problems that would be lost with this process because there is no dataDir.
func (a *Agent) flushProblems(ctx context.Context) error {
	if a.durable() || a.handingOver { // the next agent gets the records
		return nil
	}
	if a.alarms.Flush(ctx) {
		a.AwaitReports() // so that a lease store learns of the delivery, and the next agent does not repeat it
	}
	return nil
}

// followedJobs returns the jobs whose records this node gets.
func followedJobs(cfg *config.Config) []*jobspec.Job {
	if !cfg.Confined {
		return cfg.Jobs
	}
	return slices.DeleteFunc(slices.Clone(cfg.Jobs), func(j *jobspec.Job) bool { return j.Excluded })
}

// alarmSettings selects what the alarms watch.
func alarmSettings(cfg *config.Config) alarm.Settings {
	s := alarm.Settings{
		Jobs: followedJobs(cfg), Elect: cfg.Cluster != nil && cfg.Cluster.ElectLeader, Cluster: cfg.OnTrouble != nil, Beats: cfg.Heartbeat != nil,
		BeatsNeedDelivery: cfg.Heartbeat != nil && cfg.Heartbeat.RequireDelivery,
		BeatsNeedReceiver: cfg.Heartbeat != nil && cfg.Heartbeat.RequireReceiver,
		AlertsOff:         cfg.AlertsOff,
	}
	if cfg.OnProblem != nil && !cfg.Confined {
		s.Problems = notifier.ProblemSettings(cfg)
	}
	return s
}
