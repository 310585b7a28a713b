package query

import (
	"cmp"
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// ActionsCommand defines "yacron2 actions".
func ActionsCommand(c *base.Command) base.Action {
	c.Describe("List who started, paused or changed what", "[options]", `
Lists what was done to the jobs and the cluster through any node, newest first.
WHO is the name of the token, or the account on a unix socket. An unverified name
that the client supplied appears in DETAIL. For a reload, the list shows which
jobs were added, changed and removed.`)
	var q api.ActionQuery
	c.Flags.StringVar(&q.Job, "job", "", "List only the actions on jobs that match this `PATTERN`, such as backup-*.")
	c.Flags.StringVar(&q.Node, "node", "", "List only what was done through this `NODE`.")
	c.Flags.StringVar(&q.Action, "action", "", "List only this `ACTION`, such as start, cancel, pause, resume, approve or reload.")
	c.Flags.StringVar(&q.Who, "who", "", "List only the actions of the token or account with this `NAME`.")
	most := c.Flags.Int("n", 0, "Stop after `COUNT` actions.")
	periodFilter(c.Flags, &q.From, &q.To, c.Now, "List only actions since this `TIME`: a duration such as 2h (ago), a date, or an RFC 3339 timestamp.",
		"List only actions before this `TIME`.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		if *most < 0 {
			return base.Usagef("-n=%d: must not be negative", *most)
		}
		list := []api.Action{}
		for more := true; more; more = q.Cursor != "" && len(list) != *most {
			q.Limit = min(lookup.RunsPerPage, cmp.Or(max(0, *most-len(list)), lookup.RunsPerPage))
			page, err := c.Client.Actions(ctx, q)
			if err != nil {
				return base.QueryError(err)
			}
			list, q.Cursor = append(list, page.Actions...), page.NextCursor
		}
		return c.Show(list, nil, func() {
			c.PrintTable([]string{"TIME", "WHO", "ACTION", "JOB", "THROUGH", "DETAIL"}, lists.Map(list, actionRow), "No actions are recorded.")
		})
	}
}

// namedJobs is the maximum number of job names shown in each list of jobs that a reload has affected.
const namedJobs = 20

func actionRow(a api.Action) []string {
	who := cmp.Or(a.Who, "unknown") + render.Prefixed(" from ", a.Address)
	switch {
	case a.Auth != "":
		who = a.Who + " (" + render.Join(", ", strings.Replace(a.Auth, "socket", "account", 1), a.Address) + ")"
	case a.Address == "":
		who = render.If(a.Via != "", "("+a.Via+")")
	}
	target := render.Prefixed("node ", a.Target)
	if a.Job != "" {
		target = render.If(a.Target != a.Node, render.Prefixed("on ", a.Target))
	}
	detail := render.Join("; ", target, render.Prefixed("firing ", render.Instant(a.Firing)), a.Detail, render.Prefixed("run ", a.RunID),
		render.Prefixed("added ", render.Names(a.Added, namedJobs)), render.Prefixed("changed ", render.Names(a.Changed, namedJobs)),
		render.Prefixed("removed ", render.Names(a.Removed, namedJobs)), render.Prefixed("claims to be ", a.Claimed))
	return []string{render.Instant(a.At), who, a.Action, view.TargetOf(cmp.Or(a.Job, a.Match), a.Labels).Text(), a.Node, detail}
}
