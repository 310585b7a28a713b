package httpapi

import (
	"slices"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// outcomes are the values of archive.Query.Status that select runs.
var outcomes = []string{api.OutcomeSuccess, api.OutcomeFailure, api.OutcomeCancelled, api.OutcomeLost}

// archivedRuns returns the newest runs of a job that has no recent ones, as after a restore. The oldest comes first.
func (h *jobRoutes) archivedRuns(job scheduler.JobStatus, scope inspect.Runs) (runs []api.Run) {
	q := recordsOf(job)
	q.Node, q.Status = scope.HostOf(job), outcomes
	if !scope.Cluster {
		q.Node = scope.Node
	}
	records, _, _ := h.archive.Page(q, "", inspect.ShownRuns) // RecordsFrom covers a file that cannot be read
	for _, r := range slices.Backward(records) {
		if q.Node != "" || !h.ofOtherHost(r, scope.Node) {
			runs = append(runs, apirecord.Run(*r.Run))
		}
	}
	return runs
}
