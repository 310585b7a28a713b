package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// Order is a request to a node to start a job manually or cancel its runs.
type Order struct {
	Job        string            `json:"job"`
	By         string            `json:"by"` // who asks, as in the history
	Cancel     bool              `json:"cancel,omitempty"`
	Parameters map[string]string `json:"parameters,omitempty"`
	// Firing is a firing of the past, or with NewRound the instant of a manual round; zero: neither.
	Firing   time.Time `json:"firing,omitzero"`
	NewRound bool      `json:"new_round,omitempty"`
	Again    bool      `json:"again,omitempty"` // run the firing although it has run
}

// start starts the job on this node.
func (o Order) start(ctx context.Context, d *scheduler.Dispatcher, watch time.Duration) (api.Start, error) {
	ctx = scheduler.WithParameters(scheduler.WithOrigin(ctx, o.By), o.Parameters)
	switch {
	case o.NewRound:
		return startOf(d.StartRound(ctx, o.Job, o.Firing, watch))
	case !o.Firing.IsZero():
		return startOf(d.StartFiring(ctx, o.Job, o.Firing, o.Again, watch))
	}
	return startOf(d.StartJob(ctx, o.Job, watch))
}

// Execute executes another node's order on this node. Errors are returned as a failed start.
func (o Order) Execute(ctx context.Context, d *scheduler.Dispatcher) api.Start {
	if o.Cancel {
		switch err := d.CancelJob(ctx, o.Job, o.By); {
		case errors.Is(err, context.DeadlineExceeded):
			return api.Start{State: api.StartWaiting, Reason: "it was told to end, and has its killTimeout for that"}
		case err != nil:
			return api.Start{State: api.StartFailed, Reason: err.Error()}
		}
		return api.Start{State: api.StartStarted}
	}
	answer, err := o.start(ctx, d, startWatch)
	if err != nil {
		return api.Start{State: api.StartFailed, Reason: err.Error()}
	}
	return answer
}

// startOf converts the result of a start. It returns an error if the start could not be attempted.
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

// unavailableError means that the target node of an order cannot be reached.
type unavailableError struct{ error }

// place carries out an order on the node that the parameter node names, or else on its default node.
func (h *handler) place(r *http.Request, o Order) (answer api.Start, err error) {
	job, ok := h.Dispatcher.Job(o.Job)
	if !ok {
		return answer, scheduler.ErrUnknownJob
	}
	node := cmp.Or(r.URL.Query().Get("node"), h.defaultNode(job, o), h.Node())
	if node == api.OwnerNode {
		node = h.ownerOf(job.Job)
	}
	o.By = origin(r)
	ctx, cancel := context.WithTimeout(r.Context(), startLimit)
	defer cancel()
	switch {
	case node == "":
		err = unavailableError{errors.New("no node owns job " + quoteName(o.Job) + " now")}
	case node != h.Node():
		if answer, err = h.Records.Order(ctx, node, o); err != nil {
			err = unavailableError{err}
		} else if answer.Reason == scheduler.ErrRan.Error() {
			err = scheduler.ErrRan
		}
	case o.Cancel:
		answer = o.Execute(ctx, h.Dispatcher)
	case wantsJSON(r):
		answer, err = o.start(ctx, h.Dispatcher, startWatch)
	default:
		answer, err = o.start(ctx, h.Dispatcher, 0)
	}
	answer.Node, answer.Firing = node, api.At(o.Firing)
	return answer, err
}

// defaultNode returns the owner of the job for a round of a chain, and for a firing that can't run on this
// node. Otherwise, and if the owner can't be asked, it returns "".
func (h *handler) defaultNode(job scheduler.JobStatus, o Order) string {
	if view := h.view(); o.Firing.IsZero() || !job.Chained && !job.Job.Excluded || view == nil || view.Lease() != nil {
		return ""
	}
	return h.ownerOf(job.Job)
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
