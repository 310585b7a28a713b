package election

import (
	"container/heap"
	"fmt"
	"slices"
	"time"
)

// This file is the world of the simulation: true time, the network, and the events in
// it. What a node does is in cluster_node_test.go. Everything follows from the seed.

// splitMix is a tiny random generator, so that a run is its seed and nothing else.
type splitMix uint64

func (s *splitMix) next() uint64 {
	*s += 0x9e3779b97f4a7c15
	z := uint64(*s)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

func (s *splitMix) upTo(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(s.next() % uint64(d))
}

func (s *splitMix) percent(p int) bool { return int(s.next()%100) < p }

type event struct {
	at  time.Duration
	seq int
	do  func()
}

type eventQueue []event

func (q eventQueue) Len() int { return len(q) }
func (q eventQueue) Less(i, j int) bool {
	if q[i].at != q[j].at {
		return q[i].at < q[j].at
	}
	return q[i].seq < q[j].seq
}
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(x any)   { *q = append(*q, x.(event)) }
func (q *eventQueue) Pop() any {
	old := *q
	e := old[len(old)-1]
	*q = old[:len(old)-1]
	return e
}

// world is one run of the simulation.
type world struct {
	sc    scenario
	rng   splitMix
	queue eventQueue
	seq   int
	now   time.Duration // since the start of the run
	nodes []*node

	launches  map[Firing][]string // the instances that ran it
	preferred map[Firing]int      // launches of the PreferLeader job
	refusals  map[Refusal]int
}

// epoch is the true time at which every run starts.
var epoch = time.Date(2026, 3, 29, 0, 0, 0, 0, time.UTC)

func (w *world) after(d time.Duration, do func()) {
	w.seq++
	heap.Push(&w.queue, event{w.now + d, w.seq, do})
}

// runUntil advances the simulation to the given time since its start.
func (w *world) runUntil(end time.Duration) {
	for len(w.queue) > 0 && w.queue[0].at <= end {
		e := heap.Pop(&w.queue).(event)
		w.now = e.at
		e.do()
	}
	w.now = end
}

// linkCut drops the messages between two sets of nodes for a while. Bit i of a set stands for node i.
type linkCut struct {
	From, To uint
	OneWay   bool
	At, Last time.Duration
}

// isolation cuts a node off from all others, for longer than any run.
func isolation(node int) linkCut {
	return linkCut{From: 1 << node, To: ^(1 << node), Last: 1000 * time.Hour}
}

func (c linkCut) separates(from, to int) bool { return c.From>>from&1 == 1 && c.To>>to&1 == 1 }

// isCut reports whether the messages from one node to another are dropped now.
func (w *world) isCut(from, to int) bool {
	return slices.ContainsFunc(w.sc.Faults, func(c linkCut) bool {
		active := c.At <= w.now && w.now < c.At+c.Last
		return active && (c.separates(from, to) || !c.OneWay && c.separates(to, from))
	})
}

// send delivers a message from one node to another, or loses it.
func (w *world) send(from, to int, deliver func()) {
	loss, delay := w.sc.Loss, w.sc.Delay
	if w.isCut(from, to) || w.rng.percent(loss) {
		return
	}
	w.after(time.Millisecond+w.rng.upTo(delay), deliver)
}

// scenario is everything that distinguishes one run from another.
type scenario struct {
	N            int
	Seed         uint64
	Distribution Distribution
	Free         bool // every node claims the one-shot, whatever its view says
	Manual       bool // nothing runs by itself
	Loss         int  // percent of the messages
	Delay        time.Duration
	Offsets      []time.Duration // of the clocks, within 1 s of the truth
	Faults       []linkCut
	Down         []int // nodes that do not start
	Length       time.Duration
}

// simulate runs a scenario.
func simulate(sc scenario) *world {
	w := &world{
		sc: sc, rng: splitMix(sc.Seed),
		launches: make(map[Firing][]string), preferred: make(map[Firing]int),
		refusals: make(map[Refusal]int),
	}
	for i := range sc.N {
		w.nodes = append(w.nodes, &node{world: w, index: i, offset: sc.Offsets[i]})
	}
	for _, n := range w.nodes {
		if !slices.Contains(sc.Down, n.index) {
			w.after(w.rng.upTo(300*time.Millisecond), n.start)
		}
	}
	w.runUntil(sc.Length)
	return w
}

// doubled lists the firings that ran more than once, in order.
func (w *world) doubled() []string {
	var out []string
	for f, runs := range w.launches {
		if len(runs) > 1 {
			out = append(out, fmt.Sprintf("%s at %s: %v", f.Job, f.At.Format(time.TimeOnly), runs))
		}
	}
	slices.Sort(out)
	return out
}
