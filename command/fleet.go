package command

import (
	"cmp"
	"context"
	"flag"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// fleetCommand lists what runs on all nodes.
type fleetCommand struct {
	Meta
	job string
}

func (c *fleetCommand) flags(fs *flag.FlagSet) {
	fs.StringVar(&c.job, "job", "", "Show each node's state of this `JOB` only.")
	c.formatFlag(fs)
}

func (c *fleetCommand) about() (synopsis, usage, text string) {
	return "List the jobs of all nodes", "[options]", `
Lists each node's jobs and latest results, as last received by the connected
agent. If a job has run somewhere, nodes where it has not are shown only with
-job.

With -format=json, prints the response of GET /fleet. Other nodes are listed
only with the gossip backend.`
}

func (c *fleetCommand) run(ctx context.Context) error {
	fleet, err := c.client.Fleet(ctx)
	if err != nil {
		return err
	}
	switch {
	case c.format == formatJSON:
		return c.json(fleet)
	case !fleet.Enabled:
		c.printf("This agent has no data from other nodes: yacron2 job list shows its own jobs.\n")
		return nil
	}
	c.nodes(fleet.Nodes)
	names := fleetJobNames(fleet.Nodes)
	if c.job != "" {
		if !slices.Contains(names, c.job) {
			return failf("no node has a job %q%s", c.job, didYouMean(c.job, names))
		}
		names = []string{c.job}
	}
	var rows [][]string
	for _, name := range names {
		rows = append(rows, c.jobRows(fleet.Nodes, name)...)
	}
	c.section([]string{"JOB", "NODE", "STATE", "LAST RUN", "TOOK"}, rows)
	return nil
}

// nodes lists the nodes themselves.
func (c *fleetCommand) nodes(nodes []api.FleetNode) {
	rows := make([][]string, len(nodes))
	for i, n := range nodes {
		host, seen := string(n.Host), ago(n.AsOf.Time, c.Now())
		if n.Self {
			host, seen = "(asked)", "now"
		}
		jobs := "unknown"
		if n.Jobs != nil {
			running := 0
			for _, j := range n.Jobs {
				if j.Running {
					running++
				}
			}
			jobs = count(len(n.Jobs), "job")
			if n.Truncated {
				jobs = "more than " + jobs
			}
			if running > 0 {
				jobs += ", " + count(running, "job") + " running"
			}
		}
		rows[i] = []string{nodeText(&n), host, n.Status, seen, jobs}
	}
	table(c.Stdout, []string{"NODE", "HOST", "STATUS", "AS OF", "JOBS"}, rows)
}

// nodeText returns a node's name, or its address while the name is unknown.
func nodeText(n *api.FleetNode) string { return string(cmp.Or(n.NodeName, n.Host)) }

// fleetJobNames lists the jobs of all nodes.
func fleetJobNames(nodes []api.FleetNode) []string {
	names := map[string]bool{}
	for _, n := range nodes {
		for name := range n.Jobs {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// jobRows returns one row per node with something to report for the job, or a single row if there is
// none.
func (c *fleetCommand) jobRows(nodes []api.FleetNode, name string) [][]string {
	var rows, idle [][]string
	var on []string
	for _, n := range nodes {
		j, ok := n.Jobs[name]
		if !ok {
			continue
		}
		row := []string{name, nodeText(&n), summaryState(&j), "", ""}
		if j.Last != nil {
			row[3], row[4] = lastText(j.Last, c.Now()), secondsText(j.Last.Duration)
		}
		if j.Running || j.Last != nil || c.job != "" {
			rows = append(rows, row)
			continue
		}
		idle, on = append(idle, row), append(on, nodeText(&n))
	}
	if len(rows) == 0 && len(idle) > 0 {
		idle[0][1] = strings.Join(on, ", ")
		return idle[:1]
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
		return dueText(*j.ScheduledIn)
	}
	return "not due"
}

// lastText says how a run ended on another node, whose instants are not checked.
func lastText(last *api.LastSummary, now time.Time) string {
	text := exitText(string(last.Outcome), last.ExitCode)
	if at, err := time.Parse(time.RFC3339Nano, string(last.FinishedAt)); err == nil {
		text += " " + ago(at, now)
	}
	return text
}
