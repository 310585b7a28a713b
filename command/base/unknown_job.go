package base

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// ConfinedHint explains why a confined worker does not know a job or a node.
const ConfinedHint = "this confined worker shows only its own host: ask a voter to see the other hosts"

// UnknownJob explains that the connected agent does not have the job in the arguments.
func (c *Command) UnknownJob(ctx context.Context) *Failure {
	jobs, _ := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.Job}) // only for the wording
	hosts := HostsOf(slices.DeleteFunc(jobs, func(j api.Job) bool { return !j.Remote }))
	if len(hosts) > 0 {
		return Failf("the job %q belongs to %s", c.Job, render.Names(hosts, render.ListedHosts)).WithHint("run this command there, or ask that agent with -address")
	}
	grouped, _ := c.Client.GroupedJobs(ctx) // only for the wording
	known := slices.Concat(grouped.Jobs, lists.Map(grouped.Groups, func(g api.JobGroup) api.Job { return g.Sample }))
	for _, job := range known {
		if slices.Contains(job.FormerNames, c.Job) {
			return Failf("the job %q was renamed to %q", c.Job, job.Name).WithHint("repeat the command with the new name")
		}
	}
	hint := "yacron2 jobs shows all jobs"
	if c.AsksConfined(ctx) {
		hint = ConfinedHint
	}
	return Failf("the agent has no job %q%s", c.Job, render.DidYouMean(c.Job, JobNames(known))).WithHint("%s", hint)
}

// AsksConfined reports whether the connected agent is known to be a confined worker.
func (c *Command) AsksConfined(ctx context.Context) bool {
	cluster, _ := c.Client.Cluster(ctx) // only for the wording of another error
	return cluster.Confined
}

// HostsOf returns the hosts of some jobs, sorted.
func HostsOf(jobs []api.Job) (hosts []string) {
	for _, j := range jobs {
		if j.Host != "" {
			hosts = append(hosts, j.Host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// JobNames returns the names of some jobs, in the same order.
func JobNames(jobs []api.Job) []string {
	return lists.Map(jobs, func(j api.Job) string { return j.Name })
}
