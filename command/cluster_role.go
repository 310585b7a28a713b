package command

import (
	"cmp"
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
)

func clusterDemoteCommand(c *command) action {
	c.describe("Make a voter a worker", "[options] NAME", `
Turns a running or dead voter into a worker, which does not vote. The node stays
a member, and its running jobs continue. A worker runs a Leader or PreferLeader
job only if the job's nodes setting lists the worker's name or one of its tags.

The change is refused if no majority of the remaining voters is reachable.`+adminHelp)
	force := c.flags.Bool("force", false, "Allow the demotion of one of three voters. The cluster then has a single voter until three nodes can vote again.")
	return func(ctx context.Context) error {
		if len(c.args) == 0 {
			return usagef("the name of a node is required")
		}
		member, err := c.client.Demote(ctx, api.DemoteRequest{Name: c.args[0], Force: *force})
		return showRole(c, member, err)
	}
}

func clusterPromoteCommand(c *command) action {
	c.describe("Make a worker a voter", "[options] NAME", `
Turns a running worker into a voter, as soon as it has all jobs of the cluster
and the accounts and files that they need. If the cluster has only one voter, the
promotion waits until three nodes can vote. A confined worker cannot be promoted.`+adminHelp)
	return func(ctx context.Context) error {
		if len(c.args) == 0 {
			return usagef("the name of a node is required")
		}
		member, err := c.client.Promote(ctx, api.PromoteRequest{Name: c.args[0]})
		return showRole(c, member, err)
	}
}

func clusterTagCommand(c *command) action {
	c.describe("Set the tags of a member", "[options] NAME TAGS", `
Replaces the tags that a node has in the member list. TAGS are separated by
commas, and "" removes all tags. These tags are added to cluster.tags from the
node's own configuration. A confined worker has only the tags in the member list.`+adminHelp)
	return func(ctx context.Context) error {
		if len(c.args) != 2 {
			return usagef("the name of a node and its tags are required").withHint("for example: yacron2 cluster tag web7 web,eu")
		}
		request := api.TagRequest{Name: c.args[0]}
		if c.args[1] != "" {
			request.Tags = strings.Split(c.args[1], ",")
		}
		m, err := c.client.Tag(ctx, request)
		return c.show(m, changeError(err), func() {
			c.printf("The tags of %s in the member list: %s.\n", plain(m.Name), plain(cmp.Or(strings.Join(m.Tags, ", "), "none")))
		})
	}
}

// showRole prints the result of a change of roles.
func showRole(c *command, m api.RosterMember, err error) error {
	return c.show(m, changeError(err), func() {
		c.printf("%s is a %s.\n", plain(m.Name), plain(m.Role))
		if m.Note != "" {
			c.printf("It %s. Check the result with yacron2 members.\n", plain(m.Note))
		}
	})
}
