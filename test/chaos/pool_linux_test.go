package chaos

import (
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// poolJobs returns jobs with distribution: spread and retry.elsewhere. Every third firing succeeds at once, so no host is
// reported as failing for long.
func poolJobs(s setup) []job {
	const second = time.Second
	const failsAtFirst = "a <= s / 10 % 3"
	type spec = judge.Job
	jobs := []job{
		{Job: spec{Name: "pool-prefer", Period: 5 * second, Spread: true, Policy: judge.PreferLeader, Deadline: 30 * second}},
		{Job: spec{Name: "roaming", Period: 10 * second, Retries: 2, Elsewhere: true}, fails: failsAtFirst},

		{Job: spec{Name: "pool-all", Period: 4 * second, Spread: true, OnMissed: judge.RunAll}},
		{Job: spec{Name: "pool-first", Period: 10 * second, Spread: true, Retries: 2, Elsewhere: true}, fails: failsAtFirst},
		{Job: spec{Name: "pool-step", After: []string{"pool-first"}, Spread: true}},
	}
	for _, name := range []string{"pool-all", "pool-first", "pool-step"} {
		switch j := named(jobs, name); {
		case s.Confined != nil:
			j.tag, j.Nodes = confinedTag, confinedNodes
		case s.Workers != nil:
			j.Nodes = tagged
		}
	}
	return jobs
}
