// Package httpapi serves the HTTP API and the dashboard of an agent.
package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/account"
	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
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
	Apply        *apply.Node
	History      History
	Archive      *archive.Archive
	Durable      bool // the agent has a dataDir
	Actions      account.Actions
	Auditor      *account.Auditor
	Records      Records
	Cluster      Cluster
	Drains       *drain.List
	Members      *roster.Node
	Certificates func() []api.Certificate // in use
	Events       *Events
	Log          *logging.Log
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
	Running(job string) []history.Run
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

// Records gives access to the runs and jobs of other nodes.
type Records interface {
	// Output returns the tail of the output of a run on any node.
	Output(ctx context.Context, run history.Run) ([]history.Line, error)
	// Pause pauses a job on all nodes, or resumes it there if over is true. unreached names
	// the nodes that do not know of it yet.
	Pause(ctx context.Context, pause history.Pause, over bool) (unreached []string, err error)
	// Differences returns how the jobs of another node differ from those of this one.
	Differences(ctx context.Context, node string) (config.JobDifferences, error)
	// Order lets another node start or cancel a job.
	Order(ctx context.Context, node string, o Order) (api.Start, error)
	// Tail returns the next lines of a run on a node, which may be this one.
	Tail(ctx context.Context, node string, t Tail) (TailLines, error)
	// OutputPage returns the next page of the whole output of a run, from its node.
	OutputPage(ctx context.Context, run history.Run, q OutputQuery) (OutputPage, error)
	// Search returns runs of all nodes whose output has a text, with the first such line.
	Search(ctx context.Context, text string, jobs JobPatterns) []Found
}

// handler serves the API routes from the agent's components.
type handler struct {
	Config
	router  router
	streams chan struct{} // one element per open event stream
	answers *largeResponses
	list    jobList // of GET /jobs
	all     jobList // of GET /jobs?scope=cluster
}

// NewHandler returns a handler of all routes. It does not check tokens; Server does.
func NewHandler(c Config) http.Handler {
	h := &handler{Config: c, answers: newLargeResponses(), streams: make(chan struct{}, cmp.Or(c.MaxStreams, connectionLimit()/2))}
	h.router = h.routes()
	return h
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) { h.serve(w, r, h.router.serve) }

