package alarm

import (
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Each host checks the limits of its EveryNode jobs itself. While it is down, the reporting node opens the same records
// for it. The host reports the recovery after its return.

// downGrace is how long a host may be down before another node checks its limits. It allows for a restart.
const downGrace = 10 * time.Second

// downHost is a member that does not answer.
type downHost struct {
	since time.Time
	jobs  []*downJob
}

// downJob is what the records say about a job on a downHost.
type downJob struct {
	state
	// floor is the earliest start of a limit. Before it, the job was paused, or the history has dropped its runs.
	floor time.Time
}

// evaluateDownHosts returns the functions that report the limits which hosts have exceeded while they are down. mu is held.
func (w *Watcher) evaluateDownHosts(now time.Time, reports bool) (notify []func()) {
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

// jobsOfDownHost reads the runs of a host once, because those of other hosts displace them in time. mu is held.
func (w *Watcher) jobsOfDownHost(m Member, now time.Time) (jobs []*downJob) {
	delays := scheduler.Delays(w.settings.Jobs, m.Name)
	records := w.cfg.Store.Host(m.Name)
	for name, job := range w.everyNode {
		runs := records.ClusterRuns(name, history.DefaultLimits().RunsPerJob)
		if switchedOff(job) || !w.isHostOf(job, m, len(runs) > 0) {
			continue
		}
		j := &downJob{state: state{clock: w.cfg.Clock, job: job, sum: job.TimesSum(), delay: delays[name]}, floor: w.cfg.Store.RunsSince(name)}
		for _, r := range runs {
			j.active = timing.Later(j.active, r.FinishedAt)
			if r.Outcome == history.Success {
				j.success = timing.Later(j.success, r.FinishedAt)
			}
		}
		if len(records.Running(name)) > 0 {
			j.active = now
		}
		jobs = append(jobs, j)
	}
	return jobs
}

// isHostOf reports whether a member should run a job. Its tags may be unknown, and a worker may have none of the
// shared jobs, so its records count too.
func (w *Watcher) isHostOf(job *scheduler.Job, m Member, hasRun bool) bool {
	if m.Described && !job.Matches(m.Name, m.Tags, m.Confined) {
		return false
	}
	hasChecked := func(check string) bool { return w.cfg.Store.Alarms.Get(job.Name, check, m.Name).Revision > 0 }
	return hasRun || job.Nodes.Names(m.Name, m.Tags) || hasChecked(successCheck) || hasChecked(lateCheck)
}

func (w *Watcher) pausedOn(job *scheduler.Job, node string) bool {
	_, onNode := w.cfg.Store.NodePauses(job.Name, w.cfg.Node())[node]
	return onNode || w.cfg.Store.PauseEverywhere(job.Name) != nil
}

// checkDownJob evaluates the limits that a job can exceed without running. mu is held.
func (w *Watcher) checkDownJob(j *downJob, node string, downSince, now time.Time) (notify []func()) {
	for _, c := range checksOf(j.job) {
		if c.name != successCheck && c.name != lateCheck {
			continue
		}
		record := w.cfg.Store.Alarms.Get(j.job.Name, c.name, node)
		otherSchedule := c.name == lateCheck && record.Schedule != j.sum
		if record.Since.IsZero() || otherSchedule {
			record.Since = downSince
			record.Schedule = j.sum
		}
		clock := history.Alarm{Since: timing.Later(record.Since, j.floor), Schedule: j.sum}
		limit := c.limit(j.job)
		_, current := c.evaluate(&j.state, limit, clock, now)
		w.observe(record, current != nil)
		if current == nil {
			continue
		}
		if after, changed := w.transition(record, current, now); changed {
			late := report.Alarm{Check: c.name, Node: w.nodeInReport(node), Limit: limit, Observed: current.observed, LastSuccess: j.success}
			notify = append(notify, w.send(j.job, after, late, "node "+node+" does not answer: "+current.reason)...)
		}
	}
	return notify
}

// nodeInReport returns report.Alarm.Node for the check of a node. Reports name nodes only under an election. mu is held.
func (w *Watcher) nodeInReport(node string) string {
	if w.settings.Elect {
		return node
	}
	return ""
}
