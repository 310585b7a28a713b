package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/watch"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Trigger is the reason for reading the configuration.
type Trigger string

// The triggers.
const (
	TriggerStart  Trigger = "start"
	TriggerSignal Trigger = "signal"
	TriggerAPI    Trigger = "api"
	TriggerFile   Trigger = "file"  // a file changed
	TriggerCheck  Trigger = "check" // the check every minute
	TriggerApply  Trigger = "apply" // a new version was applied
)

// Reload reads the configuration again. After an error, the old configuration stays in effect, although the
// host's own settings are still loaded if only the applied jobs are invalid. For invalid files, the error is a
// config.Diagnostics. Running jobs keep their old definition.
func (a *Agent) Reload(ctx context.Context) error { return a.reloadFor(ctx, TriggerSignal) }

// reloadFor is Reload with an explicit trigger.
func (a *Agent) reloadFor(ctx context.Context, trigger Trigger) error {
	defer a.logs.Flush() // the caller may read the log next, or compress its previous file
	a.change.Lock()
	defer a.change.Unlock()
	if a.stopped {
		return scheduler.ErrStopping
	}
	before := a.loaded.Load()
	status := inspect.LoadStatus{
		Trigger: string(trigger), By: httpapi.Requester(ctx), At: a.clock.Now(), LoadedAt: before.LoadedAt,
		Reloads: before.Reloads, Failures: before.Failures,
	}
	old := a.config.Load()
	status.Problems, status.Failure = a.reload(ctx)
	a.recordLoad(ctx, trigger, old, status.Failure)
	if a.watch != nil {
		a.watch.Watch(a.config.Load()) // before the reload is visible, so that a change after it is noticed
	}
	if status.Failure != nil {
		a.membership.commitVoting(a.config.Load()) // undo the preparations for the rejected configuration
		status.Failures++
		status.SettingsLoaded = a.config.Load() != old
		repeated := trigger == TriggerCheck && before.Failure != nil && before.Failure.Error() == status.Failure.Error()
		if !repeated {
			logDiagnostics(a.log, status.Failure)
			a.log.Error("reload failed: "+health.AfterFailedReload(status.SettingsLoaded), "trigger", trigger)
		}
	} else {
		status.LoadedAt = status.At
		status.Reloads++
	}
	a.loaded.Store(&status)
	a.metrics.Reloaded(status.At, status.Failure == nil)
	a.events.Reloaded(status, a.config.Load())
	return status.Failure
}

// recordLoad records a load attempt as an action if a user requested it or if jobs changed. The old argument
// is the previous configuration, or nil at startup.
func (a *Agent) recordLoad(ctx context.Context, trigger Trigger, old *config.Config, failure error) {
	action := httpapi.Actor(ctx)
	action.Action, action.Via = "reload", cmp.Or(action.Via, string(trigger))
	if failure != nil {
		action.Detail = "failed: the previous configuration stays in effect"
		if a.config.Load() != old { // see reloadHostSettings
			action.Detail = "failed: the previous jobs stay in effect, but the host's own settings were reloaded"
		}
	}
	if failure == nil && trigger == TriggerApply {
		action.Detail = fmt.Sprintf("version %d", a.config.Load().Version)
	}
	jobsChanged := failure == nil && a.actions.Compare(&action, old, a.config.Load())
	requested := trigger == TriggerAPI || trigger == TriggerSignal
	if jobsChanged || requested {
		a.actions.Add(action)
	}
}

// fileMatters reports whether an event for a path can affect the configuration. After a failed reload, every
// event counts, because the rejected configuration may have read different files.
func (a *Agent) fileMatters(path string) bool {
	a.change.Lock()
	defer a.change.Unlock()
	return a.loaded.Load().Failure != nil || a.watch.Match(path)
}

// reloadIfChanged reloads if a file has changed since it was read. The periodic check also retries a failed
// reload, whose cause may lie outside the files, and reloads if the agent's surroundings have changed.
func (a *Agent) reloadIfChanged(ctx context.Context, periodic bool) {
	a.change.Lock()
	seen := a.seen
	left := a.leftover
	cfg := a.config.Load()
	failed := a.loaded.Load().Failure != nil
	a.change.Unlock()

	trigger := TriggerFile
	due := seen.Changed()
	if periodic {
		trigger = TriggerCheck
		registryChanged := a.renewRegistration()
		due = due || failed || registryChanged || a.surroundingsChanged(ctx, cfg, left)
	}
	if due {
		_ = a.reloadFor(ctx, trigger) // it logs its errors
	}
}

