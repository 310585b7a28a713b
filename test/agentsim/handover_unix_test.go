//go:build unix

package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These tests are about hosts that stay connected, but cannot start their jobs.

const (
	sharedPeriod = 5 * time.Second
	lateLink     = 3300 * time.Millisecond // a delay that is too long for any grant
)

// sharedJob returns a frequent job that the victim owns, and that the spare can take over.
func sharedJob(name string, keys object) object {
	return edited(object{"name": name, "schedule": every(5), "command": "0", "nodes": []string{sharedTag}}, keys)
}

// playOnGossip runs a script on each kind of victim that has a spare.
func playOnGossip(t *testing.T, jobs []object, script func(*fleet)) {
	testutil.Long(t, "a cluster takes seconds")
	for _, p := range places[1:4] {
		t.Run(p.name, func(t *testing.T) { playJobs(t, p, jobs, script) })
	}
}

// runnersSince checks that no firing of a frequent job has started twice. It returns the names of the nodes in the order
// in which they have had the job, and the firings that have not started.
func (w *world) runnersSince(job string, from time.Time) (runners, missed []string) {
	processes := w.processesOf(job)
	for firing := from.Truncate(sharedPeriod); time.Since(firing) > sharedPeriod; firing = firing.Add(sharedPeriod) {
		starts := slices.DeleteFunc(slices.Clone(processes), func(p *process) bool { return !p.firing.Equal(firing) })
		assert.LessOrEqual(w.t, len(starts), 1, "starts of %s for %s", job, clock(firing))
		if len(starts) == 0 {
			missed = append(missed, clock(firing))
		} else {
			runners = append(runners, starts[0].on.name)
		}
	}
	return slices.Compact(runners), missed
}

// expectRunners checks which nodes have run a frequent job. One firing may be missed, because a grant that has reached
// a single voter when the fault begins is never granted again.
func (w *world) expectRunners(job string, from time.Time, want ...string) {
	runners, missed := w.runnersSince(job, from)
	assert.Equal(w.t, want, runners, "nodes that ran %s", job)
	assert.LessOrEqual(w.t, len(missed), 1, "missed firings of %s: %v", job, missed)
}

// congest delays the data of nodes by a total of d. The delay builds up, so that no connection times out.
func (w *world) congest(d time.Duration, nodes ...*node) (heal func()) {
	const step = time.Second
	var delays []*delay
	for _, n := range nodes {
		delays = append(delays, &delay{from: n, by: step})
	}
	healFirst := w.net.slow(delays...)
	sleep(10 * time.Second)
	delays = nil
	for _, n := range nodes {
		delays = append(delays, &delay{from: n, by: d - step})
	}
	healRest := w.net.slow(delays...)
	return func() {
		healFirst()
		healRest()
	}
}

// lasting keeps a fault for some time, and then heals it.
func lasting(d time.Duration, heal func()) {
	sleep(d)
	heal()
}

func TestPreferLeaderJobThatNeedsAMajorityLeavesAWorkerWithoutOne(t *testing.T) {
	testutil.Costly(t)
	jobs := []object{
		{"name": "fetch", "schedule": every(5), "command": "0", "nodes": []string{poolTag}, "clusterPolicy": prefer},
		{"name": "publish", "after": []string{"fetch"}, "command": "0", "nodes": []string{poolTag}},
	}
	playPool(t, 2, jobs, func(p *pool) {
		owner, other := p.workers[0], p.workers[1]
		from := time.Now()
		sleep(12 * time.Second)
		lasting(time.Minute, p.net.cut([]*node{owner}, p.voters[1:]))
		sleep(30 * time.Second)

		p.expectRunners("fetch", from, owner.name, other.name, owner.name)
		p.expectRunners("publish", from, owner.name, other.name, owner.name)
	})
}

func TestPreferLeaderJobWithALimitLeavesAWorkerWithoutAMajority(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	jobs := []object{sharedJob("limited", object{"clusterPolicy": prefer, "uses": []string{limit}})}
	playJobs(t, places[2], jobs, func(f *fleet) {
		from := time.Now()
		sleep(12 * time.Second)
		lasting(time.Minute, f.net.cut([]*node{f.victim}, f.voters()[1:]))
		sleep(30 * time.Second)
		f.expectRunners("limited", from, "a", "b", "a")
	})
}

func TestSlowWorkerHandsOverItsJobs(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	jobs := []object{{"name": "export", "schedule": every(5), "command": "0", "nodes": []string{poolTag}}}
	playPool(t, 2, jobs, func(p *pool) {
		owner, other := p.workers[0], p.workers[1]
		from := time.Now()
		heal := p.congest(lateLink, owner)
		sleep(time.Minute)

		status := term.run(p.voters[0], "yacron2 status")
		assert.Contains(p.t, status.output, "the connection of "+owner.name+" to the voters is too slow", "status")
		assert.NotContains(p.t, status.output, "The disk of", "status")
		assert.Contains(p.t, term.run(p.voters[0], "yacron2 members").output, "agreed, slow", "members")

		heal()
		sleep(time.Minute)
		runners, missed := p.runnersSince("export", from)
		assert.Equal(p.t, []string{owner.name, other.name, owner.name}, runners, "nodes that ran the job")
		assert.Empty(p.t, missed, "missed firings")
	})
}

