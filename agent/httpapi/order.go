package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

const (
	pathOrders = "/orders"
	// maxOrderBytes limits the body of POST /orders. It has room for api.MaxOrderFirings.
	maxOrderBytes = 32 << 20
)

// orderRoutes create, show and stop orders.
type orderRoutes struct {
	*orderRequests
	book *order.Book
}

// create accepts an order.
func (h *orderRoutes) create(w response, r *http.Request) error {
	request, err := readBody[api.OrderRequest](r.Body, "id, kind, work, lost, paused, dismissals and again")
	if err := cmp.Or(err, checkOrder(&request)); err != nil {
		return err
	}
	author, secrets := h.authorOf(r), []string(nil)
	for _, work := range request.Work {
		job, err := h.admit(&author, &work)
		if err != nil {
			return err
		}
		secrets = append(secrets, h.secretParameters(&job, work.Parameters)...)
	}
	accepted, err := h.book.Accept(r.Context(), request, author, lists.Distinct(secrets))
	switch {
	case errors.Is(err, order.ErrExists), errors.Is(err, order.ErrTooMany):
		return conflict(err.Error())
	case err != nil:
		return jobError("", err)
	}
	h.actions.record(r, orderAction("order", &accepted), nil)
	return w.json(accepted)
}

// checkOrder checks the parts of an order that do not depend on the jobs.
func checkOrder(request *api.OrderRequest) error {
	isRepair, firings := request.Kind == api.OrderRepair, 0
	for _, w := range request.Work {
		firings += len(w.Firings)
		switch {
		case len(w.Firings) == 0 || slices.ContainsFunc(w.Firings, func(f api.OrderFiring) bool { return f.Firing.Unix() <= 0 || f.Firing.Nanosecond() != 0 }):
			return badRequest("each entry of work needs firings, such as 2026-01-31T06:00:00Z")
		case isRepair && len(w.Parameters) > 0, !isRepair && len(w.Steps) > 0:
			return badRequest("only a repair has steps, and only the other kinds have parameters")
		}
	}
	for _, d := range request.Dismissals {
		if err := checkDismissal(&d); err != nil {
			return err
		}
	}
	hasRepairOptions := request.Lost || request.Paused || len(request.Dismissals) > 0
	switch {
	case !slices.Contains([]string{api.OrderRepair, api.OrderBackfill, api.OrderRounds}, request.Kind):
		return badRequest("kind must be repair, backfill or rounds")
	case firings == 0 || firings > api.MaxOrderFirings:
		return badRequest("an order must have from 1 to 100,000 firings")
	case isRepair && request.Again, !isRepair && hasRepairOptions:
		return badRequest("only a repair has lost, paused and dismissals, and only the other kinds have again")
	}
	return checkKey("id", request.ID)
}

// admit checks that the author may order some work, and returns its job.
func (h *orderRoutes) admit(author *order.Author, w *api.OrderWork) (job scheduler.JobStatus, err error) {
	if h.local.Confined() && h.local.other(w.Host) != "" {
		return job, errAskVoter
	}
	for _, name := range append(slices.Clip(w.Steps), w.Job) {
		if !author.Jobs.Match(name) {
			return job, errLimited
		}
		var exists bool
		job, exists = h.catalog.JobAsOf(name, w.Host, time.Now())
		if !exists { // A 404 would mean that the agent is too old.
			return job, conflict("no job " + quoteName(name) + " is known")
		}
		if err := cmp.Or(h.checkRights(author.Jobs, &job), h.catalog.admitOwnJob(author.Jobs, name)); err != nil {
			return job, err
		}
	}
	return job, jobError(w.Job, job.Job.CheckParameterSize(w.Parameters))
}

