package command

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

const confinedHint = "this confined worker shows only its own host: ask a voter to see the other hosts"

// unknownJob explains that the connected agent does not have the job in the arguments.
func (c *command) unknownJob(ctx context.Context) *failure {
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.job}) // only for the wording
	hosts := hostsOf(slices.DeleteFunc(jobs, func(j api.Job) bool { return !j.Remote }))
	if len(hosts) > 0 {
		return failf("the job %q belongs to %s", c.job, namesText(hosts, listedHosts)).withHint("run this command there, or ask that agent with -address")
	}
	grouped, _ := c.client.GroupedJobs(ctx) // only for the wording
	known := slices.Concat(grouped.Jobs, lists.Map(grouped.Groups, func(g api.JobGroup) api.Job { return g.Sample }))
	for _, job := range known {
		if slices.Contains(job.FormerNames, c.job) {
			return failf("the job %q was renamed to %q", c.job, job.Name).withHint("repeat the command with the new name")
		}
	}
	hint := "yacron2 jobs shows all jobs"
	if c.asksConfined(ctx) {
		hint = confinedHint
	}
	return failf("the agent has no job %q%s", c.job, didYouMean(c.job, jobNames(known))).withHint("%s", hint)
}

// asksConfined reports whether the connected agent is known to be a confined worker.
func (c *command) asksConfined(ctx context.Context) bool {
	cluster, _ := c.client.Cluster(ctx) // only for the wording of another error
	return cluster.Confined
}

// hostsOf returns the hosts of some jobs, sorted.
func hostsOf(jobs []api.Job) (hosts []string) {
	for _, j := range jobs {
		if j.Host != "" {
			hosts = append(hosts, j.Host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

func jobNames(jobs []api.Job) []string {
	return lists.Map(jobs, func(j api.Job) string { return j.Name })
}
