package simulation

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// In these scenarios the pinned jobs name two nodes, one of which may be unable to start them. That also lasts through
// the calm phase, in which each firing must run.
var readinessScenarios = []scenario{
	{name: "quiet, workers not ready, drains", store: gossip, size: 3, workers: 2, unready: true, drains: true, quiet: true, elected: election.SingleLeader},
	{name: "gossip, voters not ready", store: gossip, size: 3, unready: true, elected: election.SingleLeader},
	{name: "gossip, workers not ready, disks lost", store: gossip, size: 3, workers: 2, unready: true, wipes: true, elected: election.Spread},
}

// lastTwo returns the nodes that the pinned jobs name in these scenarios.
func (w *world) lastTwo() []*node {
	all := w.size + w.workers
	return w.nodes[all-2 : all]
}

// pinnedNodes returns the nodes setting of the pinned jobs.
func (n *node) pinnedNodes() election.Selector {
	if !n.unready {
		return election.Selector{n.pinnedTo()}
	}
	pair := n.lastTwo()
	return election.Selector{pair[0].name, pair[1].name}
}

// planLacks changes again and again which node lacks what.
func (w *world) planLacks() {
	const repairTakes = 1000 // until all nodes know of it
	for at := faultsFrom; at < faultsTo; at += 3*repairTakes + w.upTo(8000) {
		w.at(at, func() {
			for _, n := range w.lastTwo() {
				n.setLacks(nil)
			}
		})
		w.at(at+repairTakes, w.drawLacks)
	}
}

// drawLacks leaves one node ready for each pinned job.
func (w *world) drawLacks() {
	lacks := []election.Lacks{{}, {}}
	for _, name := range slices.Sorted(maps.Keys(w.jobs)) {
		if w.jobs[name].pinned {
			pick(w, lacks...)[string(name)] = "its account is missing"
		}
	}
	for i, n := range w.lastTwo() {
		n.setLacks(lacks[i])
	}
}

// setLacks is the reload after a change of the accounts.
func (n *node) setLacks(lacks election.Lacks) {
	n.addToTrace("lacks", n.name, lacks)
	n.missing = lacks
	if a := n.agent; a != nil {
		n.after(0, a, func() {
			a.lacks = n.missing
			a.roles = a.electedRoles()
			a.loop.ClusterChanged()
			a.loop.Configure(n.configuration(), sizes[n.edition], a.clock())
		})
	}
}