// secretParameters returns the names of the values that an order must not store, because the records of its runs would not
// either. That includes the names that this node does not know, as for the job of another host.
func (h *orderRoutes) secretParameters(job *scheduler.JobStatus, values map[string]string) (names []string) {
	if len(values) == 0 {
		return nil
	}
	takers, unknown := []*jobspec.Job{job.Job}, maps.Clone(values)
	if chain, _ := h.dispatcher.Chains.Round(job.Job.Name, time.Time{}); job.Host == "" { // The first jobs of a round share the values.
		takers = append(takers, each(chain.Steps, func(s scheduler.Step) *jobspec.Job { return s.Job })...)
	}
	for _, taker := range takers {
		names = append(names, scheduler.UnrecordedValues(taker, values)...)
		for _, p := range taker.Parameters {
			delete(unknown, p.Name)
		}
	}
	return slices.AppendSeq(names, maps.Keys(unknown))
}

// orderAction describes the beginning or the end of an order.
func orderAction(verb string, o *api.Order) api.Action {
	a := api.Action{Action: verb, Target: o.Node, Detail: fmt.Sprintf("%s (order %s)", health.OrderText(o), o.ID)}
	if len(o.Jobs) == 1 {
		a.Job = o.Jobs[0]
	}
	return a
}

// orderQuery reads the parameters of a request about orders.
func orderQuery(r *http.Request) (peer.OrderQuery, error) {
	p := paramsOf(r)
	jobs := p.selection("job")
	after, notCount := strconv.ParseUint(cmp.Or(p.Get("after"), "0"), 10, 31)
	wait, notWait := strconv.ParseUint(cmp.Or(p.Get("wait_ms"), "0"), 10, 31)
	p.require(notCount == nil && notWait == nil, "after and wait_ms must be numbers")
	q := peer.OrderQuery{ID: r.PathValue("id"), Patterns: jobs.Patterns, Labels: jobs.Labels, By: requesterOf(r), Only: tokenOf(r).jobs}
	if q.ID != "" {
		q.After, q.Wait = int(after), min(time.Duration(wait)*time.Millisecond, peer.MaxOrderWait)
	}
	return q, p.err
}

// list serves the orders of this node, or of all nodes.
func (h *orderRoutes) list(w response, r *http.Request) error {
	q, err := orderQuery(r)
	if err != nil {
		return err
	}
	list := api.OrderList{Orders: append([]api.Order{}, h.book.Answer(r.Context(), q)...)}
	if clusterScope(r) {
		reachable, unreachable := h.catalog.OtherNodes()
		orders, silent := h.peers.OrdersOf(r.Context(), reachable, q)
		list.Orders, list.NotAsked = append(list.Orders, orders...), slices.Sorted(slices.Values(append(unreachable, silent...)))
		slices.SortStableFunc(list.Orders, func(a, b api.Order) int { return a.CreatedAt.Compare(b.CreatedAt.Time) })
	}
	return w.json(list)
}

// show serves one order with its results.
func (h *orderRoutes) show(w response, r *http.Request) error {
	return w.result(h.ask(r, false))
}

// stop ends an order for the selected jobs.
func (h *orderRoutes) stop(w response, r *http.Request) error {
	stopped, err := h.ask(r, true)
	if err != nil {
		return err
	}
	if stopped.State == api.OrderStopped || stopped.State == api.OrderRunning {
		h.actions.record(r, orderAction("stop-order", &stopped), nil)
	}
	return w.json(stopped)
}

// ask passes a request about one order to the node in the parameter node.
func (h *orderRoutes) ask(r *http.Request, stop bool) (api.Order, error) {
	q, err := orderQuery(r)
	if err != nil {
		return api.Order{}, err
	}
	q.Stop = stop
	var orders []api.Order
	if node := h.local.otherNode(r); node == "" {
		ctx, cancel := context.WithTimeout(r.Context(), 2*startLimit)
		defer cancel()
		orders = h.book.Answer(ctx, q)
	} else if orders, err = h.peers.Orders(r.Context(), node, q); err != nil {
		return api.Order{}, cmp.Or(h.local.checkConnected(node), unavailable(err.Error()))
	}
	if len(orders) == 0 {
		return api.Order{}, bareError(http.StatusNotFound, "no order "+quoteName(q.ID)+" is known")
	}
	return orders[0], nil
}
