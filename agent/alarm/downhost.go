package alarm

import (
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Each host checks the limits of its EveryNode jobs itself. While a host is down, the reporting node checks the limits
// instead, and opens the host's records. The host reports the recovery after its return.

// downGrace is how long a host may be down before another node checks its limits. It allows for a restart.
const downGrace = 10 * time.Second

// downHost is a member that does not answer.
type downHost struct {
	since time.Time
	jobs  []*downJob
}

// downJob is what the records say about a job on a downHost.
type downJob struct {
	watchedJob
	// floor is the earliest time from which a limit is measured. Before that time, the job was paused, or its runs are
	// no longer in the history.
	floor time.Time
}

// evaluateDownHosts returns the functions that report the limits which hosts have exceeded while they are down. mu is held.
func (w *hookWatcher) evaluateDownHosts(now time.Time, reports bool) (notify []func()) {
	before := w.downHosts
	w.downHosts = make(map[string]*downHost)
	for _, m := range w.role.Down {
		host := before[m.Name]
		if host == nil {
			host = &downHost{since: now, jobs: w.jobsOfDownHost(m, now)}
		}
		w.downHosts[m.Name] = host
		for _, j := range host.jobs {
			if w.pausedOn(j.job, m.Name) {
				j.floor = now
			} else if reports && now.Sub(host.since) >= downGrace {
				notify = append(notify, w.checkDownJob(j, m.Name, host.since, now)...)
			}
		}
	}
	return notify
}

// jobsOfDownHost returns the jobs to check for a host that has gone down. It reads the host's runs only once, because
// the runs of other hosts gradually displace them from the history. mu is held.
func (w *hookWatcher) jobsOfDownHost(m Member, now time.Time) (jobs []*downJob) {
	delays := jobspec.Delays(w.settings.Jobs, m.Name)
	records := w.cfg.History.Host(m.Name)
	for name, job := range w.everyNode {
		runs := records.ClusterRuns(name, history.DefaultLimits().RunsPerJob)
		if job.SwitchedOff() || !w.isHostOf(job, m, len(runs) > 0) {
			continue
		}
		j := &downJob{job: job, timesSum: job.TimesSum(), splay: delays[name], floor: w.cfg.History.RunsSince(name)}
		for _, r := range runs {
			j.state.LastActive = timing.Later(j.state.LastActive, r.FinishedAt)
			if r.Outcome == history.Success {
				j.state.LastSuccess = timing.Later(j.state.LastSuccess, r.FinishedAt)
			}
		}
		if len(records.Running(name)) > 0 {
			j.state.LastActive = now
		}
		jobs = append(jobs, j)
	}
	return jobs
}

// isHostOf reports whether a member should run a job. The member's tags may be unknown, and a worker may not have the
// shared jobs, so earlier runs and checks on the member also count as evidence.
func (w *hookWatcher) isHostOf(job *jobspec.Job, m Member, hasRun bool) bool {
	if m.Described && !job.Matches(m.Name, m.Tags, m.Confined) {
		return false
	}
	if hasRun || job.Nodes.Names(m.Name, m.Tags) {
		return true
	}
	hasChecked := func(check string) bool { return w.cfg.History.Alarms.Get(job.Name, check, m.Name).Revision > 0 }
	return hasChecked(health.SuccessLimit) || hasChecked(health.LateLimit)
}

func (w *hookWatcher) pausedOn(job *jobspec.Job, node string) bool {
	_, onNode := w.cfg.History.NodePauses(job.Name, w.cfg.Node())[node]
	return onNode || w.cfg.History.PauseEverywhere(job.Name, job.Labels) != nil
}

// checkDownJob evaluates the limits that a job can exceed without running. mu is held.
func (w *hookWatcher) checkDownJob(j *downJob, node string, downSince, now time.Time) (notify []func()) {
	for _, name := range health.LimitsOf(j.job) {
		if name != health.SuccessLimit && name != health.LateLimit {
			continue
		}
		record := w.cfg.History.Alarms.Get(j.job.Name, name, node)
		otherSchedule := name == health.LateLimit && record.Schedule != j.timesSum
		if record.Since.IsZero() || otherSchedule {
			record.Since = downSince
			record.Schedule = j.timesSum
		}
		clock := history.Alarm{Since: timing.Later(record.Since, j.floor), Schedule: j.timesSum}
		check := w.checksOf(&j.watchedJob, &health.Limits{Records: map[string]history.Alarm{name: clock}}, now)[0]
		current := detectedProblemOf(&check)
		w.observe(record, current != nil)
		if current == nil {
			continue
		}
		if after, changed := w.transition(record, current, now); changed {
			late := report.Alarm{Check: name, Node: w.nodeInReport(node), Limit: check.Limit, Observed: check.Observed, LastSuccess: j.state.LastSuccess}
			notify = append(notify, w.send(j.job, after, late, "node "+node+" does not answer: "+check.Reason)...)
		}
	}
	return notify
}

// nodeInReport returns report.Alarm.Node for the check of a node. Reports name nodes only if Settings.Elect is set. mu
// is held.
func (w *hookWatcher) nodeInReport(node string) string {
	if w.settings.Elect {
		return node
	}
	return ""
}
