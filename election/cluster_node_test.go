package election

import (
	"fmt"
	"slices"
	"time"
)

// The jobs of the simulated cluster: the first ones fire every second.
const (
	jobTick    = "tick"
	jobBackup  = "backup"
	jobPrefer  = "prefer" // PreferLeader
	jobOneShot = "warm-up"
)

var leaderJobs = []string{jobTick, jobBackup}

const (
	simJobSet     = "v1:simulated"
	tickEvery     = 250 * time.Millisecond // how often a node reads its clock
	exchangeEvery = time.Second
	answerTimeout = 700 * time.Millisecond
	simDeadline   = 8 * time.Second // startingDeadline
)

// node is one machine: what survives the death of its process.
type node struct {
	world  *world
	index  int
	offset time.Duration // of its wall clock
	lives  int
	proc   *process // nil while it is down
}

func (n *node) name() string { return fmt.Sprintf("n%d", n.index) }
func (n *node) host() string { return n.name() + ":8443" }

// process is one run of a node, from start to crash.
type process struct {
	*node
	instance  string
	votes     OneShots
	rows      []Peer
	rounds    int
	stopping  bool
	view      *View // nil: to be computed
	exchanged map[string]bool

	since    time.Time // wall: firings before are not this process's
	lastTick time.Time // wall
	claim    *claim    // the newest
	pending  bool      // the one-shot waits
}

// claim is a request for the one-shot.
type claim struct {
	Tally
	asked time.Duration
}

func (n *node) start() {
	w := n.world
	if n.proc != nil {
		return
	}
	n.lives++
	p := &process{
		node: n, instance: fmt.Sprintf("%s#%d", n.name(), n.lives),
		exchanged: make(map[string]bool), pending: true,
	}
	p.since = p.now()
	p.lastTick = p.since
	p.votes.SetJobSet(simJobSet)
	for _, other := range w.nodes {
		if other != n {
			p.rows = append(p.rows, Peer{Host: other.host(), Status: StatusUnknown})
		}
	}
	n.proc = p
	p.later(w.rng.upTo(tickEvery), p.tick)
	p.later(0, p.round)
}

func (n *node) crash() { n.proc = nil }

func (n *node) stop() {
	if n.proc != nil {
		n.proc.stopping = true
		n.proc.view = nil
		n.proc.announce()
	}
}

// later runs do unless the process has died by then.
func (p *process) later(d time.Duration, do func()) {
	p.world.after(d, func() {
		if p.node.proc == p {
			do()
		}
	})
}

func (p *process) current() *View {
	if p.view == nil {
		p.view = NewView(State{
			Backend: "gossip", NodeName: p.name(), InstanceID: p.instance, JobSetID: simJobSet,
			ElectLeader: true, Distribution: p.world.sc.Distribution, Stopping: p.stopping,
			ConfiguredSize: p.world.sc.N, Rounds: p.rounds, Peers: slices.Clone(p.rows),
		})
	}
	return p.view
}

// round is one scheduled round: an exchange with every peer.
func (p *process) round() {
	for i := range p.rows {
		p.exchange(i, true)
	}
	p.later(answerTimeout, func() { p.rounds++; p.view = nil })
	p.later(exchangeEvery+p.world.rng.upTo(exchangeEvery/4), p.round)
}

// exchange reads the state of one peer into its row.
func (p *process) exchange(row int, scheduled bool) {
	w := p.world
	host := p.rows[row].Host
	peer := w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.host() == host })]
	answered := false
	observe := func(o Observation) {
		if answered {
			return
		}
		answered = true
		o.At, o.Scheduled = p.now(), scheduled
		p.rows[row] = Observe(p.rows[row], p.self(), o)
		p.view = nil
		if o.Failure == nil && o.Report.JobSetID == simJobSet {
			p.votes.LearnRan(o.Report.JobSetID, o.Report.RanRebootJobs, o.Report.RebootHolders)
			p.exchanged[host] = true
		}
	}
	w.send(p.index, peer.index, func() {
		if peer.proc == nil {
			return
		}
		report := peer.proc.current().Report(peer.proc.votes.RanJobs())
		report.RebootHolders = peer.proc.votes.RanHolders()
		w.send(peer.index, p.index, func() {
			if p.node.proc == p {
				observe(Observation{Report: report})
			}
		})
	})
	p.later(answerTimeout, func() { observe(Observation{Failure: &Failure{Text: "no answer"}}) })
}

