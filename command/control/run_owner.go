package control

import (
	"context"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// owner returns the one node that would run a firing of a shared job now. It returns "" if there is no such node, or if the
// connected node cannot start jobs on other nodes.
func (c *jobRun) owner(ctx context.Context) string {
	cluster, _ := c.Client.Cluster(ctx) // the start reports an error
	return ownerIn(ctx, c.Command, &cluster)
}

// ownerIn is like owner, for a caller that has already asked for the cluster.
func ownerIn(ctx context.Context, c *base.Command, cluster *api.Cluster) string {
	if !cluster.Enabled || cluster.Lease != nil || cluster.Confined {
		return ""
	}
	job, err := c.Client.AllNodes().Job(ctx, c.Job)
	switch {
	case err != nil || job.Host != "":
		return ""
	case lookup.RunsOnEachNode(&job):
		return onlyMatchingNode(cluster, &job)
	case job.ClusterOwner != nil:
		return string(*job.ClusterOwner)
	}
	return string(cluster.Leader)
}

// withOwnerHint adds the command that starts the job on its owner to the refusal of a node, if that command would help.
func (c *jobRun) withOwnerHint(ctx context.Context, refusal *base.Failure) *base.Failure {
	line := shell.Command("run", c.Job, "-node", api.OwnerNode)
	switch owner := c.owner(ctx); {
	case c.node == api.OwnerNode, owner != "" && owner == c.node:
		return refusal
	case owner != "":
		line = shell.Command("run", c.Job)
	}
	return refusal.WithHint("%s starts the job on the node where it is scheduled to run", line+render.If(len(c.set) > 0, " with the same -set options"))
}

// onlyMatchingNode returns the node to which "nodes" restricts a job, or "" if that is not exactly one node.
func onlyMatchingNode(cluster *api.Cluster, job *api.Job) string {
	nodes, _ := matchingNodes(cluster, job.Nodes)
	if len(job.Nodes) == 0 || len(nodes) != 1 {
		return ""
	}
	return nodes[0]
}
