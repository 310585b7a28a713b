// Package httpapi serves the HTTP API and the dashboard of an agent.
package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Config holds the dependencies of the handler.
type Config struct {
	Logger       hclog.Logger
	Node         func() string         // name of this node
	Current      func() *config.Config // the configuration in effect
	Loaded       func() LoadStatus
	Reload       func(context.Context) error
	Ready        func() error            // why the agent does not work; nil if it does
	Preflight    func(job string) string // see readiness.Preflight.Lack
	Dispatcher   *scheduler.Dispatcher
	Apply        *apply.Node
	History      History
	Archive      *archive.Archive
	Durable      bool // the agent has a dataDir
	Actions      trail.Actions
	Auditor      *trail.Auditor
	Peers        *peer.Client
	Cluster      Cluster
	Drains       *drain.List
	Members      *roster.Node
	Leave        func(context.Context) (api.Departure, error) // see api.Client.Leave
	Certificates func() []api.Certificate                     // in use
	Events       *Events
	Log          *logging.Log
	LogBlocked   func() bool
	Metrics      func(exposition.Format) ([]byte, error)
	Undelivered  func() []report.Undelivered
	TestReports  func(ctx context.Context, job *scheduler.Job, node string) ([]api.ReportAnswer, error)
	MaxStreams   int // how many event streams may be open; 0 is half of the connections
}

// History is the part of the history that the API reads.
type History interface {
	Notes(kind, job string) []history.Note
	Runs(job string) []history.Run // oldest first
	RecentRuns(job string, n int) []history.Run
	RecentRunRefs(job string, n int) []*history.Run
	Output(job, id string) ([]history.Line, error)
	Missed(job string, n int) []history.Missed
	Pause(job string) (history.Pause, bool)

	// The cluster-wide equivalents, and the active runs.
	ClusterRuns(job string, n int) []history.Run
	ClusterRunRefs(job string, n int) []*history.Run
	ClusterMissed(job string, n int) []history.Missed
	Running(job string) []history.Run
	ClusterStarted() []history.Run
	Host(node string) history.Host
	HostJobs() []history.HostJob
	PauseEverywhere(job string) *history.Pause
	NodePauses(job, self string) map[string]history.Pause
}

// Cluster is the part of the coordination that the API reads.
type Cluster interface {
	// State returns the newest view, or nil and why a configured cluster does not run.
	State() (*election.View, error)
	// Troubles lists the problems on this node that need an operator.
	Troubles() []string
	// Problems lists the problems of the cluster as a whole, and OwnTroubles those of this node's part in it.
	Problems() health.List
	OwnTroubles() []health.Problem
	// Fleet returns what is known of the jobs of all nodes, this one first; false if the
	// backend does not share that.
	Fleet() ([]gossip.FleetNode, bool)
	// HeartbeatLost reports whether a run's heartbeat has stopped. It is false if the run never sends one.
	HeartbeatLost(history.Run) bool
	// Remove is roster.Node.Remove, and also works with a lease backend.
	Remove(ctx context.Context, node string, force bool) (behind []string, err error)
}

// NewHandler returns a handler of all routes. It does not check tokens; Server does.
func NewHandler(c Config) http.Handler {
	all := routes(c)
	return http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		w := response{to, webOf(c.Current()).Headers}
		if err := all.serve(w, r); err != nil {
			if !errors.As(err, new(*statusError)) {
				c.Logger.Error("request failed", "path", r.URL.Path, "job", jobName(r), "error", err)
			}
			w.fail(r, err)
		}
	})
}

// webOf returns the web section of a configuration. Requests can outlive it.
func webOf(cfg *config.Config) *config.Web { return cmp.Or(cfg.Web, &config.Web{}) }

// localNode is this node: its name, its configuration, and its view of the cluster.
type localNode struct {
	name    func() string
	config  func() *config.Config
	cluster Cluster
	members *roster.Node
}

// view returns the newest view of the cluster; nil without one.
func (n localNode) view() *election.View {
	v, _ := n.cluster.State()
	return v
}

// elects reports whether leader election is configured.
func (n localNode) elects() bool {
	c := n.config().Cluster
	return c != nil && c.ElectLeader
}

// visibleJobs returns the configured jobs that the token of a request may see.
func (n localNode) visibleJobs(r *http.Request) []*scheduler.Job {
	return visible(r, n.config().Jobs, func(j *scheduler.Job) string { return j.Name })
}
