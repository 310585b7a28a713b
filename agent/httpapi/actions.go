package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/netip"
	"os/user"
	"path"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/api"
)

// actionLog logs and stores the requests that change something.
type actionLog struct {
	log   hclog.Logger
	store trail.Actions
}

// record is keep, and also logs a request that was carried out.
func (l actionLog) record(r *http.Request, a api.Action, err error) {
	if err == nil {
		l.logRequest(r, cmp.Or(a.Job, a.Match))
	}
	l.keep(r, a, err)
}

// keep stores a request, unless err refuses it. After other errors, such as a client that has left, it may
// have had its effect.
func (l actionLog) keep(r *http.Request, a api.Action, err error) { l.add(byActor(r, a), err) }

// keepFor is keep for an action that has no claimed name.
func (l actionLog) keepFor(caller order.Author, a api.Action, err error) {
	a.Who, a.Auth, a.Address, a.Via = caller.Actor.Who, caller.Actor.Auth, caller.Actor.Address, caller.Actor.Via
	l.add(a, err)
}

func (l actionLog) add(a api.Action, err error) {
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
	l.store.Add(a)
}

// logRequest logs an accepted request to start, cancel, pause or resume a job, or to reload the
// configuration (job is "" then), with its requester and address.
func (l actionLog) logRequest(r *http.Request, job string) {
	pairs := []any{"action", path.Base(r.URL.Path)}
	if job != "" {
		pairs = append(pairs, "job", job)
	}
	pairs = append(pairs, "via", requesterOf(r))
	if clusterScope(r) {
		pairs = append(pairs, "scope", api.ScopeCluster)
	}
	if client := clientOf(r); client != "" {
		pairs = append(pairs, "from", client)
	}
	l.log.Info("API request", pairs...)
}

// respondEmpty responds to a mutating request with an empty 200 or the reason for refusal.
func (l actionLog) respondEmpty(w response, r *http.Request, name string, err error) error {
	if err != nil {
		return jobError(name, err)
	}
	l.logRequest(r, name)
	return w.send(http.StatusOK, "application/octet-stream", nil)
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
	t := tokenOf(r)
	switch {
	case t.user != nil:
		a.Who, a.Auth, a.Address = t.name, "proxy", cmp.Or(account, a.Address)
	case t.name != "":
		a.Who, a.Auth, a.Address = t.name, "token", cmp.Or(account, a.Address)
	case account != "":
		a.Who, a.Auth = account, "socket"
	}
	if a.Claimed == a.Who {
		a.Claimed = ""
	}
	return a
}

// callerOf describes who has sent a request.
func callerOf(r *http.Request) order.Author {
	return order.Author{Actor: byActor(r, api.Action{}), Requester: requesterOf(r), Jobs: tokenOf(r).jobs}
}

// callerContext is the context key of withActor.
type callerContext struct{}

// withActor returns a context that says who has asked for a reload.
func withActor(ctx context.Context, r *http.Request) context.Context {
	return context.WithValue(ctx, callerContext{}, callerOf(r))
}

// Actor returns an action that says only who has asked for a reload. It is empty if that was no request.
func Actor(ctx context.Context) api.Action {
	c, _ := ctx.Value(callerContext{}).(order.Author)
	return c.Actor
}

// Requester is like Actor, but returns the words that the log uses.
func Requester(ctx context.Context) string {
	c, _ := ctx.Value(callerContext{}).(order.Author)
	return c.Requester
}

// listActions serves a page of the actions on all nodes.
func (h *archiveRoutes) listActions(w response, r *http.Request) error {
	p := paramsOf(r)
	base := p.records(tokenOf(r), h.catalog)
	q := api.ActionQuery{
		Job: base.Job, Node: base.Node, From: base.From, To: base.To, Action: p.Get("action"), Who: p.Get("who"), Cursor: p.Get("cursor"),
		Limit: p.count("limit", defaultPage, maxPage),
	}
	if p.err != nil {
		return p.err
	}
	page, err := h.actions.store.Page(q, tokenOf(r).filter())
	return w.result(page, cursorError(err))
}
