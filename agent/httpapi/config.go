package httpapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// shownProblems bounds the lists of errors and warnings in an answer.
const shownProblems = 50

// LoadStatus is the result of the newest attempt to load the configuration.
type LoadStatus struct {
	Trigger           string // the cause of the attempt
	By                string // who requested it through the API
	At                time.Time
	LoadedAt          time.Time // of the configuration in effect
	Problems          config.Diagnostics
	Failure           error // nil: what was read is in effect
	SettingsLoaded    bool  // despite Failure, everything but the jobs is in effect
	Reloads, Failures int
}

// AfterFailedReload says what is in effect after a failed reload. See LoadStatus.SettingsLoaded.
func AfterFailedReload(settingsLoaded bool) string {
	if settingsLoaded {
		return "the old jobs stay in effect, with the host's present settings"
	}
	return "the old configuration stays in effect"
}

// configRoutes show and reload the configuration.
type configRoutes struct {
	local   localNode
	actions actionLog
	peers   *peer.Client
	loaded  func() LoadStatus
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
	if dispute := h.local.dispute(); dispute != nil && err == nil {
		answer.Warnings = append(answer.Warnings, api.Problem{Message: dispute.String(), Hint: "give the other nodes the same jobs, and reload them too"})
	}
	return w.jsonStatus(status, answer)
}

func (h *configRoutes) apiConfigStatus() api.ConfigStatus {
	loaded, c := h.loaded(), h.local.config()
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
		Warnings: apiProblems(loaded.Problems.Warnings()),
	}
	if loaded.Failure == nil {
		return out
	}
	out.State = api.ConfigFailed
	out.SettingsLoaded = loaded.SettingsLoaded
	out.Errors = loaded.errors()
	return out
}

// errors returns at least one cause of Failure, which must not be nil.
func (s LoadStatus) errors() []api.Problem {
	if found := s.Problems.Errors(); len(found) > 0 {
		return apiProblems(found)
	}
	return []api.Problem{{Message: s.Failure.Error()}}
}

func apiProblems(diags config.Diagnostics) []api.Problem {
	shown := diags[:min(len(diags), shownProblems)]
	if i := slices.IndexFunc(diags, func(d config.Diagnostic) bool { return d.Ignored }); i >= len(shown) { // status needs one
		shown = slices.Concat(shown[:len(shown)-1], diags[i:i+1])
	}
	return each(shown, func(d config.Diagnostic) api.Problem {
		return api.Problem{File: d.File, Line: d.Line, Column: d.Column, Job: d.Job, Key: d.Key, Message: d.Message, Hint: d.Hint, Source: d.Source, Ignored: d.Ignored}
	})
}
