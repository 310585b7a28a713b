package core

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
)

// node stands in for package scheduler in a transcript.
type node struct {
	*world
	name           string
	frozen, cutOff bool
	hidden         bool
	drained        bool
	losesContacts  bool
	stillHeard     bool // although the node is cut off, the others hear it and get its records
	holder         Holder
	journal        map[Run]Entry
	releases       []Release
	lastContact    Time // an uptime, or 0
	testAgent
}

// testAgent is what a crash loses.
type testAgent struct {
	PresenceTracker
	loop      *Loop
	sleep     Time
	loaded    map[JobID]*testJob
	chains    map[JobID]*Chain
	fallbacks map[JobID]Fallback
	memory    map[string][]byte
	outvoted  Time

	delaysWrites bool
	writes       []write
}

// write is a compare-and-swap that has yet to reach its store.
type write struct {
	key        string
	read, next []byte
}

func (n *node) awake() bool     { return n.loop != nil && !n.frozen }
func (n *node) reachable() bool { return n.awake() && !n.cutOff }
func (n *node) audible() bool   { return n.awake() && (!n.cutOff || n.stillHeard) && !n.hidden }
func (n *node) crash()          { n.testAgent = testAgent{} }

func (n *node) wipe() {
	n.holder, n.journal = Holder(n.newID()), make(map[Run]Entry)
	n.runs = slices.DeleteFunc(n.runs, func(r *testRun) bool { return r.node == n && r.Result == 0 })
}

func (n *node) boot() {
	n.testAgent = testAgent{
		PresenceTracker: PresenceTracker{SuspectAfter: 3000, SilentAfter: 15_000, GoneAfter: 24 * hour},
		loop:            NewLoop(n.holder, n, slices.Collect(maps.Values(n.journal)), n.clock()),
		fallbacks:       make(map[JobID]Fallback), memory: make(map[string][]byte),
	}
	if n.lastContact != 0 {
		n.loop.InheritContact(n.uptime-n.lastContact, n.clock())
	}
	n.load()
}

func (n *node) load() {
	before := n.chains
	n.loaded, n.chains = make(map[JobID]*testJob), make(map[JobID]*Chain)
	for _, jobs := range n.linkJobs() {
		first := jobs[0]
		c := &Chain{
			Key: n.lane.Key(first.ID), Timetable: movedHours{first.every, first.moved}.timetable(), Loaded: n.now,
			SingleNode: n.lane == Local, MaxWaiting: first.maxWaiting, Splay: first.splay, NeedsNoMajority: first.preferLeader,
		}
		if old := before[first.ID]; old != nil && old.Timetable == c.Timetable {
			c.Loaded, c.Previous = old.Loaded, old.Previous
		} else if old != nil {
			c.Previous = old.Timetable
		}
		for _, j := range jobs {
			c.Jobs = append(c.Jobs, &j.Job)
			n.loaded[j.ID] = j
		}
		n.chains[first.ID] = c
	}
	n.loop.Configure(slices.Collect(maps.Values(n.chains)), map[string]int{"db": 1, NodeLimit("cpu"): n.cpuSlots}, n.clock())
}

func (n *node) setCutOff(cutOff bool) {
	n.cutOff = cutOff
	n.stillHeard = false
	for name, c := range n.chains {
		f := n.fallbacks[name]
		switch {
		case !n.loaded[name].preferLeader:
			f.Open()
		case cutOff:
			f.Begin(n.loop, c, n.now)
		default:
			f.End(n.loop, name)
		}
		n.fallbacks[name] = f
		n.loop.Set(f.Chain(c))
	}
}

func (n *node) ask(q Request) {
	for name, c := range n.chains {
		if c.job(q.Job) == nil {
			continue
		}
		q.ID, q.Chain, q.Sources = NewRequestID(4*n.newID(), IsTrial(q.ID)), c.Key, c.job(q.Job).Sources
		if n.cutOff {
			q.Chain = Alone.Key(name)
		}
		n.loop.Submit(q)
	}
}

