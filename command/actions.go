package command

import (
	"cmp"
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

func actionsCommand(c *command) action {
	c.describe("List who started, paused or changed what", "[options]", `
Lists what was done to the jobs and the cluster through any node, newest first.
WHO is the name of the token, or the account on a unix socket. An unverified name
that the client supplied appears in DETAIL. For a reload, the list shows which
jobs were added, changed and removed.`)
	var q api.ActionQuery
	c.flags.StringVar(&q.Job, "job", "", "List only the actions on jobs that match this `PATTERN`, such as backup-*.")
	c.flags.StringVar(&q.Node, "node", "", "List only what was done through this `NODE`.")
	c.flags.StringVar(&q.Action, "action", "", "List only this `ACTION`, such as start, cancel, pause, resume, approve or reload.")
	c.flags.StringVar(&q.Who, "who", "", "List only the actions of the token or account with this `NAME`.")
	most := c.flags.Int("n", 0, "Stop after `COUNT` actions.")
	periodFilter(c.flags, &q.From, &q.To, c.Now, "List only actions since this `TIME`: a duration such as 2h (ago), a date, or an RFC 3339 timestamp.",
		"List only actions before this `TIME`.")
	c.formatFlag()
	return func(ctx context.Context) error {
		if *most < 0 {
			return usagef("-n=%d: must not be negative", *most)
		}
		list := []api.Action{}
		for more := true; more; more = q.Cursor != "" && len(list) != *most {
			q.Limit = min(runsPerPage, cmp.Or(max(0, *most-len(list)), runsPerPage))
			page, err := c.client.Actions(ctx, q)
			if err != nil {
				return queryError(err)
			}
			list, q.Cursor = append(list, page.Actions...), page.NextCursor
		}
		return c.show(list, nil, func() {
			c.printTable([]string{"TIME", "WHO", "ACTION", "JOB", "THROUGH", "DETAIL"}, lists.Map(list, actionRow), "No actions are recorded.")
		})
	}
}

// namedJobs is the maximum number of job names shown in each list of jobs that a reload has affected.
const namedJobs = 20

func actionRow(a api.Action) []string {
	who := cmp.Or(a.Who, "unknown") + prefixed(" from ", a.Address)
	switch {
	case a.Auth != "":
		who = a.Who + " (" + join(", ", strings.Replace(a.Auth, "socket", "account", 1), a.Address) + ")"
	case a.Address == "":
		who = textIf(a.Via != "", "("+a.Via+")")
	}
	target := prefixed("node ", a.Target)
	if a.Job != "" {
		target = textIf(a.Target != a.Node, prefixed("on ", a.Target))
	}
	detail := join("; ", target, prefixed("firing ", instantText(a.Firing)), a.Detail, prefixed("run ", a.RunID),
		prefixed("added ", namesText(a.Added, namedJobs)), prefixed("changed ", namesText(a.Changed, namedJobs)),
		prefixed("removed ", namesText(a.Removed, namedJobs)), prefixed("claims to be ", a.Claimed))
	return []string{instantText(a.At), who, a.Action, targetOf(cmp.Or(a.Job, a.Match), a.Labels).Text(), a.Node, detail}
}
