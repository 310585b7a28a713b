package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// Order asks a node to start a job by hand, or to end its instances there.
type Order struct {
	Job        string            `json:"job"`
	By         string            `json:"by"` // who asks, as in the history
	Cancel     bool              `json:"cancel,omitempty"`
	Parameters map[string]string `json:"parameters,omitempty"`
}

// Carry does on this node what another one asks for. What cannot be done is told as a start that failed.
func (o Order) Carry(ctx context.Context, d *scheduler.Dispatcher) api.Start {
	if o.Cancel {
		switch err := d.CancelJob(ctx, o.Job, o.By); {
		case errors.Is(err, context.DeadlineExceeded):
			return api.Start{State: api.StartWaiting, Reason: "it was told to end, and has its killTimeout for that"}
		case err != nil:
			return api.Start{State: api.StartFailed, Reason: err.Error()}
		}
		return api.Start{State: api.StartStarted}
	}
	id, err := d.StartJob(scheduler.WithParameters(scheduler.WithOrigin(ctx, o.By), o.Parameters), o.Job, startWatch)
	answer, err := startOf(id, err)
	if err != nil {
		return api.Start{State: api.StartFailed, Reason: err.Error()}
	}
	return answer
}

// startOf says what came of a start. The error is for a request that could not be tried.
func startOf(id string, err error) (api.Start, error) {
	answer := api.Start{RunID: id, State: api.StartStarted}
	not, failed := errors.AsType[*scheduler.NotStartedError](err)
	waiting, waits := errors.AsType[*scheduler.WaitingError](err)
	switch {
	case waits:
		answer.State, answer.Reason = api.StartWaiting, waiting.Reason
	case failed:
		answer.State, answer.Reason = api.StartFailed, not.Reason
	case errors.Is(err, context.DeadlineExceeded):
		answer.State, answer.Reason = api.StartWaiting, "it starts when the instances that it replaces have ended"
	case err != nil:
		return answer, err
	}
	return answer, nil
}

// elsewhere carries out an order on the node that the parameter node names, if that is not this one. done is
// false if the request is for this node.
func (h *handler) elsewhere(w http.ResponseWriter, r *http.Request, o Order) (done bool) {
	node := r.URL.Query().Get("node")
	if node == "" {
		return false
	}
	job, ok := h.Dispatcher.Job(o.Job)
	if !ok {
		return false // which is refused like any other
	}
	if node == api.OwnerNode {
		if node = h.ownerOf(job.Job); node == "" {
			h.refuse(w, r, http.StatusServiceUnavailable, "no node owns job "+quoteName(o.Job)+" now")
			return true
		}
	}
	if node == h.Node() {
		if o.Cancel {
			h.json(w, o.Carry(r.Context(), h.Dispatcher))
		}
		return o.Cancel
	}
	ctx, cancel := context.WithTimeout(r.Context(), startLimit+time.Second)
	defer cancel()
	answer, err := h.Records.Order(ctx, node, o)
	if err != nil {
		h.refuse(w, r, http.StatusServiceUnavailable, err.Error())
		return true
	}
	h.logRequest(r, o.Job)
	h.json(w, answer)
	return true
}

// ownerOf returns the node that runs a job when it is due, "" if there is none.
func (h *handler) ownerOf(job *scheduler.Job) string {
	view := h.view()
	switch {
	case view != nil && h.elects() && job.ClusterPolicy != election.EveryNode:
		return job.Decide(true, view).Owner
	case view != nil && view.Lease() == nil && job.Excluded:
		return view.Among(job.Nodes).AvailableLeader()
	}
	return h.Node()
}
