package health

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// VerdictOfEntry derives a verdict from the entry of a job alone. An agent before 0.4 sends nothing else.
func VerdictOfEntry(job *api.Job, chained bool) Verdict {
	results := &Results{SwitchedOff: !job.Enabled}
	if job.LastRun != nil {
		results.Latest = []api.Run{*job.LastRun}
	}
	for _, node := range job.FailingOn {
		if job.LastRun == nil || job.LastRun.Node != node {
			results.Latest = append(results.Latest, api.Run{Node: node, Outcome: api.OutcomeFailure, Cause: job.LastError})
		}
	}
	if job.Missed != nil {
		results.Misses = []Miss{{Missed: *job.Missed}}
		results.SwitchedOff = results.SwitchedOff && job.Missed.Code != scheduler.CodeDisabled
	}
	policy := &Policy{Chained: chained, PerHost: len(job.FailingOn) > 0}
	return explain(subject{Job: job, Policy: policy, Placement: &Placement{Pause: job.Paused}, Results: results})
}

// upgradeGrace allows for an upgrade of all nodes from a version before 0.3.
const upgradeGrace = time.Hour

// allowForLegacyPeers delays the alert for a missing quorum during an upgrade from a version before 0.3. While the node
// with the deciding vote restarts, neither version has a majority.
func allowForLegacyPeers(problem *ClusterProblem, view *election.View) {
	upgrading := slices.ContainsFunc(view.Peers(), func(p election.Peer) bool { return p.Older })
	if upgrading && problem.Check == CodeNoQuorum {
		problem.Grace = holderGrace
	}
}

// legacyNodesProblem describes an upgrade from a version before 0.3 that has not reached some nodes.
func legacyNodesProblem(node string, older []string) ClusterProblem {
	return ClusterProblem{Check: CodeJobsDiffer, Grace: upgradeGrace,
		Reason: "nodes that still run a version before 0.3 and do not count for node " + node + ": " + strings.Join(older, ", ")}
}

// adviceOnLegacyPeer explains why a node of a version before 0.3 is shown as drifted.
func adviceOnLegacyPeer(name string) string {
	return name + " runs a version before 0.3, so the cluster is being upgraded. " +
		"Upgrade that node too: until then, Leader jobs run only on the nodes whose version is in the majority."
}
