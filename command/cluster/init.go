package cluster

import (
	"context"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// InitCommand defines "yacron2 cluster init".
func InitCommand(c *base.Command) base.Action {
	c.Describe("Make this node the first of a new cluster", "[options]", `
Creates a key and a member list in dataDir, and writes a cluster section into the
configuration directory. A running agent loads it, and keeps its jobs and its
history. Then add nodes with "yacron2 cluster invite".

The command first listens for a few seconds, and fails if an existing cluster
tries to reach a member at this address, as it does after a reinstallation.`)
	s := nodeSetupFlags(c)
	var signers []string
	c.Flags.List(&signers, "signer", "`FILE` with an SSH public key that is allowed to sign jobs for \"yacron2 apply\". Nodes that join later accept the key too. May be repeated.")
	force := c.Flags.Bool("force", false, "Skip the check for an existing cluster. If this host belongs to a cluster, jobs can run twice.")
	return func(ctx context.Context) error {
		if err := s.prepare(c); err != nil {
			return err
		}
		switch id := s.identity; {
		case id.IsMember() && s.cfg.Cluster != nil && s.ifNeeded:
			c.Printf(nothingNeeded)
			return nil
		case id.IsMember() && (s.cfg.Cluster != nil || id.Roster.Version > 1): // otherwise an init was interrupted
			return s.alreadyMember()
		case s.cfg.Cluster != nil:
			return base.Failf("the configuration already has a cluster section").
				WithHint("to return to that cluster, use yacron2 cluster join; to make a new one, remove the section first")
		}
		if err := s.readSigners(signers); err != nil {
			return err
		}
		if err := s.checkPort(ctx, c, *force); err != nil {
			return err
		}
		id, err := roster.Found(s.name, s.advertise)
		if err != nil {
			return err
		}
		if err := s.save(id); err != nil {
			return err
		}
		s.applyID = id.Roster.ID
		c.Printf("Created a cluster with the node %s at %s.\n", render.Plain(s.name), render.Plain(s.advertise))
		if err := s.finish(c, ""); err != nil {
			return err
		}
		c.Printf("Then run yacron2 cluster invite NAME here for each additional node. A cluster of three nodes tolerates the loss of one node.\n")
		return nil
	}
}

// checkPort checks that the node can listen for other nodes. Unless force is set, it also checks that no existing
// cluster expects a member at this address.
func (s *nodeSetup) checkPort(ctx context.Context, c *base.Command, force bool) error {
	port, err := s.bind()
	if err != nil {
		return err
	}
	if force {
		return port.Close()
	}
	if c.Terminal(c.Stderr) {
		c.Notef("Listening for %v, to check that this host does not belong to an existing cluster.", roster.CallerWait)
	}
	caller, err := roster.AwaitCaller(ctx, port)
	if caller == "" {
		return err
	}
	return base.Failf("the agent at %s expects a member of its cluster at this address: a second cluster would run every job twice", caller).
		WithHint("%s; if all voters are lost, stop the remaining workers first; to create a new cluster anyway, use -force", s.howToRejoin())
}
