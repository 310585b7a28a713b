package inspect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// SelfReport returns what the other nodes must learn from this one.
func (in *Inspector) SelfReport() health.SelfReport {
	s := in.snapshot()
	report := health.SelfReport{Version: version.Version, Troubles: in.ownTroubles(), Jobs: make(map[string]health.JobReport)}
	report.OnProblem = onProblemSection(in.local.Config())
	report.Alerts = s.alertDigest()
	if s.view != nil {
		report.Tags = s.view.State().Tags
	}
	if web := in.local.Config().Web; web != nil {
		report.NoRemoteStart = !web.RemoteStart
	}
	for _, job := range in.local.Config().Jobs {
		if job.Excluded || job.SwitchedOff() {
			continue
		}
		own := s.readiness(job)
		if s.perHost(job) {
			if status, ok := in.cfg.Dispatcher.Job(job.Name); ok {
				own = s.jobReport(&status, s.firings(&status))
			}
		}
		if !own.IsZero() {
			own.IsStep, own.RenamedFrom = len(job.After) > 0, job.RenamedFrom
			report.Jobs[job.Name] = own
		}
	}
	return report
}

// onProblemSection returns what the onProblem section of a configuration contains.
func onProblemSection(cfg *config.Config) health.Section {
	switch {
	case cfg.Confined: // The section has no effect there.
	case cfg.OnProblem.IsConfigured():
		return health.SectionWithReceivers
	case cfg.AlertsOff:
		return health.SectionEmpty
	}
	return ""
}

// readiness returns a report that says why this machine cannot start a job. It is empty if nothing is known to be missing.
func (s *snapshot) readiness(job *jobspec.Job) health.JobReport {
	if reason := job.CopyFailure(s.cfg.Files); reason != "" {
		return health.JobReport{Lacks: reason}
	}
	mayBePrepared := len(job.After) > 0 // an earlier step may create its program or its directory
	if job.DisabledReason != "" || mayBePrepared {
		return health.JobReport{Lacks: job.DisabledReason}
	}
	var lack string
	if s.view != nil {
		lack = s.view.State().Lacks[job.Name]
	}
	if lack == "" {
		lack = s.lackBeforeFirstRun(job)
	}
	return health.JobReport{Lacks: lack, StillFires: lack != ""}
}

// lackBeforeFirstRun is "" for a job that has run. Its result counts then, because a file may exist only when it is due.
func (s *snapshot) lackBeforeFirstRun(job *jobspec.Job) string {
	lack := s.cfg.Preflight(job.Name)
	if lack == "" {
		return ""
	}
	runs := s.cfg.History.ClusterRunRefs
	if s.perHost(job) {
		runs = s.cfg.History.RecentRunRefs
	}
	if len(runs(job.Name, 1)) > 0 {
		return ""
	}
	return lack
}

// jobReport evaluates the timeline of a job on this host. firings is nil if the caller evaluates the firings itself.
func (s *snapshot) jobReport(status *scheduler.JobStatus, firings *health.Firings) health.JobReport {
	job := status.Job
	report := s.readiness(job)
	if !s.perHost(job) {
		return report
	}
	report.StateError = status.StateError
	if !job.Local { // Otherwise the job's summary has the limits.
		report.Overdue = status.Late
	}
	repeatsRecords := s.mustRepeatRecords(status)
	if firings == nil && !repeatsRecords {
		return report
	}

	self := s.runs.Node
	t := health.Timeline{
		Entry: &api.Job{Name: job.Name}, Status: status, Firings: firings,
		Placement: health.Placement{Self: self, Alone: s.runs.alone, Places: []health.Place{{Name: self, JobReport: report}}},
	}
	t.SucceededElsewhere = !job.Local && s.cfg.History.HasSucceeded(job.Name)
	if repeatsRecords {
		records := s.runs
		records.History = s.cfg.History.Host(self)
		t.Entry.RunningOn = records.RunningOn(job.Name)
		s.addRecords(&t, records, true)
	}
	return s.evaluate(t).Report()
}

// mustRepeatRecords reports whether this host may have a problem that the other nodes cannot see. They may have dropped its
// records to make room for those of other hosts, and they lack its mark. The records of a Local job have a separate limit.
func (s *snapshot) mustRepeatRecords(status *scheduler.JobStatus) bool {
	if s.runs.alone {
		return false
	}
	l := s.ledgerOf(s.sourceOn(status, ""))
	return slices.ContainsFunc(l.entriesOf(status.Job.Name), func(e *ledger.Entry) bool {
		if status.Job.Local {
			return e.IsProblem && (e.LaterSuccess != nil || e.Count > 1)
		}
		return e.IsProblem || e.GoesOn()
	})
}

// ownTroubles returns the problems that only this node can see.
func (in *Inspector) ownTroubles() []health.Problem {
	node := in.machine()
	loaded := in.cfg.Loaded()
	var list health.List
	list.Add(in.local.Cluster.OwnTroubles()...)
	if troubles := in.local.Members.Status().Troubles; len(troubles) > 0 {
		list.Add(health.Trouble(health.CodeCluster, node.Name, strings.Join(troubles, "; "), "members"))
	}
	if loaded.Failure != nil {
		cause := "The last reload failed, and " + health.AfterFailedReload(loaded.SettingsLoaded) + ": " + health.ConfigText(loaded.Errors()[0])
		p := health.Trouble(health.CodeReload, node.Name, cause)
		p.Repair = health.Repair(p.Code, node.Name)
		list.Add(p)
	}
	for _, r := range in.cfg.Dispatcher.Unkillable() {
		p := health.Trouble(health.CodeSignal, node.Name, "A run of "+r.Job+" cannot be ended: the agent is not permitted to signal its processes", r.Job)
		p.Jobs = []string{r.Job}
		p.Repair = fmt.Sprintf("Give the agent the capability CAP_KILL. To end the run, as root on %s: kill -KILL -%d", node.Name, r.PID)
		list.Add(p)
	}
	for _, r := range in.cfg.Dispatcher.Unconfirmed() {
		list.Add(health.UnconfirmedRun(node.Name, r.Job, r.Reason))
	}
	list.Add(ambiguousSettings(in.local.Config(), node.Name)...)
	list.Add(in.endingDateFiles(true)...)
	list.Add(in.emptiedFiles()...)
	list.Add(in.cfg.LeftOrders()...)
	list.Add(health.KeptFiles(node.Name, in.cfg.Files.Kept())...)
	list.Add(health.NodeTroubles(&node, in.ignoredParts(loaded.Problems))...)
	return list.Problems
}

// ignoredParts returns the parts of the configuration that are not in effect. It leaves out the jobs that the machine
// cannot run: these are judged as jobs, because another node may run them.
func (in *Inspector) ignoredParts(diags config.Diagnostics) []api.Problem {
	disabled := make(map[string]bool)
	for _, job := range in.local.Config().Jobs {
		if job.DisabledReason != "" {
			disabled[job.Name] = true
		}
	}
	return describe.Problems(slices.DeleteFunc(slices.Clone(diags), func(d config.Diagnostic) bool { return !d.Ignored || disabled[d.Job] }))
}
