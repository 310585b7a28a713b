package httpapi

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// judgedRuns is scopedRuns with all that the judgement of jobs needs.
func (h *jobRoutes) judgedRuns(r *http.Request) jobRuns {
	runs := scopedRuns(h.local, h.history, clusterScope(r) || h.local.otherNode(r) != "")
	if runs.cluster {
		runs.dispute = h.disputes.current(r.Context())
		runs.cutOff = h.local.cutOff()
	}
	return runs
}

// addHealth collects the facts about a job, and adds the judgement to its entry.
func (c jobRuns) addHealth(out *api.Job, j *scheduler.JobStatus, elect bool, view *election.View) {
	facts := health.Facts{Chained: j.Chained, Approval: j.Job.Approval, StateError: j.StateError, Pause: out.Paused}
	facts.Unconnected = view != nil && view.Lease() != nil
	decision := j.Job.Decide(elect, view)
	switch {
	case j.Host != "":
		if c.reachable(j.Host) {
			facts.Runners = []string{j.Host}
		}
	case j.Job.Local:
		facts.Runners = []string{c.node}
	case !elect || j.Job.ClusterPolicy == election.EveryNode:
		facts.Runners = c.nodesFor(j.Job, view)
	case decision.Action == election.Run:
		facts.Runners = []string{c.node}
	default:
		facts.CutOff = c.cutOff
		facts.Outvoted = c.dispute.About(j.Job.Name)
		if decision.Owner != "" && decision.Code != election.CodeConflict {
			facts.Runners = []string{decision.Owner}
		}
	}
	if !c.alone && !j.Job.Local {
		facts.Pause = apiPause(c.PauseEverywhere(j.Job.Name))
		out.PausedOn = c.pausedOn(j.Job.Name, view)
	}
	out.Health = health.Judge(out, facts)
}

// nodesFor returns the running nodes that a job of every node selects, sorted. view may be nil.
func (c jobRuns) nodesFor(job *scheduler.Job, view *election.View) (nodes []string) {
	if !job.Excluded {
		nodes = append(nodes, c.node)
	}
	if view == nil {
		return nodes
	}
	for _, p := range view.Peers() {
		if p.Status.Fresh() && !p.NoSharedJobs && job.Nodes.Matches(p.NodeName, p.Tags) {
			nodes = append(nodes, p.NodeName)
		}
	}
	if lease := view.Lease(); lease != nil {
		for _, other := range lease.Others {
			if job.Nodes.Matches(other.NodeName, other.Tags) {
				nodes = append(nodes, other.NodeName)
			}
		}
	}
	for _, node := range c.outsiders {
		if job.Nodes.Matches(node, nil) { // its tags are not known
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// pausedOn returns the pauses of a job that single members have, sorted by node.
func (c jobRuns) pausedOn(job string, view *election.View) (pauses []api.Pause) {
	byNode := c.NodePauses(job, c.node)
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		_, ownJob := hostjobs.Find(c.Host(node), job, time.Now())
		if !ownJob && !c.leftOut(view, node, nil) {
			pause := apiPause(new(byNode[node]))
			pause.Node = node
			pauses = append(pauses, *pause)
		}
	}
	return pauses
}

// failingNodes returns the latest run of each node on which a job of every node is failing.
func (c jobRuns) failingNodes(recent []history.Run, nodes election.Selector, view *election.View) map[string]history.Run {
	failing := make(map[string]history.Run)
	for _, r := range recent {
		maps.DeleteFunc(failing, func(node string, _ history.Run) bool { return c.endsFailureOn(node, &r, view) })
		if r.Outcome == history.Failure && !c.leftOut(view, r.Node, nodes) {
			failing[r.Node] = r
		}
	}
	return failing
}

// endsFailureOn reports whether a later run ends a failure on a node. It also does if no agent has that name any more,
// as after a new host name. With gossip, leftOut decides that.
func (c jobRuns) endsFailureOn(node string, later *history.Run, view *election.View) bool {
	switch {
	case node == later.Node:
		return true
	case c.alone:
		return slices.ContainsFunc(c.Runs(later.Job), func(own history.Run) bool { return own.ID == later.ID })
	case node == c.node || view == nil || view.Lease() == nil:
		return false
	}
	lease := view.Lease()
	return lease.Fresh && !slices.ContainsFunc(lease.Others, func(other election.Candidate) bool { return other.NodeName == node })
}
