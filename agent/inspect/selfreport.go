package inspect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// SelfReport returns what the other nodes must learn from this one.
func (in *Inspector) SelfReport() health.SelfReport {
	s := in.survey()
	report := health.SelfReport{Troubles: in.ownTroubles(), Jobs: make(map[string]health.JobReport)}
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
		own := health.JobReport{Lacks: s.lacks(job)}
		if s.perHost(job) {
			if status, ok := in.cfg.Dispatcher.Job(job.Name); ok {
				own = s.jobReport(&status)
			}
		}
		if !own.IsZero() {
			own.IsStep = len(job.After) > 0
			report.Jobs[job.Name] = own
		}
	}
	return report
}

// lacks says why this machine cannot start a job; "" if nothing is known to be missing.
func (s *survey) lacks(job *scheduler.Job) string {
	mayBePrepared := len(job.After) > 0 // an earlier step may create its program or its directory
	if job.DisabledReason != "" || mayBePrepared {
		return job.DisabledReason
	}
	if s.view != nil && s.view.State().Lacks[job.Name] != "" {
		return s.view.State().Lacks[job.Name]
	}
	return s.lackBeforeFirstRun(job)
}

// lackBeforeFirstRun is "" for a job that has run. Its result counts then, because a file may exist only when it is due.
func (s *survey) lackBeforeFirstRun(job *scheduler.Job) string {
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

// jobReport returns what this node knows about its own copy of a job.
func (s *survey) jobReport(status *scheduler.JobStatus) health.JobReport {
	report := health.JobReport{Lacks: s.lacks(status.Job)}
	if !s.perHost(status.Job) {
		return report
	}
	report.StateError = status.StateError
	progress := s.cfg.Dispatcher.Progress(status.Job.Name)
	report.Unaccounted = s.evidence(status, progress).Unaccounted()
	report.HeldUntil = s.heldUntil(status.Job, progress)
	report.Outstanding = s.outstanding(status, progress, []string{s.runs.Node})
	report.IsOverdue = report.Outstanding.IsOverdue(s.local.Config().Health.MinGrace) && !s.isExempt(status.Job)
	if status.Job.Local { // other nodes keep its records and its summary apart from those of other hosts
		return report
	}
	report.Overdue = status.Late
	lastSucceeded := status.LastRun == nil || succeeded(status.LastRun) && !status.LastRun.IsBackfill()
	if s.runs.alone || lastSucceeded && len(s.cfg.History.Missed(status.Job.Name, 1)) == 0 {
		return report
	}
	own := s.ownResults(status)
	for _, run := range own.Latest {
		if report.Failed == nil && (run.Outcome != api.OutcomeCancelled || slices.Contains(own.Killed, run.ID)) {
			report.Failed = &api.Run{
				ID: run.ID, Node: run.Node, Outcome: run.Outcome, Cause: run.Cause, Attempt: run.Attempt,
				Firing: run.Firing, FinishedAt: run.FinishedAt, RetryAt: run.RetryAt,
			}
		}
	}
	report.FailedAgain = len(own.FailedAgain) > 0
	if len(own.Misses) > 0 {
		report.Missed = &own.Misses[0].Missed
	}
	return report
}

// ownResults returns the facts that follow from this node's runs and misses of a job that each host runs.
func (s *survey) ownResults(status *scheduler.JobStatus) *health.Facts {
	records := s.runs
	records.History = s.cfg.History.Host(records.Node)
	own := results{
		survey: s, definition: status.Job, job: &api.Job{Name: status.Job.Name},
		facts:   &health.Facts{PerHost: true, Chained: status.Chained},
		records: records,
	}
	own.recent = s.pastRuns(records, status.Job, own.facts)
	own.addRuns()
	own.addMisses()
	return own.facts
}

// ownTroubles returns the problems that only this node can see.
func (in *Inspector) ownTroubles() []health.Problem {
	node := in.Machine()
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
