package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// controlRoutes start and cancel jobs, and decide on approvals.
type controlRoutes struct {
	local      localNode
	catalog    catalog
	dispatcher *scheduler.Dispatcher
	peers      *peer.Client
	actions    actionLog
	sendTests  func(ctx context.Context, job *jobspec.Job, node string, withRoute bool) ([]api.ReportAnswer, error)
}

func newControlRoutes(c Config) *controlRoutes {
	local := localNode{c.Local()}
	return &controlRoutes{
		local: local, catalog: catalog{c.Inspector, local, c.Dispatcher, c.History}, dispatcher: c.Dispatcher, peers: c.Peers,
		actions: actionLog{c.Logger, c.Actions}, sendTests: c.TestReports,
	}
}

// dispatchFor is dispatch for the client of a request, and for the node in the parameter node.
func (h *controlRoutes) dispatchFor(r *http.Request, q peer.RunRequest) (api.Start, error) {
	var watch time.Duration
	if wantsJSON(r) {
		watch = peer.StartWatch
	}
	return h.dispatch(r.Context(), callerOf(r), r.URL.Query().Get("node"), q, watch)
}

// dispatch carries out a RunRequest on a node, or with "" on its default node. watch is as in scheduler.StartOptions.
func (h *controlRoutes) dispatch(ctx context.Context, caller order.Author, node string, q peer.RunRequest, watch time.Duration) (answer api.Start, err error) {
	job, ok := h.catalog.findOn(node, q.Job)
	if !ok && q.Cancel { // A run can outlive its job.
		job.Job = &jobspec.Job{Name: q.Job}
		ok = slices.ContainsFunc(h.catalog.RemovedRuns(), func(run api.RemovedRun) bool { return run.Job == q.Job })
	}
	if !ok {
		return answer, scheduler.ErrUnknownJob
	}
	node = cmp.Or(node, h.defaultNode(job, q), h.local.Name())
	if node == api.OwnerNode {
		node = h.ownerOf(job.Job)
	}
	q.By, q.Only = caller.Requester, caller.Jobs
	asked := time.Now()
	limited, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	switch {
	case node == "":
		err = unavailable("no node owns job " + quoteName(q.Job) + " now")
	case node != h.local.Name():
		answer, err = h.peers.Run(ctx, node, h.inWordsOf(node, job.Job, q)) // It has its own time limits.
		if err != nil && !peer.IsRefusal(err) {
			err = cmp.Or(h.local.checkConnected(node), unconfirmed(err.Error()))
		}
	case q.Cancel:
		answer = q.Execute(limited, h.dispatcher)
	default:
		answer, err = q.Start(limited, h.dispatcher, watch)
	}
	answer.Node, answer.Firing = node, api.At(q.Firing)
	waitsForItsTurn := q.Repair != nil && answer.Code == api.StartForbidden // The client keeps asking.
	if node != "" && !waitsForItsTurn {
		h.actions.keepFor(caller, runAction(q, asked, answer), jobError(q.Job, err))
	}
	return answer, err
}

// inWordsOf gives a repair or a dismissal the name by which a different node knows the job.
func (h *controlRoutes) inWordsOf(node string, job *jobspec.Job, q peer.RunRequest) peer.RunRequest {
	if q.Repair != nil || q.Dismiss != nil {
		q.Job = h.catalog.NameOn(node, job)
	}
	return q
}

// defaultNode returns the owner of the job for a round of a chain, for a repair, and for a firing that can't run on this
// node. Otherwise, and if the owner can't be asked, it returns "".
func (h *controlRoutes) defaultNode(job scheduler.JobStatus, q peer.RunRequest) string {
	view := h.local.View()
	needsOwner := !q.Firing.IsZero() && (job.Chained || job.Job.Excluded || q.Repair != nil)
	canAskPeers := view != nil && view.Lease() == nil
	if !needsOwner || !canAskPeers {
		return ""
	}
	return h.ownerOf(job.Job)
}

// ownerOf returns the node that runs a job when it is due, "" if there is none.
func (h *controlRoutes) ownerOf(job *jobspec.Job) string {
	view := h.local.View()
	switch {
	case view != nil && h.local.Elects() && job.ClusterPolicy != election.EveryNode:
		return job.Decide(true, view).Owner
	case view != nil && view.Lease() == nil && job.Excluded:
		return job.Admitted(view).Among(job.Nodes).AvailableLeader()
	}
	return h.local.Name()
}

// startLimit is how long a start may wait for the end of the instances that it replaces.
const startLimit = 5 * time.Second

// respondStart answers with the result of a RunRequest. A request that names no node gets a body only if it asks for JSON.
func (h *controlRoutes) respondStart(w response, r *http.Request, answer api.Start, err error) error {
	if err != nil || !wantsJSON(r) && r.URL.Query().Get("node") == "" {
		return h.actions.respondEmpty(w, r, jobName(r), err)
	}
	h.actions.logRequest(r, jobName(r))
	return w.json(answer)
}
