//go:build unix

package agentsim

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// movingJob returns a job that is due every minute, whose retries move. The victim may run it.
func (f *fleet) movingJob() object {
	job := object{"schedule": everyMinute, "command": "0", "onFailure": retriesElsewhere(2, 1)}
	if f.victim.worker {
		job["nodes"] = []string{sharedTag}
	}
	return job
}

// nodesOfAttempts returns the nodes that have started the attempts of a firing.
func (f *fleet) nodesOfAttempts(job string, firing time.Time) (nodes []*node) {
	for _, p := range f.startsSince(0) {
		if p.job == job && p.firing.Equal(firing) {
			nodes = append(nodes, p.on.node)
		}
	}
	return nodes
}

func TestSickHostIsReportedUntilItsJobSucceeds(t *testing.T) {
	inPlaces(t, "voter confined lease", func(f *fleet) {
		f.victim.sick.Store(true)
		f.setOnlyJob(f.movingJob())
		f.expectOpen(2 * time.Minute)
		f.expectOpen(2*time.Minute, api.CodeFailsOnHost+" "+f.victim.name+" j")

		for _, n := range f.hosts {
			why := get[api.Why](n, "/jobs/j/why?scope=cluster")
			newest := why.Runs[len(why.Runs)-1]
			assert.Contains(f.t, why.Placements[newest.ID], "moved from "+f.victim.name, "reason on node %s", n.name)
		}

		f.victim.sick.Store(false)
		f.expectOpen(3 * time.Minute)
	})
}

// The job has no nodes, so the other nodes are not told what a node lacks.
func TestRetryDoesNotMoveToANodeThatIsNotReady(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		for _, n := range f.hosts[1:] {
			testutil.Must(f.t, os.Remove(n.file(workDir)))
		}
		f.victim.sick.Store(true)
		f.setOnlyJob(edited(f.movingJob(), object{"workingDirectory": workDir}))
		firing := time.Now().Truncate(time.Minute).Add(time.Minute)

		sleep(time.Until(firing.Add(3 * time.Second)))
		retry := get[api.Why](f.victim, "/jobs/j/why").Retry
		if assert.NotNil(f.t, retry, "pending retry") {
			assert.Equal(f.t, "it waits for a different node to start it", retry.Waits, "reason of the wait")
		}
		sleep(30 * time.Second)
		assert.Len(f.t, f.nodesOfAttempts("j", firing), 3, "attempts on the only node that is ready")
	})
}

// TestPoolWorksAroundALastingCut cuts one link, or a node's connection to the store, and never heals that cut. Each firing
// must start once, and its retry must leave the sick host.
func TestPoolWorksAroundALastingCut(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	const jobs, minutes = 12, 4
	for _, seed := range testutil.Seeds(1) {
		for _, p := range places[1:] {
			t.Run(fmt.Sprint(p.name, "-", seed), func(t *testing.T) {
				p.scripted = true
				play(t, p.setup, seed, func(w *world) {
					f := newFleet(w, p)
					for i := range jobs {
						f.jobs = append(f.jobs, edited(f.movingJob(), object{"name": fmt.Sprint("pool-", i), "distribution": "spread"}))
					}
					f.victim.sick.Store(true)
					f.form()
					sleep(time.Until(w.began.Add(time.Minute + w.upTo(time.Minute))))
					f.cutForGood()
					sleep(time.Until(w.began.Add(minutes*time.Minute + 30*time.Second)))

					for minute := range minutes {
						f.checkPool(w.began.Add(time.Duration(minute+1) * time.Minute))
					}
				})
			})
		}
	}
}

// cutForGood leaves the victim and the spare able to run jobs.
func (f *fleet) cutForGood() {
	from, to := pick(f.world, f.victim, f.spare), f.store.node
	if f.leases {
		from = f.hosts[2]
	} else {
		to = pick(f.world, slices.DeleteFunc(f.voters(), func(n *node) bool { return n == from })...)
	}
	f.logf("FAULT: %s does not reach %s from now on", from, to)
	f.net.cut([]*node{from}, []*node{to})
}

func (f *fleet) checkPool(firing time.Time) {
	owners := make(map[*node]bool)
	for _, job := range f.jobs {
		nodes := f.nodesOfAttempts(job["name"].(string), firing)
		if !assert.NotEmpty(f.t, nodes, "starts of %s at %s", job["name"], clock(firing)) {
			continue
		}
		owners[nodes[0]] = true
		attempts := 1
		if nodes[0] == f.victim {
			attempts = 2
		}
		assert.Len(f.t, nodes, attempts, "nodes that have started %s at %s", job["name"], clock(firing))
		assert.NotSame(f.t, f.victim, nodes[len(nodes)-1], "last node of %s at %s", job["name"], clock(firing))
	}
	assert.Greater(f.t, len(owners), 1, "nodes that share the firing at %s", clock(firing))
}
