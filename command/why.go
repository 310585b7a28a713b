package command

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

func whyCommand(c *command) action {
	c.describe("Explain why a job did or did not run", "[options] JOB", `
Lists a job's missed firings, its runs on all nodes, and the connected node's
decision for each firing. Consecutive firings with the same decision share a
line. It also shows what would happen if the job were due now.

Each node knows only its own decisions, so also run this on the job's owner.
-format=json covers other nodes only with -cluster.

Exit codes: 0 success, 1 unknown job or the request failed, 2 invalid usage.`)
	at := c.timeFlag("at", "Explain only the firing at this `TIME`, in RFC 3339 form or as the tables show it.")
	c.clusterFlag()
	c.formatFlag()
	return func(ctx context.Context) error {
		why, err := queryScoped(c, func(a *api.Client) (api.Why, error) { return a.Why(ctx, c.job, *at) })
		return show(c, &why, err, func(why *api.Why) { c.printWhy(why, *at) })
	}
}

// clusterCodes are the causes of skipped firings that yacron2 members explains.
var clusterCodes = []string{"no-quorum", "no-leader", "no-node", "no-manager", "conflict"}

// printWhy explains the firing at an instant, or all if that is zero.
func (c *command) printWhy(why *api.Why, at time.Time) {
	head := [][2]string{{"Job", why.Name}, {"Node", why.Node}}
	if !at.IsZero() {
		head = append(head, [2]string{"Firing", instantText(api.At(at))})
	}
	if now := why.Now; now != nil {
		owner := textIf(now.Owner != "" && string(now.Owner) != why.Node, ", "+string(now.Owner)+" owns it")
		head = append(head, [2]string{"If due now", fmt.Sprintf("%s%s (%s): %s", now.Action, owner, now.Code, now.Reason)})
		if now.Action != "run" && slices.Contains(clusterCodes, now.Code) {
			head = append(head, [2]string{"Ask next", "yacron2 members lists the cluster's problems and suggested fixes"})
		}
	}
	if why.Owed != nil {
		head = append(head, [2]string{"Owed", owedText(why.Owed)})
	}
	pairs(c.Stdout, append(head, each(why.Running, runningRow)...))
	switch nothing := len(why.Decisions)+len(why.Missed)+len(why.Runs)+len(why.Running) == 0; {
	case nothing && at.IsZero():
		c.printf("\nThe job has not been due yet.\n")
	case nothing:
		c.printf("\nThis node has no record of this firing: the job was not due, or the record has expired.\n")
	}
	c.printSection([]string{"FIRING", "TRIGGER", "OUTCOME", "CAUSE", "OWNER", "REASON"}, each(why.Decisions, func(d api.Decision) []string {
		return []string{firingsText(&d), d.Trigger, d.Outcome, d.Code, string(d.Owner), d.Reason}
	}))
	c.printMissed(why.Missed)
	c.printRuns(why.Runs)
}

// firingsText formats a single firing or a range of firings.
func firingsText(d *api.Decision) string {
	switch {
	case d.Firing.IsZero():
		return "at start"
	case d.Count < 2:
		return instantText(d.Firing)
	}
	return fmt.Sprintf("%s to %s (%d)", instantText(d.First), instantText(d.Firing), d.Count)
}
