package simulation

import (
	"maps"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Each of these scenarios ignores a condition in website/guarantees.md. The others show that the promise holds
// while the conditions are met.
var conditions = []scenario{
	{name: "an old copy of a single agent's disk is restored", store: local, size: 1, ignore: (*world).restore},
	{name: "old copies of gossip disks are restored", store: gossip, size: 3, ignore: (*world).restore},
	{name: "an old copy of a store is restored", store: shared, size: 3, ignore: (*world).restore},
	{name: "a disk is lost while the members change", store: gossip, size: 3, ignore: (*world).wipeWhileGrowing},
	{name: "disks are lost while clocks are set back", store: gossip, size: 3, ignore: (*world).wipeInThePast},
	{name: "disks are lost when a retry delay is raised", store: gossip, size: 3, ignore: (*world).wipeAndRaiseDelay},
	{name: "new nodes form a majority out of reach", store: gossip, size: 3, ignore: split("3", "4", "5")},
	{name: "a node recovers while the others run", store: gossip, size: 3, recovers: true, ignore: split("2")},
	{name: "clocks are set back while jobs are regrouped", store: shared, size: 2, regroups: true, ignore: (*world).regroupInThePast},
	{name: "the rules of a time zone differ", store: shared, size: 2, ignore: (*world).failOverToOtherZoneData},
	{name: "two nodes out of each other's reach have one name", store: gossip, size: 3, ignore: (*world).cloneName},
}

// Each condition is needed: without it, a firing runs twice.
func TestConditionsAreNeeded(t *testing.T) {
	testutil.Long(t, "it searches for a seed for each condition")
	for _, s := range conditions {
		s.quiet = true
		for seed := uint64(0); len(simulate(s, seed).violations) == 0; seed++ { // the seed decides which runs fail
			if seed == 20 {
				t.Fatalf("%s: nothing ran twice, so the condition may be unnecessary", s.name)
			}
		}
	}
}

// excused reports whether a broken rule is of no interest, because a condition is ignored, or because the rule is
// about one state and the jobs have several.
func (s scenario) excused(rule string) bool {
	return s.ignore != nil && rule != "twice" || s.regroups && slices.Contains(perState, rule)
}

var perState = []string{"overlap", "an edit dropped the backlog", "started after a failure"}

// restore puts back a backup of the store, or of all disks.
func (w *world) restore() {
	w.at(faultsFrom, func() {
		store, disks := maps.Clone(w.shared), make([]disk, w.size)
		for i := range disks {
			d := *w.nodes[i].disk
			d.journal, d.synced, d.local, d.cells = slices.Clone(d.synced), slices.Clone(d.synced), maps.Clone(d.local), maps.Clone(d.cells)
			disks[i] = d
		}
		w.after(10_000, nil, func() {
			w.shared = store
			for i := range disks {
				w.nodes[i].crash(100, power)
				w.nodes[i].disk = &disks[i]
			}
		})
	})
}

// wipeInThePast starts all nodes without their disks, and with clocks that are behind.
func (w *world) wipeInThePast() {
	w.at(faultsFrom+20_000, func() {
		for _, n := range w.nodes[:w.size] {
			n.crash(100, powerAndDisk)
			n.offset -= 10_000
		}
	})
}

// wipeWhileGrowing adds two members while node 2 is cut off. Then node 1 forgets that, and meets only node 2.
func (w *world) wipeWhileGrowing() {
	w.at(faultsFrom, func() {
		w.partition(1 << 2)
		w.configure([]string{"0", "1", "2", "3", "4"})
	})
	w.at(faultsFrom+20_000, func() {
		w.nodes[2].members = []string{"0", "1", "2"}
		w.nodes[1].crash(100, powerAndDisk)
		w.partition(1<<1 | 1<<2)
	})
}

// wipeAndRaiseDelay leaves only a copy that shows a step's first attempt. The second one has run, but with the new
// delay it is due after the fence.
func (w *world) wipeAndRaiseDelay() {
	firing := every(w.chainOf["left"].periods[0]).Next(faultsFrom)
	w.at(firing-w.nodes[1].offset+250, func() { w.partition(1 << 2) }) // node 1 runs the step and the job before it
	w.at(firing+2000, func() {
		w.retryDelay = 15_000
		for _, n := range w.nodes[:w.size] {
			n.crash(100, []damage{powerAndDisk, powerAndDisk, agentOnly}[n.index])
		}
		w.heal()
	})
}

// split cuts some nodes off, and configures them as a cluster of their own.
func split(members ...string) func(*world) {
	return func(w *world) {
		w.at(faultsFrom, func() {
			side := 0
			for _, n := range w.nodes {
				if !slices.Contains(members, n.name) {
					continue
				}
				side, n.members = side|1<<n.index, members
				if n.boot(); n.index < w.size {
					n.agent.gossip.Configure(members)
				}
			}
			w.partition(side)
		})
	}
}

// regroupInThePast gives all jobs other states while the clocks are behind.
func (w *world) regroupInThePast() {
	w.at(faultsFrom+20_000, func() {
		for _, n := range w.nodes {
			n.offset -= 15_000
		}
		w.reload()
	})
}

// failOverToOtherZoneData passes the lead to a node for which each local time comes later.
func (w *world) failOverToOtherZoneData() {
	n := w.nodes[1]
	n.zone = 900
	n.crash(100, agentOnly)
	w.at(faultsFrom+skew, func() { w.nodes[0].crash(end, power) })
}

// cloneName starts a machine with the name of node 1, which makes a second majority with node 2.
func (w *world) cloneName() {
	w.at(faultsFrom, func() {
		w.partition(1<<2 | 1<<3)
		w.nodes[3].name = "1"
		w.nodes[3].boot()
	})
}
