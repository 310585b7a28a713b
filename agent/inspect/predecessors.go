package inspect

import (
	"math"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file deals with runs whose jobs were renamed or removed.

// lineageHistory has the records of a crontab entry, or of another host's own job, under all its names. It leaves out the
// records of other jobs that have had one of these names. The history itself resolves the names of all other jobs.
type lineageHistory struct {
	History
	job     string
	lineage history.Lineage
}

// withPredecessors adds the records of a job's former names to the records of the job.
func withPredecessors(records History, job *scheduler.JobStatus) History {
	isResolved := job.Host == "" && job.Job.Entry == nil
	if isResolved || len(job.FormerNames)+len(job.SharedNames)+len(job.EntryIDs) == 0 {
		return records
	}
	return lineageHistory{records, job.Job.Name, job.Lineage}
}

// Listed returns the records that the lists of a job show. Those of an entry of the machine's crontabs leave out its
// predecessors, because an edit that changes its name also changes its command.
func Listed(records History, job scheduler.JobStatus) History {
	if job.Job.Crontab != nil {
		return records
	}
	return withPredecessors(records, &job)
}

// underAllNames returns the last n results of a query for all names of a job. isOwn says which results belong to the job.
func underAllNames[T any](h lineageHistory, job string, n int, query func(string, int) []T, isOwn func(T) bool, compare func(a, b T) int) []T {
	var all []T
	for _, name := range h.lineage.AllNames(job) {
		all = append(all, query(name, math.MaxInt)...)
	}
	all = slices.DeleteFunc(all, func(result T) bool { return !isOwn(result) })
	slices.SortStableFunc(all, compare)
	return all[max(0, len(all)-n):]
}

func byEnd(a, b *history.Run) int { return a.FinishedAt.Compare(b.FinishedAt) }

func (h lineageHistory) ClusterRunRefs(job string, n int) []*history.Run {
	return underAllNames(h, job, n, h.History.ClusterRunRefs, h.hasRunRef, byEnd)
}

func (h lineageHistory) RecentRunRefs(job string, n int) []*history.Run {
	return underAllNames(h, job, n, h.History.RecentRunRefs, h.hasRunRef, byEnd)
}

func (h lineageHistory) Polls(job string) []*history.Run {
	return underAllNames(h, job, math.MaxInt, unlimited(h.History.Polls), h.hasRunRef, byEnd)
}

func (h lineageHistory) ClusterRuns(job string, n int) []history.Run {
	return h.ended(job, n, h.History.ClusterRuns)
}

func (h lineageHistory) RecentRuns(job string, n int) []history.Run {
	return h.ended(job, n, h.History.RecentRuns)
}

func (h lineageHistory) Runs(job string) []history.Run {
	return h.ended(job, history.DefaultLimits().RunsPerJob, unlimited(h.History.Runs))
}

func (h lineageHistory) ended(job string, n int, query func(string, int) []history.Run) []history.Run {
	return underAllNames(h, job, n, query, h.hasRun, func(a, b history.Run) int { return byEnd(&a, &b) })
}

func (h lineageHistory) hasRun(r history.Run) bool { return h.hasRunRef(&r) }

func (h lineageHistory) hasRunRef(r *history.Run) bool {
	return h.lineage.Has(h.job, history.Record{Run: r})
}

func (h lineageHistory) Running(job string) []history.Run {
	byStart := func(a, b history.Run) int { return a.StartedAt.Compare(b.StartedAt) }
	return underAllNames(h, job, math.MaxInt, unlimited(h.History.Running), h.hasRun, byStart)
}

func (h lineageHistory) ClusterMissed(job string, n int) []history.Missed {
	return h.missed(job, n, h.History.ClusterMissed)
}

func (h lineageHistory) Missed(job string, n int) []history.Missed {
	return h.missed(job, n, h.History.Missed)
}

func (h lineageHistory) missed(job string, n int, query func(string, int) []history.Missed) []history.Missed {
	isOwn := func(m history.Missed) bool { return h.lineage.Has(job, history.Record{Missed: &m}) }
	return underAllNames(h, job, n, query, isOwn, func(a, b history.Missed) int { return a.Firing.Compare(b.Firing) })
}

func (h lineageHistory) Annotations(kind, job string) []history.Annotation {
	annotations := func(name string, _ int) []history.Annotation { return h.History.Annotations(kind, name) }
	isOwn := func(n history.Annotation) bool { return h.lineage.Has(job, history.Record{Annotation: &n}) }
	return underAllNames(h, job, math.MaxInt, annotations, isOwn, func(a, b history.Annotation) int { return a.At.Compare(b.At) })
}

// unlimited adapts a query without a limit for underAllNames.
func unlimited[T any](query func(job string) []T) func(string, int) []T {
	return func(job string, _ int) []T { return query(job) }
}

// RemovedRuns returns the runs in progress on all nodes that no job shows any more.
func (in *Inspector) RemovedRuns() []api.RemovedRun {
	runs, self := in.Runs(true), in.local.Name()
	lacksSharedJobs := in.local.View() != nil && in.local.View().Worker()
	configured := sync.OnceValue(func() map[string]bool {
		return lists.Set(lists.Map(in.local.Config().Jobs, func(job *jobspec.Job) string { return job.Name }))
	})
	formerNames := sync.OnceValue(in.formerNamesOfOtherHosts)
	isShown := func(r *history.Run) bool {
		switch {
		case runs.alone || r.Node == self:
			return configured()[r.Job] || r.EntryID == "" && in.cfg.History.PresentName(r) != ""
		case !r.HostJob:
			return configured()[in.cfg.History.JobOf(history.Record{Run: r})] || lacksSharedJobs
		}
		// A host without any annotation about the job has not published it yet.
		annotation, _, isPublished := in.cfg.History.Host(r.Node).Current(history.HostJobKind, r.Job)
		return !isPublished || len(annotation.Data) > 0 || formerNames()[hostJob{r.Node, r.Job}]
	}

	removed := []api.RemovedRun{}
	for _, r := range runs.ClusterStarted() {
		if !isShown(&r) {
			removed = append(removed, api.RemovedRun{Job: r.Job, RunningRun: runs.APIRunning(r)})
		}
	}
	return removed
}

func (in *Inspector) formerNamesOfOtherHosts() map[hostJob]bool {
	names := make(map[hostJob]bool)
	for _, job := range in.OfOtherHosts() {
		for _, name := range job.FormerNames {
			names[hostJob{job.Host, name}] = true
		}
	}
	return names
}

// addFailuresOfRemovedJobs adds the recent failures of runs that have outlived their jobs.
func (s *snapshot) addFailuresOfRemovedJobs(list *health.List) {
	for _, run := range s.cfg.History.FailuresOfRemovedJobs(s.now.Add(-removalListed)) {
		_, isConfigured := s.cfg.Dispatcher.Job(s.cfg.History.JobOf(history.Record{Run: run}))
		if isJudgedAsJob := isConfigured && !run.HostJob && run.EntryID == ""; !isJudgedAsJob {
			list.Add(health.FailureOfRemovedJob(run))
		}
	}
}
