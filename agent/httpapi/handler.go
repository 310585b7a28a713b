// Package httpapi serves the HTTP API and the dashboard of an agent.
package httpapi

import (
	"cmp"
	"context"
	_ "embed"
	"net/http"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/ui"
)

// The content types of most answers.
const (
	contentTypeJSON = "application/json; charset=utf-8"
	contentTypeText = "text/plain; charset=utf-8"
)

// Config holds the dependencies of the handler.
type Config struct {
	Logger       hclog.Logger
	Node         func() string         // name of this node
	Current      func() *config.Config // the configuration in effect
	Loaded       func() LoadStatus
	Reload       func(context.Context) error
	Ready        func() error // why the agent does not work; nil if it does
	Dispatcher   *scheduler.Dispatcher
	History      History
	Records      Records
	Cluster      Cluster
	Certificates func() []api.Certificate // in use
	Events       *Events
	Log          AgentLog
	Metrics      func(exposition.Format) ([]byte, error)
	TestReports  func(context.Context, *scheduler.Job) []api.ReportAnswer
	MaxStreams   int // how many event streams may be open; 0 is half of the connections
}

// History is the part of the history that the API reads.
type History interface {
	Runs(job string) []history.Run // oldest first
	RecentRuns(job string, n int) []history.Run
	Output(job, id string) ([]history.Line, error)
	Missed(job string, n int) []history.Missed
	Pause(job string) (history.Pause, bool)

	// The cluster-wide equivalents, and the active runs.
	ClusterRuns(job string, n int) []history.Run
	RunsVersion(job string) [4]uint64
	ClusterMissed(job string, n int) []history.Missed
	ClusterStarted() []history.Run
}

// Cluster is the part of the coordination that the API reads.
type Cluster interface {
	// State returns the newest view, or nil and why a configured cluster does not run.
	State() (*election.View, error)
	// Troubles lists the problems on this node that need an operator.
	Troubles() []string
	// Fleet returns what is known of the jobs of all nodes, this one first; false if the
	// backend does not share that.
	Fleet() ([]gossip.FleetNode, bool)
}

// handler serves the API routes from the agent's components.
type handler struct {
	Config
	streams streamSlots
	answers *largeAnswers
	list    jobList // of GET /jobs
	all     jobList // of GET /jobs?scope=cluster
	site    *ui.Site
}

// NewHandler returns a handler of all routes. It does not check tokens; Server does.
func NewHandler(c Config) (http.Handler, error) {
	site, err := ui.New()
	if err != nil {
		return nil, err
	}
	h := &handler{Config: c, answers: newLargeAnswers(), site: site}
	h.streams.limit = int64(cmp.Or(c.MaxStreams, connectionLimit()/2))
	return h.routes(), nil
}

// view returns the newest view of the cluster; nil without one.
func (h *handler) view() *election.View {
	v, _ := h.Cluster.State()
	return v
}

// elects reports whether leader election is configured.
func (h *handler) elects() bool {
	c := h.Current().Cluster
	return c != nil && c.ElectLeader
}

// web returns the web section of the configuration. Requests can outlive it.
func (h *handler) web() config.Web {
	if web := h.Current().Web; web != nil {
		return *web
	}
	return config.Web{}
}

// headers returns the extra headers of successful answers.
func (h *handler) headers() []config.Header { return h.web().Headers }

