package httpapi

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
)

// runAction describes an order and its result.
func runAction(o peer.RunRequest, at time.Time, answer api.Start) api.Action {
	a := api.Action{At: api.At(at), Action: "start", Job: o.Job, Target: answer.Node, RunID: answer.RunID, Firing: answer.Firing}
	var details []string
	switch {
	case o.Cancel:
		a.Action = "cancel"
	case o.NewRound:
		details = append(details, "a new round")
	case answer.Together:
		details = append(details, "again, together with "+strings.Join(o.With, ", "))
	case o.Again:
		details = append(details, "again")
	}
	if len(o.Parameters) > 0 { // the run's record has the values
		details = append(details, "with "+strings.Join(slices.Sorted(maps.Keys(o.Parameters)), ", "))
	}
	if answer.State == api.StartWaiting && strings.HasPrefix(answer.Reason, answer.State) {
		details = append(details, answer.Reason)
	} else if answer.Reason != "" {
		details = append(details, answer.State+": "+answer.Reason)
	}
	a.Detail = strings.Join(details, "; ")
	return a
}

// orderRoutes start and cancel jobs, and decide on approvals.
type orderRoutes struct {
	local      localNode
	dispatcher *scheduler.Dispatcher
	peers      *peer.Client
	actions    actionLog
	sendTests  func(context.Context, *scheduler.Job) []api.ReportAnswer
}

// dispatch carries out an order on the node that the parameter node names, or else on its default node.
func (h *orderRoutes) dispatch(r *http.Request, o peer.RunRequest) (answer api.Start, err error) {
	job, ok := h.dispatcher.Job(o.Job)
	if !ok {
		return answer, scheduler.ErrUnknownJob
	}
	node := cmp.Or(r.URL.Query().Get("node"), h.defaultNode(job, o), h.local.name())
	if node == api.OwnerNode {
		node = h.ownerOf(job.Job)
	}
	o.By, o.Only = origin(r), tokenOf(r).jobs
	asked := time.Now()
	ctx, cancel := context.WithTimeout(r.Context(), startLimit)
	defer cancel()
	switch {
	case node == "":
		err = unavailable("no node owns job " + quoteName(o.Job) + " now")
	case node != h.local.name():
		answer, err = h.peers.Run(ctx, node, o)
		if err != nil && !errors.Is(err, scheduler.ErrRan) {
			err = unavailable(err.Error())
		}
	case o.Cancel:
		answer = o.Execute(ctx, h.dispatcher)
	case wantsJSON(r):
		answer, err = o.Start(ctx, h.dispatcher, peer.StartWatch)
	default:
		answer, err = o.Start(ctx, h.dispatcher, 0)
	}
	answer.Node, answer.Firing = node, api.At(o.Firing)
	if node != "" {
		h.actions.keep(r, runAction(o, asked, answer), jobError(o.Job, err))
	}
	return answer, err
}

// defaultNode returns the owner of the job for a round of a chain, and for a firing that can't run on this
// node. Otherwise, and if the owner can't be asked, it returns "".
func (h *orderRoutes) defaultNode(job scheduler.JobStatus, o peer.RunRequest) string {
	if view := h.local.view(); o.Firing.IsZero() || !job.Chained && !job.Job.Excluded || view == nil || view.Lease() != nil {
		return ""
	}
	return h.ownerOf(job.Job)
}

// ownerOf returns the node that runs a job when it is due, "" if there is none.
func (h *orderRoutes) ownerOf(job *scheduler.Job) string {
	view := h.local.view()
	switch {
	case view != nil && h.local.elects() && job.ClusterPolicy != election.EveryNode:
		return job.Decide(true, view).Owner
	case view != nil && view.Lease() == nil && job.Excluded:
		return view.Among(job.Nodes).AvailableLeader()
	}
	return h.local.name()
}

// startLimit is how long a start may wait for the end of the instances that it replaces.
const startLimit = 5 * time.Second

// start starts a job. Clients that ask for JSON get the result, others only learn that the
// request was valid.
func (h *orderRoutes) start(w response, r *http.Request) error {
	return h.startAll(w, r, peer.RunRequest{Job: jobName(r)})
}

