package chaos

import (
	"cmp"
	"fmt"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

const (
	soakJobCount = 200
	// soakPeriod is how often most jobs fire, and their startingDeadline.
	soakPeriod = 10 * time.Second
	// soakCycle is the period of the whole workload.
	soakCycle = 2 * soakPeriod
	// steadyNode is frozen and reloaded but never restarted, so that a leak adds up in its agent.
	steadyNode = "b"
)

// soakKinds returns one job of each behaviour. Only every second run lasts until the next firing. So all agents are
// idle at the end of each cycle, and their least resource usage does not depend on faults or late starts.
func soakKinds() []job {
	const outlast = `[ $((s % 20)) != 0 ] || sleep 13`
	type spec = judge.Job
	return []job{
		{Job: spec{Name: "quick"}},
		{Job: spec{Name: "allow"}, script: outlast},
		{Job: spec{Name: "forbid", Forbid: true}, script: outlast},
		{Job: spec{Name: "replace", Replace: true, Period: 5 * time.Second}},
		{Job: spec{Name: "failing", Period: soakCycle}, fails: "3"},
		{Job: spec{Name: "retried", Retries: 2}, fails: "4"},
		{Job: spec{Name: "chatty"}, script: "seq -f 'line %g of a job that says much' 60; echo done >&2",
			more: object{"captureStdout": true, "captureStderr": true}},
		{Job: spec{Name: "silent", Forbid: true, Lasts: time.Second}, script: "exec >/dev/null", more: object{"captureStdout": true}},
		{Job: spec{Name: "limited"}, script: "sleep 60", more: object{"executionTimeout": 1, "killTimeout": 1}},
		{Job: spec{Name: "reading", Period: soakCycle}, script: "cat", more: object{"captureStdout": true}},
	}
}

// soakJobs returns the workload of +soak, which has each behaviour with each policy.
func soakJobs() []job {
	kinds := soakKinds()
	policies := []string{judge.Leader, judge.EveryNode, judge.Leader, judge.PreferLeader}
	jobs := []job{frequentJob(tickJob, judge.Leader)}
	for i := range soakJobCount {
		j := kinds[i%len(kinds)]
		j.Name = fmt.Sprintf("%s-%03d", j.Name, i)
		j.Policy = policies[i/len(kinds)%len(policies)]
		j.Period = cmp.Or(j.Period, soakPeriod)
		j.Deadline = soakPeriod
		jobs = append(jobs, j)
	}
	return jobs
}

func frequentJob(name, policy string) job {
	return job{Job: judge.Job{Name: name, Policy: policy, Period: 2 * time.Second, Deadline: soakPeriod}}
}

// changingJobs returns a job that differs after each reload, and one that exists after every second reload.
func changingJobs(reloads int) []job {
	changing := frequentJob("changing", judge.Leader)
	changing.more = object{"environment": []object{{"key": "VERSION", "value": fmt.Sprint(reloads)}}}
	if reloads%2 == 1 {
		return []job{changing}
	}
	return []job{changing, frequentJob("coming-and-going", judge.EveryNode)}
}

// soakFaults returns kills, stops, freezes and reloads, which can overlap.
func (p planner) soakFaults(duration time.Duration) []step {
	kinds := []judge.Kind{judge.Kill, judge.Stop, judge.Freeze, judge.Reload}
	var steps []step
	for at := p.between(0, 6); at < duration; at += p.between(1, 10) {
		s := step{at: at, length: p.between(0.2, 8), fault: kinds[p.IntN(len(kinds))], nodes: p.shuffled()[:1]}
		if s.fault == judge.Reload {
			s = step{at: at, length: p.between(0, 0.5), fault: judge.Reload, nodes: p.shuffled(), edit: extraJob}
		} else if s.nodes[0] == steadyNode {
			s.fault = judge.Freeze
		}
		steps = append(steps, s)
	}
	return steps
}

// soak plays rounds of faults with consecutive seeds, and compares the resource usage between them. It returns the
// result of the last round, or of the first one with findings.
func (r *run) soak(seed uint64, duration time.Duration) (e *judge.Evidence, findings []judge.Finding) {
	usage := newSamples(r.cluster)
	defer func() { r.t.Logf("resource usage:\n%s", usage) }()
	end := now().Add(duration)
	for round := uint64(0); round < 2 || now().Before(end); round++ { // a comparison needs two
		e, findings = r.play(plan(r.setup, seed+round, min(longestRun, duration/2)))
		if len(findings) > 0 {
			return e, findings
		}
		r.cluster.AwaitAgreement(r.setup.Nodes[0])
		// After one cycle, every agent has reached its steady number of concurrent runs.
		usage.take(r.t, r.cluster, e.Healed.Add(soakCycle), e.Healed.Add(2*soakCycle))
		r.withEvidence(beginRound)
	}
	usage.mustBeFlat(r.t)
	r.expectAllJobsRan(e)
	return e, nil
}

// beginRound drops the records and reports that have been judged, of which an hour has too many.
func beginRound(e *judge.Evidence) {
	e.From = e.To
	e.Reports = nil
	clear(e.Shown)
	clear(e.Skips)
	clear(e.Final)
}

// expectAllJobsRan checks that each job has run, and an EveryNode job on all nodes.
func (r *run) expectAllJobsRan(e *judge.Evidence) {
	for _, j := range e.Jobs {
		nodes := map[string]bool{}
		for _, run := range e.Runs {
			if run.Job == j.Name {
				nodes[run.Node] = true
			}
		}
		assert.NotEmpty(r.t, nodes, "nodes on which %s has run", j.Name)
		if j.Policy == judge.EveryNode {
			assert.GreaterOrEqual(r.t, len(nodes), len(e.Setup.Nodes), "number of nodes on which %s has run", j.Name)
		}
	}
}
