package command

import (
	"context"
	"flag"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/api"
)

// whyCommand explains the result of each firing of a job.
type whyCommand struct {
	Meta
	at time.Time // zero: all that is known
}

func (c *whyCommand) flags(fs *flag.FlagSet) {
	fs.Func("at", "Explain only the firing at this `TIME`, in RFC 3339 form or as the tables show it.", setInstant(&c.at))
	c.clusterFlag(fs)
	c.formatFlag(fs)
}

func (c *whyCommand) about() (synopsis, usage, text string) {
	return "Explain why a job did or did not run", "[options] JOB", `
Lists a job's missed firings, its runs on all nodes, and the connected node's
decision for each firing. Consecutive firings with the same decision share a
line. It also shows what would happen if the job were due now.

Each node knows only its own decisions, so also run this on the job's owner.
-format=json covers other nodes only with -cluster.

Exit codes: 0 success, 1 unknown job or the request failed, 2 invalid usage.`
}

func (c *whyCommand) run(ctx context.Context) error {
	why, err := queryScoped(&c.Meta, func(a *api.Client) (api.Why, error) { return a.Why(ctx, c.args[0], c.at) })
	if err != nil {
		return err
	}
	if c.format == formatJSON {
		return c.json(why)
	}
	c.show(&why)
	return nil
}

func (c *whyCommand) show(why *api.Why) {
	head := [][2]string{{"Job", why.Name}, {"Node", why.Node}}
	if !c.at.IsZero() {
		head = append(head, [2]string{"Firing", instantText(api.At(c.at))})
	}
	if now := why.Now; now != nil {
		head = append(head, [2]string{"If due now", verdictText(now, why.Node)})
		if clusterAtFault(now) {
			head = append(head, [2]string{"Ask next", "yacron2 members lists the cluster's problems and suggested fixes"})
		}
	}
	if why.Owed != nil {
		head = append(head, [2]string{"Owed", owedText(why.Owed)})
	}
	pairs(c.Stdout, append(head, runningRows(why.Running)...))
	switch nothing := len(why.Decisions)+len(why.Missed)+len(why.Runs)+len(why.Running) == 0; {
	case nothing && c.at.IsZero():
		c.printf("\nThe job has not been due yet.\n")
	case nothing:
		c.printf("\nThis node has no record of this firing: the job was not due, or the record has expired.\n")
	}
	rows := make([][]string, len(why.Decisions))
	for i, d := range why.Decisions {
		rows[i] = []string{firingsText(&d), d.Trigger, d.Outcome, d.Code, string(d.Owner), d.Reason}
	}
	c.section([]string{"FIRING", "TRIGGER", "OUTCOME", "CAUSE", "OWNER", "REASON"}, rows)
	c.printMissed(why.Missed)
	c.printRuns(why.Runs)
}

// clusterAtFault reports whether the state of the cluster keeps a firing from running.
func clusterAtFault(v *api.WhyNow) bool {
	switch v.Code {
	case "no-quorum", "no-leader", "no-node", "no-manager", "conflict":
		return v.Action != "run"
	}
	return false
}

// verdictText describes the verdict on a firing.
func verdictText(v *api.WhyNow, node string) string {
	text := v.Action
	if v.Owner != "" && string(v.Owner) != node {
		text += ", " + string(v.Owner) + " owns it"
	}
	return fmt.Sprintf("%s (%s): %s", text, v.Code, v.Reason)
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
