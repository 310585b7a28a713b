package agent

import (
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// removedNode reports whether a node is certainly no longer among the peers.
func (a *Agent) removedNode(node string) bool {
	view := a.coordination.View()
	return view != nil && view.Lease() == nil && view.Quorate() && !view.Conflict() && node != a.node() &&
		!slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
			return p.Status != election.StatusSelf && (p.NodeName == "" || p.NodeName == node)
		})
}

// reportLost reports the runs that the ledger has declared lost, because their node can't do so any more.
// These entries have no number, unlike those that another node has sent.
func (a *Agent) reportLost(news []history.Entry) {
	for _, e := range news {
		run := e.Run
		if e.Number != 0 || run == nil || run.Outcome != history.Lost || !a.reportsFor(run.Node) {
			continue
		}
		if status, ok := a.dispatcher.Job(run.Job); ok {
			a.reports.finished(scheduler.Event{Job: status.Job, RunID: run.ID, Trigger: scheduler.Trigger(run.Trigger),
				Firing: run.Firing, Attempt: run.Attempt, Run: run, RetryAt: a.dispatcher.NextAttempt(run)})
		}
	}
}

// reportsFor reports whether this node sends the reports of a lost node: it holds the lease, or has the
// first name among the remaining nodes.
func (a *Agent) reportsFor(lost string) bool {
	view := a.coordination.View()
	if view != nil && view.Lease() != nil {
		return view.Lease().Leading
	}
	return view != nil && view.Quorate() && lost != a.node() && !slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
		return p.Status.Fresh() && p.Status != election.StatusSelf && p.NodeName != lost && p.NodeName < a.node()
	})
}

// dataDirTrouble says that too few nodes have a data directory for the chains of the cluster; "" if that is
// not known to be so.
func (a *Agent) dataDirTrouble() string {
	cfg, view := a.config.Load(), a.coordination.View()
	if view == nil || view.Lease() != nil || cfg.Cluster == nil || !cfg.Cluster.ElectLeader {
		return ""
	}
	volatile := a.ledger.Volatile()
	if a.dataInUse == "" {
		volatile++
	}
	shared := func(j *scheduler.Job) bool { return len(j.After) > 0 && j.ClusterPolicy != election.EveryNode }
	if view.Size()-volatile >= view.Quorum() || !slices.ContainsFunc(cfg.Jobs, shared) {
		return ""
	}
	return fmt.Sprintf("%d of %d nodes have no dataDir, so restarts can stop chains: set dataDir on at least %d nodes", volatile, view.Size(), view.Quorum())
}

// clusterState gives the HTTP API the state of the cluster.
type clusterState struct {
	*coordination
	agent *Agent
}

// Troubles implements httpapi.Cluster.
func (c clusterState) Troubles() []string {
	list := c.coordination.Troubles()
	if trouble := c.agent.dataDirTrouble(); trouble != "" {
		list = append(list, trouble)
	}
	return list
}
