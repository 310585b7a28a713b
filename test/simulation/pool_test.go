package simulation

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// These scenarios add jobs with distribution: spread and retry.elsewhere. They need records, because a node learns of its
// own failures from the history. On gossip, they need the real election. They have no PreferLeader jobs, which a node
// that stays cut off would repeat for ever.
var poolScenarios = []scenario{
	{name: "quiet, pool, drains", store: gossip, size: 3, drains: true, quiet: true, elected: election.SingleLeader, records: true, pools: true},
	{name: "gossip, pool, disks lost", store: gossip, size: 3, wipes: true, elected: election.SingleLeader, records: true, pools: true},
	{name: "gossip, pool of workers", store: gossip, size: 3, workers: 3, confined: 2, elected: election.SingleLeader, records: true, pools: true},
	{name: "gossip, pool, links stay cut", store: gossip, size: 5, elected: election.SingleLeader, records: true, pools: true, only: (*world).cutLinksForGood},
	{name: "store, pool, drains", store: shared, size: 3, drains: true, records: true, pools: true},
	{name: "store, pool, a node stays cut off", store: shared, size: 4, records: true, pools: true, only: (*world).cutOffForGood},
}

// withPools adds the jobs of the poolScenarios. If tagged is set, those without limits run on the workers.
func (s jobSet) withPools(tagged bool) jobSet {
	moves := retry
	moves.Elsewhere = true
	pools := []chain{
		periodic(2000, &job{Job: core.Job{ID: "pool-all", OnMissed: core.RunAll}, lasts: 100, spreads: true}),
		periodic(10_000, &job{Job: core.Job{ID: "pool-retry", Retry: moves}, lasts: 100, fails: 3, spreads: true}),
		periodic(10_000, &job{Job: core.Job{ID: "leader-retry", Retry: moves}, lasts: 100, fails: 3}),
		periodic(4000, &job{Job: core.Job{ID: "pool-forbid", Concurrency: core.Forbid, Retry: moves}, lasts: 700, fails: 3, spreads: true}),
		periodic(10_000,
			&job{Job: core.Job{ID: "pool-build", Retry: moves}, lasts: 100, fails: 4, spreads: true},
			&job{Job: core.Job{ID: "pool-send", After: after("pool-build"), Retry: moves}, lasts: 100, fails: 3, spreads: true}),
	}
	for i := range pools {
		pools[i].tagged = tagged
	}
	limited := periodic(15_000, &job{Job: core.Job{ID: "pool-slot", Uses: []string{"one"}, Retry: moves}, lasts: 100, fails: 3, spreads: true})
	return newJobSet(append(slices.Concat(s.chains, pools), limited))
}

// isSickFor reports whether each run of a job fails on this node. The first voter and the first worker are sick.
func (n *node) isSickFor(j *job) bool {
	return j.Retry.Elsewhere && (n.index == 0 || n.index == n.size)
}

// cutLinksForGood cuts up to two links between voters. Each voter keeps a majority.
func (w *world) cutLinksForGood() {
	for range 2 {
		pair := w.rand.Perm(w.size)
		w.at(faultsFrom+w.upTo(faultsTo-faultsFrom), func() { w.cut[pair[0]][pair[1]], w.cut[pair[1]][pair[0]] = true, true })
	}
}

// cutOffForGood takes the store from any node but the last one, which has the pinned jobs.
func (w *world) cutOffForGood() {
	w.at(faultsFrom+w.upTo(faultsTo-faultsFrom), func() { w.partition(1 << w.rand.IntN(w.size-1)) })
}

// poolOf returns the view of the nodes that share a job.
func (a *agent) poolOf(view *election.View, job core.JobID) *election.View {
	var nodes election.Selector
	if a.isTagged(job) {
		nodes = election.Selector{workerTag}
	}
	return view.Pool(a.chainOf[job].key(), string(job), nodes)
}

// leaseView returns the view of a node that reaches the store, and sees the heartbeats of the given nodes.
func (a *agent) leaseView(heard []*node) *election.View {
	state := election.State{NodeName: a.name, Lease: &election.Lease{Fresh: true}}
	for _, n := range heard {
		state.Lease.Candidates = append(state.Lease.Candidates, election.Candidate{NodeName: n.name})
	}
	if a.drained != nil {
		state.Drained = []string{a.drained.name}
	}
	return election.NewView(state)
}

// addPoolRoles replaces the roles of the jobs that are spread, and finds the alternates. The view may be nil.
func (a *agent) addPoolRoles(view *election.View, roles map[core.JobID]core.Role) {
	alternates := make(map[core.JobID][]string)
	for name, j := range a.jobs {
		if view == nil || !j.spreads && !j.Retry.Elsewhere {
			continue
		}
		pool := a.poolOf(view, name)
		alternates[name] = pool.Alternates(string(name))
		if !j.spreads {
			continue
		}
		delete(roles, name)
		if election.Decide(election.Leader, true, pool, string(name)).Action == election.Run {
			roles[name] = core.Owner
		}
	}
	if !maps.EqualFunc(alternates, a.alternates, slices.Equal) {
		a.alternates = alternates
		a.loop.ClusterChanged()
	}
}

func (a *agent) Alternates(job core.JobID) core.Alternates {
	return core.Alternates{Nodes: a.alternates[job], Self: a.name}
}

// mayTakeRetry reports whether the agent may grant work that it does not own.
func (a *agent) mayTakeRetry(w *core.Work) bool {
	return w.Attempt > 1 && a.jobs[w.Job].Retry.Elsewhere && slices.Contains(a.alternates[w.Job], a.name)
}

// finishPools checks that each retry in a period without new faults starts, and leaves the node that has failed.
func (w *world) finishPools() {
	from := calmFrom
	if w.quiet {
		from = faultsFrom
	}
	for _, failed := range w.processes {
		j := w.jobs[failed.Job]
		isRetried := failed.result == core.Failed && !failed.noRetry && failed.Attempt <= j.Retry.Maximum
		mayWait := j.Concurrency != core.Allow || len(j.Uses) > 0
		if !j.Retry.Elsewhere || !isRetried || failed.Firing < from || failed.Firing >= calmTo {
			continue
		}
		next := w.ran[attempt(failed.Run, failed.Job, failed.Attempt+1)]
		if next == nil {
			w.check(mayWait, "retry not started", failed.Run)
			continue
		}
		ownerMayStart := mayWait && next.plan.at+skew >= failed.ended+core.OwnerWait
		w.check(next.node != failed.node || ownerMayStart, "retry on the node that has failed", next.Run)
		everyNodeMayRunIt := next.Attempt == 3 && !w.drains && !mayWait
		w.check(!everyNodeMayRunIt || next.node != w.ran[attempt(next.Run, next.Job, 1)].node, "retry passes over a node that has not failed", next.Run)
	}
}