// routes lists every route of the API.
func (h *handler) routes() router {
	return router{
		{method: http.MethodGet, pattern: "/version", handler: h.version},
		{method: http.MethodGet, pattern: "/job-set-id", handler: h.jobSetID},
		{method: http.MethodGet, pattern: pathHealth, handler: h.health},
		{method: http.MethodGet, pattern: pathReady, handler: h.readiness},
		{method: http.MethodGet, pattern: "/status", handler: h.status},
		{method: http.MethodGet, pattern: "/jobs", handler: h.jobs},
		{method: http.MethodGet, pattern: "/jobs/{name}", handler: h.ofJob(h.job)},
		{method: http.MethodGet, pattern: "/jobs/{name}/next", handler: h.ofJob(h.next)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs", handler: h.ofJob(h.runs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/output", handler: h.ofJob(h.output)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/logs", handler: h.ofJob(h.runLogs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/logs", handler: h.ofJob(h.logs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/why", handler: h.ofJob(h.why)},
		{method: http.MethodGet, pattern: "/schedule/next", handler: h.preview},
		{method: http.MethodGet, pattern: "/calendar.ics", handler: h.calendar},
		{method: http.MethodGet, pattern: "/output", handler: h.search},
		{method: http.MethodPost, pattern: "/jobs/{name}/start", handler: h.start},
		{method: http.MethodPost, pattern: "/jobs/{name}/firings/{at}/start", handler: h.startFiring},
		{method: http.MethodGet, pattern: "/jobs/{name}/chain", handler: h.chain},
		{method: http.MethodPost, pattern: "/jobs/{name}/chain/start", handler: h.startChain},
		{method: http.MethodPost, pattern: "/jobs/{name}/decision", handler: h.decision, scope: scopeApprove},
		{method: http.MethodPost, pattern: "/dags/{name}/trigger", handler: h.triggerDAG},
		{method: http.MethodPost, pattern: "/dags/{name}/runs/{key}/tasks/{id}/decision", handler: h.taskDecision, scope: scopeApprove},
		{method: http.MethodPost, pattern: "/jobs/{name}/test-reports", handler: h.ofJob(h.testReports)},
		{method: http.MethodPost, pattern: "/jobs/{name}/cancel", handler: h.cancel},
		{method: http.MethodPost, pattern: "/jobs/{name}/pause", handler: h.pause},
		{method: http.MethodPost, pattern: "/jobs/{name}/resume", handler: h.resume},
		{method: http.MethodPost, pattern: "/pause", handler: h.pauseMatching},
		{method: http.MethodPost, pattern: "/resume", handler: h.resumeMatching},
		{method: http.MethodGet, pattern: "/events", handler: h.events},
		{method: http.MethodGet, pattern: "/monitor", handler: h.monitor, scope: scopeOperate},
		{method: http.MethodGet, pattern: "/cluster", handler: h.cluster},
		{method: http.MethodGet, pattern: "/cluster/differences", handler: h.differences},
		{method: http.MethodGet, pattern: "/fleet", handler: h.fleet},
		{method: http.MethodGet, pattern: "/openapi.yaml", handler: h.description},
		{method: http.MethodGet, pattern: pathMetrics, handler: h.metrics, on: h.metricsOn},
		{method: http.MethodGet, pattern: "/config/status", handler: h.configStatus},
		{method: http.MethodPost, pattern: "/reload", handler: h.reloadConfig},
		{method: http.MethodGet, pattern: pathPage, handler: h.dashboard, on: h.dashboardOn},
		{method: http.MethodGet, pattern: pathFiles + "{file}", handler: h.dashboardFile, on: h.dashboardOn},
	}
}

func (h *handler) version(w http.ResponseWriter, _ *http.Request) {
	h.text(w, version.Version)
}

func (h *handler) jobSetID(w http.ResponseWriter, r *http.Request) {
	c := h.Current()
	if wantsJSON(r) {
		h.json(w, api.JobSetID{JobSetID: c.JobSetID, Jobs: len(c.Jobs)})
		return
	}
	h.text(w, c.JobSetID)
}

// openAPI describes the API. Tests compare it with the routes and with every answer.
//
//go:embed openapi.yaml
var openAPI []byte

func (h *handler) description(w http.ResponseWriter, _ *http.Request) {
	h.send(w, http.StatusOK, "application/yaml", openAPI)
}

// ofJob looks up the job that a request names, and answers 404 if there is none.
func (h *handler) ofJob(next func(http.ResponseWriter, *http.Request, scheduler.JobStatus)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		job, ok := h.Dispatcher.Job(jobName(r))
		if !ok {
			plainStatus(w, r, http.StatusNotFound)
			return
		}
		next(w, r, job)
	}
}

// text answers 200 in plain text.
func (h *handler) text(w http.ResponseWriter, body string) {
	h.send(w, http.StatusOK, contentTypeText, []byte(body))
}

// json answers 200 in JSON.
func (h *handler) json(w http.ResponseWriter, v any) { h.jsonStatus(w, http.StatusOK, v) }

// jsonStatus answers in JSON.
func (h *handler) jsonStatus(w http.ResponseWriter, status int, v any) {
	body, err := api.Marshal(v)
	if err != nil {
		h.Logger.Error("cannot encode an answer", "error", err)
		http.Error(w, "500: Internal Server Error", http.StatusInternalServerError)
		return
	}
	h.send(w, status, contentTypeJSON, body)
}

// refuse answers an error with a reason, as JSON where the client asked for that.
func (h *handler) refuse(w http.ResponseWriter, r *http.Request, status int, reason string) {
	if !wantsJSON(r) {
		h.send(w, status, contentTypeText, []byte(reason))
		return
	}
	h.jsonStatus(w, status, api.ErrorBody{Error: reason})
}

// send writes an answer with the configured extra headers.
func (h *handler) send(w http.ResponseWriter, status int, contentType string, body []byte) {
	write(w, status, contentType, body, h.headers())
}

// write writes an answer. An extra header cannot replace the content type.
func write(w http.ResponseWriter, status int, contentType string, body []byte, extra []config.Header) {
	head := w.Header()
	head.Set("X-Content-Type-Options", "nosniff")
	for _, header := range extra {
		head.Set(header.Name, header.Value)
	}
	head.Set("Content-Type", contentType)
	head.Set("Content-Length", strconv.Itoa(len(body)))
	limitWrite(w)
	w.WriteHeader(status)
	_, _ = w.Write(body) //nolint:gosec // plain text or JSON, and nosniff keeps browsers from seeing more in it
}

// wantsJSON reports whether the client asks for JSON by name. Wildcards get plain text, as
// curl users expect.
func wantsJSON(r *http.Request) bool {
	for _, header := range r.Header.Values("Accept") {
		for media := range strings.SplitSeq(header, ",") {
			name, _, _ := strings.Cut(media, ";")
			if strings.EqualFold(strings.TrimSpace(name), "application/json") {
				return true
			}
		}
	}
	return false
}