// startFiring runs a past firing.
func (h *orderRoutes) startFiring(w response, r *http.Request) error {
	at, err := time.Parse(time.RFC3339, r.PathValue("at"))
	if err != nil || at.IsZero() {
		return badRequest("the firing must be a timestamp such as 2026-01-31T06:00:00Z")
	}
	p := paramsOf(r)
	again := p.bool("again", false)
	if p.err != nil {
		return p.err
	}
	with := r.URL.Query()["with"]
	if len(with) > 0 {
		chain, _ := h.dispatcher.Chains.Round(jobName(r), at)
		for _, name := range with {
			if !again || !slices.ContainsFunc(chain.Steps, func(s scheduler.Step) bool { return s.Job.Name == name && !s.Job.Approval }) {
				return badRequest("with needs again=true, and jobs of the same chain that are no approvals")
			}
		}
	}
	return h.startAll(w, r, peer.RunRequest{Job: jobName(r), Firing: at, Again: again, With: with})
}

// startAll carries out orders to start jobs. It answers with the result of the first one that failed, or
// else of the first one. Each job with parameters gets those of the request.
func (h *orderRoutes) startAll(w response, r *http.Request, orders ...peer.RunRequest) error {
	body := sync.OnceValues(func() (api.StartRequest, error) {
		return readBody[api.StartRequest](r.Body, "parameters, or empty")
	})
	for i := range orders {
		job, ok := h.dispatcher.Job(orders[i].Job)
		if !ok || len(job.Job.Parameters) == 0 {
			continue
		}
		request, err := body()
		if r.ContentLength > maxBodyBytes {
			err = badRequest("the body is too large: parameters may have at most 64 KiB")
		}
		if err != nil {
			return err
		}
		if err := job.Job.CheckParameterSize(request.Parameters); err != nil { // before they are sent to another node
			return badRequest(err.Error())
		}
		orders[i].Parameters = request.Parameters
	}
	if len(orders) > 1 {
		if err := h.divideParameters(orders); err != nil {
			return err
		}
	}
	answers, errs := make([]api.Start, len(orders)), make([]error, len(orders))
	lists.Parallel(orders, func(i int, o peer.RunRequest) { answers[i], errs[i] = h.dispatch(r, o) })
	failed := slices.IndexFunc(answers, func(a api.Start) bool { return a.State == api.StartFailed })
	return h.respondOrder(w, r, answers[max(0, failed)], cmp.Or(errs...))
}

// divideParameters leaves each order with the values for its own job. It checks them before any job starts, because
// the refusal of one job would not stop the others.
func (h *orderRoutes) divideParameters(orders []peer.RunRequest) error {
	unknown := make(map[string]string)
	for _, o := range orders {
		maps.Copy(unknown, o.Parameters)
	}
	for i, o := range orders {
		job, ok := h.dispatcher.Job(o.Job)
		if !ok {
			return errNotFound
		}
		orders[i].Parameters = make(map[string]string)
		for _, p := range job.Job.Parameters {
			if value, set := o.Parameters[p.Name]; set {
				if err := p.Check(value); err != nil {
					return badRequest(err.Error())
				}
				orders[i].Parameters[p.Name] = value
				delete(unknown, p.Name)
			}
		}
	}
	if len(unknown) > 0 {
		return badRequest("no first job of the chain has the parameter " + slices.Sorted(maps.Keys(unknown))[0])
	}
	return nil
}

// respondOrder answers with the result of an order. A request that names no node gets a body only if it asks for JSON.
func (h *orderRoutes) respondOrder(w response, r *http.Request, answer api.Start, err error) error {
	if err != nil || !wantsJSON(r) && r.URL.Query().Get("node") == "" {
		return h.actions.respondEmpty(w, r, jobName(r), err)
	}
	h.actions.logRequest(r, jobName(r))
	return w.json(answer)
}

func (h *orderRoutes) cancel(w response, r *http.Request) error {
	name := jobName(r)
	if r.URL.Query().Get("node") != "" {
		answer, err := h.dispatch(r, peer.RunRequest{Job: name, Cancel: true})
		return h.respondOrder(w, r, answer, err)
	}
	action := api.Action{At: api.At(time.Now()), Action: "cancel", Job: name, Target: h.local.name()}
	err := h.dispatcher.CancelJob(r.Context(), name, origin(r))
	h.actions.keep(r, action, jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}

func (h *orderRoutes) cancelRetries(w response, r *http.Request) error {
	name := jobName(r)
	action := api.Action{At: api.At(time.Now()), Action: "cancel", Job: name, Detail: "pending retries"}
	err := h.dispatcher.CancelRetries(r.Context(), name)
	h.actions.keep(r, action, jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}

// testReports sends a test to each receiver that a job has for its reports.
func (h *orderRoutes) testReports(w response, r *http.Request, job scheduler.JobStatus) error {
	h.actions.record(r, api.Action{Action: "test-reports", Job: job.Job.Name}, nil)
	return w.json(h.sendTests(r.Context(), job.Job))
}
