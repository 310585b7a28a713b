package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler/history"
)

// With retry.elsewhere, a job can succeed although it never works on its own host. This file finds such hosts.

// failuresOnHost is how many firings in a row must fail on a host and succeed elsewhere before the host is reported.
const failuresOnHost = 3

// attempts summarizes the ended runs of one firing.
type attempts struct {
	failedOn    []string
	succeededOn string
}

// attemptsByFiring returns the attempts of each firing, oldest first. A run without a firing counts only if it
// has succeeded, because a manual run is not retried.
func attemptsByFiring(runs []*history.Run) (all []*attempts) {
	byFiring := make(map[int64]*attempts)
	for _, run := range runs {
		if run.Firing.IsZero() && !succeeded(run) {
			continue
		}
		firing := byFiring[run.Firing.UnixMilli()]
		if firing == nil || run.Firing.IsZero() {
			firing = new(attempts)
			byFiring[run.Firing.UnixMilli()] = firing
			all = append(all, firing)
		}
		if run.Outcome == history.Failure && run.Node != "" {
			firing.failedOn = append(firing.failedOn, run.Node)
		} else if succeeded(run) {
			firing.succeededOn = run.Node
		}
	}
	return all
}

// FailingHosts returns the hosts on which a job keeps failing, while it succeeds on other hosts. The runs are the job's
// recent runs, oldest first. A host is listed until the job succeeds there, or until the host is neither the job's
// owner nor has tried the newest firing. The owner is "" if it is not known.
func FailingHosts(runs []*history.Run, owner string) (hosts []string) {
	streaks := make(map[string]int)
	failing := make(map[string]bool)
	var newest *attempts
	for _, firing := range attemptsByFiring(runs) {
		for _, host := range distinct(firing.failedOn) {
			if firing.succeededOn == "" { // The job itself may be broken.
				streaks[host] = 0
			} else {
				streaks[host]++
			}
			failing[host] = failing[host] || streaks[host] >= failuresOnHost
		}
		if firing.succeededOn != "" {
			streaks[firing.succeededOn] = 0
			failing[firing.succeededOn] = false
			newest = firing
		}
	}
	for host, fails := range failing {
		if fails && (host == cmp.Or(owner, host) || slices.Contains(newest.failedOn, host)) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// FailingHostTroubles returns a problem for each host, given the jobs for which FailingHosts has listed the host.
func FailingHostTroubles(jobsByHost map[string][]string) (troubles []Problem) {
	for _, host := range slices.Sorted(maps.Keys(jobsByHost)) {
		jobs := distinct(jobsByHost[host])
		cause := fmt.Sprintf("At least %d firings in a row have failed on %s and succeeded on a different node: %s.",
			failuresOnHost, host, namesText(jobs, "job"))
		p := Trouble(api.CodeFailsOnHost, host, cause)
		p.Jobs = jobs
		p.Grace = 0
		p.Repair = "The cause can be that node, or input that arrives only after the first attempt. Before you drain the node, read the errors: " +
			shell.Command("job logs", jobs[0], "-failed")
		troubles = append(troubles, p)
	}
	return troubles
}
