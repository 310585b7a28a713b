package command

import (
	"context"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

// owner returns the one node that would run a firing of a shared job now. It returns "" if there is no such node, or if the
// connected node cannot start jobs on other nodes.
func (c *jobRun) owner(ctx context.Context) string {
	cluster, _ := c.client.Cluster(ctx) // the start reports an error
	return ownerIn(ctx, c.command, &cluster)
}

// ownerIn is like owner, for a caller that has already asked for the cluster.
func ownerIn(ctx context.Context, c *command, cluster *api.Cluster) string {
	if !cluster.Enabled || cluster.Lease != nil || cluster.Confined {
		return ""
	}
	job, err := c.client.AllNodes().Job(ctx, c.job)
	switch {
	case err != nil || job.Host != "":
		return ""
	case runsOnEachNode(&job):
		return onlyMatchingNode(cluster, &job)
	case job.ClusterOwner != nil:
		return string(*job.ClusterOwner)
	}
	return string(cluster.Leader)
}

// withOwnerHint adds the command that starts the job on its owner to the refusal of a node, if that command would help.
func (c *jobRun) withOwnerHint(ctx context.Context, refusal *failure) *failure {
	line := shell.Command("run", c.job, "-node", api.OwnerNode)
	switch owner := c.owner(ctx); {
	case c.node == api.OwnerNode, owner != "" && owner == c.node:
		return refusal
	case owner != "":
		line = shell.Command("run", c.job)
	}
	return refusal.withHint("%s starts the job on the node where it is scheduled to run", line+textIf(len(c.set) > 0, " with the same -set options"))
}

// onlyMatchingNode returns the node to which "nodes" restricts a job, or "" if that is not exactly one node.
func onlyMatchingNode(cluster *api.Cluster, job *api.Job) string {
	nodes, _ := matchingNodes(cluster, job.Nodes)
	if len(job.Nodes) == 0 || len(nodes) != 1 {
		return ""
	}
	return nodes[0]
}
