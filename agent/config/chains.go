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
	jobs  []*scheduler.Job
	raw   []rawJob
	index map[string]int
	state []chainState
	path  []string // from a job to what comes before it
}

type chainState uint8

const (
	chainNew chainState = iota
	chainOpen
	chainDone
)

func (l *loader) chains(jobs []*scheduler.Job, raw []rawJob) {
	c := chains{loader: l, jobs: jobs, raw: raw, index: make(map[string]int, len(jobs)), state: make([]chainState, len(jobs))}
	for i, j := range jobs {
		c.index[j.Name], j.DAG, j.RetainRounds = i, raw[i].dag, raw[i].retain
	}
	for i := range jobs {
		c.link(i)
	}
	c.out.job = ""
}

// link gives a job the schedule of the jobs before it, and returns whether it has one.
func (c *chains) link(i int) bool {
	job := c.jobs[i]
	n := c.raw[i].node.get("after")
	if c.state[i] == chainDone {
		return job.Schedule != nil
	}
	if a := c.raw[i].node.get("approval"); a != nil && job.Approval != (c.raw[i].node.get("command") == nil) || job.Approval && n == nil {
		c.out.job = job.Name
		c.fail(a.pos, "approval", "an approval job needs after and no command; any other job needs a command", "write approval: true and after, or a command")
	}
	if r := c.raw[i].node.get("onReject"); r != nil && !job.Approval {
		c.out.job = job.Name
		c.warn(r.pos, "onReject", spell(r, "onReject")+" has no effect on a job without approval", "remove it")
	}
	if n == nil {
		c.state[i] = chainDone
		return job.Schedule != nil
	}
	refuse := func(message, hint string) bool {
		c.out.job = job.Name
		c.fail(n.pos, "after", message, hint)
		return false
	}
	c.state[i] = chainDone
	switch {
	case c.raw[i].node.get("schedule") != nil:
		return refuse("schedule and after are mutually exclusive", "remove one of the keys")
	case len(job.After) == 0:
		return refuse("after is an empty list", "list the jobs that this one depends on, or set a schedule")
	}
	c.state[i] = chainOpen
	c.path = append(c.path, job.Name)
	defer func() {
		c.state[i] = chainDone
		c.path = c.path[:len(c.path)-1]
	}()
	dag := "" // of the jobs before it
	for _, name := range job.After {
		k, known := c.index[name]
		if !known {
			hint := ""
			if near := nearest(name, jobNames(c.jobs)); near != "" {
				hint = "did you mean " + near + "?"
			}
			return refuse("unknown job "+quote(name), hint)
		}
		before := c.jobs[k]
		if c.state[k] == chainOpen {
			circle := append(slices.Clone(c.path[slices.Index(c.path, name):]), name)
			slices.Reverse(circle)
			return refuse("dependency cycle: "+strings.Join(circle, " -> "), "remove one of these from after")
		}
		if !c.link(k) {
			return false // reported there
		}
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
	// Its rounds are kept and made up for one after the other, as if they were missed.
	job.OnMissed, job.MissedWithin, job.CatchupJitter = scheduler.MissedRunAll, 0, 0
	for _, key := range []string{"onMissed", "startingDeadlineSeconds", "catchupJitterSeconds", "dayMatch", "timezone", "utc"} {
		if own := c.raw[i].node.get(key); own != nil {
			c.out.job = job.Name
			c.warn(own.pos, key, spell(own, key)+" has no effect on a job with after", "set it for the first job of the chain")
		}
	}
	return true
}

func jobNames(jobs []*scheduler.Job) []string {
	names := make([]string, len(jobs))
	for i, j := range jobs {
		names[i] = j.Name
	}
	return names
}
