//go:build linux

package soak

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
)

const (
	jobs = 200
	// deadline is the startingDeadline of all Leader jobs.
	deadline = 10 * time.Second
	// period is how often most jobs fire; every fifth one fires half as often.
	period = 10 * time.Second
	// cycle is the period of the whole workload. A Forbid run blocks the next firing, but not the one after
	// it.
	cycle = 2 * period
)

// kind is a job behaviour.
type kind struct {
	name    string
	command string // runs after the job has written its journal entry
	more    string
	runTime time.Duration // duration of a run, if the job forbids overlapping runs
}

// kinds returns the job behaviours. Only every second run of a job lasts until its next firing. So all agents are
// idle at the end of each cycle, and their least resource usage does not depend on faults or late starts.
func kinds() []kind {
	second := fmt.Sprintf(`case "$YACRON2_FIRING" in *:[024]0Z) sleep %d;; esac`, int(period.Seconds())+3)
	return []kind{
		{name: "quick", command: "true"},
		{name: "allow", command: second, more: "concurrencyPolicy: Allow\n"},
		{name: "forbid", command: second, more: "concurrencyPolicy: Forbid\n", runTime: period + 3*time.Second},
		{name: "replace", command: second, more: "concurrencyPolicy: Replace\nkillTimeout: 2\n", runTime: period + 3*time.Second},
		{name: "failing", command: "exit 3"},
		{name: "retried", command: "exit 4",
			more: "onFailure:\n  retry: {maximumRetries: 2, initialDelay: 1, maximumDelay: 2, backoffMultiplier: 1}\n"},
		{name: "chatty", command: `i=0; while [ $i -lt 60 ]; do echo "line $i of a job that says much"; i=$((i+1)); done; echo done >&2`,
			more: "captureStdout: true\ncaptureStderr: true\nfailsWhen: {producesStdout: false, producesStderr: false}\n"},
		{name: "silent", command: "exec >/dev/null; sleep 1", more: "captureStdout: true\nconcurrencyPolicy: Forbid\n", runTime: time.Second},
		{name: "limited", command: "sleep 60", more: "executionTimeout: 1\nkillTimeout: 1\n"},
		{name: "listed", command: "cat", more: "captureStdout: true\nenvironment: [{key: COLOUR, value: blue}]\n"},
	}
}

// policies are assigned in this order, so half of the jobs are Leader jobs.
var policies = []string{"Leader", "EveryNode", "Leader", "PreferLeader"}

// plan returns all jobs, and the timings of the Leader jobs.
func plan(j testcluster.Journal) ([]testcluster.Job, []netcluster.Timing) {
	var all []testcluster.Job
	var timings []netcluster.Timing
	behaviours := kinds()
	for i := range jobs {
		// 4 policies and 10 kinds have a common factor. The offset gives every combination of the two.
		k, policy := behaviours[i%len(behaviours)], policies[(i+i/len(behaviours))%len(policies)]
		every := period
		if i%5 == 4 {
			every = cycle
		}
		name := fmt.Sprintf("%s-%s-%03d", strings.ToLower(policy), k.name, i)
		all = append(all, testcluster.Job{
			Name: name, Policy: policy, Command: j.Write() + "; " + k.command,
			Schedule: fmt.Sprintf("*/%d * * * * * *", int(every.Seconds())),
			More:     k.more + fmt.Sprintf("startingDeadline: %d\n", int(deadline.Seconds())),
		})
		if policy == "Leader" {
			timings = append(timings, netcluster.Timing{Job: name, Period: every, Deadline: deadline, RunTime: k.runTime})
		}
	}
	return all, timings
}

// changed adds a job that differs in every version, and one that exists only in even versions.
func changed(all []testcluster.Job, version int) []testcluster.Job {
	extra := []testcluster.Job{{
		Name: "changing", Policy: "Leader", Command: "true",
		More: fmt.Sprintf("environment: [{key: VERSION, value: \"%d\"}]\n", version),
	}}
	if version%2 == 0 {
		extra = append(extra, testcluster.Job{Name: "coming-and-going", Policy: "EveryNode", Command: "true"})
	}
	return append(extra, all...)
}
