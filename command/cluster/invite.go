package cluster

import (
	"cmp"
	"context"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

// InviteCommand defines "yacron2 cluster invite".
func InviteCommand(c *base.Command) base.Action {
	c.Describe("Print a token that lets a node join the cluster", "[options] NAME", `
Prints a token for "yacron2 cluster join", and nothing else, on standard output.
It works once, and only for a node of that name. Keep it secret until then. A new
token for a name replaces the earlier one.

With -reusable, NAME is a pattern such as 'web*', and the token works until it
expires or is revoked.`+adminHelp)
	request := inviteFlags(c)
	list := c.Flags.Bool("list", false, "List the open invitations instead.")
	revoke := c.Flags.Bool("revoke", false, "Withdraw the invitation for NAME instead.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		q := request()
		switch term := firstTerm(q); {
		case *list && (*revoke || q.Replace || len(c.Args) > 0):
			return base.Usagef("-list takes no name, -replace or -revoke")
		case term != "" && (*list || *revoke):
			return base.Usagef("%s cannot be combined with -list or -revoke", term)
		case *list:
			return listInvitations(ctx, c)
		case len(c.Args) == 0:
			return base.Usagef("the name of a node is required")
		case *revoke && q.Replace:
			return base.Usagef("-revoke cannot be combined with -replace")
		case *revoke:
			return c.Show(struct{}{}, changeError(c.Client.Revoke(ctx, c.Args[0])), func() {
				c.Printf("The invitation for %s is revoked.\n", render.Plain(c.Args[0]))
			})
		}
		q.Name = c.Args[0]
		return invite(ctx, c, q)
	}
}

// inviteFlags adds the options of a new invitation. The returned function builds the request from the parsed options.
func inviteFlags(c *base.Command) func() api.InviteRequest {
	var q api.InviteRequest
	var removeAfter time.Duration
	ttl := time.Hour
	c.Flags.Lifetime(&ttl, roster.MaxTTL, "ttl", "`DURATION` after which the token expires, such as 10m or 2d. The default is 1h.")
	c.Flags.BoolVar(&q.Replace, "replace", false, "Replace the member NAME, after its machine or dataDir was lost or its key was stolen. Its old key is refused from now on.")
	c.Flags.BoolVar(&q.IfNeeded, "if-needed", false, "If NAME is already a member, change nothing, and print a token with which \"cluster join\" succeeds only on that member.")
	c.Flags.BoolVar(&q.Worker, "worker", false, "Add the node as a worker, which does not vote. A worker runs a Leader or PreferLeader job only if the job's nodes setting selects it.")
	c.Flags.BoolVar(&q.Confined, "confined", false, "Add a confined worker: a less trusted node that can affect only the jobs assigned to it. It needs no open port. Jobs can select it only by the tags given in -tags.")
	c.Flags.Commas("tags", "`TAGS` of the node in the member list, separated by commas.", func(tag string) error {
		q.Tags = append(q.Tags, tag)
		return nil
	})
	c.Flags.BoolVar(&q.Reusable, "reusable", false, "Create a token for any node whose name matches the pattern NAME (* matches any text, ? one character). Needs -confined.")
	c.Flags.IntVar(&q.Max, "max", 0, "`NUMBER` of members that a reusable token admits at a time. The default is "+strconv.Itoa(roster.DefaultMax)+".")
	c.Flags.Lifetime(&removeAfter, roster.MaxRemoveAfter, "remove-after", "Remove the worker automatically after it has been unreachable for this `DURATION`.")
	return func() api.InviteRequest {
		q.TTL = ttl.Seconds()
		q.RemoveAfter = removeAfter.Seconds()
		return q
	}
}

// firstTerm returns the name of the first option set in q that describes a new invitation, or "" if none is set.
func firstTerm(q api.InviteRequest) string {
	return cmp.Or(
		render.If(q.IfNeeded, "-if-needed"),
		render.If(q.Worker, "-worker"),
		render.If(q.Confined, "-confined"),
		render.If(len(q.Tags) > 0, "-tags"),
		render.If(q.Reusable, "-reusable"),
		render.If(q.Max != 0, "-max"),
		render.If(q.RemoveAfter > 0, "-remove-after"),
	)
}

func invite(ctx context.Context, c *base.Command, q api.InviteRequest) error {
	switch {
	case q.IfNeeded && (q.Replace || q.Reusable):
		return base.Usagef("-if-needed cannot be combined with -replace or -reusable")
	case q.Reusable && !q.Confined:
		return base.Usagef("-reusable needs -confined")
	case c.Flags.Given("max") && (!q.Reusable || q.Max < 1):
		return base.Usagef("-max needs -reusable, and must be at least 1")
	case q.Confined && !q.Reusable && strings.ContainsAny(q.Name, "*?"):
		return base.Usagef("a pattern needs -reusable")
	}
	i, err := c.Client.Invite(ctx, q)
	return c.Show(i, changeError(err), func() {
		c.Printf("%s\n", render.Plain(i.Token))
		warnBehind(c.Env, i.Behind, i.Name)
		if isPipe(c.Stdout) {
			return // The token goes to a program, usually "cluster join" itself.
		}
		if i.Member {
			c.Notef("%s is already a member. Nothing was changed.", i.Name)
			return
		}
		if i.Reusable {
			c.Notef("On each new node, before %s: yacron2 cluster join -if-needed TOKEN", render.Instant(i.Expires))
			return
		}
		advertise := render.If(!i.Confined, " -advertise HOST:PORT")
		c.Notef("On the new node, before %s: yacron2 cluster join -name %s%s TOKEN", render.Instant(i.Expires), shell.Join(i.Name), advertise)
	})
}

func listInvitations(ctx context.Context, c *base.Command) error {
	open, err := c.Client.Invitations(ctx)
	return c.Show(open, changeError(err), func() {
		if len(open) == 0 {
			c.PrintTable(nil, nil, "No invitation is open.")
			return
		}
		row := func(i api.Invitation) []string {
			return []string{i.Name, render.Instant(i.Expires), view.InvitationOptions(i)}
		}
		c.Table([]string{"NAME", "EXPIRES", "OPTIONS"}, lists.Map(open, row), "OPTIONS")
	})
}

// isPipe reports whether another program reads what is written to w. Some shells and SSH servers use sockets as pipes.
func isPipe(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0
}
