package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// chain shows a round of the chain to which a job belongs.
func (h *jobRoutes) chain(w response, r *http.Request) error {
	p := paramsOf(r)
	at, archived := p.time("at", time.Time{}), p.bool("archive", false)
	if p.err != nil {
		return p.err
	}
	round, err := h.catalog.roundOn(r.Context(), h.peers, p.Get("on"), peer.RoundQuery{Job: jobName(r), At: at, Archived: archived, Only: tokenOf(r).jobs})
	if err != nil {
		return err
	}
	if len(round.Steps) == 0 {
		return errNotFound
	}
	round.Node = p.Get("on")
	return w.json(round)
}

// roundOn returns a round as a node sees it. node may be "" for this node.
func (c catalog) roundOn(ctx context.Context, peers *peer.Client, node string, q peer.RoundQuery) (api.Chain, error) {
	if c.local.other(node) == "" {
		return c.Round(ctx, q)
	}
	round, err := peers.Round(ctx, node, q)
	if err != nil {
		return round, cmp.Or(c.local.checkConnected(node), unavailable(err.Error()))
	}
	return round, nil
}

// startChain starts a round of a chain.
func (h *controlRoutes) startChain(w response, r *http.Request) error {
	at, firsts, err := h.dispatcher.Chains.NewRound(jobName(r))
	if err == nil {
		err = h.checkFirstJobs(r.Context(), firsts)
	}
	if err != nil {
		answer, err := peer.StartResult("", err)
		return h.respondStart(w, r, answer, err)
	}
	starts := each(firsts, func(job *jobspec.Job) peer.RunRequest {
		return peer.RunRequest{Job: job.Name, Firing: at, NewRound: true}
	})
	return h.startAll(w, r, starts...)
}

// alwaysJSON answers in JSON, errors too, whatever the client has asked for.
func alwaysJSON(next handlerFunc) handlerFunc {
	return func(w response, r *http.Request) error {
		r.Header.Set("Accept", "application/json")
		return next(w, r)
	}
}

// decision approves or rejects a round of a job.
func (h *controlRoutes) decision(w response, r *http.Request) error {
	return h.decide(w, r, jobName(r), time.Time{})
}

// taskDecision is decision for a task of a DAG. The key of a run is the instant of its round.
func (h *controlRoutes) taskDecision(w response, r *http.Request) error {
	at, err := time.Parse(time.RFC3339, r.PathValue("key"))
	if err != nil || at.IsZero() {
		return badRequest("the run key must be the timestamp of its round, such as 2026-01-31T06:00:00Z")
	}
	task := jobName(r) + "." + r.PathValue("id")
	if !tokenOf(r).sees(task) {
		return errNotFound
	}
	return h.decide(w, r, task, at)
}

// decide decides on the round at an instant; if that is zero, on the round that the body names.
func (h *controlRoutes) decide(w response, r *http.Request, name string, at time.Time) error {
	request, err := readBody[struct {
		api.DecisionRequest
		Firing *api.Instant `json:"firing"` // nil: absent or null
	}](r.Body, "decision, reason, by, firing, again and if_unchanged")
	switch {
	case err != nil:
		return err
	case request.Decision != api.Approve && request.Decision != api.Reject:
		return badRequest("decision must be approve or reject")
	case utf8.RuneCountInString(request.Reason) > maxPauseNote, utf8.RuneCountInString(request.By) > maxPauseBy:
		return badRequest("the reason field is limited to 500 characters, and the by field to 100")
	case request.Firing == nil:
	case request.Firing.IsZero():
		return badRequest("firing" + notZeroTime)
	case at.IsZero():
		at = request.Firing.Time
	}
	at, err = h.dispatcher.Chains.Decide(r.Context(), scheduler.Approval{Job: name, Sees: tokenOf(r).filter(), At: at, Granted: request.Decision == api.Approve,
		By: tokenOf(r).author(request.By), Reason: request.Reason, Again: request.Again, IfUnchanged: request.IfUnchanged})
	h.actions.keep(r, api.Action{Action: request.Decision, Job: name, Firing: api.At(at), Claimed: request.By, Detail: request.Reason}, jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}
