package chaos

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// confinedNodes have the tag of the tagged nodes, and sort before them. So they would own each job with that tag
// unless it is refused.
var confinedNodes = []string{"a1", "a2"}

// confinedTag selects only the confinedNodes.
const confinedTag = "web"

// reserveNodes are further confined workers that have only the fleetTag. The voters list only the first three candidates
// for a job, so the last two of these workers are bystanders until other workers fail.
var reserveNodes = []string{"a3", "a4", "a5"}

// fleetTag selects all confined workers.
const fleetTag = "fleet"

// addConfined adds confined workers to a setup.
func (s *setup) addConfined(names ...string) {
	s.Nodes = append(s.Nodes, names...)
	s.Confined = append(s.Confined, names...)
	s.Joins = true
}

// tagsOfConfined returns the tags of a confined worker, in the format of "cluster invite".
func tagsOfConfined(name string) string {
	if slices.Contains(reserveNodes, name) {
		return fleetTag
	}
	return tag + "," + confinedTag + "," + fleetTag
}

// awaitBystanders waits until the first confined worker knows its successors, but not the last of the reserveNodes.
func (r *run) awaitBystanders() {
	testcluster.EventuallyWithin(r.t, 2*time.Minute, "a worker is a bystander", func() error {
		view, err := r.cluster.Node(confinedNodes[0]).Cluster()
		knows := func(name string) bool {
			return slices.ContainsFunc(view.Peers, func(p api.Peer) bool { return string(p.NodeName) == name })
		}
		if err == nil && (!knows(reserveNodes[0]) || knows(reserveNodes[len(reserveNodes)-1])) {
			err = fmt.Errorf("the peers of %s are %+v", confinedNodes[0], view.Peers)
		}
		return err
	})
}

// pinToConfined gives jobs of each kind to the confined workers, and their tag to the kinds that they must not get.
func (s setup) pinToConfined(jobs []job) []job {
	type spec = judge.Job
	jobs = append(jobs,
		job{Job: spec{Name: "web-tick", Period: 2 * time.Second}},
		job{Job: spec{Name: "web-prefer", Period: 3 * time.Second, Policy: judge.PreferLeader, Deadline: 30 * time.Second}},
		job{Job: spec{Name: "web-fetch", Period: 3 * time.Second, Policy: judge.PreferLeader}},
		job{Job: spec{Name: "web-publish", After: []string{"web-fetch"}}},
		job{Job: spec{Name: "mixed-first", Period: 6 * time.Second}},
		job{Job: spec{Name: "mixed-step", After: []string{"mixed-first"}}},
	)
	pin := func(selector string, nodes []string, names ...string) {
		for _, name := range names {
			j := named(jobs, name)
			j.tag = selector
			j.Nodes = nodes
		}
	}

	// These jobs are due at every beat, so cutAfterGrant leaves their grants unused.
	jobs = append(jobs,
		job{Job: spec{Name: "web-forbid", Period: 2 * time.Second, Forbid: true}},
		job{Job: spec{Name: "web-replace", Period: 2 * time.Second, Replace: true}},
	)
	pin(fleetTag, s.Confined, "web-forbid", "web-replace")
	pin(fleetTag, s.Confined, "web-tick")
	pin(confinedTag, confinedNodes, "web-prefer", "pinned-every", "patient", "all", "forbid", "flaky", "needy")
	pin(confinedTag, confinedNodes, replaceJob, carefulJob, pausedJobs[0])
	pin(confinedTag, confinedNodes, "pair-1", "pair-2", "paired") // a whole chain
	pin(confinedTag, confinedNodes, "web-fetch", "web-publish")   // The Leader step makes the PreferLeader job need a majority.
	pin(tag, slices.Concat(confinedNodes, tagged), "pinned", "pinned-prefer")
	named(jobs, "needy").Unready = confinedNodes[0]
	named(jobs, "local").Nodes = confinedNodes[1:]

	pin(tag, tagged, "slot-2")                                                     // It uses a limit.
	pin(tag, tagged, "mixed-first")                                                // Its step runs on the voters.
	pin(tag, tagged, firstStep, "left", "right", "join", "tidy", gateStep, "ship") // The chain has an approval.
	return jobs
}

// selectsWorker reports whether a worker may run the job.
func (j job) selectsWorker(name string) bool {
	if j.Nodes == nil {
		return j.Policy == judge.EveryNode
	}
	return slices.Contains(j.Nodes, name)
}

// confinedFaults returns further faults of the worker that owns the jobs with confinedTag while it is up.
func (p planner) confinedFaults() []step {
	owner := confinedNodes[:1]
	voter := p.setup.Trusted(p.shuffled())[0]
	return []step{
		{fault: judge.Crash, nodes: owner},
		{fault: judge.Stop, nodes: owner},
		{fault: judge.Freeze, nodes: owner},
		{fault: judge.Cut, nodes: owner, reset: p.IntN(2) == 0},
		{fault: judge.Cut, nodes: []string{owner[0], voter}, oneLink: true},
	}
}

// cutToOneVoter returns a fault after which that worker has no majority, although one voter still hears it.
func (p planner) cutToOneVoter() step {
	return step{fault: judge.Cut, nodes: confinedNodes[:1], spares: p.setup.Trusted(p.shuffled())[0], reset: true}
}

// cutAfterGrant returns cutToOneVoter just after a firing. The voters store the worker's grants for that firing, but only
// one of their answers arrives, so the worker cannot use the grants.
func (p planner) cutAfterGrant() []step {
	beat, _ := p.setup.beat()
	cut := p.cutToOneVoter()
	cut.at = beat + 700*time.Millisecond
	loseAnswers := step{
		fault: judge.Cut, nodes: cut.nodes, spares: cut.spares, onlyAnswers: true, at: beat - 300*time.Millisecond, length: 2 * time.Second,
	}
	return []step{loseAnswers, cut}
}

// slowWorker returns faults after which that worker is still connected, but its writes take too long for its grants. The
// delay grows in two steps, as in a queue that fills, because a sudden delay would end the connections.
func slowWorker() []step {
	const filling = 6 * time.Second
	return []step{
		{fault: judge.Cut, nodes: confinedNodes[:1], delay: 1500 * time.Millisecond, length: filling + time.Second},
		{fault: judge.Cut, nodes: confinedNodes[:1], delay: 3300 * time.Millisecond, at: filling},
	}
}

// operable returns those of the named nodes that are up and take requests for the whole cluster.
func (r *run) operable(names []string) []*testcluster.Node { return r.up(r.setup.Trusted(names)) }
