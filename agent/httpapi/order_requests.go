package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// orderRequests implements order.Requests with the code of the routes that start and dismiss a single firing.
type orderRequests struct{ *controlRoutes }

// NewOrderRequests returns what an order.Book needs of the API. It does not use c.Orders.
func NewOrderRequests(c Config) order.Requests { return &orderRequests{newControlRoutes(c)} }

// authorOf is callerOf with what presentJobs needs.
func (h *orderRequests) authorOf(r *http.Request) order.Author {
	author, t := callerOf(r), tokenOf(r)
	isNamed := func(configured config.Token) bool { return configured.Name == t.name }
	if t.user != nil {
		author.Groups = each(t.user.groups, func(g config.ProxyGroup) string { return g.Name })
	} else if slices.ContainsFunc(webOf(h.local.Config()).Tokens, isNamed) {
		author.Token = t.name
	}
	return author
}

// presentJobs returns the jobs that the configuration now lets the author of an order start. ok is false if there are none.
func (h *orderRequests) presentJobs(author *order.Author) (jobs peer.JobPatterns, ok bool) {
	web := webOf(h.local.Config())
	switch {
	case author.Token != "":
		i := slices.IndexFunc(web.Tokens, func(t config.Token) bool { return t.Name == author.Token && scopes[t.Scope].includes(scopeOperate) })
		if i < 0 {
			return "", false
		}
		return peer.JobPatterns(strings.Join(web.Tokens[i].Jobs, "\n")), true
	case len(author.Groups) > 0:
		hasLeft := func(g config.ProxyGroup) bool { return !slices.Contains(author.Groups, g.Name) }
		user := proxyUser{groups: slices.DeleteFunc(slices.Clone(cmp.Or(web.Proxy, new(config.Proxy)).Groups), hasLeft)}
		t := user.tokenFor(scopeOperate)
		return cmp.Or(t, new(token)).jobs, t != nil
	}
	return author.Jobs, true
}

// checkRights returns an error unless some patterns cover the whole chain of a job.
func (h *orderRequests) checkRights(jobs peer.JobPatterns, job *scheduler.JobStatus) error {
	if jobs != "" && slices.ContainsFunc(h.catalog.ChainNames(job), func(name string) bool { return !jobs.Match(name) }) {
		return errPartOfChain
	}
	return nil
}

func (h *orderRequests) Permit(author *order.Author, job *scheduler.JobStatus) error {
	present, ok := h.presentJobs(author)
	if !ok {
		return errors.New("the author's token or group has lost the right to start jobs")
	}
	return cmp.Or(h.checkRights(author.Jobs, job), h.checkRights(present, job))
}

func (h *orderRequests) Start(ctx context.Context, author *order.Author, node string, q peer.RunRequest) (start api.Start, err error) {
	job, exists := h.catalog.findOn(node, q.Job)
	canAskOwners := h.local.Elects() && !h.local.UsesLease() && !h.local.Confined()
	hasOneOwner := exists && job.Job.ClusterPolicy != election.EveryNode
	if node == "" && canAskOwners && hasOneOwner {
		node = api.OwnerNode
	}
	q.With, err = h.startableTogether(ctx, node, q)
	if err == nil {
		start, err = h.dispatch(ctx, *author, node, q, 0)
	}
	if start.State == api.StartFailed && start.Reason == scheduler.ErrStopping.Error() { // A different node gives this refusal no code.
		err = fmt.Errorf("the agent on %s is stopping", start.Node)
	}
	return start, orderError(q.Job, err)
}

func (h *orderRequests) Dismiss(ctx context.Context, author *order.Author, d api.Dismissal) error {
	_, err := h.storeDismissal(ctx, *author, d)
	return orderError(d.Job, err)
}

func (h *orderRequests) Round(ctx context.Context, node string, q peer.RoundQuery) (api.Chain, error) {
	round, err := h.catalog.roundOn(ctx, h.peers, node, q)
	if err == nil && len(round.Steps) == 0 {
		err = scheduler.ErrUnknownJob
	}
	return round, err
}

// orderError converts the error of a request about a job to the form that order.Requests describes.
func orderError(job string, err error) error {
	response, ok := errors.AsType[*statusError](jobError(job, err))
	switch {
	case !ok, errors.Is(err, scheduler.ErrUnknownJob): // After a rename, the order looks the job up again.
		return err
	case response.code == api.CodeUnconfirmed:
		return &order.Unconfirmed{Reason: response.text}
	case response.status < http.StatusInternalServerError:
		return &order.Refusal{Code: response.code, Reason: response.text}
	}
	return response
}
