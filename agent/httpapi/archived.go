package httpapi

import (
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// archivedRuns returns the newest runs of a job that has no recent ones, as after a restore. The oldest comes first.
func (h *jobRoutes) archivedRuns(job scheduler.JobStatus, scope jobRuns) (runs []api.Run) {
	name := job.Job.Name
	q := archive.Query{
		Job: name, Allow: func(other string) bool { return other == name }, Node: scope.hostOf(job),
		Status: []string{api.OutcomeSuccess, api.OutcomeFailure, api.OutcomeCancelled, api.OutcomeLost},
	}
	if !scope.cluster {
		q.Node = scope.node
	}
	records, _, _ := h.archive.Page(q, "", shownRuns) // recordsFrom covers a file that cannot be read
	for _, r := range slices.Backward(records) {
		if q.Node != "" || !ofOtherHost(r, scope.node) {
			runs = append(runs, apiRun(*r.Run))
		}
	}
	return runs
}

// recordsFrom returns the instant before which a job may have run without a record on this node; zero if there is no
// reason to think so.
func (h *jobRoutes) recordsFrom(job string) api.Instant {
	coverage, err := h.archive.Coverage()
	if err != nil || coverage.CatchingUp {
		return api.At(h.inspector.started)
	}
	from := coverage.Pruned[job]
	view := h.local.view()
	getsOnlyNewRecords := view != nil && view.Lease() != nil
	if !h.inspector.machine.durable || getsOnlyNewRecords {
		from = coverage.Since(job)
	}
	for _, gap := range coverage.Gaps {
		from = timing.Later(from, gap.To)
	}
	return api.At(from)
}
