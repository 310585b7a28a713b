package httpapi

import (
	"net/http"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
)

func (h *controlRoutes) cancel(w response, r *http.Request) error {
	name := jobName(r)
	if r.URL.Query().Get("node") != "" {
		answer, err := h.dispatchFor(r, peer.RunRequest{Job: name, Cancel: true})
		return h.respondStart(w, r, answer, err)
	}
	action := api.Action{At: api.At(time.Now()), Action: "cancel", Job: name, Target: h.local.Name()}
	err := h.dispatcher.CancelJob(r.Context(), name, requesterOf(r))
	h.actions.keep(r, action, jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}

func (h *controlRoutes) giveUp(w response, r *http.Request) error {
	name := jobName(r)
	action := api.Action{At: api.At(time.Now()), Action: "cancel", Job: name, Detail: "runs on nodes that do not answer"}
	nodes, err := h.dispatcher.GiveUp(r.Context(), name)
	h.actions.keep(r, action, jobError(name, err))
	if err != nil {
		return jobError(name, err)
	}
	h.actions.logRequest(r, name)
	return w.json(append([]string{}, nodes...))
}

// cancelRun ends one run of a job.
func (h *controlRoutes) cancelRun(w response, r *http.Request) error {
	answer, err := h.dispatchFor(r, peer.RunRequest{Job: jobName(r), Cancel: true, RunID: r.PathValue("id")})
	return h.respondStart(w, r, answer, err)
}

func (h *controlRoutes) cancelRetries(w response, r *http.Request) error {
	name := jobName(r)
	action := api.Action{At: api.At(time.Now()), Action: "cancel", Job: name, Detail: "pending retries"}
	err := h.dispatcher.CancelRetries(r.Context(), name)
	h.actions.keep(r, action, jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}