// surroundingsChanged reports whether a job's account, the access to an env_file, the presence of sendmail or cron, or the
// status of a former cluster has changed since cfg was loaded.
func (a *Agent) surroundingsChanged(ctx context.Context, cfg *config.Config, left leftover) bool {
	programsChanged := cfg.HasSendmail != report.HasSendmail() || config.CronChanged(cfg, a.opts.host())
	return programsChanged || cfg.EnvFileRecovered() || accountsChanged(ctx, cfg) || left.review(ctx, a.opts) != left
}

// accountsChanged checks twice, because a name service that is restarting says that no account exists.
func accountsChanged(ctx context.Context, cfg *config.Config) bool {
	const restartTime = 5 * time.Second
	if !config.AccountsChanged(ctx, cfg, config.System{}) || timing.Sleep(ctx, restartTime) != nil {
		return false
	}
	return config.AccountsChanged(ctx, cfg, config.System{})
}

// errCluster marks errors that mean that the backend cannot start with the new cluster section.
var errCluster = errors.New("cluster")

// reload reads the files, and puts them into effect.
func (a *Agent) reload(ctx context.Context) (config.Diagnostics, error) {
	a.seen = new(watch.Stamps)
	s := a.reloadSources(a.membership.roster)
	s.Applied, s.Reading = func(string) (*config.Bundle, error) { return a.applied.Files() }, a.seen.Add
	cfg, diags := a.loadNext(s)
	if diags.HasErrors() {
		diags = append(diags, a.reloadHostSettings(ctx)...)
		return diags, diags.Errors()
	}
	diags = append(diags, a.dataDirDiagnostics(cfg)...)
	old := a.config.Load()
	left := a.leftoverAtReload(ctx, cfg)
	if err := a.activate(ctx, left.restrict(cfg, a.seen)); err != nil {
		return diags, err
	}
	a.leftover = left
	diags = append(diags, left.diagnostics(cfg)...)
	diags = append(diags, a.formerPeers.diagnostics(cfg)...)
	diags = append(diags, a.registryDiagnostics()...)
	diags = append(diags, lostApplySection(cfg, a.dataInUse, a.seen)...)
	diags = append(diags, a.unpaused.warnings(a.clock.Now())...)
	diags = append(diags, crontabWarnings(a.history.LastEdit(), a.clock.Now())...)
	logWarnings(a.log, diags)
	a.log.Info("configuration loaded", "jobs", len(cfg.Jobs), "job-set-id", cfg.JobSetID,
		"job-set-changed", old.JobSetID != cfg.JobSetID)
	return diags, nil
}

// reloadHostSettings is called after a load has failed. If only the applied files are invalid, it activates
// the host's new settings together with the current jobs. This ensures that a mistake in the applied jobs
// cannot keep a revoked token or signer valid. It returns diagnostics that tell the operator what happened.
func (a *Agent) reloadHostSettings(ctx context.Context) config.Diagnostics {
	old := a.config.Load()
	if old.Apply == nil {
		return nil
	}
	s := a.reloadSources(a.membership.roster)
	s.Applied = nil
	host, _ := config.Load(s)
	if host == nil { // the caller has these errors too
		return nil
	}
	if err := a.activate(ctx, host.WithJobsOf(old)); err != nil {
		return config.Diagnostics{{Severity: config.Error, Message: err.Error()}}
	}
	return config.Diagnostics{{Severity: config.Warning, Key: "apply",
		Message: "the host's own settings were loaded, but all jobs stay as they were until the applied jobs can be loaded"}}
}

