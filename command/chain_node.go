package command

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/api"
)

// This file implements "chain run -node". Each node has its own rounds of an EveryNode chain, so the command must follow the
// round on the node where it starts the round.

// chooseRoundNode points the client to the node of -node. follows says that the command will follow the round. In that
// case, it returns an error if the round could not be followed, before anything has started.
func (c *jobRun) chooseRoundNode(ctx context.Context, follows bool) (err error) {
	if c.flags.given("node") && c.node == "" {
		return usagef("-node is empty")
	}
	if c.node == api.OwnerNode { // A round starts on the owner by default.
		c.node = ""
	}
	if c.node != "" {
		if c.node, err = chooseNamedNode(ctx, c.command, c.node); err != nil {
			return err
		}
	}
	cluster, first, isPerNode := c.firstJobOnEachNode(ctx)
	switch {
	case !isPerNode:
	case c.node != "" && c.node != cluster.NodeName:
		c.roundNode = c.node
		if follows {
			_, err = fetchRound(ctx, c.command, c.roundNode, time.Time{})
		}
	case c.node == "" && follows && !getsSharedJob(&knownHosts(&cluster)[0], &first):
		refusal := usagef("each node has its own rounds of %s, and %s does not run it", c.job, cluster.NodeName)
		if nodes, err := matchingNodes(&cluster, first.Nodes); err == nil {
			return refusal.withHint("choose a node with -node: %s", namesText(nodes, listedHosts))
		}
		return refusal.withHint("ask an agent that runs it with -address")
	}
	return err
}

// firstJobOnEachNode returns the first job of the chain in the arguments, if each node of a cluster runs the chain by itself.
// It ignores errors, because the start reports them.
func (c *jobRun) firstJobOnEachNode(ctx context.Context) (cluster api.Cluster, first api.Job, ok bool) {
	cluster, _ = c.client.Cluster(ctx)
	if !cluster.Enabled {
		return cluster, first, false
	}
	chain, err := c.client.Chain(ctx, c.job, time.Time{})
	if err == nil {
		first, err = c.client.Job(ctx, chain.Name)
	}
	return cluster, first, err == nil && first.Host == "" && runsOnEachNode(&first)
}

// fetchRound returns a round of the chain in the arguments, from a node unless that is "".
func fetchRound(ctx context.Context, c *command, node string, firing time.Time) (api.Chain, error) {
	if node != "" {
		return c.client.ChainOn(ctx, c.job, node, firing)
	}
	return c.client.ChainWithArchive(ctx, c.job, firing)
}

// onRoundNode returns the words that a hint needs if its command must be given on a different node.
func (f *roundFollower) onRoundNode() string {
	return prefixed("on ", plain(f.node)) + textIf(f.node != "", ", ")
}