func (p *process) self() Self {
	return Self{NodeName: p.name(), InstanceID: p.instance, JobSetID: simJobSet, DriftAfter: 3}
}

// announce notifies the peers of a state change, which triggers an exchange.
func (p *process) announce() {
	for _, other := range p.world.nodes {
		if other == p.node {
			continue
		}
		p.world.send(p.index, other.index, func() {
			if q := other.proc; q != nil {
				q.exchange(slices.IndexFunc(q.rows, func(r Peer) bool { return r.Host == p.host() }), false)
			}
		})
	}
}

func (p *process) now() time.Time { return epoch.Add(p.world.now + p.offset) }

// tick runs the firings that this node takes for its own. The launches of the world stand for the store, which
// grants each Leader firing once, to a node that reaches a majority, and none from before its fence.
func (p *process) tick() {
	p.later(tickEvery, p.tick)
	w, now, reached := p.world, p.now(), 0
	for _, n := range w.nodes {
		cut := w.isCut(p.index, n.index) || w.isCut(n.index, p.index)
		if n == p.node || n.proc != nil && !cut {
			reached++
		}
	}
	stores := !w.sc.Manual && reached >= Quorum(w.sc.N)
	for at := now.Add(-simDeadline).Truncate(time.Second); !at.After(now); at = at.Add(time.Second) {
		if at.Before(p.since) {
			continue
		}
		for _, job := range leaderJobs {
			if f := (Firing{job, at}); stores && at.Sub(epoch) > ClockSkew && w.launches[f] == nil && Decide(Leader, true, p.current(), job).Action == Run {
				w.launches[f] = []string{p.instance}
			}
		}
		if at.After(p.lastTick) && Decide(PreferLeader, true, p.current(), jobPrefer).Action == Run {
			w.preferred[Firing{jobPrefer, at}]++
		}
	}
	p.lastTick = now
	if p.pending && !w.sc.Manual && (p.claim == nil || w.now-p.claim.asked >= time.Second) {
		d := DecideReboot(Leader, true, p.current(), jobOneShot, p.votes.RanElsewhere(jobOneShot, p.instance))
		if p.pending = d.Action != Abandon; p.pending && (d.Action == Run || w.sc.Free) {
			p.ask(true)
		}
	}
}

// ask asks all peers for the one-shot, first with a probe.
func (p *process) ask(probe bool) {
	w := p.world
	c := &claim{Tally{Size: w.sc.N}, w.now}
	b := Ballot{JobSetID: simJobSet, Size: w.sc.N, Probe: probe, Jobs: []string{jobOneShot}}
	p.claim = c
	for _, other := range w.nodes {
		if other == p.node {
			continue
		}
		w.send(p.index, other.index, func() {
			if other.proc == nil {
				return
			}
			a := other.proc.vote(p.instance, b)
			w.send(other.index, p.index, func() {
				if p.node.proc == p && p.claim == c && p.pending {
					c.Add(a, false)
					p.progress(b)
				}
			})
		})
	}
}

func (p *process) vote(instance string, b Ballot) Answer {
	a := p.votes.Vote(p.current(), len(p.exchanged), instance, b)[0]
	if p.world.refusals[a.Refusal]++; a.Granted && !b.Probe {
		p.announce()
	}
	return a
}

// progress acts on what the tally says now.
func (p *process) progress(b Ballot) {
	if p.claim.OwnVoteDue() {
		p.claim.Add(p.vote(p.instance, b), true)
	}
	switch outcome := p.verdict().Outcome; {
	case outcome == Granted && b.Probe:
		p.ask(false)
	case outcome == Granted:
		f := Firing{Job: jobOneShot}
		p.pending, p.world.launches[f] = false, append(p.world.launches[f], p.instance)
	case outcome == Denied:
		p.pending = false
	}
}

func (p *process) verdict() Verdict { return p.claim.Verdict(func(id string) string { return id }) }
