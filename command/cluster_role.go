package command

import (
	"cmp"
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
)

func clusterDemoteCommand(c *command) action {
	c.describe("Make a voter a worker", "[options] NAME", `
Takes the vote from a running or dead node. It stays a member, and its running
jobs continue. Of the Leader and PreferLeader jobs, it then gets only those whose
nodes name it or one of its tags.

The change is refused if no majority of the remaining voters is reachable, or if
a member runs version 0.3.`+adminHelp)
	force := c.flags.Bool("force", false, "Demote one of three voters. One of the other two then gives up its vote until there is a third.")
	return func(ctx context.Context) error {
		if len(c.args) == 0 {
			return usagef("the name of a node is required")
		}
		return c.showRole(c.client.Demote(ctx, api.DemoteRequest{Name: c.args[0], Force: *force}))
	}
}

func clusterPromoteCommand(c *command) action {
	c.describe("Make a worker a voter", "[options] NAME", `
Gives a vote to a running worker, once it has all jobs of the cluster with their
accounts and files. A second voter also waits for a third. A confined worker
cannot be promoted.`+adminHelp)
	return func(ctx context.Context) error {
		if len(c.args) == 0 {
			return usagef("the name of a node is required")
		}
		return c.showRole(c.client.Promote(ctx, api.PromoteRequest{Name: c.args[0]}))
	}
}

func clusterTagCommand(c *command) action {
	c.describe("Set the tags of a member", "[options] NAME TAGS", `
Replaces the tags that a node has in the member list. TAGS are separated by
commas, and "" removes all. They count besides cluster.tags in the node's own
configuration. A confined worker has no others.`+adminHelp)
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
func (c *command) showRole(m api.RosterMember, err error) error {
	return c.show(m, changeError(err), func() {
		c.printf("%s is a %s.\n", plain(m.Name), plain(m.Role))
		if m.Note != "" {
			c.printf("It %s. Check the result with yacron2 members.\n", plain(m.Note))
		}
	})
}
