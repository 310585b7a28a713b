package command

import "context"

// The help texts of -node in commands that show one job.
const (
	hostFlagUsage = "Select the Local job or crontab entry of this `NODE`, if several hosts have a job with the same name."
	nodeFlagUsage = hostFlagUsage + " For an EveryNode job, show only this node."
)

// withHostFlag adds -node to a command that shows one job.
func withHostFlag(c *Command, usage string, run Action) Action {
	node := c.Flags.String("node", "", usage)
	return func(ctx context.Context) error {
		if _, err := ChooseNamedNode(ctx, c, *node); err != nil {
			return err
		}
		return run(ctx)
	}
}

// asksSingleAgent reports whether the connected agent is known to have no cluster. Texts then omit the name of its node.
func asksSingleAgent(ctx context.Context, c *Command) bool {
	cluster, err := c.Client.Cluster(ctx)
	return err == nil && IsSingleAgent(&cluster)
}
