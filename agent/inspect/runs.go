package inspect

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Limits of the lists in answers.
const (
	shownHistory = 20 // entries of history in /jobs
	ShownRuns    = 50 // runs of all nodes in /jobs/{name}/runs
	ShownMissed  = 50 // missed firings in /jobs/{name}/runs
)

// History is the part of the history that the API reads.
type History interface {
	Names() core.Names
	Annotations(kind, job string) []history.Annotation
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
	Polls(job string) []*history.Run
	Running(job string) []history.Run
	ClusterStarted() []history.Run
	Host(node string) history.Host
	HostJobs() []history.HostJob
	PauseEverywhere(job string, labels map[string]string) *history.Pause
	PausesEverywhere(job string, labels map[string]string) []history.Pause
	NodePauses(job, self string) map[string]history.Pause
}

// Runs reads the history of this node or, with cluster scope, of all nodes.
type Runs struct {
	History
	Cluster bool   // the scope is the whole cluster
	Node    string // the name of this node
	alone   bool   // no cluster is configured
	brief   bool   // api.Job.History stays empty

	// The rest is set only with cluster scope.
	Reachable     func(node string) bool
	heartbeatLost func(history.Run) bool // see Cluster
}

// Runs returns the runs of this node or of the cluster.
func (in *Inspector) Runs(cluster bool) Runs {
	local, records := in.local, in.cfg.History
	if !cluster {
		return Runs{History: records, Node: local.Name(), alone: local.Config().Cluster == nil}
	}
	view, reached := local.View(), map[string]bool{local.Name(): true}
	if view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() {
				reached[p.NodeName] = true
			}
		}
	}
	reachable := func(node string) bool { return reached[node] }
	if view != nil && view.Lease() != nil { // the nodes of a lease do not ask each other
		reachable = func(node string) bool { return !view.Lease().IsSilent(node) }
	}
	return Runs{
		History: records, Cluster: true, Node: local.Name(), alone: local.Config().Cluster == nil,
		heartbeatLost: local.Cluster.HeartbeatLost, Reachable: reachable,
	}
}

// Recent returns the last n finished runs of a job, oldest first. They must not be changed.
func (c Runs) Recent(job string, n int) []*history.Run {
	if c.Cluster {
		return history.LatestLast(c.ClusterRunRefs(job, n))
	}
	return history.LatestLast(c.RecentRunRefs(job, n))
}

// Recorded returns the finished runs and the missed firings of a job. The polls of a firing appear as one run, until the
// firing has a result. A skipped run appears only until the next run has ended.
func (c Runs) Recorded(job string) ([]api.Run, []api.Missed) {
	asides, ended := c.Polls(job), c.ClusterRunRefs(job, math.MaxInt)
	polls := history.OpenPolls(asides, ended)
	if skip := history.TrailingSkip(asides, ended); skip != nil {
		polls = append(polls, skip)
	}
	if !c.Cluster {
		polls = slices.DeleteFunc(polls, func(r *history.Run) bool { return r.Node != c.Node })
	}
	var polled []api.Run
	for _, poll := range polls {
		polled = append(polled, apirecord.Run(*poll))
	}
	if c.Cluster {
		runs := lists.Map(c.Recent(job, ShownRuns), func(r *history.Run) api.Run { return apirecord.Run(*r) })
		return append(runs, polled...), lists.Map(c.ClusterMissed(job, ShownMissed), apirecord.ClusterMissed)
	}
	return append(lists.Map(c.Runs(job), apirecord.Run), polled...), lists.Map(c.Missed(job, ShownMissed), apirecord.Missed)
}

// RunningOn returns the active runs of a job on all nodes; nil with node scope.
func (c Runs) RunningOn(job string) []api.RunningRun {
	if !c.Cluster {
		return nil
	}
	return lists.Map(c.Running(job), c.APIRunning)
}

// APIRunning converts a run in progress.
func (c Runs) APIRunning(r history.Run) api.RunningRun {
	return api.RunningRun{
		ID: r.ID, Node: r.Node, StartedAt: api.At(r.StartedAt), Trigger: r.Trigger, Attempt: r.Attempt, By: r.By, Firing: api.At(r.Firing),
		Unreachable: !c.Reachable(r.Node) || c.heartbeatLost(r),
		Values:      apirecord.Values(&r),
		Key:         r.Key,
		Checksum:    apirecord.Checksum(r.Checksum),
	}
}

// isRemoved reports whether a view, which may be nil, shows that another node is no longer a member.
func (c Runs) isRemoved(view *election.View, node string) bool {
	if !scheduler.Removed(view, node) || node == view.NodeName() {
		return false
	}
	return view.Lease() != nil || !c.Reachable(node)
}

// leftOut reports whether a view, which may be nil, shows that a node no longer runs a job.
func (c Runs) leftOut(view *election.View, node string, job *jobspec.Job) bool {
	refuses := func(tags []string) bool { return !job.Matches(node, tags, view.IsConfined(node)) }
	switch {
	case view == nil:
		return false
	case node == view.NodeName():
		return refuses(view.State().Tags)
	case c.isRemoved(view, node):
		return true
	case view.Lease() != nil:
		return view.Lease().HasForgotten(node) || slices.ContainsFunc(view.Lease().Others, func(other election.Candidate) bool {
			return other.NodeName == node && refuses(other.Tags)
		})
	}
	return slices.ContainsFunc(view.PeersNamed(node), func(p *election.Peer) bool {
		tagsAreCurrent := p.Status.Fresh() || p.Confined
		return tagsAreCurrent && refuses(p.Tags)
	})
}

// Of narrows the runs of the cluster to those of a job's host, if it has one.
func (c Runs) Of(job scheduler.JobStatus) Runs {
	if host := c.HostOf(job); host != "" && c.Cluster {
		c.History = c.Host(host)
	}
	return c
}

// Shown is Of for the lists of a job's runs; see Listed.
func (c Runs) Shown(job scheduler.JobStatus) Runs {
	c = c.Of(job)
	c.History = Listed(c.History, job)
	return c
}

// HostOf returns the node of a cluster to which a job belongs, or "".
func (c Runs) HostOf(job scheduler.JobStatus) string {
	if job.Job.Local && job.Host == "" && !c.alone {
		return c.Node
	}
	return job.Host
}

// PausedOn returns the pauses of a job that single members have, sorted by node.
func (c Runs) PausedOn(job string, view *election.View) (pauses []api.Pause) {
	byNode := c.NodePauses(job, c.Node)
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		_, ownJob := hostjobs.Find(c.Host(node), job, time.Now())
		if !ownJob && !c.isRemoved(view, node) {
			pause := APIPause(new(byNode[node]))
			pause.Node = node
			pauses = append(pauses, *pause)
		}
	}
	return pauses
}
