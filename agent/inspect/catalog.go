package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// OnHost returns the own job of another host.
func (in *Inspector) OnHost(node, name string) (scheduler.JobStatus, bool) {
	return in.findOnHost(hostjobs.Finder{}, node, name)
}

// OnHost is like Inspector.OnHost, but faster for many hosts.
func (s *snapshot) OnHost(node, name string) (scheduler.JobStatus, bool) {
	return s.findOnHost(s.finder, node, name)
}

func (in *Inspector) findOnHost(finder hostjobs.Finder, node, name string) (scheduler.JobStatus, bool) {
	job, ok := finder.Find(in.cfg.History.Host(node), name, in.clock.Now())
	if !ok {
		return job, false
	}
	job.Pause = in.cfg.History.PauseEverywhere(name, job.Job.Labels)
	if own, paused := in.cfg.History.NodePauses(name, in.local.Name())[node]; paused && job.Pause == nil {
		job.Pause = &own
	}
	return job, true
}

// OfThisNode returns the state of the configured jobs, as far as this node follows them.
func (in *Inspector) OfThisNode() []scheduler.JobStatus {
	return slices.DeleteFunc(in.cfg.Dispatcher.Jobs(), in.local.Hides)
}

// OfOtherHosts returns the host-specific jobs of the other cluster members, sorted by node and name.
func (in *Inspector) OfOtherHosts() []scheduler.JobStatus {
	return in.SomeOfOtherHosts(func(_, _ string) bool { return true })
}

// SomeOfOtherHosts is like OfOtherHosts, but reads only the selected jobs.
func (in *Inspector) SomeOfOtherHosts(selects func(host, name string) bool) (jobs []scheduler.JobStatus) {
	if in.local.Config().Cluster == nil {
		return nil
	}
	isMember, finder := in.local.memberTest(), hostjobs.Finder{}
	for _, known := range in.cfg.History.HostJobs() {
		if known.Node == in.local.Name() || !selects(known.Node, known.Job) || !isMember(known.Node) {
			continue
		}
		if job, ok := in.findOnHost(finder, known.Node, known.Job); ok {
			jobs = append(jobs, job)
		}
	}
	return jobs
}

// Dismissals returns the recent dismissals of a job. If each host has its own firings, it returns those of the given node.
func (in *Inspector) Dismissals(job *scheduler.JobStatus, node string) history.Dismissals {
	records, kind := History(in.cfg.History), history.DismissalKind
	if in.local.Config().Cluster == nil {
		node = in.local.Name() // The records may have earlier names of this host.
	}
	if !in.local.Elects() || job.Job.ClusterPolicy == election.EveryNode {
		records, kind = in.cfg.History.Host(node), history.HostDismissalKind
	}
	list := history.ReadDismissals(withPredecessors(records, job).Annotations(kind, job.Job.Name))
	for _, d := range history.ReadDismissals(in.cfg.History.Annotations(history.AwayDismissalKind, job.Job.Name)) {
		if d.Host == node && kind == history.HostDismissalKind {
			list = append(list, d)
		}
	}
	return list
}

// NameOn returns the name by which a different host knows a job; see health.SelfReport.NameOf.
func (in *Inspector) NameOn(host string, job *jobspec.Job) string {
	report, _ := hostjobs.ReportOf(in.cfg.History.Host(host))
	return report.NameOf(job)
}

// RecordsFrom returns the instant before which a job may have run without a record on this node; zero if there is no
// reason to think so.
func (in *Inspector) RecordsFrom(job string) api.Instant {
	coverage, err := in.cfg.Archive.Coverage()
	if err != nil || coverage.CatchingUp {
		return api.At(in.startedAt)
	}
	from := coverage.Pruned[job]
	view := in.local.View()
	getsOnlyNewRecords := view != nil && view.Lease() != nil
	if !in.cfg.Durable || getsOnlyNewRecords {
		from = coverage.Since(job)
	}
	for _, gap := range coverage.Gaps {
		from = timing.Later(from, gap.To)
	}
	return api.At(from)
}
