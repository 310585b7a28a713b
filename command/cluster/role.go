package cluster

import (
	"cmp"
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// DemoteCommand defines "yacron2 cluster demote".
func DemoteCommand(c *base.Command) base.Action {
	c.Describe("Make a voter a worker", "[options] NAME", `
Turns a running or dead voter into a worker, which does not vote. The node stays
a member, and its running jobs continue. A worker runs a Leader or PreferLeader
job only if the job's nodes setting lists the worker's name or one of its tags.

The change is refused if no majority of the remaining voters is reachable.`+adminHelp)
	force := c.Flags.Bool("force", false, "Allow the demotion of one of three voters. The cluster then has a single voter until three nodes can vote again.")
	return func(ctx context.Context) error {
		if len(c.Args) == 0 {
			return base.Usagef("the name of a node is required")
		}
		member, err := c.Client.Demote(ctx, api.DemoteRequest{Name: c.Args[0], Force: *force})
		return showRole(c, member, err)
	}
}

// PromoteCommand defines "yacron2 cluster promote".
func PromoteCommand(c *base.Command) base.Action {
	c.Describe("Make a worker a voter", "[options] NAME", `
Turns a running worker into a voter, as soon as it has all jobs of the cluster
and the accounts and files that they need. If the cluster has only one voter, the
promotion waits until three nodes can vote. A confined worker cannot be promoted.`+adminHelp)
	return func(ctx context.Context) error {
		if len(c.Args) == 0 {
			return base.Usagef("the name of a node is required")
		}
		member, err := c.Client.Promote(ctx, api.PromoteRequest{Name: c.Args[0]})
		return showRole(c, member, err)
	}
}

// TagCommand defines "yacron2 cluster tag".
func TagCommand(c *base.Command) base.Action {
	c.Describe("Set the tags of a member", "[options] NAME TAGS", `
Replaces the tags that a node has in the member list. TAGS are separated by
commas, and "" removes all tags. These tags are added to cluster.tags from the
node's own configuration. A confined worker has only the tags in the member list.`+adminHelp)
	return func(ctx context.Context) error {
		if len(c.Args) != 2 {
			return base.Usagef("the name of a node and its tags are required").WithHint("for example: yacron2 cluster tag web7 web,eu")
		}
		request := api.TagRequest{Name: c.Args[0]}
		if c.Args[1] != "" {
			request.Tags = strings.Split(c.Args[1], ",")
		}
		m, err := c.Client.Tag(ctx, request)
		return c.Show(m, changeError(err), func() {
			c.Printf("The tags of %s in the member list: %s.\n", render.Plain(m.Name), render.Plain(cmp.Or(strings.Join(m.Tags, ", "), "none")))
		})
	}
}

// showRole prints the result of a change of roles.
func showRole(c *base.Command, m api.RosterMember, err error) error {
	return c.Show(m, changeError(err), func() {
		c.Printf("%s is a %s.\n", render.Plain(m.Name), render.Plain(m.Role))
		if m.Note != "" {
			c.Printf("It %s. Check the result with %s.\n", render.Plain(m.Note), c.Addressed("yacron2 members"))
		}
	})
}
