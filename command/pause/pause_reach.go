package pause

import (
	"context"
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file decides whether a pause, or the end of a pause, has reached a node that can run the job.

// checkReach returns an error if a change for all nodes has reached no node that can run one of its jobs. pattern is "" for
// the job in the arguments.
func checkReach(ctx context.Context, c *base.Command, pattern string, unreached []string) error {
	if len(unreached) == 0 {
		return nil
	}
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.Job, Match: pattern, Labels: c.Labels()})
	var cluster api.Cluster
	if err == nil {
		cluster, err = c.Client.Cluster(ctx)
	}
	if err != nil {
		return fmt.Errorf("the change was accepted, but it may not have reached a node that can run the job: %w", err)
	}
	var missed []string
	for _, namesakes := range lists.Group(jobs, func(j api.Job) string { return j.Name }) {
		if !slices.ContainsFunc(namesakes, func(j api.Job) bool { return canRunWithout(&cluster, &j, unreached) }) {
			missed = append(missed, namesakes[0].Name)
		}
	}
	if len(missed) == 0 {
		return nil
	}
	return base.Failf("the change has not reached any node that can run %s", render.Names(missed, render.ListedHosts)).
		WithHint("it will still take effect when the nodes reconnect; to apply it now, repeat the command on a node that runs the job")
}

// canRunWithout reports whether the cluster can run a job without some of its nodes.
func canRunWithout(cluster *api.Cluster, job *api.Job, absent []string) bool {
	needsMajority := job.ClusterPolicy == string(election.Leader)
	switch {
	case job.Host != "":
		return !slices.Contains(absent, job.Host)
	case cluster.Lease != nil && needsMajority: // The change is not in the store, so only the connected node has it.
		return cluster.IsLeader || job.ClusterOwner != nil && string(*job.ClusterOwner) == cluster.NodeName
	}
	voters, canRun := 0, false
	for _, host := range lookup.KnownHosts(cluster) {
		if slices.Contains(absent, host.Name) {
			continue
		}
		canRun = canRun || lookup.GetsSharedJob(&host, job)
		if !host.Worker {
			voters++
		}
	}
	return canRun && (!needsMajority || voters >= cluster.Quorum)
}

// checkNodeCanRun returns an error if the only node that has received a change may not run the job in the arguments. node
// is "" for the connected node.
func checkNodeCanRun(ctx context.Context, c *base.Command, node string) error {
	cluster, _ := c.Client.Cluster(ctx) // the node has accepted the change in any case
	if node == "" {
		node = cluster.NodeName
	}
	hosts := lookup.KnownHosts(&cluster)
	i := slices.IndexFunc(hosts, func(h health.Host) bool { return h.Name == node })
	if !cluster.Enabled || i < 0 {
		return nil
	}
	if job, err := c.Client.AllNodes().Job(ctx, c.Job); err != nil || job.Host != "" || lookup.GetsSharedJob(&hosts[i], &job) {
		return nil //nolint:nilerr // as above
	}
	return base.Failf("the change has no effect, because %s may not run %s", node, c.Job).WithHint("without -node, the command applies to all nodes")
}
