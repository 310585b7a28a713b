package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/api"
)

// The paths for probes, which need no token.
const (
	pathHealth = "/health"
	pathReady  = "/ready"
)

// health blocks while the scheduler hangs, so that a liveness probe restarts the agent.
func (h *handler) health(w http.ResponseWriter, r *http.Request) {
	h.Dispatcher.Job("")
	h.answerHealth(w, r, nil)
}

// readiness returns 200 while the agent is in service. It ignores the quorum, because taking this node
// out of service would not restore it.
func (h *handler) readiness(w http.ResponseWriter, r *http.Request) {
	h.Dispatcher.Job("")
	h.answerHealth(w, r, h.Ready())
}

func (h *handler) answerHealth(w http.ResponseWriter, r *http.Request, err error) {
	w.Header().Set("Cache-Control", "no-store")
	switch {
	case err != nil && wantsJSON(r):
		h.jsonStatus(w, http.StatusServiceUnavailable, api.Health{Reason: err.Error()})
	case err != nil:
		h.refuse(w, r, http.StatusServiceUnavailable, err.Error())
	case wantsJSON(r):
		h.json(w, api.Health{OK: true})
	default:
		h.text(w, "ok")
	}
}
