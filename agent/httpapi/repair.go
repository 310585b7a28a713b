package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/repair"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// repairPlan serves what a repair would do.
func (h *archiveRoutes) repairPlan(w response, r *http.Request) error {
	p := paramsOf(r)
	q := inspect.RepairQuery{
		Selection: p.selection("job"), Sees: tokenOf(r).sees, Period: p.firings(),
		Node: p.Get("node"), Lost: p.bool("lost", false), Paused: p.bool("paused", false), Latest: p.bool("latest", false),
	}
	if p.err != nil {
		return p.err
	}
	if _, err := h.catalog.checkTarget(tokenOf(r), "", q.Node); err != nil {
		return err
	}
	plan, err := h.catalog.RepairPlan(r.Context(), q)
	if errors.Is(err, context.Canceled) { // The client has left.
		return nil
	}
	return w.result(plan, err)
}

// firings reads the parameters from and to as inspect.RepairQuery.Period.
func (p *params) firings() func(*time.Location) history.Span {
	from, to := p.bound("from"), p.bound("to")
	p.require(to.IsZero() || !from.IsZero(), "the parameter to needs from")
	if from.IsZero() {
		return nil
	}
	p.require(to.IsZero() || !to.Last(time.UTC).Before(from.First(time.UTC)), "from must not be after to")
	if to.IsZero() {
		to = timetext.Bound{Time: time.Now().AddDate(1, 0, 0)}
	}
	return func(zone *time.Location) history.Span {
		return history.Span{First: from.First(zone), Last: to.Last(zone)}
	}
}

// bound returns a time in RFC 3339 form or a date, or the zero Bound.
func (p *params) bound(name string) timetext.Bound {
	date, err := time.Parse(time.DateOnly, p.Get(name))
	bound := timetext.Bound{Time: date, IsDate: true}
	if err != nil {
		bound = timetext.Bound{Time: p.time(name, time.Time{})}
	}
	p.require(bound.IsZero() || bound.Year() >= 1970 && bound.Year() <= 2200, name+" must be in the years 1970 to 2200")
	return bound
}

// repair starts a firing of a plan, unless it may have been started since.
func (h *controlRoutes) repair(w response, r *http.Request) error {
	condition, isValid := repair.ParseFingerprint(r.URL.Query().Get("if_unchanged"))
	if !isValid {
		return badRequest("the parameter if_unchanged must be the fingerprint of a firing from GET /repair")
	}
	q, err := h.firingRequest(r, true)
	if err != nil {
		return err
	}
	q.Repair = &condition
	answer, err := h.dispatchFor(r, q)
	return h.respondStart(w, r, answer, err)
}

// maxDismissalNote is the length limit of a note, in characters.
const maxDismissalNote = 500

// dismiss records that nobody will repair some failures.
func (h *controlRoutes) dismiss(w response, r *http.Request) error {
	d, err := readBody[api.Dismissal](r.Body, "first, last, up_to, manual, paused and note")
	if err := cmp.Or(err, checkDismissal(&d)); err != nil {
		return err
	}
	d.Job, d.Host = jobName(r), r.URL.Query().Get("node")
	stored, err := h.storeDismissal(r.Context(), callerOf(r), d)
	if err != nil {
		return jobError(d.Job, err)
	}
	h.actions.logRequest(r, d.Job)
	return w.json(inspect.APIDismissal(d.Job, h.local.otherNode(r), stored))
}

func checkDismissal(d *api.Dismissal) error {
	switch now := time.Now(); {
	case !election.Printable(d.Note, maxDismissalNote):
		return badRequest("a dismissal needs a note of at most 500 printable characters")
	case d.UpTo.IsZero(), d.First.IsZero() != d.Last.IsZero(), d.Last.Before(d.First.Time):
		return badRequest("first, last and up_to must be those of a dismissal from GET /repair")
	case wallclock.InFuture(d.UpTo.Time, now), wallclock.InFuture(d.Last.Time, now):
		return badRequest("failures in the future cannot be dismissed")
	}
	return nil
}

// storeDismissal stores a dismissal on its host, or here if that node is away.
func (h *controlRoutes) storeDismissal(ctx context.Context, caller order.Author, d api.Dismissal) (*history.Dismissal, error) {
	job, exists := h.catalog.findOn(d.Host, d.Job)
	if !exists {
		return nil, scheduler.ErrUnknownJob
	}
	if h.local.Confined() && job.Job.ClusterPolicy != election.EveryNode {
		return nil, errAskVoter // The voters would ignore the dismissal.
	}
	stored := &history.Dismissal{
		First: d.First.Time, Last: d.Last.Time, UpTo: d.UpTo.Time, Manual: d.Manual, Paused: d.Paused, Note: d.Note,
		By: cmp.Or(caller.Actor.Who, caller.Requester), At: time.Now(),
	}
	q, answer := peer.RunRequest{Job: d.Job, Dismiss: stored}, api.Start{State: api.StartStarted, Node: h.local.other(d.Host)}
	switch isAway, err := h.catalog.DismissWhileAway(&job, answer.Node, *stored, caller.Jobs.Match); {
	case errors.Is(err, inspect.ErrNotCovered):
		return nil, bareError(http.StatusForbidden, err.Error())
	case isAway:
		h.actions.keepFor(caller, runAction(q, stored.At, answer), err)
		return stored, err
	}
	answer, err := h.dispatch(ctx, caller, d.Host, q, 0)
	if err == nil && answer.State == api.StartFailed {
		err = conflict(answer.Reason)
	}
	return stored, err
}

// dismissalsOf returns api.Why.Dismissals. at is zero unless the request asks about one firing.
func (h *jobRoutes) dismissalsOf(why *api.Why, job *scheduler.JobStatus, at time.Time) (list []api.Dismissal) {
	for _, d := range h.catalog.Dismissals(job, cmp.Or(why.OnNode, why.Host, why.Node)) {
		if at.IsZero() || d.Covers(at, time.Time{}) {
			list = append(list, inspect.APIDismissal(why.Name, why.Host, &d))
		}
	}
	return list
}

// dismissalText describes a dismissal in an action.
func dismissalText(d *history.Dismissal) string {
	switch {
	case d.First.IsZero():
		return "manual runs: " + d.Note
	case d.First.Before(d.Last):
		return "the firings from " + d.First.UTC().Format(time.RFC3339) + " to " + d.Last.UTC().Format(time.RFC3339) + ": " + d.Note
	}
	return "the firing of " + d.Last.UTC().Format(time.RFC3339) + ": " + d.Note
}
