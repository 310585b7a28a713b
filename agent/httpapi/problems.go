package httpapi

import (
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// problems serves the current problems, or those of the kinds in the parameter kind.
func (h *jobRoutes) problems(w response, r *http.Request) error {
	params := paramsOf(r)
	kinds := params.list("kind", api.KindTrouble, api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue, api.ConditionLongRunning)
	if params.err != nil {
		return params.err
	}
	return h.answers.json(w, r, func() any {
		list := h.catalog.Problems
		if slices.Equal(kinds, []string{api.KindTrouble}) {
			list = h.catalog.Troubles
		}
		shown := []api.OpenProblem{}
		for _, p := range list(r.Context()).Problems {
			selected := len(kinds) == 0 || slices.Contains(kinds, p.Kind)
			isVisible := p.Job == "" || tokenOf(r).sees(p.Job)
			if selected && !p.Past && isVisible {
				shown = append(shown, visibleProblem(r, p.OpenProblem))
			}
		}
		return shown
	})
}

// visibleProblem removes from a problem what the token of a request may not see.
func visibleProblem(r *http.Request, p api.OpenProblem) api.OpenProblem {
	p.Jobs = visibleNames(r, p.Jobs)
	mayQuoteAnything := p.Kind == api.KindTrouble && p.Code != api.CodeMemberMissing
	if mayQuoteAnything && tokenOf(r).jobs != "" {
		p.Key = health.Key(p.Kind, p.Code, p.Node)
		p.Cause = hiddenTrouble
		p.Repair = ""
		p.Group = ""
	}
	return p
}

// describer returns the function that makes the entries of jobs for a request. With cluster scope, it judges them.
func (h *jobRoutes) describer(r *http.Request, brief bool) func(scheduler.JobStatus) api.Job {
	if !h.aboutCluster(r) {
		return h.catalog.Describer(brief)
	}
	return h.clusterDescriber(r, brief)
}

// clusterDescriber is describer with cluster scope.
func (h *jobRoutes) clusterDescriber(r *http.Request, brief bool) func(scheduler.JobStatus) api.Job {
	entryOf := h.catalog.ClusterDescriber(r.Context(), brief)
	return func(status scheduler.JobStatus) api.Job {
		job := entryOf(status)
		hideOtherJobs(r, &job)
		return job
	}
}

// aboutCluster reports whether a request needs the records of other nodes.
func (h *jobRoutes) aboutCluster(r *http.Request) bool {
	return clusterScope(r) || h.local.otherNode(r) != ""
}

// overview serves the number of jobs, and the jobs that have a condition.
func (h *jobRoutes) overview(w response, r *http.Request) error {
	return h.answers.json(w, r, func() any {
		overview := h.catalog.Overview(r.Context(), tokenOf(r).sees)
		for _, job := range overview.Notable {
			hideOtherJobs(r, &job)
		}
		return overview
	})
}

// hideOtherJobs removes from a job's conditions the names of the jobs that the token of a request may not see.
func hideOtherJobs(r *http.Request, job *api.Job) {
	conditions := job.Health.Conditions
	for i, c := range conditions {
		conditions[i].Blocks = visibleNames(r, c.Blocks)
		if c.BlockedBy != "" && !tokenOf(r).sees(c.BlockedBy) {
			conditions[i] = health.BlockedCondition(job.Name, job.Host, "", api.Instant{})
			conditions[i].Silenced = c.Silenced
		}
	}
}

// removedRuns serves the runs in progress whose jobs are gone.
func (h *jobRoutes) removedRuns(w response, r *http.Request) error {
	return w.json(append([]api.RemovedRun{}, visible(r, h.catalog.RemovedRuns(), func(run api.RemovedRun) string { return run.Job })...))
}