func (n *node) OutvotedUntil() Time          { return n.outvoted }
func (n *node) Fallback(name JobID) Fallback { return n.fallbacks[name] }
func (n *node) RecordDelay() Time            { return 0 }
func (n *node) Holders(Time) []Holder        { return nil }

// Alternates lists the nodes by name.
func (n *node) Alternates(JobID) (all Alternates) {
	for _, other := range n.nodes {
		if !other.drained {
			all.Nodes = append(all.Nodes, other.name)
		}
	}
	if !n.cutOff {
		all.Self = n.name
	}
	return all
}

func (n *node) Role(chain string, _ JobID) Role {
	switch {
	case LaneOf(chain) != Shared:
		return Owner
	case n.cutOff:
		return Bystander
	case slices.Contains(n.owners, n.name):
		return Owner
	case slices.Contains(n.owners, "no-node") && n.name == "a":
		return Recorder
	}
	return Bystander
}

// Facts has the records of other nodes only for runs in the lane Alone, and only while both are connected, or if
// the node is still heard. So the transcripts show that nothing else depends on records arriving.
func (n *node) Facts(_ Lane, job JobID) JobFacts {
	facts := JobFacts{Pauses: n.pauses[job]}
	for _, other := range n.nodes {
		if other == n || other.audible() {
			facts.Releases = append(facts.Releases, other.releases...)
		}
	}
	for _, r := range n.runs {
		arrived := r.node == n || r.node.stillHeard || r.AloneSince != 0 && !r.node.cutOff && !n.cutOff
		record := r.Record
		if r.run.Job == job && r.copied != nil {
			facts.Kept = append(facts.Kept, *r.copied)
		}
		switch {
		case r.run.Job != job || !arrived:
		case r.Result != 0:
			facts.Ended = append(facts.Ended, record)
		case r.node == n:
			facts.RunsHere = true
			facts.Running = append(facts.Running, record)
		default:
			record.Contact = DirectContact
			facts.Running = append(facts.Running, record)
		}
	}
	return facts
}

// step passes the events to the loop, carries out its effects, and reports whether there were any.
func (n *node) step() (busy bool) {
	if !n.awake() {
		return false
	}
	if len(n.owners) > 0 && !slices.Contains(n.owners, n.name) {
		n.outvoted = n.now // as with a lease
	}
	if !n.cutOff {
		for key, value := range n.store {
			n.loop.Observe(key, value)
		}
	}
	ended := n.endRuns()
	n.keepContact()
	e := n.loop.Ready(n.clock())
	n.sleep = e.Sleep
	for _, a := range e.Answers {
		n.print(n, "answer", replyNames[a.Reply])
	}
	if len(e.Release) > 0 {
		n.releases = append(n.releases, e.Release...)
		n.clusterChanged()
	}
	for _, o := range e.Publish {
		if o.Result != Succeeded {
			n.print(n, "record", formatOutcome(o))
		}
	}
	n.loop.Delivered(e.Publish)
	for _, start := range e.Start {
		n.start(start)
	}
	for _, r := range n.runs {
		if slices.Contains(e.Cancel, r.run) && r.result != Cancelled {
			r.endsAt, r.result = n.uptime+r.cancelTakes, Cancelled
		}
	}
	for _, i := range e.Interrupt {
		n.interrupt(i)
	}
	for _, h := range e.Confirm {
		n.loop.AbsenceConfirmed(h, n.uptime, n.uptime-n.acknowledged[h])
	}
	for _, run := range e.Forget {
		delete(n.journal, run)
	}
	for _, key := range e.Update {
		n.update(key)
	}
	if len(e.Publish) > 0 && !n.delaysWrites { // or the next owner would print them again
		for _, o := range e.Publish {
			n.loop.Rewrite(o.Chain)
		}
	}
	return ended || len(e.Release)+len(e.Publish)+len(e.Start)+len(e.Cancel)+len(e.Interrupt)+len(e.Confirm)+len(e.Update) > 0
}

func (n *node) keepContact() {
	n.loop.Hears(n.heard(), !n.cutOff, n.clock())
	if !n.cutOff && !n.losesContacts && n.loop.NeedsContact() {
		n.acknowledged[n.holder] = n.uptime
		if n.loop.InContact(n.uptime, n.clock()) {
			n.lastContact = n.uptime
		}
	}
}

