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

// playLongPool runs a script on a pool of six workers, whose last three are not among the first candidates of the jobs.
func playLongPool(t *testing.T, jobs []object, script func(*pool)) {
	for _, job := range jobs {
		job["nodes"] = []string{poolTag}
	}
	playPoolWith(t, 6, func(n *node) { n.write("jobs.yaml", object{"jobs": jobs}) }, func(p *pool) {
		sleep(90 * time.Second) // The workers that have mattered while the pool formed leave the shortlist.
		script(p)
	})
}

// poolPeers returns the other workers that a confined worker knows.
func (n *node) poolPeers() (names []string) {
	for _, p := range get[api.Cluster](n, "/cluster").Peers {
		if p.Worker {
			names = append(names, string(p.NodeName))
		}
	}
	return names
}

func sleepUntilSecond(second time.Duration) {
	sleep(time.Until(time.Now().Add(time.Minute - second).Truncate(time.Minute).Add(second)))
}

func TestJobsPassBeyondTheShortlist(t *testing.T) {
	testutil.Costly(t)
	jobs := []object{
		{"name": "leader", "schedule": every(5), "command": "0"},
		{"name": "prefer", "schedule": every(5), "command": "0", "clusterPolicy": prefer},
	}
	playLongPool(t, jobs, func(p *pool) {
		require.Equal(p.t, []string{"d", "e", "f"}, p.workers[5].poolPeers(), "pool peers of the last worker")
		from := time.Now()
		sleepUntilSecond(2 * time.Second)
		for _, n := range p.workers[:4] {
			n.crash(false)
		}
		sleep(20 * time.Second)
		for _, n := range p.workers[:4] {
			n.start()
			sleep(sharedPeriod)
		}
		sleep(2 * sharedPeriod)

		for _, job := range []string{"leader", "prefer"} {
			runners, missed := p.runnersSince(job, from)
			assert.Equal(p.t, []string{"d", "h", "d"}, runners, "nodes that ran %s", job)
			assert.Empty(p.t, missed, "missed firings of %s", job)
		}
	})
}

// The voters look for new holders every ten seconds. One of the firings is due before they have found its holder.
func TestForbidSeesARunOutsideTheShortlist(t *testing.T) {
	testutil.Costly(t)
	const lead = 6 * time.Second
	seconds := []time.Duration{10, 13, 17}
	var jobs []object
	for i, second := range seconds {
		jobs = append(jobs, object{
			"name": fmt.Sprint("job-", i), "schedule": fmt.Sprintf("%d * * * * * *", second), "command": "40000", "concurrencyPolicy": "Forbid",
		})
	}
	playLongPool(t, jobs, func(p *pool) {
		holders := p.workers[3:]
		sleepUntilSecond(0)
		from := time.Now()
		for i, n := range holders {
			sleepUntilSecond(seconds[i]*time.Second - lead)
			n.mustPost(fmt.Sprint("/jobs/job-", i, "/start"), nil)
		}
		sleep(20 * time.Second)

		for i, n := range holders {
			assert.Equal(p.t, []string{n.name}, p.startersSince(fmt.Sprint("job-", i), from), "nodes that have started job %d", i)
		}
		assert.Equal(p.t, []string{"e", "f", "g", "h", "i"}, p.workers[0].poolPeers(), "pool peers of the owner")
	})
}

// startersSince returns the node of each start of a job.
func (w *world) startersSince(job string, from time.Time) (nodes []string) {
	for _, p := range w.processesOf(job) {
		if !p.result.StartedAt.Before(from) {
			nodes = append(nodes, p.on.name)
		}
	}
	return nodes
}

