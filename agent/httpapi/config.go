package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// configRoutes show and reload the configuration.
type configRoutes struct {
	local   localNode
	actions actionLog
	peers   *peer.Client
	loaded  func() inspect.LoadStatus
	reload  func(context.Context) error
}

func (h *configRoutes) configStatus(w response, r *http.Request) error {
	status := h.apiConfigStatus()
	if tokenOf(r).jobs != "" { // a problem can quote any line of a file
		status.Errors, status.Warnings = nil, nil
	}
	if clusterScope(r) {
		status.FailedOn = h.peers.FailedReloads(r.Context())
	}
	return w.json(status)
}

// reloadConfig reads the configuration again, and answers 422 if that failed.
func (h *configRoutes) reloadConfig(w response, r *http.Request) error {
	// A reload must not stop half way if the client disconnects.
	err := h.reload(withActor(context.WithoutCancel(r.Context()), r))
	if errors.Is(err, scheduler.ErrStopping) {
		return unavailable("the agent is stopping")
	}
	h.actions.logRequest(r, "")
	status := http.StatusOK
	if err != nil {
		status = http.StatusUnprocessableEntity
	}
	answer := h.apiConfigStatus()
	if dispute := h.local.Dispute(); dispute != nil && err == nil {
		answer.Warnings = append(answer.Warnings, api.Problem{Message: dispute.String(), Hint: "give the other nodes the same jobs, and reload them too"})
	}
	return w.jsonStatus(status, answer)
}

func (h *configRoutes) apiConfigStatus() api.ConfigStatus {
	loaded, c := h.loaded(), h.local.Config()
	out := api.ConfigStatus{
		State:    api.ConfigLoaded,
		Trigger:  loaded.Trigger,
		By:       loaded.By,
		At:       api.At(loaded.At),
		LoadedAt: api.At(loaded.LoadedAt),
		JobSetID: c.JobSetID,
		Jobs:     len(c.Jobs),
		Reloads:  loaded.Reloads,
		Failures: loaded.Failures,
		Warnings: describe.Problems(loaded.Problems.Warnings()),
	}
	if loaded.Failure == nil {
		return out
	}
	out.State = api.ConfigFailed
	out.SettingsLoaded = loaded.SettingsLoaded
	out.Errors = loaded.Errors()
	return out
}
