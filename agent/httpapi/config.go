package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// shownProblems bounds the lists of errors and warnings in an answer.
const shownProblems = 50

// LoadStatus is the result of the newest attempt to load the configuration.
type LoadStatus struct {
	Trigger           string // what asked for it
	By                string // who, by the API
	At                time.Time
	LoadedAt          time.Time // of the configuration in effect
	Problems          config.Diagnostics
	Failure           error // nil: what was read is in effect
	Reloads, Failures int
}

func (h *handler) configStatus(w http.ResponseWriter, _ *http.Request) error {
	return h.json(w, h.apiConfigStatus())
}

// reloadConfig reads the configuration again, and answers 422 if that failed.
func (h *handler) reloadConfig(w http.ResponseWriter, r *http.Request) error {
	// A reload must not stop half way if the client disconnects.
	err := h.Reload(scheduler.WithOrigin(context.WithoutCancel(r.Context()), origin(r)))
	if errors.Is(err, scheduler.ErrStopping) {
		return unavailable("the agent is stopping")
	}
	h.logRequest(r, "")
	status := http.StatusOK
	if err != nil {
		status = http.StatusUnprocessableEntity
	}
	return h.jsonStatus(w, status, h.apiConfigStatus())
}

func (h *handler) apiConfigStatus() api.ConfigStatus {
	loaded, c := h.Loaded(), h.Current()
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
	if out.Errors = apiProblems(loaded.Problems.Errors()); len(out.Errors) == 0 {
		out.Errors = []api.Problem{{Message: loaded.Failure.Error()}}
	}
	return out
}

func apiProblems(diags config.Diagnostics) []api.Problem {
	var list []api.Problem
	for _, d := range diags[:min(len(diags), shownProblems)] {
		list = append(list, api.Problem{
			File: d.File, Line: d.Line, Column: d.Column, Job: d.Job,
			Key: d.Key, Message: d.Message, Hint: d.Hint, Source: d.Source,
		})
	}
	return list
}
