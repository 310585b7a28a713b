package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// failsSince returns the applied version that has changed a job between its last success and its first failure after
// that, or nil. recent has the job's newest runs, oldest first.
func (h *jobRoutes) failsSince(r *http.Request, job *jobspec.Job, recent []api.Run) *api.JobChange {
	if job.Version == 0 || len(recent) == 0 {
		return nil
	}
	last := recent[len(recent)-1]
	if last.Outcome != api.OutcomeFailure {
		return nil
	}
	successes, _, _ := h.archive.Page(runsWithOutcome(job.Name, api.OutcomeSuccess), "", 1) // without records, nothing is claimed
	if len(successes) == 0 {
		return nil
	}
	success := successes[0]
	change, found := h.versions.FirstChange(job.Name, success.Run.Version)
	if !found || last.Version < change.Version || h.failedBetween(success, change) {
		return nil
	}
	if tokenOf(r).jobs != "" { // such a token may not list the versions
		return &api.JobChange{Version: change.Version, Time: change.Time, Changed: change.Changed}
	}
	return &change
}

// failedBetween reports whether a job may have failed after a success and before a change.
func (h *jobRoutes) failedBetween(success history.Record, change api.JobChange) bool {
	q := runsWithOutcome(success.Job(), api.OutcomeFailure)
	q.From = success.Time()
	q.To = change.Time.Add(bundle.Validity) // the latest instant of its commit
	for failure, err := range h.archive.All(q) {
		if err != nil || failure.Run.Version < change.Version {
			return true
		}
	}
	return false
}

// runsWithOutcome selects runs of exactly one job. Query.Job alone would take its name for a pattern.
func runsWithOutcome(job, outcome string) archive.Query {
	return archive.Query{Job: job, Allow: func(other string) bool { return other == job }, Status: []string{outcome}}
}
