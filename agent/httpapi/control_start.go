package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
)

// start starts a job. Clients that ask for JSON get the result, others only learn that the
// request was valid.
func (h *controlRoutes) start(w response, r *http.Request) error {
	if tokenOf(r).scope == scopeRun && h.mayFollowApproval(r) {
		return bareError(http.StatusForbidden, "this token may not start a step that could skip an approval: start its chain instead")
	}
	key := r.URL.Query().Get("key")
	if err := checkKey("key", key); err != nil {
		return err
	}
	return h.startAll(w, r, peer.RunRequest{Job: jobName(r), Key: key})
}

// mayFollowApproval reports whether the job of a request depends on an approval, directly or through other steps. Only its
// host knows the chain of a host's job, so any step of such a chain counts.
func (h *controlRoutes) mayFollowApproval(r *http.Request) bool {
	job, ok := h.catalog.find(r, jobName(r))
	if !ok || len(job.Job.After) == 0 {
		return false
	}
	chain, ok := h.dispatcher.Chains.Round(job.Job.Name, time.Time{})
	if !ok || job.Host != "" {
		return true
	}
	gated := map[string]bool{}
	for _, step := range chain.Steps {
		gated[step.Job.Name] = step.Job.Approval || slices.ContainsFunc(step.Job.After, func(name string) bool { return gated[name] })
	}
	return gated[job.Job.Name]
}

// startFiring runs a past firing.
func (h *controlRoutes) startFiring(w response, r *http.Request) error {
	p := paramsOf(r)
	again := p.bool("again", false)
	if p.err != nil {
		return p.err
	}
	q, err := h.firingRequest(r, again)
	if err != nil {
		return err
	}
	if err := h.dispatcher.Chains.CheckUnchanged(q.Job, q.Firing, p.Get("if_unchanged"), tokenOf(r).filter()); err != nil {
		return jobError(q.Job, err)
	}
	return h.startAll(w, r, q)
}

// firingRequest returns the start of the firing that a request names, together with the jobs in the parameter with.
func (h *controlRoutes) firingRequest(r *http.Request, again bool) (q peer.RunRequest, err error) {
	at, err := time.Parse(time.RFC3339, r.PathValue("at"))
	if err != nil || at.IsZero() {
		return q, badRequest("the firing must be a timestamp such as 2026-01-31T06:00:00Z")
	}
	q = peer.RunRequest{Job: jobName(r), Firing: at, Again: again, With: r.URL.Query()["with"]}
	q.With, err = h.startableTogether(r.Context(), r.URL.Query().Get("node"), q)
	return q, err
}

// startableTogether checks q.With. It returns that list, or nil if each job needs its own start. The answer then lacks Together.
func (h *controlRoutes) startableTogether(ctx context.Context, node string, q peer.RunRequest) ([]string, error) {
	if job, _ := h.catalog.findOn(node, q.Job); len(q.With) == 0 || job.Host != "" { // Only its host knows the chain.
		return nil, nil
	}
	chain, _ := h.dispatcher.Chains.Round(q.Job, q.Firing)
	for _, name := range q.With {
		if !q.Again || !slices.ContainsFunc(chain.Steps, func(s scheduler.Step) bool { return s.Job.Name == name && !s.Job.Approval }) {
			return nil, badRequest("the parameter 'with' requires again=true, and may list only jobs of the same chain that are not approval steps")
		}
	}
	// Only a start of its own can refuse a job whose values are unknown.
	hasValues := slices.ContainsFunc(q.With, func(name string) bool { return h.dispatcher.Chains.HasSetValues(name, q.Firing) })
	if hasValues || !h.ownersAcceptStarts(ctx, append(slices.Clip(q.With), q.Job)) {
		return nil, nil
	}
	return q.With, nil
}

// checkKey checks a parameter or a field that identifies a request.
func checkKey(name, key string) error {
	isOther := func(r rune) bool {
		return r > unicode.MaxASCII || r != '-' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	}
	if len(key) > 64 || strings.ContainsFunc(key, isOther) {
		return badRequest(name + " may have up to 64 letters, digits and hyphens")
	}
	return nil
}

// startAll carries out requests to start jobs. It answers with the result of the first one that failed, or
// else of the first one. Each job with parameters gets those of the request.
func (h *controlRoutes) startAll(w response, r *http.Request, starts ...peer.RunRequest) error {
	body := sync.OnceValues(func() (api.StartRequest, error) {
		return readBody[api.StartRequest](r.Body, "parameters, or empty")
	})
	for i := range starts {
		job, ok := h.catalog.find(r, starts[i].Job)
		if !ok || len(job.Job.Parameters) == 0 && job.Host == "" { // only its host knows the parameters of a job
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
		starts[i].Parameters = request.Parameters
	}
	if len(starts) > 1 {
		if err := h.divideParameters(starts); err != nil {
			return err
		}
	}
	answers, errs := make([]api.Start, len(starts)), make([]error, len(starts))
	lists.Parallel(starts, func(i int, q peer.RunRequest) { answers[i], errs[i] = h.dispatchFor(r, q) })
	failed := slices.IndexFunc(answers, func(a api.Start) bool { return a.State == api.StartFailed })
	return h.respondStart(w, r, answers[max(0, failed)], cmp.Or(errs...))
}
