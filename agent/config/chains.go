package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// chains gives each job with `after` the schedule of its chain, and reports those that can't be part of one.
type chains struct {
	*loader
	byName map[string]*rawJob
	done   map[*rawJob]bool // false while the job is on path
	path   []string         // from a job to its dependencies
}

// link gives a job the schedule of the jobs before it, and returns whether it has one.
func (c *chains) link(r *rawJob) bool {
	job, n := r.job, r.own.get("after")
	if n == nil || c.done[r] {
		return job.Schedule != nil
	}
	c.done[r], c.path = false, append(c.path, job.Name)
	defer func() { c.done[r], c.path, c.out.job = true, c.path[:len(c.path)-1], "" }()
	refuse := func(message, hint string) bool {
		c.out.job = job.Name
		c.fail(n.pos, "after", message, hint)
		return false
	}
	switch {
	case r.own.get("schedule") != nil:
		return refuse("schedule and after are mutually exclusive", "remove one of the keys")
	case len(job.After) == 0:
		return refuse("after is an empty list", "list the jobs that this one depends on, or set a schedule")
	}
	dag := "" // of the jobs before it
	for _, name := range job.After {
		dependency := c.byName[name]
		if dependency == nil {
			return refuse("unknown job "+quote(name), suggest(c.loader, name, c.byName, ""))
		}
		if done, visited := c.done[dependency]; visited && !done {
			cycle := append(slices.Clone(c.path[slices.Index(c.path, name):]), name)
			slices.Reverse(cycle)
			return refuse("dependency cycle: "+strings.Join(cycle, " -> "), "remove one of these from after")
		}
		if !c.link(dependency) {
			return false // reported there
		}
		before := dependency.job
		switch {
		case job.Enabled && !before.Enabled && before.DisabledReason == "":
			return refuse(quote(name)+" is disabled, so this job would never run", "disable this one too, or remove "+quote(name)+" from after")
		case before.Schedule.Reboot():
			return refuse(quote(name)+" runs @reboot and cannot start a chain", "give it a time-based schedule")
		case (before.ClusterPolicy == election.EveryNode) != (job.ClusterPolicy == election.EveryNode):
			return refuse("this job and "+quote(name)+" must either both run on every node or both on a single node", "give them the same clusterPolicy")
		case dag != "" && before.DAG != "" && dag != before.DAG:
			return refuse("the job depends on tasks of the DAGs "+quote(dag)+" and "+quote(before.DAG)+", which have separate rounds", "list jobs from one chain only")
		case job.Schedule != nil && (job.Schedule.Canonical() != before.Schedule.Canonical() || job.Timezone != before.Timezone):
			return refuse(quote(job.After[0])+" and "+quote(name)+" belong to different chains: their schedules differ", "list jobs from one chain only")
		}
		dag = cmp.Or(dag, before.DAG)
		job.Schedule, job.DayMatch, job.UTC, job.Timezone, job.Location = before.Schedule, before.DayMatch, before.UTC, before.Timezone, before.Location
	}
	job.ScheduleText = "after " + strings.Join(job.After, ", ")
	// Its rounds are queued and run in order, like missed firings.
	job.OnMissed, job.MissedWithin, job.CatchupJitter = scheduler.MissedRunAll, 0, 0
	c.out.job = job.Name
	c.noEffect(r.own, "", "on a job with after", "set it for the first job of the chain",
		"onMissed", "startingDeadlineSeconds", "catchupJitterSeconds", "dayMatch", "timezone", "utc")
	return true
}
