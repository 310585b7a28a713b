//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// pool is three voters, and confined workers that share a tag.
type pool struct {
	*world
	voters, workers []*node
}

const (
	poolTag    = "web"
	spreadJobs = 12
)

// playPool runs a script on a pool with spread jobs that are not due, and with some further jobs.
func playPool(t *testing.T, workers int, jobs []object, script func(*pool)) {
	for i := range spreadJobs {
		jobs = append(jobs, poolJob(fmt.Sprint("spread-", i), notDue))
	}
	playPoolWith(t, workers, func(n *node) { n.write("jobs.yaml", object{"jobs": jobs}) }, script)
}

// playPoolWith runs a script on a pool whose nodes get their jobs from equip.
func playPoolWith(t *testing.T, workers int, equip func(*node), script func(*pool)) {
	play(t, setup{size: 3 + workers, joins: true, scripted: true}, 1, func(w *world) {
		p := &pool{world: w, voters: w.nodes[:3], workers: w.nodes[3:]}
		for _, n := range p.workers {
			n.worker, n.confined, n.tags = true, true, []string{poolTag}
			n.write("cluster.yaml", object{"cluster": n.section()})
		}
		founder := p.voters[0]
		founder.found()
		for _, n := range w.nodes {
			equip(n)
			n.start()
			if n != founder {
				require.NoError(w.t, n.running.join(founder.running, n.dataDir(), nil))
			}
			sleep(2 * time.Second)
		}
		sleep(15 * time.Second)
		script(p)
	})
}

// poolJob returns a spread job whose retries move to other workers.
func poolJob(name, schedule string) object {
	return object{
		"name": name, "schedule": schedule, "command": "0", "nodes": []string{poolTag}, "distribution": "spread",
		"onFailure": object{"retry": object{"maximumRetries": 3, "initialDelay": 1, "backoffMultiplier": 1, "elsewhere": true}},
	}
}

// owners returns the owner of each job according to a node.
func (n *node) owners() map[string]string {
	owners := make(map[string]string)
	for _, job := range get[[]api.Job](n, "/jobs") {
		owners[job.Name] = string(*job.ClusterOwner)
	}
	return owners
}

// agreedOwners checks that all running nodes choose the same owners, and returns those.
func (p *pool) agreedOwners(when string) map[string]string {
	sleep(10 * time.Second)
	want := p.voters[1].owners()
	for _, n := range p.nodes {
		if n.up() {
			assert.Equal(p.t, want, n.owners(), "owners according to %s %s", n.name, when)
		}
	}
	return want
}

func TestConfinedWorkersChooseTheOwnersOfTheVoters(t *testing.T) {
	testutil.Costly(t)
	playPool(t, 4, nil, func(p *pool) {
		initial := p.agreedOwners("at the start")
		owner := p.nodes[slices.IndexFunc(p.nodes, func(n *node) bool { return n.name == initial["spread-0"] })]

		owner.shutDown()
		assert.NotEqual(p.t, initial, p.agreedOwners("after a worker has stopped"), "the jobs of the worker should move")
		p.voters[0].shutDown()
		p.voters[0].start()
		p.agreedOwners("after a voter has restarted")
		owner.start()
		assert.Equal(p.t, initial, p.agreedOwners("after the worker has returned"), "the jobs of the worker should return")

		p.voters[1].mustPost("/cluster/remove", api.RemoveRequest{Name: owner.name})
		owner.shutDown()
		assert.NotEqual(p.t, initial, p.agreedOwners("after the worker was removed"), "the jobs of the worker should move")
	})
}

func TestRetriesVisitAllConfinedWorkers(t *testing.T) {
	testutil.Costly(t)
	failing := poolJob("failing", "* * * * *")
	failing["command"] = "0 1"
	playPool(t, 4, []object{failing}, func(p *pool) {
		p.workers[0].shutDown()
		p.workers[0].start()
		firing := time.Now().Add(70 * time.Second).Truncate(time.Minute)
		sleep(time.Until(firing) + 30*time.Second)

		var hosts []*node
		p.locked(func() {
			for _, run := range p.processes {
				if run.firing.Equal(firing) {
					hosts = append(hosts, run.on.node)
				}
			}
		})
		assert.Equal(p.t, fmt.Sprint(p.workers), fmt.Sprint(slices.SortedFunc(slices.Values(hosts), byName)), "hosts of the four attempts")
	})
}

func byName(a, b *node) int { return a.address.Compare(b.address) }

func TestTrafficOfARestartDoesNotGrowWithThePool(t *testing.T) {
	testutil.Long(t, "it runs 23 agents")
	receivedAmong := func(workers int) (bytes int64) {
		playPool(t, workers, nil, func(p *pool) {
			restarted, bystander := p.workers[0], p.workers[1]
			before := bystander.bytesRead.Load()
			restarted.shutDown()
			sleep(15 * time.Second)
			restarted.start()
			sleep(15 * time.Second)
			bytes = bystander.bytesRead.Load() - before
		})
		return bytes
	}
	assert.Less(t, receivedAmong(20), receivedAmong(3)*3/2, "bytes that a different worker receives")
}

func TestStoppingLeaderDoesNotWaitForWorkers(t *testing.T) {
	testutil.Costly(t)
	playPool(t, 1, nil, func(p *pool) {
		leader := p.leader()
		defer p.net.cut([]*node{leader}, p.workers)()
		began := time.Now()
		require.NoError(p.t, leader.running.agent.Stop(p.over))
		assert.Less(p.t, time.Since(began), 2*time.Second, "time for stopping")
	})
}

// problemsOfJobs returns the jobs that status would show on a node, each with its host and the kind of its condition.
func (n *node) problemsOfJobs() (lines []string) {
	for _, job := range get[api.Overview](n, "/overview").Notable {
		for _, c := range job.Health.Conditions {
			lines = append(lines, job.Name+" on "+job.Host+": "+c.Kind)
		}
	}
	return lines
}

// The overview reuses the verdicts of the hosts whose facts have not changed.
func TestOverviewFollowsEachHost(t *testing.T) {
	testutil.Costly(t)
	playPool(t, 2, nil, func(p *pool) {
		voter, first, second := p.voters[1], p.workers[0], p.workers[1]
		setOwnJob := func(n *node, command string) {
			n.write("own.yaml", object{"jobs": []object{{"name": "own", "schedule": "3 * * * *", "command": command, "clusterPolicy": localPolicy}}})
			require.NoError(p.t, n.reload())
		}
		expect := func(when string, want ...string) {
			sleep(10 * time.Second)
			assert.Equal(p.t, want, voter.problemsOfJobs(), "conditions %s", when)
		}
		sleep(time.Minute) // A new agent judges all jobs again once it is old enough.
		expect("at the start")

		setOwnJob(first, "0")
		setOwnJob(second, "0 1")
		expect("before any run")
		assert.Equal(p.t, spreadJobs+2, get[api.Overview](voter, "/overview").Jobs, "number of jobs")

		sleep(time.Until(p.began.Add(3*time.Minute - 15*time.Second)))
		expect("just before the runs")
		failing := "own on " + second.name + ": " + api.ConditionFailing
		expect("after a failure", failing)

		first.crash(false)
		expect("after a crash", "own on "+first.name+": "+api.ConditionStopped, failing)
		first.start()
		expect("after the restart", failing)
	})
}
