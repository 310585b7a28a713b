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
func (h *handler) health(w http.ResponseWriter, r *http.Request) error {
	h.Dispatcher.Job("")
	return h.respondHealth(w, r, nil)
}

// readiness returns 200 while the agent is in service. It ignores the quorum, because taking this node
// out of service would not restore it.
func (h *handler) readiness(w http.ResponseWriter, r *http.Request) error {
	h.Dispatcher.Job("")
	return h.respondHealth(w, r, h.Ready())
}

func (h *handler) respondHealth(w http.ResponseWriter, r *http.Request, err error) error {
	w.Header().Set("Cache-Control", "no-store")
	switch {
	case err != nil && wantsJSON(r):
		return h.jsonStatus(w, http.StatusServiceUnavailable, api.Health{Reason: err.Error()})
	case err != nil:
		return unavailable(err.Error())
	case wantsJSON(r):
		return h.json(w, api.Health{OK: true})
	default:
		return h.text(w, "ok")
	}
}