// serve calls next and responds with its error, if any.
func (h *handler) serve(w http.ResponseWriter, r *http.Request, next handlerFunc) {
	if err := next(w, r); err != nil {
		if !errors.As(err, new(*statusError)) {
			h.Logger.Error("request failed", "path", r.URL.Path, "job", jobName(r), "error", err)
		}
		writeError(w, r, err, h.web().Headers)
	}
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

// routes lists every route of the API.
func (h *handler) routes() router {
	return router{
		{method: http.MethodGet, pattern: "/version", handler: h.version, limited: noJobs},
		{method: http.MethodGet, pattern: "/job-set-id", handler: h.jobSetID, limited: noJobs},
		{method: http.MethodGet, pattern: pathHealth, handler: h.health, limited: noJobs},
		{method: http.MethodGet, pattern: pathReady, handler: h.readiness, limited: noJobs},
		{method: http.MethodGet, pattern: "/status", handler: h.status, limited: filters},
		{method: http.MethodGet, pattern: "/jobs", handler: scoped(h.jobs), limited: filters},
		{method: http.MethodGet, pattern: "/jobs/{name}", handler: h.withScopedJob(h.job)},
		{method: http.MethodGet, pattern: "/jobs/{name}/next", handler: h.withJob(h.next)},
		{method: http.MethodGet, pattern: "/runs", handler: h.allRuns, limited: filters},
		{method: http.MethodGet, pattern: "/runs/summary", handler: h.runSummary, limited: filters},
		{method: http.MethodGet, pattern: "/snapshot", handler: h.saveSnapshot, scope: scopeOperate, limited: refused},
		{method: http.MethodPost, pattern: pathRestore, handler: h.restoreSnapshot, limited: refused},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}", handler: h.runRecord},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs", handler: h.withScopedJob(h.runs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/output", handler: h.withJob(h.output)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/logs", handler: h.runLogs},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/output.txt", handler: h.download},
		{method: http.MethodGet, pattern: "/jobs/{name}/logs", handler: h.withScopedJob(h.logs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/why", handler: h.withScopedJob(h.why)},
		{method: http.MethodGet, pattern: "/schedule/next", handler: h.preview, limited: filters},
		{method: http.MethodGet, pattern: "/calendar.ics", handler: h.calendar, limited: filters},
		{method: http.MethodGet, pattern: "/output", handler: h.search, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/start", handler: h.start},
		{method: http.MethodPost, pattern: "/jobs/{name}/firings/{at}/start", handler: h.wholeChain(h.startFiring)},
		{method: http.MethodGet, pattern: "/jobs/{name}/chain", handler: h.chain, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/chain/start", handler: h.wholeChain(h.startChain), limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/decision", handler: h.decision, scope: scopeApprove},
		{method: http.MethodPost, pattern: "/dags/{name}/trigger", handler: h.triggerDAG, limited: filters},
		{method: http.MethodPost, pattern: "/dags/{name}/runs/{key}/tasks/{id}/decision", handler: h.taskDecision, scope: scopeApprove, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/test-reports", handler: h.withJob(h.testReports)},
		{method: http.MethodPost, pattern: "/jobs/{name}/cancel", handler: h.cancel},
		{method: http.MethodPost, pattern: "/jobs/{name}/pause", handler: scoped(h.pause)},
		{method: http.MethodPost, pattern: "/jobs/{name}/resume", handler: scoped(h.resume)},
		{method: http.MethodPost, pattern: "/pause", handler: h.pauseMatching, limited: filters},
		{method: http.MethodPost, pattern: "/resume", handler: h.resumeMatching, limited: filters},
		{method: http.MethodGet, pattern: "/actions", handler: h.actions, limited: filters},
		{method: http.MethodGet, pattern: "/audit", handler: h.audit, limited: filters},
		{method: http.MethodGet, pattern: "/events", handler: scoped(h.events), limited: filters},
		{method: http.MethodGet, pattern: "/monitor", handler: h.monitor, scope: scopeOperate},
		{method: http.MethodGet, pattern: "/cluster", handler: h.cluster, limited: filters},
		{method: http.MethodGet, pattern: "/cluster/differences", handler: h.differences, limited: filters},
		{method: http.MethodGet, pattern: "/cluster/invitations", handler: h.invitations, scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/invite", handler: changeOfMembers(h, "name, ttl and replace", h.invite), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/revoke", handler: changeOfMembers(h, "name", h.revoke), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/remove", handler: changeOfMembers(h, "name and force", h.remove), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/recover", handler: changeOfMembers(h, "keep", h.recover), scope: scopeAdmin},
		{method: http.MethodGet, pattern: "/fleet", handler: h.fleet, limited: filters},
		{method: http.MethodGet, pattern: "/token", handler: h.access, limited: noJobs},
		{method: http.MethodGet, pattern: "/openapi.yaml", handler: h.description, limited: noJobs},
		{method: http.MethodGet, pattern: pathMetrics, handler: h.metrics, on: h.metricsOn, limited: refused},
		{method: http.MethodGet, pattern: "/node", handler: h.node, limited: noJobs},
		{method: http.MethodGet, pattern: "/config/status", handler: h.configStatus, limited: filters},
		{method: http.MethodPost, pattern: "/drain", handler: h.drain, limited: refused},
		{method: http.MethodPost, pattern: "/undrain", handler: h.undrain, limited: refused},
		{method: http.MethodGet, pattern: "/config/jobs", handler: h.definitions, limited: refused},
		{method: http.MethodGet, pattern: pathApply, handler: h.applyStatus, limited: refused},
		{method: http.MethodPost, pattern: pathApply, handler: h.apply, limited: refused},
		{method: http.MethodGet, pattern: "/apply/versions/{version}", handler: h.appliedVersion, scope: scopeAdmin, limited: refused},
		{method: http.MethodPost, pattern: "/reload", handler: h.reloadConfig},
		{method: http.MethodGet, pattern: pathPage, handler: h.dashboard, on: h.dashboardOn, limited: noJobs},
		{method: http.MethodGet, pattern: pathFiles + "{file}", handler: h.dashboard, on: h.dashboardOn, limited: noJobs},
	}
}

// jobHandler is a handlerFunc for one job.
type jobHandler func(http.ResponseWriter, *http.Request, scheduler.JobStatus) error

// withJob looks up the job that a request names, and answers 404 if there is none.
func (h *handler) withJob(next jobHandler) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		job, ok := h.Dispatcher.Job(jobName(r))
		if !ok {
			return errNotFound
		}
		return next(w, r, job)
	}
}

// withScopedJob is withJob followed by scoped, so an unknown job is a 404 even with an invalid scope.
func (h *handler) withScopedJob(next jobHandler) handlerFunc {
	return h.withJob(func(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) error {
		return scoped(func(w http.ResponseWriter, r *http.Request) error { return next(w, r, job) })(w, r)
	})
}