func TestJobsMoveOnceWhileALinkIsSlow(t *testing.T) {
	faults := map[string]func(*node){
		"late requests":    func(n *node) { lasting(3*time.Minute, n.congest(lateLink, n)) },
		"expired requests": func(n *node) { lasting(3*time.Minute, n.congest(2300*time.Millisecond, n)) },
		"upload":           func(n *node) { lasting(3*time.Minute, n.net.slow(&delay{from: n, by: 3 * time.Second, isQueue: true})) },
		"bursts": func(n *node) {
			for range 4 {
				lasting(30*time.Second, n.congest(lateLink, n))
				sleep(10 * time.Second)
			}
		},
	}
	jobs := []object{sharedJob("leader", nil)}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			playOnGossip(t, jobs, func(f *fleet) {
				from := time.Now()
				sleep(12 * time.Second)
				fault(f.victim)
				sleep(time.Minute)
				f.expectRunners("leader", from, "a", "b", "a")
			})
		})
	}
}

// A grant that a slow node has stored blocks the next owner, so the slow node must start that firing without a majority.
func TestPreferLeaderJobMissesNothingWhenItLeavesASlowNode(t *testing.T) {
	testutil.Costly(t)
	jobs := []object{sharedJob("prefer", object{"clusterPolicy": prefer, "schedule": every(1)})}
	for _, p := range places[1:4] {
		t.Run(p.name, func(t *testing.T) {
			playJobs(t, p, jobs, func(f *fleet) {
				from := time.Now()
				defer f.congest(lateLink, f.victim)()
				sleep(time.Minute)

				processes := f.processesOf("prefer")
				var missed []string
				for firing := from; time.Since(firing) > sharedPeriod; firing = firing.Add(time.Second) {
					if !slices.ContainsFunc(processes, func(p *process) bool { return p.firing.Equal(firing) }) {
						missed = append(missed, clock(firing))
					}
				}
				assert.Empty(f.t, missed, "missed firings")
				assert.NotContains(f.t, f.startersSince("prefer", from.Add(40*time.Second)), f.victim.name, "nodes that ran the job after the handover")
			})
		})
	}
}

// A slow voter stores its grant, but learns of that too late. It releases the grant through the history, so Forbid does
// not skip the later firings.
func TestForbidJobContinuesAfterASlowNodeReleasesItsGrant(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	job := sharedJob("forbid", object{"concurrencyPolicy": "Forbid", "onMiss": hook()})
	playJobs(t, places[1], []object{job}, func(f *fleet) {
		sleep(2 * time.Second)
		faultAt := time.Now()
		heal := f.net.slow(&delay{from: f.victim, by: 2300 * time.Millisecond})
		sleep(3 * time.Minute)
		_, missed := f.runnersSince("forbid", faultAt.Add(30*time.Second))
		assert.Empty(f.t, missed, "missed firings later than 30 seconds after the fault")
		sent := f.received("onMiss")
		require.Len(f.t, sent, 1, "reports of missed firings")
		assert.WithinDuration(f.t, faultAt.Truncate(sharedPeriod).Add(sharedPeriod), sent[0].Firing, 0, "the reported firing")
		assert.Contains(f.t, sent[0].Reason, "lost contact with the majority")

		heal()
		sleep(time.Minute)
		from := time.Now()
		sleep(30 * time.Second)
		_, missed = f.runnersSince("forbid", from)
		assert.Empty(f.t, missed, "missed firings after the repair")
	})
}

func TestOneStallDoesNotMakeANodeSlow(t *testing.T) {
	playOnGossip(t, []object{sharedJob("leader", nil)}, func(f *fleet) {
		sleep(4 * time.Second) // The next firing is due during the stall.
		lasting(longestStall, f.victim.disconnect())
		for range 30 {
			assert.False(f.t, get[api.Cluster](f.victim, "/cluster").Slow, "the node should not be slow at %s", clock(time.Now()))
			sleep(time.Second)
		}
	})
}

func TestJobKeepsItsOwnerIfAllCandidatesAreSlow(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	playPool(t, 2, nil, func(p *pool) {
		owners := p.voters[0].owners()
		defer p.congest(lateLink, p.workers...)()
		sleep(time.Minute)
		for _, n := range p.workers {
			assert.True(p.t, get[api.Cluster](n, "/cluster").Slow, "worker %s should be slow", n.name)
		}
		for range 20 {
			assert.Equal(p.t, owners, p.voters[0].owners(), "owners at %s", clock(time.Now()))
			sleep(10 * time.Second)
		}
	})
}
