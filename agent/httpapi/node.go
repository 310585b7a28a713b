package httpapi

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/ui"
)

// The paths that may need no token.
const (
	pathHealth  = "/health"
	pathReady   = "/ready"
	pathMetrics = "/metrics"
	pathPage    = "/"
	pathFiles   = "/ui/" // prefix of the dashboard's files
)

func (h *handler) version(w http.ResponseWriter, _ *http.Request) error {
	return h.text(w, version.Version)
}

// access tells a client what its token allows, so that it offers no action that would be refused.
func (h *handler) access(w http.ResponseWriter, r *http.Request) error {
	t := tokenOf(r)
	answer := api.Access{Name: t.name, Scope: string(config.ScopeRead)}
	for name, level := range scopes {
		if level == t.scope {
			answer.Scope = string(name)
		}
	}
	return h.json(w, answer)
}

func (h *handler) jobSetID(w http.ResponseWriter, r *http.Request) error {
	c := h.Current()
	if wantsJSON(r) {
		return h.json(w, api.JobSetID{JobSetID: c.JobSetID, Jobs: len(c.Jobs)})
	}
	return h.text(w, c.JobSetID)
}

// openAPI describes the API. Tests compare it with the routes and with every answer.
//
//go:embed openapi.yaml
var openAPI []byte

func (h *handler) description(w http.ResponseWriter, _ *http.Request) error {
	return h.send(w, http.StatusOK, "application/yaml", openAPI)
}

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

// node serves what the agent needs from its machine.
func (h *handler) node(w http.ResponseWriter, _ *http.Request) error {
	out := api.Node{Name: h.Node(), Certificates: h.Certificates()}
	if u := h.Archive.Usage(); h.Durable {
		out.Disk = &api.Disk{Used: u.Used, Limit: u.Limit, Free: u.Free, Full: u.DiskFull, Error: errorText(u.Err)}
	}
	return h.json(w, out)
}

func (h *handler) metricsOn() bool { return h.web().Metrics.Enabled }

func (h *handler) metrics(w http.ResponseWriter, r *http.Request) error {
	format := exposition.Negotiate(r.Header.Values("Accept"))
	return h.large(w, r, format.ContentType(), func() ([]byte, error) {
		body, err := h.Metrics(format)
		if err != nil {
			h.Logger.Error("failed to gather some metrics", "error", err)
		}
		return body, nil
	})
}

func (h *handler) dashboardOn() bool { return h.web().UI }

// dashboard serves the page or one of its files. The configured extra headers may replace the
// security headers, since a proxy in front may need others.
func (h *handler) dashboard(w http.ResponseWriter, r *http.Request) error {
	limitWrite(w)
	if !ui.Serve(w, r, cmp.Or(r.PathValue("file"), ui.Index), func(head http.Header) { setHeaders(head, h.web().Headers) }) {
		return errNotFound
	}
	return nil
}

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
	Reloads, Failures int
}

func (h *handler) configStatus(w http.ResponseWriter, r *http.Request) error {
	status := h.apiConfigStatus()
	if tokenOf(r).jobs != "" { // a problem can quote any line of a file
		status.Errors, status.Warnings = nil, nil
	}
	return h.json(w, status)
}

// reloadConfig reads the configuration again, and answers 422 if that failed.
func (h *handler) reloadConfig(w http.ResponseWriter, r *http.Request) error {
	// A reload must not stop half way if the client disconnects.
	err := h.Reload(withActor(context.WithoutCancel(r.Context()), r))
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
	return each(diags[:min(len(diags), shownProblems)], func(d config.Diagnostic) api.Problem {
		return api.Problem{File: d.File, Line: d.Line, Column: d.Column, Job: d.Job, Key: d.Key, Message: d.Message, Hint: d.Hint, Source: d.Source}
	})
}
