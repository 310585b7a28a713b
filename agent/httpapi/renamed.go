package httpapi

import (
	"math"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// A job with renamedFrom also shows the records of its former name, if the token of the request covers both names.
// catalog.find and the describers remove the former name for other tokens, so handlers can trust Job.RenamedFrom.

// recordsOf returns a query for the records of one job, under its present and its former name.
func recordsOf(job *jobspec.Job) archive.Query {
	q := archive.Query{Job: job.Name, Allow: func(name string) bool { return name == job.Name || name == job.RenamedFrom }}
	if job.RenamedFrom != "" {
		q.Job = "" // One pattern cannot match both names.
	}
	return q
}

// presentNames maps the former names of jobs to their present names.
type presentNames map[string]string

// of returns the name under which the records with a job name are shown.
func (names presentNames) of(job string) string {
	if present, isFormer := names[job]; isFormer {
		return present
	}
	return job
}

// includeFormerNames extends a query to the former names of the jobs that it selects, and returns those names.
func (c catalog) includeFormerNames(r *http.Request, q *archive.Query) presentNames {
	asked, names := *q, make(presentNames)
	for _, job := range c.renamedJobs(asked) {
		if tokenOf(r).sees(job.RenamedFrom) {
			names[job.RenamedFrom] = job.Name
		}
	}
	if len(names) > 0 {
		q.Job = ""
		q.Allow = func(job string) bool { return names[job] != "" || asked.SelectsJob(job) }
	}
	return names
}

// renamedJobs returns the jobs with a former name that a query selects.
func (c catalog) renamedJobs(q archive.Query) []*jobspec.Job {
	var jobs []*jobspec.Job
	isShared := make(map[string]bool)
	for _, job := range c.local.Config().Jobs {
		isShared[job.Name] = !job.Local
		isOnNode := !job.Local || q.Node == "" || q.Node == c.local.Name() || c.local.Config().Cluster == nil
		if job.RenamedFrom != "" && isOnNode && q.SelectsJob(job.Name) {
			jobs = append(jobs, job)
		}
	}
	if q.Job != "" || q.Node != "" { // Other queries would have to read the jobs of all hosts.
		selects := func(host, name string) bool {
			isMeant := host == q.Node || q.Node == "" && !isShared[name]
			return isMeant && q.SelectsJob(name)
		}
		for _, status := range c.SomeOfOtherHosts(selects) {
			if status.Job.RenamedFrom != "" {
				jobs = append(jobs, status.Job)
			}
		}
	}
	if q.Node != "" || len(jobs) == 0 {
		return jobs
	}
	return c.withoutNamesInUse(jobs)
}

// withoutNamesInUse removes the Local jobs whose former name a job still has on some host. A query for all nodes would mix
// the records of the two jobs.
func (c catalog) withoutNamesInUse(jobs []*jobspec.Job) []*jobspec.Job {
	inUse := make(map[string]bool) // by former name
	for _, job := range jobs {
		if job.Local {
			inUse[job.RenamedFrom] = slices.ContainsFunc(c.local.Config().Jobs, func(j *jobspec.Job) bool { return j.Name == job.RenamedFrom })
		}
	}
	if len(inUse) == 0 {
		return jobs
	}
	isFormerName := func(_, name string) bool { _, is := inUse[name]; return is }
	for _, status := range c.SomeOfOtherHosts(isFormerName) {
		inUse[status.Job.Name] = true
	}
	return slices.DeleteFunc(jobs, func(job *jobspec.Job) bool { return job.Local && inUse[job.RenamedFrom] })
}

// joinLanes adds the lanes of former names to the lanes of the present names.
func joinLanes(lanes []archive.Lane, names presentNames) (joined []archive.Lane) {
	index := make(map[string]int)
	for _, lane := range lanes {
		lane.Job = names.of(lane.Job)
		i, exists := index[lane.Job]
		if !exists {
			index[lane.Job] = len(joined)
			joined = append(joined, lane)
			continue
		}
		joined[i].Spans = append(joined[i].Spans, lane.Spans...)
		slices.SortStableFunc(joined[i].Spans, func(a, b archive.Span) int { return a.From.Compare(b.From) })
	}
	return joined
}

// findJobRun is findRun for the job that a request names, and for its former name.
func (h *runRoutes) findJobRun(r *http.Request, id, node string) (history.Run, bool) {
	run, found := h.findRun(jobName(r), id, node)
	if found {
		return run, true
	}
	job, configured := h.catalog.find(r, jobName(r))
	if !configured || job.Job.RenamedFrom == "" {
		return run, false
	}
	return h.findRun(job.Job.RenamedFrom, id, node)
}

// isHiddenRun reports whether a run has the former name of the job that a request names, and the token does not cover that
// name. The scheduler serves the output of such a run under the present name.
func (h *runRoutes) isHiddenRun(r *http.Request, id string) bool {
	job, configured := h.catalog.lookUp(r, jobName(r))
	if !configured || !hidesFormerName(r, job) {
		return false
	}
	_, found := h.findRun(job.Job.RenamedFrom, id, job.Host)
	return found
}

func hidesFormerName(r *http.Request, job scheduler.JobStatus) bool {
	return job.Job.RenamedFrom != "" && !tokenOf(r).sees(job.Job.RenamedFrom)
}

// isHiddenProblem reports whether a job has a problem only because of records that the token of a request may not see.
func (h *jobRoutes) isHiddenProblem(r *http.Request, p api.OpenProblem) bool {
	if tokenOf(r).jobs == "" {
		return false
	}
	job, found := h.catalog.OnHost(p.Node, p.Job)
	if !found {
		job, found = h.dispatcher.Job(p.Job)
	}
	if !found || !hidesFormerName(r, job) {
		return false
	}
	if p.RunID != "" {
		records, former := h.catalog.Runs(true).Of(job), job.Job.RenamedFrom
		runs := slices.Concat(records.ClusterRuns(former, math.MaxInt), records.Running(former))
		return slices.ContainsFunc(runs, func(run history.Run) bool { return run.ID == p.RunID })
	}
	return h.clusterDescriber(r)(job).Health.Condition(p.Kind) == nil
}
