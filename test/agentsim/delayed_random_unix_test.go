//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	// delayedPeriod is short, so that the wait for the store delays several firings of each job.
	delayedPeriod = 2 * time.Second
	storeWait     = time.Duration(core.FallbackDelay) * time.Millisecond
)

// TestWaitOnlyDelaysFirings leaves one node without a majority or a store, and restarts its agent during the wait. Each
// PreferLeader firing that is due while that agent is up must start.
func TestWaitOnlyDelaysFirings(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	clusters := []place{
		{setup: setup{name: "gossip", size: 3}},
		{setup: setup{name: "volatile", size: 3, volatile: true}},
		places[3],
		places[4],
	}
	for _, seed := range testutil.Seeds(1) {
		for _, p := range clusters {
			t.Run(fmt.Sprint(p.name, "-", seed), func(t *testing.T) {
				p.scripted = true
				play(t, p.setup, seed, func(w *world) {
					f := newFleet(w, p)
					f.jobs = f.delayedJobs()
					f.form()
					restarts := []string{"none", "stop"}
					if !p.volatile { // Without any data, the returning nodes would form a new cluster that has no past firings.
						restarts = append(restarts, "crash", "power")
					}
					for _, i := range w.rand.Perm(len(restarts)) {
						sleep(40 * time.Second)
						f.expectStarts(f.delayFirings(restarts[i]))
					}
				})
			})
		}
	}
}

func (f *fleet) delayedJobs() (jobs []object) {
	add := func(name, policy, onMissed string) {
		j := object{
			"name": name, "command": "300", "schedule": every(int(delayedPeriod.Seconds())),
			"clusterPolicy": prefer, "concurrencyPolicy": policy, "onMissed": onMissed,
		}
		if f.victim.worker {
			j["nodes"] = []string{sharedTag}
		}
		jobs = append(jobs, j)
	}
	add("allow", "Allow", "skip")
	add("forbid", "Forbid", "skip")
	add("replace", "Replace", "skip")
	add("queue", "Forbid", "run-all")
	return jobs
}

// delayFirings plays one outage, with a restart of the remaining agent. It returns the firings that were due before the
// restart, or all firings of the outage if there was no restart.
func (f *fleet) delayFirings(restart string) (firings []time.Time) {
	survivor := f.victim
	if !survivor.worker {
		survivor = pick(f.world, f.hosts...)
	}
	sleep(time.Until(time.Now().Truncate(delayedPeriod).Add(delayedPeriod * 3 / 2))) // Forbid would count a run that dies.
	began := time.Now()
	repair := f.isolate(survivor)

	sleep(storeWait/2 + f.upTo(storeWait))
	for at := began.Truncate(delayedPeriod).Add(delayedPeriod); at.Before(time.Now()); at = at.Add(delayedPeriod) {
		firings = append(firings, at)
	}
	f.logf("FAULT %s of %s", restart, survivor)
	switch restart {
	case "stop":
		survivor.shutDown()
	case "crash":
		survivor.crash(false)
	case "power":
		survivor.losePower()
	}
	sleep(f.upTo(3 * time.Second))
	survivor.start()

	// The majority returns during the next agent's wait, or after all deadlines.
	sleep(pick(f.world, f.upTo(storeWait), 4*storeWait))
	repair()
	sleep(3 * storeWait)
	return firings
}

// isolate ends all agents but one, and cuts that agent off from the store.
func (f *fleet) isolate(survivor *node) (repair func()) {
	f.logf("FAULT: only %s is left", survivor)
	heal := f.net.cut([]*node{survivor}, []*node{f.store.node})
	others := slices.DeleteFunc(slices.Clone(f.hosts), func(n *node) bool { return n == survivor })
	for _, n := range others {
		n.crash(false)
	}
	return func() {
		f.logf("END of the outage")
		heal()
		for _, n := range others {
			n.start()
		}
	}
}

// expectStarts checks that each job has started at least once for each firing, and that no run was replaced.
func (f *fleet) expectStarts(firings []time.Time) {
	for _, job := range f.jobs {
		starts := f.processesOf(fmt.Sprint(job["name"]))
		for _, firing := range firings {
			if !slices.ContainsFunc(starts, func(p *process) bool { return p.firing.Equal(firing) && !p.wasCancelled() }) {
				f.t.Errorf("%s has no complete run for %s, want at least one", job["name"], clock(firing))
			}
		}
	}
}

// wasCancelled reports whether the agent ended the process. A crash does not count.
func (p *process) wasCancelled() bool {
	<-p.done
	return p.cancelled.Load() && !p.killed
}
