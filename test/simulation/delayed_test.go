package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core"
)

// In these scenarios, the wait for the store delays several firings of each job at once. Each firing must still run.
var delayScenarios = []scenario{
	{name: "store, outages delay firings", store: shared, size: 2, records: true, delays: true, only: (*world).interruptStore},
	{name: "store, restarts during the wait", store: shared, size: 1, records: true, delays: true, only: (*world).restartDuringWait},
	{name: "gossip, disks lost during the wait", store: gossip, size: 3, records: true, delays: true, only: (*world).wipeDuringWait},
	{name: "gossip, disks lost, delayed firings", store: gossip, size: 3, records: true, delays: true, wipes: true},
}

// delayedPeriod is the period of the delayed jobs. Their deadline allows the whole core.FallbackDelay.
const delayedPeriod, delayedDeadline = 2000, 3 * core.FallbackDelay

var delayed = []chain{
	delayedChain("late-allow", core.Allow),
	delayedChain("late-forbid", core.Forbid),
	delayedChain("late-replace", core.Replace),
}

func delayedChain(name core.JobID, policy core.Concurrency) chain {
	rules := core.Job{ID: name, Deadline: delayedDeadline, Concurrency: policy, PreferLeader: true}
	return periodic(delayedPeriod, &job{Job: rules, lasts: 200, preferLeader: true})
}

// betweenFirings returns the first time from the given time on at which punctual runs have ended and been stored. A fault
// during a run would make the other nodes skip firings, regardless of the wait.
func betweenFirings(from Time) Time { return every(delayedPeriod).Next(from) + 1200 }

// interruptStore takes the store away repeatedly. Some outages end during the wait, and others while firings start in turn.
func (w *world) interruptStore() {
	for at := betweenFirings(faultsFrom); at < faultsTo; at = betweenFirings(at + 2*core.FallbackDelay) {
		w.at(at, func() { w.partition(1 << storeAt) })
		w.at(at+core.FallbackDelay/2+w.upTo(core.FallbackDelay), w.heal)
	}
}

// restartDuringWait lets the only agent crash several times, during an outage that outlasts the deadlines.
func (w *world) restartDuringWait() {
	from := betweenFirings(faultsFrom)
	w.at(from, func() { w.partition(1 << storeAt) })
	for at := from + 1000 + w.upTo(8000); at < faultsTo; at += 4000 + w.upTo(core.FallbackDelay) {
		w.at(at, func() { w.nodes[0].crash(w.upTo(3000), agentOnly) })
	}
	w.at(faultsTo, w.heal)
}

// wipeDuringWait lets a majority return without its disks before the remaining node has stopped waiting.
func (w *world) wipeDuringWait() {
	for at := betweenFirings(faultsFrom); at < faultsTo; at = betweenFirings(at + 2*core.FallbackDelay) {
		w.at(at, func() {
			for _, i := range w.rand.Perm(w.size)[1:] {
				w.nodes[i].crash(2000+w.upTo(5000), powerAndDisk)
			}
		})
	}
}

// checkTurn checks that a node never runs two firings of a Forbid or Replace job at once. With Replace, it is up to package
// scheduler to cancel a run of a different lane.
func (w *world) checkTurn(p *process) {
	policy := w.jobs[p.Job].Concurrency
	overlaps := func(other *process) bool {
		runsHere := other.Job == p.Job && other.holder == p.holder && other.result == 0
		return runsHere && (policy == core.Forbid || other.Chain == p.Chain)
	}
	w.check(policy == core.Allow || !slices.ContainsFunc(p.node.running, overlaps), "overlap on one node", p.Run)
}

// finishDelayed checks that each firing of the delayed jobs has run to its end, unless the faults were random.
func (w *world) finishDelayed() {
	if !w.delays || w.only == nil {
		return
	}
	succeeded := func(p *process) bool { return p.result == core.Succeeded }
	for _, c := range delayed {
		for at := every(delayedPeriod).Next(faultsFrom); at < calmTo; at += delayedPeriod {
			run := core.Run{Job: c.id(), Firing: at, Attempt: 1}
			w.check(slices.ContainsFunc(w.preferredRuns[run], succeeded), "the wait has cost a firing", run)
		}
	}
}
