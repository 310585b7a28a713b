package nodes

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// FleetCommand defines "yacron2 fleet".
func FleetCommand(c *base.Command) base.Action {
	c.Describe("List the jobs of all nodes", "[options]", `
Lists each node's jobs and latest results, as last received by the connected
agent. If a job has run somewhere, nodes where it has not are shown only with
-job.

With -format=json, prints the response of GET /fleet. Other nodes are listed
only with the gossip backend.`)
	job := c.Flags.String("job", "", "Show each node's state of this `JOB` only.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		fleet, err := c.Client.Fleet(ctx)
		if err != nil || c.Format == base.FormatJSON || !fleet.Enabled {
			return c.Show(fleet, err, func() {
				c.Printf("This agent has no data from other nodes: %s shows its own jobs.\n", c.Addressed("yacron2 jobs"))
			})
		}
		c.Table([]string{"NODE", "HOST", "STATUS", "AS OF", "JOBS"}, lists.Map(fleet.Nodes, func(n api.FleetNode) []string { return nodeRow(n, c.Now()) }))
		var names []string
		for _, n := range fleet.Nodes {
			names = slices.AppendSeq(names, maps.Keys(n.Jobs))
		}
		slices.Sort(names)
		names = slices.Compact(names)
		if *job != "" {
			if !slices.Contains(names, *job) {
				return base.Failf("no node has a job %q%s", *job, render.DidYouMean(*job, names))
			}
			names = []string{*job}
		}
		var rows [][]string
		for _, name := range names {
			rows = append(rows, fleetRows(fleet.Nodes, name, *job != "", c.Now())...)
		}
		c.PrintSection([]string{"JOB", "NODE", "STATE", "LAST RUN", "TOOK"}, rows)
		return nil
	}
}

func nodeRow(n api.FleetNode, now time.Time) []string {
	host, seen := string(n.Host), render.Ago(n.AsOf.Time, now)
	if n.Self {
		host, seen = "(asked)", "now"
	}
	jobs, running := "unknown", 0
	for _, j := range n.Jobs {
		if j.Running {
			running++
		}
	}
	if n.Jobs != nil {
		jobs = render.If(n.Truncated, "more than ") + render.Count(len(n.Jobs), "job") + render.If(running > 0, ", "+render.Count(running, "job")+" running")
	}
	return []string{nodeText(&n), host, n.Status, seen, jobs}
}

// nodeText returns a node's name, or its address while the name is unknown.
func nodeText(n *api.FleetNode) string { return string(cmp.Or(n.NodeName, n.Host)) }

// fleetRows returns one row per node on which a job runs or has run, or a single row if there is
// none. With all, each node that has the job gets a row.
func fleetRows(nodes []api.FleetNode, name string, all bool, now time.Time) [][]string {
	var rows, idle [][]string
	for _, n := range nodes {
		j, ok := n.Jobs[name]
		if !ok {
			continue
		}
		row := []string{name, nodeText(&n), summaryState(&j), "", ""}
		if j.Last != nil {
			row[3], row[4] = lastText(j.Last, now), render.Seconds(j.Last.Duration)
		}
		switch {
		case j.Running || j.Last != nil || all:
			rows = append(rows, row)
		case idle == nil:
			idle = [][]string{row}
		default:
			idle[0][1] += ", " + nodeText(&n)
		}
	}
	if rows == nil {
		return idle
	}
	return rows
}

// summaryState says what a job does on a node, or when it will do something.
func summaryState(j *api.JobSummary) string {
	switch {
	case j.Running:
		return "running"
	case !j.Enabled:
		return "disabled"
	case j.ScheduledIn != nil:
		return view.DueText(*j.ScheduledIn)
	}
	return "not due"
}

// lastText says how and when a run ended on another node. It omits the time if that node sent an invalid timestamp.
func lastText(last *api.LastSummary, now time.Time) string {
	text := view.ExitText(string(last.Outcome), last.ExitCode)
	if at, err := time.Parse(time.RFC3339Nano, string(last.FinishedAt)); err == nil {
		text += " " + render.Ago(at, now)
	}
	return text
}
