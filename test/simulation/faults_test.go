package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// scenario says what goes wrong. Unless it is quiet, agents crash and freeze, the power fails, links are cut,
// messages are lost, late and doubled, the election is wrong, jobs are paused, started manually and reloaded.
type scenario struct {
	name     string
	store    storeKind
	size     int
	workers  int      // so many further nodes begin without a vote
	confined int      // so many of the workers, the first ones, are confined
	promotes bool     // nodes are promoted and demoted again and again
	deaths   int      // so many nodes die for good, and the configuration then names only the others
	wipes    bool     // any number of disks are lost
	clocks   bool     // a minority of the clocks is set, a little or far, ahead or back
	ahead    bool     // all clocks are far ahead for some seconds
	near     bool     // so little that the run reaches that time again
	changes  bool     // the configured members change again and again
	become   []string // the configured members change once
	drains   bool     // one node after the other is drained
	unready  bool     // nodes lose and regain what the pinned jobs need
	rolling  bool     // one node after the other restarts without its disk
	regroups bool     // each reload gives all jobs other states, also while nodes are frozen or cut off
	pools    bool     // some jobs are spread, or are retried elsewhere
	mixed    bool     // the settings of the jobs are random
	quiet    bool     // nothing else goes wrong, and all must run on time throughout

	elected     election.Distribution // of the real election; "": a model takes its place
	recordDelay Time                  // see core.Cluster
	records     bool                  // the core gets the records of runs, late; otherwise none ever arrives
	values      bool                  // a chain passes values on; it needs records
	nodeLimits  bool                  // some jobs use a limit of each node
	delays      bool                  // there are also PreferLeader jobs with long deadlines; it needs records
	compromised bool                  // the first confined worker sends arbitrary messages
	splay       Time                  // of all jobs

	only     func(*world) // injects all faults of the run; nil: they are random
	recovers bool         // a minority with an edited configuration soon replaces the members
	ignore   func(*world) // breaks a condition of the promise; nil: none is broken
}

var scenarios = append(withVariants([]scenario{
	{name: "single", store: local, size: 1},
	{name: "single, clock ahead and back", store: local, size: 1, ahead: true},
	{name: "store", store: shared, size: 3},
	{name: "store, disks lost, one dies", store: shared, size: 3, wipes: true, deaths: 1},
	{name: "store, all clocks ahead and back", store: shared, size: 2, ahead: true},
	{name: "gossip", store: gossip, size: 3},
	{name: "gossip of 5, two die", store: gossip, size: 5, deaths: 2},
	{name: "gossip, disks lost", store: gossip, size: 3, wipes: true},
	{name: "gossip, disks lost, a clock wrong", store: gossip, size: 3, wipes: true, clocks: true},
	{name: "gossip of 5, disks lost, two clocks wrong", store: gossip, size: 5, wipes: true, clocks: true},
	{name: "gossip, all clocks ahead and back", store: gossip, size: 3, ahead: true},
	{name: "gossip, members change", store: gossip, size: 3, changes: true},
	{name: "gossip, a majority dies", store: gossip, size: 3, deaths: 2},
	{name: "quiet, grow from 1 to 3", store: gossip, size: 1, become: []string{"0", "1", "2"}, quiet: true},
	{name: "quiet, grow from 3 to 5", store: gossip, size: 3, become: []string{"0", "1", "2", "3", "4"}, quiet: true},
	{name: "quiet, shrink from 3 to 1", store: gossip, size: 3, become: []string{"0"}, quiet: true},
	{name: "quiet, replace one of 3", store: gossip, size: 3, become: []string{"0", "1", "3"}, quiet: true},
	{name: "quiet, drains", store: gossip, size: 3, drains: true, quiet: true},
	{name: "gossip, members change, drains", store: gossip, size: 3, changes: true, drains: true},
	{name: "store, drains", store: shared, size: 3, drains: true},
	{name: "quiet, rolling restart without disks", store: gossip, size: 3, rolling: true, quiet: true},
	{name: "gossip, the limits are lost while in use", store: gossip, size: 3, only: (*world).loseSlots},
	{name: "gossip, a node has an old list", store: gossip, size: 3, only: (*world).askWithOldList},
	{name: "store, the leader stutters", store: shared, size: 1, only: (*world).stutter},
	{name: "gossip, the members shrink to a stale node", store: gossip, size: 3, only: (*world).shrinkToStale},
	{name: "single, backfills behind an approval", store: local, size: 1, only: (*world).keepBackfilling},
	{name: "quiet, mixed jobs", store: local, size: 1, mixed: true, quiet: true},
	{name: "single, mixed jobs", store: local, size: 1, mixed: true},
	{name: "store, mixed jobs, drains", store: shared, size: 3, mixed: true, drains: true},
	{name: "gossip, mixed jobs, disks lost", store: gossip, size: 3, mixed: true, wipes: true},
	{name: "quiet, mixed jobs, drains", store: gossip, size: 3, mixed: true, drains: true, quiet: true},
	{name: "single, mixed jobs, reloads, clock ahead and back", store: local, size: 1, mixed: true, ahead: true, only: (*world).keepReloading},
	{name: "store, mixed jobs, all clocks ahead and back", store: shared, size: 2, mixed: true, ahead: true},
	{name: "single, clock a little ahead and back", store: local, size: 1, ahead: true, near: true},
	{name: "gossip, all clocks a little ahead and back", store: gossip, size: 3, ahead: true, near: true},
	{name: "gossip, slow links", store: gossip, size: 3, only: (*world).slowDown},
	{name: "store, regrouped", store: shared, size: 3, regroups: true},
	{name: "gossip, regrouped", store: gossip, size: 3, regroups: true},
	{name: "store, mixed jobs, regrouped", store: shared, size: 3, mixed: true, regroups: true},
	{name: "single, records, splay", store: local, size: 1, records: true, splay: 700},
	{name: "store, records, down during retries", store: shared, size: 2, records: true, only: (*world).interruptRetries},
}), slices.Concat(poolScenarios, workerScenarios, readinessScenarios, confinedScenarios, valueScenarios, delayScenarios, nodeLimitScenarios,
	[]scenario{halfConnectedScenario, backfillScenario})...)

