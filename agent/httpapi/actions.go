package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/netip"
	"os/user"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// recordAction logs and stores a request that was carried out.
func (h *handler) recordAction(r *http.Request, a api.Action) {
	h.logRequest(r, cmp.Or(a.Job, a.Match))
	h.keepAction(r, a, nil)
}

// keepAction stores a request, unless err refuses it. After other errors, such as a client that has left, it may
// have had its effect.
func (h *handler) keepAction(r *http.Request, a api.Action, err error) {
	if refusal, ok := errors.AsType[*statusError](err); ok && refusal.status < http.StatusInternalServerError {
		return
	}
	if errors.Is(err, context.Canceled) {
		err = errors.New("the client did not wait for the result")
	}
	if err != nil && a.Detail != "" {
		a.Detail += "; "
	}
	a.Detail += errorText(err)
	h.Actions.Add(byActor(r, a))
}

// byActor adds to an action who has sent a request.
func byActor(r *http.Request, a api.Action) api.Action {
	a.Via = clientKind(r)
	if remote, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		a.Address = remote.Addr().Unmap().String()
	}
	var account string
	if uid, ok := peerAccount(r); ok {
		id := strconv.FormatUint(uint64(uid), 10)
		account = "uid " + id
		if u, err := user.LookupId(id); err == nil {
			account = u.Username
		}
	}
	switch name := tokenOf(r).name; {
	case name != "":
		a.Who, a.Auth, a.Address = name, "token", cmp.Or(account, a.Address)
	case account != "":
		a.Who, a.Auth = account, "socket"
	}
	if a.Claimed == a.Who {
		a.Claimed = ""
	}
	return a
}

// actorContext is the context key of withActor.
type actorContext struct{}

// withActor returns a context that says who has sent a request, for Actor and scheduler.Origin.
func withActor(ctx context.Context, r *http.Request) context.Context {
	return context.WithValue(scheduler.WithOrigin(ctx, origin(r)), actorContext{}, byActor(r, api.Action{}))
}

// Actor returns an action that says only who has asked for a reload. It is empty if that was no request.
func Actor(ctx context.Context) api.Action {
	a, _ := ctx.Value(actorContext{}).(api.Action)
	return a
}

// actions serves a page of the actions on all nodes.
func (h *handler) actions(w http.ResponseWriter, r *http.Request) error {
	base, err := recordQuery(r)
	if err != nil {
		return err
	}
	query := r.URL.Query()
	q := api.ActionQuery{
		Job: base.Job, Node: base.Node, From: base.From, To: base.To, Action: query.Get("action"), Who: query.Get("who"), Cursor: query.Get("cursor"),
	}
	if q.Limit, err = countParam(r, "limit", defaultPage, maxPage); err != nil {
		return err
	}
	var sees func(string) bool
	if t := tokenOf(r); t.jobs != "" {
		sees = t.sees
	}
	page, err := h.Actions.Page(q, sees)
	switch {
	case errors.Is(err, archive.ErrCursor):
		return badRequest("cursor must be the next_cursor of an earlier page")
	case err != nil:
		return err
	}
	return h.json(w, page)
}

// auditedByDefault is the period of an audit without the parameter from.
const auditedByDefault = 30 * 24 * time.Hour

// audit compares the firings that were due with the records.
func (h *handler) audit(w http.ResponseWriter, r *http.Request) error {
	q, err := recordQuery(r)
	if err != nil {
		return err
	}
	to := cmp.Or(q.To, time.Now())
	if to.Before(q.From) {
		return badRequest("from must not be in the future")
	}
	result, err := h.Auditor.Audit(r.Context(), cmp.Or(q.From, to.Add(-auditedByDefault)), to, q.SelectsJob)
	switch {
	case errors.Is(err, context.Canceled): // the client has left
		return nil
	case err != nil:
		return err
	}
	return h.json(w, result)
}
