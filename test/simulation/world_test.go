package simulation

import (
	"container/heap"
	"fmt"
	"hash"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"

	"github.com/yacron2/yacron2/core"
)

// A run has a start without faults, then faults, then time to settle, then a calm phase.
const (
	begin      Time = 1_000_000
	faultsFrom      = begin + 10_000
	faultsTo        = begin + 70_000
	calmFrom        = begin + 120_000
	calmTo          = begin + 140_000
	end             = begin + 160_000
)

const (
	machines = 7
	storeAt  = machines // the index of the shared store in world.cut
	skew     = 500
)

type event struct {
	at, order Time
	on        *agent // nil: none
	do        func()
}

type events []event

func (e events) Len() int      { return len(e) }
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any     { x := (*e)[len(*e)-1]; *e = (*e)[:len(*e)-1]; return x }
func (e events) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].order < e[j].order
}

// world is one run of a scenario.
type world struct {
	scenario
	checker
	jobSet
	rand   *rand.Rand
	time   Time
	queue  events
	serial Time
	trace  hash.Hash64

	nodes  []*node
	shared map[string]stored         // the values of the shared store
	recent map[core.JobID][]*process // the runs in the history, by job
	cut    [machines + 1][machines + 1]bool
	loss   int  // percent of the messages
	lag    Time // of each message between two nodes
	rival  int  // a node that takes itself for the owner of everything; -1: none
	trap   int  // so many effects from now, the agent that causes one crashes; 0: none
	faulty bool
	faults int

	disks   []*disk // all that have had a history
	byRunID map[string]*process
	runIDs  int

	retryDelay Time // of all jobs that are loaded from now on; 0: their own
}

// verbose prints the trace.
var verbose = os.Getenv("YACRON2_SIM_TRACE") != ""

func simulate(s scenario, seed uint64) *world {
	w := &world{scenario: s, checker: newChecker(), rand: rand.New(rand.NewPCG(seed, 1)), time: begin, rival: -1,
		trace: fnv.New64a(), shared: make(map[string]stored), recent: make(map[core.JobID][]*process), byRunID: make(map[string]*process)}
	if w.jobSet = standard; s.mixed {
		w.jobSet = w.drawJobs()
	}
	if s.values {
		w.jobSet = w.withPipeline()
	}
	if s.nodeLimits {
		w.jobSet = w.withNodeLimits()
	}
	if s.confined > 0 {
		w.jobSet = w.withTagged()
	}
	if s.pools {
		w.jobSet = w.withPools(s.confined > 0)
	}
	if s.regroups {
		w.jobSet = w.regrouped()
	}
	if s.records && s.store != local && !s.regroups && !s.ahead && !s.clocks && !s.pools {
		w.jobSet = w.withPreferred(s.delays)
	}
	var members []string
	for i := range machines {
		n := &node{world: w, index: i, name: strconv.Itoa(i), offset: w.upTo(skew - 20), pauses: make(map[core.JobID][]pause)}
		if w.nodes = append(w.nodes, n); i < s.size {
			members = append(members, n.name)
		}
	}
	for _, n := range w.nodes {
		n.members, n.voting = members, members
		if n.index < s.size+s.workers {
			n.boot()
		}
	}
	w.elect()
	w.script()
	for w.time < end && len(w.violations) == 0 {
		e := heap.Pop(&w.queue).(event)
		switch w.time = e.at; {
		case e.on == nil:
			e.do()
		case e.on.node.agent != e.on:
		case e.on.frozen > w.time:
			w.after(e.on.frozen-w.time, e.on, e.do)
		default:
			e.do()
			e.on.step()
		}
	}
	if len(w.violations) == 0 {
		w.finish()
	}
	return w
}

func (w *world) next() Time          { w.serial++; return w.serial }
func (w *world) upTo(d Time) Time    { return Time(w.rand.Int64N(int64(d))) }
func (w *world) oneIn(n int) bool    { return w.rand.IntN(n) == 0 }
func (w *world) at(t Time, f func()) { w.after(t-w.time, nil, f) }

// after calls do later. With an agent, it waits while that is frozen, and is dropped when that has ended.
func (w *world) after(d Time, on *agent, do func()) {
	heap.Push(&w.queue, event{w.time + d, w.next(), on, do})
}

// addToTrace adds a line to the trace.
func (w *world) addToTrace(what string, about ...any) {
	if verbose {
		fmt.Printf("%d %s %+v\n", w.time, what, about)
	}
}

// digest adds a start or an outcome to the checksum of the run. A change that keeps the behaviour keeps that sum.
func (w *world) digest(values ...any) { fmt.Fprintln(w.trace, w.time, values) }

// send delivers a message late or never, and if it may be doubled, also twice.
func (w *world) send(from, to int, on *agent, doubled bool, do func()) {
	if from != to && (w.cut[from][to] || w.rand.IntN(100) < w.loss) {
		return
	}
	if w.confined > 0 && !w.nodes[from].connectsTo(w.nodes[to]) {
		return
	}
	if w.faulty && w.oneIn(40) {
		if w.after(w.upTo(1<<w.rand.IntN(13)), on, do); !doubled || w.oneIn(2) {
			return
		}
	}
	takes := 1 + w.upTo(8)
	if from != to {
		takes += w.lag
	}
	w.after(takes, on, do)
}