// withVariants repeats the random scenarios of clusters with slow records, and on gossip with the real election.
func withVariants(list []scenario) []scenario {
	for i, s := range list {
		if s.store == local || s.only != nil {
			continue
		}
		s.records, s.recordDelay = true, 2000
		if s.store == gossip {
			s.name, s.elected = s.name+", elected", []election.Distribution{election.Spread, election.SingleLeader}[i%2]
		} else {
			s.name += ", slow records"
		}
		list = append(list, s)
	}
	return list
}

// shift returns how far all clocks are ahead.
func (s scenario) shift() Time {
	if s.near {
		return 30_000
	}
	return 500_000
}

// recoverAfter outlasts all partitions, unless the others are really gone.
func (s scenario) recoverAfter() Time {
	if s.deaths > s.size/2 || s.recovers {
		return 5000
	}
	return end
}

func (w *world) script() {
	w.at(begin+1000, w.approve)
	if w.values {
		w.at(faultsFrom+1000, w.retryPipeline)
	}
	if w.ignore != nil {
		w.ignore(w)
	}
	if w.only != nil {
		w.only(w)
	} else if !w.quiet {
		w.at(faultsFrom, func() { w.faulty = true; w.fault(); w.operate() })
		w.at(faultsTo, func() { w.faulty, w.trap, w.rival = false, 0, -1; w.heal() })
	}
	if w.deaths > 0 {
		w.at(faultsFrom+w.upTo(faultsTo-faultsFrom), w.die)
	}
	if w.unready {
		w.planLacks()
	}
	if w.compromised {
		w.compromise()
	}
	if w.promotes {
		w.changeRoles(w.nodes[0].members, w.nodes[0].members)
	}
	if w.become != nil {
		w.at(begin+25_000+w.upTo(10_000), func() { w.configure(w.become) })
	}
	for i := 0; w.rolling && i < 3*w.size; i++ {
		w.at(faultsFrom+Time(i)*6000+w.upTo(500), func() { w.nodes[i%w.size].crash(300, powerAndDisk) })
	}
	for at := faultsFrom; w.drains && at < faultsTo; at += 2000 + w.upTo(8000) {
		w.at(at, w.drain)
	}
	if w.ahead {
		from := begin + 30_000 + w.upTo(10_000)
		w.excursion = core.Span{First: from, Last: from + 4000 + w.upTo(7000)}
		for _, n := range w.nodes {
			w.at(from+w.upTo(1000), func() { n.offset += w.shift() })
			w.at(w.excursion.Last-w.upTo(1000), func() { n.offset -= w.shift() })
		}
	}
}