func TestOwnerTellsARemovedHolderFromOneThatIsNotListed(t *testing.T) {
	testutil.Costly(t)
	jobs := []object{
		{"name": "first", "schedule": "* * * * *", "command": "30000", "concurrencyPolicy": "Forbid"},
		{"name": "step", "after": []string{"first"}, "triggerRule": "all_done", "command": "0"},
	}
	playLongPool(t, jobs, func(p *pool) {
		holder := p.workers[0]
		sleepUntilSecond(59 * time.Second)
		from := time.Now()
		sleep(5 * time.Second)
		holder.crash(false)
		sleep(time.Minute)
		assert.Equal(p.t, []string{"d"}, p.startersSince("first", from), "nodes that have started the job while the holder is silent")
		assert.Empty(p.t, p.startersSince("step", from), "nodes that have started the step while the holder is silent")

		p.voters[0].mustPost("/cluster/remove", api.RemoveRequest{Name: holder.name})
		sleep(15 * time.Second)
		assert.Equal(p.t, []string{"e"}, p.startersSince("step", from), "nodes that have started the step after the removal")
		sleep(time.Minute)
		assert.Equal(p.t, []string{"d", "e"}, p.startersSince("first", from), "nodes that have started the job after the removal")
	})
}

func TestRetriesVisitWorkersBeyondTheFirstCandidates(t *testing.T) {
	testutil.Long(t, "it runs 15 agents")
	failing := poolJob("failing", "* * * * *")
	failing["command"] = "0 1"
	failing["onFailure"] = retriesElsewhere(4, 1)
	playPoolWith(t, 12, func(n *node) { n.write("jobs.yaml", object{"jobs": []object{failing}}) }, func(p *pool) {
		sleep(time.Minute)
		sleepUntilSecond(59 * time.Second)
		from := time.Now()
		sleep(8 * time.Second)
		hosts := p.startersSince("failing", from)
		assert.Len(p.t, slices.Compact(slices.Sorted(slices.Values(hosts))), 5, "different hosts among %v", hosts)
	})
}

func TestApplyCostsABystanderTheSameInALargerPool(t *testing.T) {
	testutil.Costly(t)
	const jobs = `jobs: [{name: sitemap, schedule: manual, command: '0', nodes: [web]}, {name: other, schedule: manual, command: '%d'}]`
	costsAmong := func(workers int) (bytes int64, poolPeers int) {
		playAppliedPool(t, workers, func(p *pool) {
			p.voters[0].applyJobs(fmt.Sprintf(jobs, 1))
			sleep(90 * time.Second)
			bystander := p.workers[workers-1]
			before := bystander.bytesRead.Load()
			p.voters[0].applyJobs(fmt.Sprintf(jobs, 2))
			sleep(30 * time.Second)
			bytes = bystander.bytesRead.Load() - before
			sleep(time.Minute)
			poolPeers = len(bystander.poolPeers())
		})
		return bytes, poolPeers
	}
	fewBytes, fewPeers := costsAmong(4)
	manyBytes, manyPeers := costsAmong(16)
	assert.Less(t, manyBytes, fewBytes*5/4, "bytes that a bystander receives")
	assert.Equal(t, fewPeers, manyPeers, "pool peers in the view of a bystander")
}

func TestApplyDoesNotDisturbABystander(t *testing.T) {
	testutil.Costly(t)
	const jobs = `jobs: [{name: sitemap, schedule: manual, command: '%d', nodes: [web]}]`
	playAppliedPool(t, 4, func(p *pool) {
		p.voters[0].applyJobs(fmt.Sprintf(jobs, 1))
		sleep(90 * time.Second)
		bystander := p.workers[3]
		dials := bystander.dials.Load()
		p.locked(p.log.Reset)

		p.voters[0].applyJobs(fmt.Sprintf(jobs, 2))
		sleep(30 * time.Second)
		assert.EqualValues(p.t, 2, get[api.ApplyStatus](bystander, "/apply").Nodes[0].Version, "version of the bystander")
		assert.Equal(p.t, dials, bystander.dials.Load(), "connections that the bystander has opened")
		assert.False(p.t, p.hasLogged("quorum lost"), "no node should report a loss of the quorum")
	})
}
