package httpapi

import (
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file narrows the answers about a job that runs on every node to the node in the parameter node.

// selectedNode returns the parameter node if each node of a cluster decides its own firings of a shared job, and
// otherwise "".
func (h *jobRoutes) selectedNode(r *http.Request, job scheduler.JobStatus) string {
	node := r.URL.Query().Get("node")
	isShared := job.Host == "" && !job.Job.Local && !h.isSingleAgent()
	onEachNode := job.Job.ClusterPolicy == election.EveryNode || !h.local.Elects()
	if !isShared || !onEachNode || node == api.OwnerNode {
		return ""
	}
	return node
}

// recordedOn returns the newest runs and missed firings of a job on one node, oldest first. It reads the archive, because
// all nodes share one list of recent records.
func (h *jobRoutes) recordedOn(node string, job scheduler.JobStatus) (runs []api.Run, missed []api.Missed) {
	q := recordsOf(job)
	q.Node, q.Status = node, outcomes
	records, _, _ := h.archive.Page(q, "", inspect.ShownRuns) // RecordsFrom covers a file that cannot be read
	for _, r := range slices.Backward(records) {
		runs = append(runs, apirecord.Run(*r.Run))
	}
	q.Status = []string{history.StatusMissed}
	records, _, _ = h.archive.Page(q, "", inspect.ShownMissed)
	for _, r := range slices.Backward(records) {
		missed = append(missed, apirecord.ClusterMissed(*r.Missed))
	}
	return runs, missed
}

// narrowWhy limits the records in an answer to one node.
func (h *jobRoutes) narrowWhy(why *api.Why, job scheduler.JobStatus, node string) {
	why.OnNode = node
	why.Runs, why.Missed = h.recordedOn(node, job)
	why.Running = slices.DeleteFunc(why.Running, func(r api.RunningRun) bool { return r.Node != node })
	if node != why.Node { // Only the node itself knows what it has yet to run.
		why.Owed, why.Retry = nil, nil
	}
}