func (w *world) heal() { w.cut, w.loss = [machines + 1][machines + 1]bool{}, 0 }

// member returns a node that has been started.
func (w *world) member() *node {
	started := slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.loaded == 0 })
	return started[w.rand.IntN(len(started))]
}

// die ends nodes for good. Their operator edits the configuration when the faults are over.
func (w *world) die() {
	left := slices.Clone(w.nodes[0].members)
	for _, i := range w.rand.Perm(w.size)[:w.deaths] {
		n := w.nodes[i]
		n.crash(0, power)
		n.dead, left = true, slices.DeleteFunc(left, func(name string) bool { return name == n.name })
	}
	w.at(faultsTo, func() { w.configure(left) })
}

// drain drains one node in place of the one before. Each node learns of that at another time.
func (w *world) drain() {
	target := w.member()
	w.addToTrace("drain", target.name)
	for _, n := range w.nodes {
		w.after(w.upTo(300), nil, func() { n.drained = target })
	}
}

// partition cuts the nodes whose bit is set off from the others.
func (w *world) partition(side int) {
	for a := range w.cut {
		for b := range w.cut {
			w.cut[a][b] = side>>a&1 != side>>b&1
		}
	}
}

func (w *world) damage() damage {
	if w.wipes {
		return damage(w.rand.IntN(4))
	}
	return damage(w.rand.IntN(2))
}

func (w *world) fault() {
	if !w.faulty {
		return
	}
	w.faults++
	n, wait := w.member(), 200+w.upTo(3000)
	switch w.rand.IntN(17) {
	case 0, 1, 2:
		n.crash(w.upTo(1<<(6+w.rand.IntN(9))), w.damage())
	case 3:
		if n.agent != nil {
			n.agent.frozen = max(n.agent.frozen, w.time+w.upTo(9000))
		}
	case 4, 5:
		w.partition(w.rand.IntN(2 << machines))
		wait += w.upTo(6000)
	case 6:
		o := w.member()
		w.cut[n.index][o.index], w.cut[o.index][n.index] = n != o, n != o && w.oneIn(2)
		wait += w.upTo(6000)
	case 7, 8:
		w.heal()
	case 9:
		w.loss, w.rival = w.rand.IntN(35), w.rand.IntN(9)-2
	case 10:
		for _, n := range w.nodes[:machines*w.rand.IntN(2)] {
			n.crash(2000+w.upTo(9000), w.damage())
		}
	case 11:
		w.trap = 1 + w.rand.IntN(60)
	case 12, 13:
		if w.clocks {
			w.nodes[w.rand.IntN((w.size-1)/2)].setClock([]Time{20_000, -20_000, w.upTo(4*skew) - 2*skew}[w.rand.IntN(3)])
		}
	default:
		if w.changes {
			w.changeMembers()
		} else if w.wipes && w.store == gossip && w.time < faultsTo-10_000 {
			wait += w.strand(n)
		}
	}
	w.addToTrace("fault", w.loss, w.rival)
	w.after(wait, nil, w.fault)
}

// setClock makes a clock wrong for some seconds.
func (n *node) setClock(by Time) {
	if !n.wrong {
		n.addToTrace("clock", n.name, by)
		n.wrong, n.offset = true, n.offset+by
		n.after(n.upTo(7000), nil, func() { n.wrong, n.offset = false, n.offset-by })
	}
}

// strand lets a node fall behind. Then others lose their disks, and it meets only those.
func (w *world) strand(stale *node) Time {
	d := w.upTo(7000)
	if w.partition(1 << stale.index); stale.agent != nil && w.oneIn(2) {
		stale.agent.frozen = max(stale.agent.frozen, w.time+d+Time(w.rand.IntN(2))*8*skew)
	}
	w.after(d+w.upTo(1000), nil, func() {
		side := 1 << stale.index
		for _, n := range w.nodes[:w.size] {
			if n != stale && !w.oneIn(3) {
				side |= 1 << n.index
				if n.crash(w.upTo(200), diskOnly); w.clocks && n.index < (w.size-1)/2 {
					n.setClock([]Time{20_000, -20_000, -w.upTo(2 * skew)}[w.rand.IntN(3)])
				}
			}
		}
		w.partition(side)
	})
	return d + 12*skew
}

