package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core"
)

// This file adds PreferLeader jobs. They may run twice, so they have checks of their own.

var preferred = []chain{
	periodic(4000, &job{Job: core.Job{ID: "poll", Deadline: deadline}, lasts: 100, preferLeader: true}),
	periodic(12_000, &job{
		Job:   core.Job{ID: "insist", PreferLeader: true, Deadline: deadline, Concurrency: core.Forbid, Retry: core.Retry{Maximum: 2, InitialDelay: 2500, MaximumDelay: 2500, Multiplier: 1}},
		lasts: 800, fails: 2, preferLeader: true,
	}),
}

// withPreferred adds those jobs. They stay out of jobSet.chains, which has the jobs that people operate.
func (s jobSet) withPreferred(delays bool) jobSet {
	list := slices.Concat(s.chains, preferred)
	if delays {
		list = append(list, delayed...)
	}
	all := newJobSet(list)
	all.chains, all.preferred = all.chains[:len(s.chains)], all.chains[len(s.chains):]
	return all
}

func (a *agent) sharedChain(c chain) *core.Chain {
	return &core.Chain{
		Key: c.key(), Jobs: []*core.Job{&c.jobs[0].Job}, Timetable: timetable(c.periods[0]), MaxWaiting: core.MaxWork,
		Loaded: a.booted + a.offset, NeedsNoMajority: true, DelayedAfter: a.delayedAfter[c.key()],
	}
}

// preferredChains returns the chains of those jobs in both lanes.
func (a *agent) preferredChains() (list []*core.Chain) {
	for _, c := range a.preferred {
		list = append(list, a.sharedChain(c))
		if f := a.fallbacks[c.id()]; f.Used() {
			list = append(list, f.Chain(a.sharedChain(c)))
		}
	}
	return list
}

func (a *agent) Fallback(name core.JobID) core.Fallback { return a.fallbacks[name] }

// trackOutage notes when an outage began, and saves Chain.DelayedAfter for the next agent while the outage lasts.
func (a *agent) trackOutage(cutOff bool) {
	switch {
	case !cutOff:
		a.outageBegan, a.disk.delayed = 0, nil
	case a.outageBegan == 0:
		a.outageBegan, a.disk.delayed = a.time, make(map[string]Time)
		for _, c := range a.preferred {
			a.disk.delayed[c.key()] = a.fallbacks[c.id()].Handled(a.loop, a.sharedChain(c))
		}
	}
}

// fallBack begins the use of the lane Alone once the wait for the store is over, or ends that use.
func (a *agent) fallBack(cutOff bool) {
	a.trackOutage(cutOff)
	for _, c := range a.preferred {
		f := a.fallbacks[c.id()]
		alone := cutOff && (f.Active() || f.Delay(a.loop, a.sharedChain(c), a.time-a.outageBegan, a.now()) == 0)
		if f.Active() == alone {
			continue
		}
		if alone {
			f.Begin(a.loop, a.sharedChain(c), a.now())
		} else {
			f.End(a.loop, c.id())
		}
		a.fallbacks[c.id()] = f
		a.loop.Set(f.Chain(a.sharedChain(c)))
		a.loop.Touch(c.key())
	}
	if cutOff && len(a.preferred) > 0 {
		a.checkRunsAlone()
	}
}

// updateAlone updates a state in memory.
func (a *agent) updateAlone(key string) {
	a.memory[key], _ = a.loop.Change(key, a.memory[key], 0, 0, a.clock())
	a.planned[key] = plan{a.time, a.next()}
	a.loop.Stored(key, a.clock())
	a.after(0, a, func() {})
}

// checkRunsAlone checks that a firing has run if this agent has been awake and without a majority around its time.
func (a *agent) checkRunsAlone() {
	firing := every(a.chainOf["poll"].periods[0]).Prev(a.now() - deadline/2 - 2*electEvery) // Its wait is over.
	// The shared state may still have been decided by a node that this one has heard in one direction.
	decidedElsewhere := a.newest["poll"].Progress.Decided >= firing
	if firing > max(a.outageBegan, a.frozen)+2*skew && !decidedElsewhere {
		a.check(len(a.preferredRuns[core.Run{Job: "poll", Firing: firing, Attempt: 1}]) > 0, "not run without a majority", firing)
	}
}

// startedPreferred checks that a node repeats an attempt only if it can't know of the earlier run.
func (w *world) startedPreferred(p *process) {
	key := core.Run{Job: p.Job, Firing: p.Firing, Attempt: p.Attempt}
	for _, earlier := range w.preferredRuns[key] {
		alone := core.LaneOf(p.Chain) == core.Alone
		stateMayBeLost := w.wiped != 0 || w.deaths > w.size/2
		w.check(alone || earlier.record.AloneSince != 0 || stateMayBeLost, "twice", p.Run)

		arrived := earlier.arrived[p.node.index]
		// Within this millisecond, the record of another node may have come after the loop released the start.
		inTime := arrived.start != 0 && (arrived.start < w.time || earlier.node == p.node)
		known := inTime && (alone || earlier.record.AloneSince != 0)
		if p.Attempt > 1 { // A node that has run the firing alone retries it, whatever others have done.
			known = !alone && earlier.record.AloneSince != 0 && arrived.end != 0 && arrived.end < p.plan.at
		}
		w.check(!known || !slices.Contains(w.recent[p.Job], earlier), "repeated although its record had arrived", p.Run)
	}
	w.checkTurn(p)
	if p.Attempt > 1 {
		failed := func(before *process) bool { return before.result == core.Failed }
		w.check(slices.ContainsFunc(w.preferredRuns[attempt(key, p.Job, p.Attempt-1)], failed), "retry without a failure", p.Run)
	}
	w.preferredRuns[key] = append(w.preferredRuns[key], p)
}

// finishPreferred checks that each firing of the calm phase has run once.
func (w *world) finishPreferred() {
	for _, c := range w.preferred {
		for at := every(c.periods[0]).Next(calmFrom); at < calmTo; at += c.periods[0] {
			run := core.Run{Job: c.id(), Firing: at, Attempt: 1}
			w.check(len(w.preferredRuns[run]) == 1, "not run once", run)
		}
	}
}

// interruptRetries takes the store away for the time in which the first retry of a firing may be due.
func (w *world) interruptRetries() {
	period := w.chainOf["insist"].periods[0]
	for at := every(period).Next(faultsFrom); at < faultsTo; at += period {
		w.at(at+w.upTo(2500), func() { w.partition(1 << storeAt) })
		w.at(at+3000+w.upTo(5000), w.heal)
	}
}
