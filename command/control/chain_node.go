package control

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
)

// This file implements "chain run -node". Each node has its own rounds of an EveryNode chain, so the command must follow the
// round on the node where it starts the round.

// chooseRoundNode points the client to the node of -node. follows says that the command will follow the round. In that
// case, it returns an error if the round could not be followed, before anything has started.
func (c *jobRun) chooseRoundNode(ctx context.Context, follows bool) (err error) {
	if c.Flags.Given("node") && c.node == "" {
		return base.Usagef("-node is empty")
	}
	if c.node == api.OwnerNode { // A round starts on the owner by default.
		c.node = ""
	}
	if c.node != "" {
		if c.node, err = lookup.ChooseNamedNode(ctx, c.Command, c.node); err != nil {
			return err
		}
	}
	cluster, first, isPerNode := c.firstJobOnEachNode(ctx)
	switch {
	case !isPerNode:
	case c.node != "" && c.node != cluster.NodeName:
		c.roundNode = c.node
		if follows {
			_, err = fetchRound(ctx, c.Command, c.roundNode, time.Time{})
		}
	case c.node == "" && follows && !lookup.GetsSharedJob(&lookup.KnownHosts(&cluster)[0], &first):
		refusal := base.Usagef("each node has its own rounds of %s, and %s does not run it", c.Job, cluster.NodeName)
		if nodes, err := matchingNodes(&cluster, first.Nodes); err == nil {
			return refusal.WithHint("choose a node with -node: %s", render.Names(nodes, render.ListedHosts))
		}
		return refusal.WithHint("ask an agent that runs it with -address")
	}
	return err
}

// firstJobOnEachNode returns the first job of the chain in the arguments, if each node of a cluster runs the chain by itself.
// It ignores errors, because the start reports them.
func (c *jobRun) firstJobOnEachNode(ctx context.Context) (cluster api.Cluster, first api.Job, ok bool) {
	cluster, _ = c.Client.Cluster(ctx)
	if !cluster.Enabled {
		return cluster, first, false
	}
	chain, err := c.Client.Chain(ctx, c.Job, time.Time{})
	if err == nil {
		first, err = c.Client.Job(ctx, chain.Name)
	}
	return cluster, first, err == nil && first.Host == "" && lookup.RunsOnEachNode(&first)
}

// fetchRound returns a round of the chain in the arguments, from a node unless that is "".
func fetchRound(ctx context.Context, c *base.Command, node string, firing time.Time) (api.Chain, error) {
	if node != "" {
		return c.Client.ChainOn(ctx, c.Job, node, firing)
	}
	return c.Client.ChainWithArchive(ctx, c.Job, firing)
}

// onRoundNode returns the words that a hint needs if its command must be given on a different node.
func (f *roundFollower) onRoundNode() string {
	return render.Prefixed("on ", render.Plain(f.node)) + render.If(f.node != "", ", ")
}
