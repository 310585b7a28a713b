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
	fs.Func("at", "Tell of the firing at this `INSTANT` alone, in RFC 3339 form or as the tables show it.", setInstant(&c.at))
	c.clusterFlag(fs)
	c.formatFlag(fs)
}

func (c *whyCommand) about() (synopsis, usage, text string) {
	return "Tell why a job ran here, elsewhere or not at all", "[options] JOB", `
Tells what became of a job's firings, and why: which of them were missed, how the
runs on all nodes ended, and what the node of the agent asked has decided about
each. It also says what would become of a firing that was due now. Firings in a row
that went the same way take one line.

Each node knows only its own decisions: ask the owner of a firing too. With
-format=json and without -cluster, the answer covers the node of the agent asked.

Exit codes: 0 answered, 1 the agent could not be asked or has no such job,
2 misuse.`
}

func (c *whyCommand) run(ctx context.Context) int {
	why, err := ask(&c.Meta, func(a *api.Client) (api.Why, error) { return a.Why(ctx, c.args[0], c.at) })
	if err != nil {
		return c.failJob(ctx, err)
	}
	if c.format == formatJSON {
		return c.json(why)
	}
	c.show(&why)
	return exitOK
}

func (c *whyCommand) show(why *api.Why) {
	head := [][2]string{{"Job", why.Name}, {"Node", why.Node}}
	if !c.at.IsZero() {
		head = append(head, [2]string{"Firing", instantText(api.At(c.at))})
	}
	if now := why.Now; now != nil {
		head = append(head, [2]string{"If due now", verdictText(now, why.Node)})
		if clusterAtFault(now) {
			head = append(head, [2]string{"Ask next", "yacron2 members: it says what is wrong with the cluster, and what to do"})
		}
	}
	if why.Owed != nil {
		head = append(head, [2]string{"Owed", owedText(why.Owed)})
	}
	pairs(c.Stdout, append(head, runningRows(why.Running)...))
	switch nothing := len(why.Decisions)+len(why.Missed)+len(why.Runs)+len(why.Running) == 0; {
	case nothing && c.at.IsZero():
		c.printf("\nNo firing of it has come due yet.\n")
	case nothing:
		c.printf("\nNothing is known here of this firing: it was not due, or it is too long ago.\n")
	}
	if len(why.Decisions) > 0 {
		rows := make([][]string, len(why.Decisions))
		for i, d := range why.Decisions {
			rows[i] = []string{firingsText(&d), d.Trigger, d.Outcome, d.Code, string(d.Owner), d.Reason}
		}
		c.printf("\n")
		table(c.Stdout, []string{"FIRING", "TRIGGER", "OUTCOME", "CAUSE", "OWNER", "REASON"}, rows)
	}
	c.missed(why.Missed)
	if len(why.Runs) > 0 {
		c.printf("\n")
		table(c.Stdout, runHeader(), runRows(why.Runs))
	}
}

// clusterAtFault reports whether the state of the cluster keeps a firing from running.
func clusterAtFault(v *api.WhyNow) bool {
	switch v.Code {
	case "no-quorum", "no-leader", "no-node", "no-manager", "conflict":
		return v.Action != "run"
	}
	return false
}

// verdictText says what would become of a firing.
func verdictText(v *api.WhyNow, node string) string {
	text := v.Action
	if v.Owner != "" && string(v.Owner) != node {
		text += ", " + string(v.Owner) + " owns it"
	}
	return fmt.Sprintf("%s (%s): %s", text, v.Code, v.Reason)
}

// firingsText names a firing, or both ends of a row of them.
func firingsText(d *api.Decision) string {
	switch {
	case d.Firing.IsZero():
		return "at start"
	case d.Count < 2:
		return instantText(d.Firing)
	}
	return fmt.Sprintf("%s to %s (%d)", instantText(d.First), instantText(d.Firing), d.Count)
}