func (n *node) interrupt(i Interruption) {
	if !i.Kill {
		n.print(n, "terminate", formatRun(i.Run, i.Firing))
		return
	}
	n.print(n, "kill", formatRun(i.Run, i.Firing))
	for _, r := range n.runs {
		if r.run == i.Run {
			r.endsAt, r.result = n.uptime, Lost
		}
	}
}

func (n *node) start(s Start) {
	text := formatRun(s.Run, s.Firing)
	for _, source := range s.Sources {
		text += fmt.Sprintf(" [%s: %s]", source.Job, []string{"did not run", source.Record, "not arrived", "never known", "not in the round"}[source.Status])
	}
	n.print(n, "start", text)
	j := n.loaded[s.Job]
	r := &testRun{
		Record: Record{Firing: s.Firing, RequestedAt: s.RequestedAt, Attempt: s.Attempt, Started: n.now, Manual: s.Kind == Manual, Node: n.name, Request: s.Request},
		run:    s.Run, node: n, endsAt: n.uptime + j.takes, result: Succeeded, cancelTakes: j.cancelTakes,
	}
	r.IsTrial = IsTrial(s.Request)
	r.ID = "run of " + formatTime(n.now) + " on " + n.name
	if j.fails > 0 {
		j.fails--
		r.result = Failed
	} else if j.unmet > 0 {
		j.unmet--
		r.result = Skipped
	}
	if LaneOf(s.Chain) == Alone {
		r.AloneSince = n.fallbacks[JobOf(s.Chain)].AloneSince(n.loop, s)
	} else {
		n.journal[s.Run] = s.Entry
	}
	n.runs = append(n.runs, r)
}

func (n *node) endRuns() (ended bool) {
	for _, r := range n.runs {
		if r.node != n || r.Result != 0 || r.endsAt > n.uptime {
			continue
		}
		r.Result, r.Ended = r.result, n.now
		r.NoRetry = r.result == Failed && n.loaded[r.run.Job] != nil && n.loaded[r.run.Job].failsForGood
		if r.NoRetry {
			n.loop.PreventRetry(r.run)
		}
		r.RetryFollows = n.loop.NextAttempt(r.run, r.result, n.now) != 0
		r.SeenToEnd = r.AloneSince == 0 && r.result != Cancelled && !n.loaded[r.run.Job].escapes()
		if e, ok := n.journal[r.run]; ok {
			e.Result, e.EndedAt, e.Unmet = r.result, n.now, r.result == Skipped
			n.journal[r.run] = e
		}
		if r.result == Skipped {
			r.Firing = 0 // The record of a skipped run has no firing.
			n.loop.ConditionUnmet(r.run, n.now)
		} else {
			n.loop.Ended(r.run, r.result, n.now)
		}
		n.clusterChanged()
		ended = true
	}
	return ended
}

func (n *node) update(key string) {
	if LaneOf(key) == Alone {
		n.memory[key] = n.change(key, n.memory[key], 0)
		n.loop.Stored(key, n.clock())
		return
	}
	if n.cutOff {
		n.loop.Failed(key, n.clock())
		return
	}
	n.writes = append(n.writes, write{key, n.store[key], n.change(key, n.store[key], n.fence)})
	if !n.delaysWrites {
		n.finishWrites(true)
	}
}

func (n *node) change(key string, value []byte, fence Time) []byte {
	next, err := n.loop.Change(key, value, fence, 0, n.clock())
	if err != nil {
		n.t.Fatal(err)
	}
	return next
}

// finishWrites is the compare-and-swap.
func (n *node) finishWrites(replyArrives bool) {
	for _, w := range n.writes {
		swapped := bytes.Equal(n.store[w.key], w.read)
		if swapped {
			n.store[w.key] = w.next
		} else {
			n.print(n, "conflict", "on "+string(JobOf(w.key)))
		}
		if swapped && replyArrives {
			n.loop.Stored(w.key, n.clock())
		} else {
			n.loop.Failed(w.key, n.clock())
		}
	}
	n.writes = nil
}
