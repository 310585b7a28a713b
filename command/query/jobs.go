package query

import (
	"context"
	"math"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/view"
)

// JobsCommand defines "yacron2 jobs".
func JobsCommand(c *base.Command) base.Action {
	c.Describe("List the jobs", base.SelectionUsage, `
Lists the jobs in configuration order, with their state, their last run on any
node and their next run. With -format=json, prints the response of GET /jobs.

Names, patterns and -label select jobs. In a pattern, * stands for any text.`)
	node := c.Flags.String("node", "", "List only the jobs that this `NODE` may run: its own jobs, and the shared jobs that select it.")
	c.AddSelection()
	patternFlag(c, "match")
	c.ClusterFlag()
	c.FormatFlag()
	return func(ctx context.Context) error {
		q := api.JobQuery{Host: *node, Labels: c.Labels(), Brief: c.Format != base.FormatJSON}
		if len(c.Selection.Patterns) == 1 { // A JobQuery has only one pattern.
			q.Match = c.Selection.Patterns[0]
		}
		now := c.Now() // The agent counts the time to the next firings from the start of the request.
		jobs, err := c.ScopedClient().QueryJobs(ctx, q)
		if err != nil {
			return err
		}
		var removed []api.RemovedRun
		if c.Format != base.FormatJSON {
			removed = removedRuns(ctx, c, c.SelectsRemoved)
		}
		if err := c.CheckSelection(ctx, jobs, removed); err != nil {
			return err
		}
		jobs = slices.DeleteFunc(jobs, func(j api.Job) bool { return !c.Selects(j) })
		if *node != "" {
			jobs, err = mayRunOn(ctx, c, *node, jobs)
			removed = slices.DeleteFunc(removed, func(r api.RemovedRun) bool { return r.Node != *node })
		}
		return c.Show(jobs, err, func() {
			if len(jobs) == 0 && (!c.Selection.IsAll() || *node != "") {
				c.Printf("No job matches.\n")
			} else {
				printJobs(c.Env, jobs, now, asksSingleAgent(ctx, c))
			}
			view.PrintRemovedRuns(c.Env, removed, math.MaxInt)
		})
	}
}

// mayRunOn removes the shared jobs that do not select a node.
func mayRunOn(ctx context.Context, c *base.Command, node string, jobs []api.Job) ([]api.Job, error) {
	host, err := findHost(ctx, c, node)
	if err != nil || host == nil {
		return jobs, err
	}
	return slices.DeleteFunc(jobs, func(j api.Job) bool { return j.Host == "" && !lookup.GetsSharedJob(host, &j) }), nil
}

// findHost returns a member of a gossip cluster, and an error if no member has the name. It returns nil if the agent has
// no list of members.
func findHost(ctx context.Context, c *base.Command, node string) (*health.Host, error) {
	cluster, err := c.Client.Cluster(ctx)
	switch {
	case err != nil:
		return nil, err
	case !cluster.Enabled || cluster.Lease != nil:
		return nil, nil
	case cluster.Confined && node != cluster.NodeName:
		return nil, base.Failf(base.ConfinedHint)
	}
	for _, host := range lookup.KnownHosts(&cluster) {
		if host.Name == node {
			return &host, nil
		}
	}
	return nil, base.Failf("no node has the name %q", node).WithHint("yacron2 members lists the nodes")
}

// removedRuns returns the selected runs of removed jobs. If the request fails, it prints a warning.
func removedRuns(ctx context.Context, c *base.Command, selects func(api.RemovedRun) bool) []api.RemovedRun {
	runs, err := c.Client.RemovedRuns(ctx)
	if err != nil {
		c.Warnf("cannot list the runs of removed jobs: %v", err)
	}
	return slices.DeleteFunc(runs, func(r api.RemovedRun) bool { return !selects(r) })
}
