package simcluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// The jobs of the simulated nodes.
const (
	jobTick  = "tick"  // Leader, often; it is the one that reloads move and rename
	jobTock  = "tock"  // its other name
	jobSolo  = "solo"  // Leader, must not overlap, takes long
	jobFlaky = "flaky" // Leader, fails and is tried again
	jobCheap = "cheap" // PreferLeader
	jobAll   = "all"   // EveryNode
	jobBoot  = "boot"  // Leader, @reboot
	jobOwed  = "owed"  // Leader, runs later what could not run when it was due
	jobNext  = "next"  // follows it
	jobDone  = "done"  // follows both, whatever became of them
	jobThen  = "then"  // follows the one that fails
)

// simDeadline is the startingDeadline of all jobs.
const simDeadline = 8 * time.Second

// after lists the jobs before each step of a chain.
var after = map[string][]string{jobNext: {jobOwed}, jobDone: {jobOwed, jobNext}, jobThen: {jobFlaky}}

// late reports whether firings of a job may run long after their instant.
func late(job string) bool {
	return job == jobOwed || inRandomChain(job) || strings.HasPrefix(job, fleetPrefix) || after[job] != nil
}

// versions is how many versions of the jobs there are. In the second one a Leader job
// has another schedule, in the third one another name, in the fourth only a job of every
// node differs, and the last one lacks a job.
const versions = 5

// period is how often a job fires in the first version, in whole minutes 0 and 11.
var period = map[string]time.Duration{
	jobTick: 2 * time.Second, jobSolo: 3 * time.Second, jobFlaky: 5 * time.Second, jobCheap: 2 * time.Second,
	jobOwed: 4 * time.Second, jobNext: 4 * time.Second,
}

// jobsOf returns a version of the jobs.
func jobsOf(version int) []*scheduler.Job {
	if version >= chainVersions {
		return randomChains(version)
	}
	tick, often, all, flaky := jobTick, "*/2", "*/4", true
	switch version {
	case fleetVersion:
		return fleetJobs()
	case 1:
		often = "1-59/3"
	case 2:
		tick = jobTock
	case 3:
		all = "*/6"
	case 4:
		flaky = false
	}
	jobs := []*scheduler.Job{
		job(tick, often, election.Leader, nil),
		job(jobSolo, "*/3", election.Leader, func(j *scheduler.Job) { j.ConcurrencyPolicy = scheduler.Forbid }),
		job(jobCheap, "*/2", election.PreferLeader, nil),
		job(jobAll, all, election.EveryNode, nil),
		job(jobBoot, "@reboot", election.Leader, nil),
		job(jobOwed, "*/4", election.Leader, func(j *scheduler.Job) { j.OnMissed = scheduler.MissedRunAll }),
		step(jobNext, "*/4"), step(jobDone, "*/4"),
	}
	if flaky {
		jobs = append(jobs, step(jobThen, "*/5"), job(jobFlaky, "*/5", election.Leader, func(j *scheduler.Job) {
			j.Retry = scheduler.Retry{Maximum: 4, InitialDelay: time.Second, MaximumDelay: 2 * time.Second, Multiplier: 1.5}
		}))
	}
	return jobs
}

func job(name, seconds string, policy election.Policy, change func(*scheduler.Job)) *scheduler.Job {
	text := seconds
	if seconds != "@reboot" {
		// Two stretches of a minute with time between them in which votes expire.
		text = seconds + " 0,11 * * * * *"
	}
	s, err := schedule.Parse(text, schedule.DayMatchAnd)
	if err != nil {
		panic(err) // a constant
	}
	j := &scheduler.Job{
		Name: name, Command: scheduler.Command{Line: "true"}, Enabled: true, Schedule: s, ScheduleText: text,
		UTC: true, Timezone: "UTC", Location: time.UTC, ConcurrencyPolicy: scheduler.Allow, ClusterPolicy: policy,
		StartingDeadline: simDeadline, KillTimeout: time.Second, SaveLimit: 1, MaxLineLength: 100,
		FailsWhen: scheduler.FailsWhen{NonzeroReturn: true},
	}
	if change != nil {
		change(j)
	}
	return j
}

// step makes a job that follows others.
func step(name, seconds string) *scheduler.Job {
	return job(name, seconds, election.Leader, func(j *scheduler.Job) {
		j.After, j.OnMissed, j.TriggerRule = after[name], scheduler.MissedRunAll, scheduler.AllSuccess
		if name == jobDone {
			j.TriggerRule = scheduler.AllDone
		}
	})
}

// setOf returns what voters know of a version.
func setOf(version int) jobSet {
	s := jobSet{id: fmt.Sprintf("v1:%d", version), leader: map[string]bool{}, forbid: map[string]bool{}}
	for _, j := range jobsOf(version) {
		s.leader[j.Name] = j.ClusterPolicy != election.EveryNode
		s.forbid[j.Name] = s.leader[j.Name] && j.ConcurrencyPolicy != scheduler.Allow
	}
	return s
}
