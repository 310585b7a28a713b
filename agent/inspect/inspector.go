// Package inspect gathers the facts that package health judges. It reads them from the scheduler, the history and the
// view of the cluster, and it never starts or stops a job.
//
// The HTTP API, the metrics and onProblem share one [Inspector], so they all show the same verdict. Start with
// [Inspector.Problems] in problems.go. It takes a snapshot of the cluster (snapshot.go), collects the timeline of each job
// (timeline.go), and passes it to health.Evaluate. selfreport.go collects the facts that only this node can know. The files
// api_*.go convert values to the types of package api, which are also the input of package health.
package inspect

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Config holds the components that an Inspector reads.
type Config struct {
	Clock        *wallclock.Clock
	Node         func() string         // returns the name of this node
	Current      func() *config.Config // returns the configuration in effect
	Loaded       func() LoadStatus
	JobFiles     *JobFiles
	Preflight    func(job string) string // see readiness.Preflight.Lack
	Files        *jobfiles.Copies
	Dispatcher   *scheduler.Dispatcher
	History      *history.DB
	Archive      *archive.Archive
	Durable      bool // the agent has a dataDir
	Actions      trail.Actions
	Auditor      *trail.Auditor
	Peers        *peer.Client
	Cluster      Cluster
	Members      *roster.Node
	Certificates func() []api.Certificate // returns the certificates in use
	OutputError  func() error             // see output.Store.Err
	LogBlocked   func() bool
	Undelivered  func() []report.Undelivered
	WhyNoAlerts  func() string           // see alarm.Watcher.WhyNoAlerts
	LeftOrders   func() []health.Problem // see order.Book.Problems
	IsOrdered    func(job string) bool   // see order.Book.IsWorkingOn
}

// Local returns the parts of the Config that describe this node.
func (c Config) Local() Local { return Local{c.Node, c.Current, c.Cluster, c.Members} }

// Inspector collects the facts that package health judges. Its methods are safe for concurrent use.
type Inspector struct {
	cfg       Config
	local     Local
	disputes  *disputes
	clock     *wallclock.Clock
	runTimes  runTimes
	cache     cache
	outages   outageCache
	marks     markStore
	alerts    alertWatch
	started   time.Time // by the monotonic clock
	startedAt time.Time // by the wall clock
}

// New returns an Inspector.
func New(c Config) *Inspector {
	return &Inspector{
		cfg: c, local: c.Local(), disputes: &disputes{local: c.Local(), peers: c.Peers}, runTimes: runTimes{archive: c.Archive},
		marks: markStore{kv: c.History.LocalKV}, alerts: alertWatch{salt: rand.Text()}, clock: c.Clock, started: time.Now(), startedAt: c.Clock.Now(),
	}
}

// Describer returns a function that builds the API's entry for a job from this node's own records. With brief,
// the entry omits the list of recent results.
func (in *Inspector) Describer(brief bool) func(scheduler.JobStatus) api.Job {
	s, runs := in.snapshot(), in.Runs(false)
	runs.brief = brief
	return func(status scheduler.JobStatus) api.Job { return apiJob(status, s.now, s.elect, s.view, runs) }
}

// ClusterDescriber is like Describer, but the entries cover all nodes and include the verdict.
func (in *Inspector) ClusterDescriber(ctx context.Context, brief bool) func(scheduler.JobStatus) api.Job {
	s := in.clusterSnapshot(ctx)
	reader, runs := s.healthReader(), s.runs
	runs.brief = brief
	return func(status scheduler.JobStatus) api.Job {
		job := apiJob(status, s.now, s.elect, s.view, runs)
		reader.addHealth(&job, &status)
		return job
	}
}

// briefJob returns the entry of a job in the cluster, without the list of its recent results.
func (s *snapshot) briefJob(status scheduler.JobStatus) api.Job {
	runs := s.runs
	runs.brief = true
	return apiJob(status, s.now, s.elect, s.view, runs)
}

// Overview counts the visible jobs of all hosts, and returns the entries of only those that have a condition.
func (in *Inspector) Overview(ctx context.Context, visible func(job string) bool) api.Overview {
	s := in.clusterSnapshot(ctx)
	own := slices.DeleteFunc(s.OfThisNode(), func(status scheduler.JobStatus) bool { return !visible(status.Job.Name) })
	plain, others := s.triageOtherHosts(visible)
	jobs := append(own, others...)

	reader := s.healthReader()
	overview := api.Overview{Jobs: plain + len(jobs)}
	var job api.Job // It is reused, because most entries are discarded.
	for i := range jobs {
		status := &jobs[i]
		job = s.briefJob(*status)
		reader.addHealth(&job, status)
		if job.Running {
			overview.Running++
		}
		if len(job.Health.Conditions) == 0 {
			continue
		}
		overview.Notable = append(overview.Notable, job)
		if status.Chained {
			overview.Chained = append(overview.Chained, job.Name)
		}
	}
	return overview
}