// loseSlots cuts off the node that has the only slot of a limit. The others lose their disks, and ask for that slot.
func (w *world) loseSlots() {
	w.at(every(w.chainOf["hog"].periods[0]).Next(faultsFrom)+3000, func() {
		w.partition(1) // node 0 runs the job
		w.nodes[1].crash(100, powerAndDisk)
		w.nodes[2].crash(100, powerAndDisk)
		w.after(1000, nil, func() { w.nodes[1].submit(core.Request{Action: core.StartJob, Job: "rival"}) })
	})
	w.at(faultsTo, w.heal)
}

// askWithOldList makes node 0 the only member while node 2 is cut off with requests. Later node 2 meets node 1,
// with which it is a majority of the list that it knows.
func (w *world) askWithOldList() {
	w.at(faultsFrom, func() {
		w.partition(1 << 2)
		w.configure([]string{"0"})
		for _, c := range w.chains { // the failed attempts raise its ballots above those of node 0
			w.nodes[2].submit(core.Request{Action: core.StartJob, Job: c.id()})
		}
	})
	w.at(faultsFrom+30_000+w.upTo(500), func() { w.partition(1<<1 | 1<<2) })
	w.at(faultsFrom+35_000, w.heal)
}

// shrinkToStale makes node 0 the only member after it has missed writes.
func (w *world) shrinkToStale() {
	w.at(faultsFrom, func() { w.partition(1) })
	back := faultsFrom + 5000 + w.upTo(15_000)
	w.at(back-2000, func() { w.configure([]string{"0"}) })
	w.at(back, w.heal)
}

// keepReloading switches between the editions, and ends with the one that has all jobs.
func (w *world) keepReloading() {
	if w.time < faultsTo || w.latest == 0 {
		w.reload()
		w.after(2000+w.upTo(4000), nil, w.keepReloading)
	}
}

// keepBackfilling asks for the step after the approval, in rounds that are decided or still wait.
func (w *world) keepBackfilling() {
	for at := faultsFrom; at < faultsTo; at += w.upTo(3000) {
		firing := every(w.chainOf["send"].periods[0]).Prev(at)
		w.at(at, func() { w.nodes[0].submit(core.Request{Action: core.Backfill, Job: "send", Firing: firing}) })
	}
}

// stutter lets the leader run only for moments, so that deadlines pass while their grants are being written.
func (w *world) stutter() {
	for at := faultsFrom; at < faultsTo; {
		thaw := at + w.upTo(450) // within the timeout of a write
		if w.oneIn(4) {
			thaw += deadline - 500
		}
		w.at(at, func() { w.nodes[0].agent.frozen = thaw })
		at = thaw + 1 + w.upTo(30)
	}
}

// slowDown makes each round trip outlast the usual timeout of a request. Jobs must keep starting.
func (w *world) slowDown() {
	var before int
	w.at(faultsFrom, func() { w.lag = 100 + w.upTo(100) })
	for at := faultsFrom + 5000; at < faultsTo; at += 10_000 {
		w.at(at, func() { before = len(w.processes) })
		w.at(at+5000, func() { w.check(len(w.processes) > before, "nothing starts", w.lag) })
	}
	w.at(faultsTo, func() { w.lag = 0 })
}

// changeMembers configures any list in which the nodes that have heard of no list are a minority.
func (w *world) changeMembers() {
	var list []string
	fresh := 0
	for _, i := range w.rand.Perm(machines)[:1+2*w.rand.IntN(3)] {
		n := w.nodes[i]
		if list = append(list, n.name); n.disk == nil || n.disk.acceptor.Members.Version == 0 {
			fresh++
		}
	}
	if slices.Sort(list); fresh <= len(list)/2 {
		w.configure(list)
	}
}

// configure names new members, on each node at another time, and starts those that are new.
func (w *world) configure(members []string) {
	w.addToTrace("members", members)
	w.configured++
	turn := w.configured
	w.edit = core.Span{First: w.time, Last: w.time + 2000}
	for _, n := range w.nodes {
		w.after(w.upTo(2000), nil, func() {
			if turn != w.configured {
				return
			}
			if n.members = members; n.agent != nil && n.store == gossip {
				n.agent.gossip.Configure(members)
			} else if n.loaded == 0 && slices.Contains(members, n.name) {
				n.boot()
			}
		})
	}
}