// activate replaces the configuration in effect. It performs every step that can fail before it applies any change.
func (a *Agent) activate(ctx context.Context, cfg *config.Config) error {
	old := a.config.Load()
	staysInCluster := old.Cluster != nil && cfg.Cluster != nil
	leavesCluster := old.Cluster != nil && cfg.Cluster == nil
	node, err := configuredName(a.opts, cfg)
	switch {
	case err != nil:
		return err
	case cfg.Apply != nil && a.dataInUse == "":
		return errApplyNeedsDataDir
	case node != a.node() && staysInCluster:
		return fmt.Errorf("cluster.nodeName: the name cannot change from %q to %q while the agent is in a cluster: a restart is required", a.node(), node)
	}
	if _, err := checkLeaving(ctx, a.opts, cfg, a.membership.roster.Identity()); err != nil {
		return withDeletedFiles(err, old)
	}
	if err := a.checkAddedJobs(old, cfg); err != nil {
		return err
	}
	a.rememberLeaseNodes()
	peers := a.formerPeers.review(ctx, a.opts, cfg)
	cfg = peers.restrict(cfg)
	web, err := httpapi.NewSettings(cfg.Web, node)
	if err != nil {
		return fmt.Errorf("web: %w", err)
	}
	if err := a.membership.prepareVoting(cfg, node); err != nil {
		return err
	}
	plan := a.backends.plan(cfg)
	if err := a.coordination.Check(plan); err != nil {
		return fmt.Errorf("%w: %w", errCluster, err)
	}
	// This comes last because it opens a file. The log is reopened even if nothing has changed, to support
	// log rotation.
	target, err := a.logs.Open(logSettings(a.opts, cfg))
	if err != nil {
		return err
	}
	a.logs.Use(target)
	if before := a.name.Swap(&node); *before != node {
		a.log.Info("the node name has changed", "before", *before, "node", node)
	}
	a.formerPeers = peers
	if leavesCluster && !peers.holds() {
		a.log.Warn("the cluster section was removed: this agent runs all jobs, including jobs that other nodes also run")
	}
	// The agent usually notices an edit before the user runs yacron2 reload, which must still print the warnings.
	if !sameIdentities(old.Jobs, cfg.Jobs) {
		a.unpaused = findRemovedPauses(a.history, old.Jobs, cfg.Jobs, a.clock.Now())
	}
	a.install(ctx, cfg, plan, web)
	a.unpaused = a.unpaused.withoutInherited(a.history)
	return nil
}

// install puts a configuration into effect. Everything that can fail was done before.
func (a *Agent) install(ctx context.Context, cfg *config.Config, plan *backendPlan, web httpapi.Settings) {
	a.config.Store(cfg)
	a.membership.settings.SetAlone(cfg.Cluster == nil)
	a.archive.SetLimits(archive.Limits{MaxAge: cfg.History.MaxAge, MaxSize: cfg.History.MaxSize})
	a.metrics.Apply(cfg, a.dispatcher.IsRunning)
	a.statsd.Apply(cfg.Telemetry)
	jobs := scheduler.Plan{Jobs: cfg.Jobs, JobSet: cfg.JobSetID, Node: a.node(), InCluster: cfg.Cluster != nil, Incomplete: cfg.Incomplete}
	if c := cfg.Cluster; c != nil && c.ElectLeader {
		jobs.Elect, jobs.Backend = true, c.Backend
	}
	a.history.ForgetRemovedJobs(history.JobNames{}) // A new job must not see the records of a namesake from long ago.
	a.dispatcher.Apply(jobs)
	a.alarms.Apply(alarmSettings(cfg)) // after the dispatcher, which resolves the names of renamed jobs
	a.history.ForgetRemovedJobs(history.JobNames{Configured: jobNames(cfg), Complete: !cfg.Incomplete, Agreed: cfg.Cluster == nil})
	a.readiness.Apply(jobsToCheck(cfg))
	a.preflight.Apply(cfg.Jobs)
	a.reports.Reloaded()
	a.schedules.Apply(followedJobs(cfg), jobs.Backend)
	if cfg.Cluster != nil {
		a.dispatcher.ShowPauses(jobNames(cfg)...) // the published pauses may be outdated or missing
		a.hostJobs.Apply(cfg.Jobs, cfg.Health.Except...)
	}
	a.coordination.Apply(ctx, plan, jobSetOf(cfg))
	a.membership.commitVoting(cfg)
	notify.Send(a.reloaded)
	a.applied.Configured()
	markApplyInUse(cfg, a.dataInUse)
	a.serveAPI(web)
	a.storeCrontabAccounts(cfg)
	a.storeDirJobs(cfg)
	a.rememberPeers(cfg.Cluster)
	a.jobFiles.Loaded(a.history, cfg, a.clock.Now())
}

// applyMembership passes a change of the roster on to gossip. It does not reload the configuration files,
// because they may have become invalid.
func (a *Agent) applyMembership(ctx context.Context) {
	a.change.Lock()
	defer a.change.Unlock()
	cfg := a.config.Load()
	if a.stopped || !advertised(cfg) {
		return
	}
	if err := a.membership.update(cfg); err != nil {
		a.log.Error("cannot apply a change of the member list; trying again", "error", err)
		return
	}
	a.coordination.Apply(ctx, a.backends.plan(cfg), jobSetOf(cfg))
	a.membership.commitVoting(cfg)
}
