package httpapi

import (
	"cmp"
	_ "embed"
	"net/http"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/inspect"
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

func programVersion(w response, _ *http.Request) error { return w.text(version.Version) }

// access tells a client what its token allows, so that it offers no action that would be refused.
func access(w response, r *http.Request) error {
	t := tokenOf(r)
	if t.user != nil {
		t = t.user.strongestToken()
	}
	answer := api.Access{Name: t.name, Scope: string(config.ScopeRead), Limited: t.jobs != "", Proxy: t.user != nil}
	if answer.Limited {
		answer.Jobs = new(strings.Split(string(t.jobs), "\n"))
	}
	for name, level := range scopes {
		if level == t.scope {
			answer.Scope = string(name)
		}
	}
	return w.json(answer)
}

// nodeRoutes show the health and the resources of this agent.
type nodeRoutes struct {
	dispatcher *scheduler.Dispatcher
	inspector  *inspect.Inspector
	answers    throttle
	local      localNode
	ready      func() error
	contact    func() error
	scrape     func(exposition.Format) ([]byte, error)
	log        hclog.Logger
}

func (h *nodeRoutes) jobSetID(w response, r *http.Request) error {
	c := h.local.Config()
	if wantsJSON(r) {
		return w.json(api.JobSetID{JobSetID: c.JobSetID, Jobs: len(c.Jobs)})
	}
	return w.text(c.JobSetID)
}

// openAPI describes the API. Tests compare it with the routes and with every answer.
//
//go:embed openapi.yaml
var openAPI []byte

func description(w response, _ *http.Request) error {
	return w.send(http.StatusOK, "application/yaml", openAPI)
}

// health blocks while the scheduler hangs, so that a liveness probe restarts the agent.
func (h *nodeRoutes) health(w response, r *http.Request) error {
	h.dispatcher.Job("")
	return respondHealth(w, r, nil)
}

// readiness returns 200 while the agent is in service. It ignores the quorum, because taking this node
// out of service would not restore it. With store=true, the agent must also have reached its lease store once.
func (h *nodeRoutes) readiness(w response, r *http.Request) error {
	p := paramsOf(r)
	needsStore := p.bool("store", false)
	if p.err != nil {
		return p.err
	}
	h.dispatcher.Job("")
	err := h.ready()
	if err == nil && needsStore {
		err = h.contact()
	}
	return respondHealth(w, r, err)
}

func respondHealth(w response, r *http.Request, err error) error {
	w.Header().Set("Cache-Control", "no-store")
	switch {
	case err != nil && wantsJSON(r):
		return w.jsonStatus(http.StatusServiceUnavailable, api.Health{Reason: err.Error()})
	case err != nil:
		return unavailable(err.Error())
	case wantsJSON(r):
		return w.json(api.Health{OK: true})
	default:
		return w.text("ok")
	}
}

// node serves the state of the machine.
func (h *nodeRoutes) node(w response, r *http.Request) error {
	out := h.inspector.Machine()
	out.Undelivered = visible(r, out.Undelivered, func(u api.Undelivered) string { return u.Job })
	return w.json(out)
}

func (h *nodeRoutes) metrics(w response, r *http.Request) error {
	format := exposition.Negotiate(r.Header.Values("Accept"))
	return h.answers.send(w, r, format.ContentType(), func() ([]byte, error) {
		body, err := h.scrape(format)
		if err != nil {
			h.log.Error("failed to gather some metrics", "error", err)
		}
		return body, nil
	})
}

// dashboard serves the page or one of its files. The configured extra headers may replace the
// security headers, since a proxy in front may need others.
func dashboard(w response, r *http.Request) error {
	limitWrite(w)
	if !ui.Serve(w, r, cmp.Or(r.PathValue("file"), ui.Index), w.setExtra) {
		return errNotFound
	}
	return nil
}
