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

// halfConnectWorker leaves the worker that owns the tagged jobs only one voter, soon after a manual start on that worker.
func (w *world) halfConnectWorker() {
	worker, kept := w.nodes[w.size], w.rand.IntN(w.size)
	var cut func()
	cut = func() {
		if !worker.recordsWillEndGrants() {
			w.after(10, nil, cut)
			return
		}
		// The link returns once the worker has noticed the cut. The voter could otherwise store a further grant, of which
		// the worker would never learn.
		w.partition(1 << worker.index)
		w.after(suspectAfter/2, nil, func() { w.cut[worker.index][kept], w.cut[kept][worker.index] = false, false })
	}
	at := faultsFrom + w.upTo(20_000)
	w.at(at, func() { worker.submit(core.Request{Action: core.StartJob, Job: "web-replace"}) })
	w.at(at+w.upTo(1000), cut)
}

// recordsWillEndGrants reports whether each grant to the node has a run whose record the other nodes will find. A grant
// without a process and a replaced run leave no record, and this history drops the records of a frequent job too soon.
func (n *node) recordsWillEndGrants() bool {
	hasNoRecord := func(run core.Run) bool {
		p := n.ran[run]
		isFrequent := n.chainOf[run.Job].periods[0]*recordsKept < goneAfter
		return p == nil || p.cancelled || isFrequent
	}
	for key, s := range n.newest {
		for _, r := range s.Rounds {
			for _, x := range r.Work {
				run := core.Run{Chain: key, Job: x.Job, Firing: r.Firing, Request: x.Request, Attempt: x.Attempt}
				if x.Phase == core.Granted && x.Holder == n.disk.holder && hasNoRecord(run) {
					return false
				}
			}
		}
	}
	return true
}
