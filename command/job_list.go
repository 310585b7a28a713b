package command

import (
	"context"
	"math"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

func jobListCommand(c *command) action {
	c.describe("List the jobs", selectionUsage, `
Lists the jobs in configuration order, with their state, their last run on any
node and their next run. With -format=json, prints the response of GET /jobs.

Names, patterns and -label select jobs. In a pattern, * stands for any text.`)
	node := c.flags.String("node", "", "List only the jobs that this `NODE` may run: its own jobs, and the shared jobs that select it.")
	c.addSelection()
	c.patternFlag("match")
	c.clusterFlag()
	c.formatFlag()
	return func(ctx context.Context) error {
		q := api.JobQuery{Host: *node, Labels: c.labels(), Brief: c.format != formatJSON}
		if len(c.selection.Patterns) == 1 { // A JobQuery has only one pattern.
			q.Match = c.selection.Patterns[0]
		}
		now := c.Now() // The agent counts the time to the next firings from the start of the request.
		jobs, err := c.scopedClient().QueryJobs(ctx, q)
		if err != nil {
			return err
		}
		var removed []api.RemovedRun
		if c.format != formatJSON {
			removed = c.removedRuns(ctx, c.selectsRemoved)
		}
		if err := c.checkSelection(ctx, jobs, removed); err != nil {
			return err
		}
		jobs = slices.DeleteFunc(jobs, func(j api.Job) bool { return !c.selects(j) })
		if *node != "" {
			jobs, err = c.mayRunOn(ctx, *node, jobs)
			removed = slices.DeleteFunc(removed, func(r api.RemovedRun) bool { return r.Node != *node })
		}
		return c.show(jobs, err, func() {
			if len(jobs) == 0 && (!c.selection.IsAll() || *node != "") {
				c.printf("No job matches.\n")
			} else {
				printJobs(c.Env, jobs, now, c.asksSingleAgent(ctx))
			}
			printRemovedRuns(c.Env, removed, math.MaxInt)
		})
	}
}

// mayRunOn removes the shared jobs that do not select a node.
func (c *command) mayRunOn(ctx context.Context, node string, jobs []api.Job) ([]api.Job, error) {
	host, err := c.findHost(ctx, node)
	if err != nil || host == nil {
		return jobs, err
	}
	return slices.DeleteFunc(jobs, func(j api.Job) bool { return j.Host == "" && !getsSharedJob(host, &j) }), nil
}

// findHost returns a member of a gossip cluster, and an error if no member has the name. It returns nil if the agent has
// no list of members.
func (c *command) findHost(ctx context.Context, node string) (*health.Host, error) {
	cluster, err := c.client.Cluster(ctx)
	switch {
	case err != nil:
		return nil, err
	case !cluster.Enabled || cluster.Lease != nil:
		return nil, nil
	case cluster.Confined && node != cluster.NodeName:
		return nil, failf(confinedHint)
	}
	for _, host := range knownHosts(&cluster) {
		if host.Name == node {
			return &host, nil
		}
	}
	return nil, failf("no node has the name %q", node).withHint("yacron2 members lists the nodes")
}

// knownHosts returns the connected node, and the other nodes whose names it knows.
func knownHosts(cluster *api.Cluster) []health.Host {
	hosts := []health.Host{{Name: cluster.NodeName, Tags: cluster.Tags, Worker: cluster.Worker, Confined: cluster.Confined}}
	listed := map[string]bool{"": true, cluster.NodeName: true}
	add := func(host health.Host) {
		if !listed[host.Name] {
			listed[host.Name], hosts = true, append(hosts, host)
		}
	}
	for _, p := range cluster.Peers {
		add(health.Host{Name: string(p.NodeName), Tags: p.Tags, Worker: p.Worker, Confined: p.Confined, NoSharedJobs: p.NoSharedJobs})
	}
	for _, m := range cluster.Roster {
		add(health.Host{Name: m.Name, Tags: m.Tags, Worker: !m.Vote, Confined: m.Confined})
	}
	return hosts
}

// getsSharedJob reports whether a host may run a shared job.
func getsSharedJob(host *health.Host, job *api.Job) bool {
	selector := election.Selector(job.Nodes)
	withheld := slices.ContainsFunc(healthOf(job).Withheld, func(w api.Withheld) bool { return slices.Contains(w.Nodes, host.Name) })
	switch {
	case host.NoSharedJobs || withheld:
		return false
	case host.Confined && !runsOnEachNode(job):
		return selector.NamesConfined(host.Name, host.Tags)
	}
	return host.Matches(selector, runsOnEachNode(job))
}
