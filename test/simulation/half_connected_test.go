package simulation

import (
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// The cut in this scenario never heals. The other nodes must end the worker's runs by its records, and take its jobs over.
var halfConnectedScenario = scenario{
	name: "gossip, a worker stays half-connected", store: gossip, size: 3, workers: 3, confined: 2,
	elected: election.SingleLeader, records: true, only: (*world).halfConnectWorker,
}

// halfConnectWorker leaves the worker that owns the tagged jobs only one voter, soon after a manual start on that worker. That
// voter may store further grants, of which the worker never learns.
func (w *world) halfConnectWorker() {
	worker, kept := w.nodes[w.size], w.rand.IntN(w.size)
	var cut func()
	cut = func() {
		if !worker.recordsWillEndRuns() {
			w.after(10, nil, cut)
			return
		}
		w.partition(1 << worker.index)
		w.cut[worker.index][kept], w.cut[kept][worker.index] = false, false
	}
	at := faultsFrom + w.upTo(20_000)
	w.at(at, func() { worker.submit(core.Request{Action: core.StartJob, Job: "web-replace"}) })
	w.at(at+w.upTo(1000), cut)
}

// recordsWillEndRuns reports whether the other nodes will find the record of each run on the node. This history drops the
// records of a frequent job too soon.
func (n *node) recordsWillEndRuns() bool {
	for key, s := range n.newest {
		for _, r := range s.Rounds {
			for _, x := range r.Work {
				isFrequent := n.chainOf[x.Job].periods[0]*recordsKept < goneAfter
				hasRun := n.ran[core.Run{Chain: key, Job: x.Job, Firing: r.Firing, Request: x.Request, Attempt: x.Attempt}] != nil
				if x.Phase == core.Granted && x.Holder == n.disk.holder && hasRun && isFrequent {
					return false
				}
			}
		}
	}
	return true
}
