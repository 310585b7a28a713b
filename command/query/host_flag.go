package query

import (
	"context"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/view"
)

// The help texts of -node in commands that show one job.
const (
	hostFlagUsage = "Select the Local job or crontab entry of this `NODE`, if several hosts have a job with the same name."
	nodeFlagUsage = hostFlagUsage + " For an EveryNode job, show only this node."
)

// withHostFlag adds -node to a command that shows one job.
func withHostFlag(c *base.Command, usage string, run base.Action) base.Action {
	node := c.Flags.String("node", "", usage)
	return func(ctx context.Context) error {
		if _, err := lookup.ChooseNamedNode(ctx, c, *node); err != nil {
			return err
		}
		return run(ctx)
	}
}

// asksSingleAgent reports whether the connected agent is known to have no cluster. Texts then omit the name of its node.
func asksSingleAgent(ctx context.Context, c *base.Command) bool {
	cluster, err := c.Client.Cluster(ctx)
	return err == nil && view.IsSingleAgent(&cluster)
}
