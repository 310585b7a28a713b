package agentsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A run has a start without faults, then faults, then time to settle, then a calm phase.
const (
	faultsFrom = 10 * time.Second
	faultsTo   = 130 * time.Second
	calmFrom   = 210 * time.Second
	calmTo     = 240 * time.Second
	end        = 265 * time.Second
)

// setup is a kind of cluster.
type setup struct {
	name     string
	size     int
	leases   bool // it has a store instead of gossip
	page     int  // bytes of a page in that store; 0: as in etcd
	spread   bool
	pools    bool // some jobs are spread, and their retries move
	wipes    bool // crashes lose the disk
	slow     bool // wires and disks also become slow, and a store refuses pages
	volatile bool // no node has a dataDir
	resizes  bool // the last two nodes leave and join
	migrates bool // the backend changes while all nodes are down
	regroups bool // reloads move jobs between chains
	mixed    bool // the jobs are drawn at random
	applies  bool // the jobs come by apply
	joins    bool // the members come from a roster; without wipes, some are removed while they run

	hasParts   bool // see addParts
	longLease  bool // see leaseTTL
	maintained bool // there are no faults, only planned changes, one at a time
	scripted   bool // the plan gives the nodes their jobs and starts them; its mistakes may be logged as errors
}

// world is one run.
type world struct {
	setup
	t          *testing.T
	seed       uint64
	rand       *rand.Rand
	began      time.Time
	over       context.Context
	background sync.WaitGroup
	agenda     []task
	net        network
	store      store
	nodes      []*node
	members    []*node // in the newest configuration
	pauses     []pause
	editions   []edition
	faults     []fault
	backfills  []attempt // that were asked for
	repeats    []attempt // those with again
	changing   time.Time // when the roster was last seen incomplete
	nameless   bool      // a journal was lost before the store had the name of its node, so its runs count for a day

	// behave replaces what the command of a process says. It may be nil. For a condition or a cleanup, ifPart or
	// finallyPart follows the name of the job.
	behave func(attempt) (milliseconds, failsOneIn uint32)

	mu        sync.Mutex // guards what follows
	log       strings.Builder
	processes []*process // the commands
	parts     []*process // the conditions and cleanups
	reports   []report
	applied   time.Time // when the first apply had ended, which adds the jobs
}

type task struct {
	at time.Time
	do func()
}

// fault is a time in which some nodes were down or cut off.
type fault struct {
	nodes    []*node
	from, to time.Time
	kind     string
	wipe     bool
}

// pause is a time in which a job may be paused, or a node drained.
type pause struct {
	name     string
	from, to time.Time
}

// simulate starts the nodes, and does what plan puts on the agenda. It must be called in a bubble.
func simulate(t *testing.T, s setup, seed uint64, plan func(*world)) *world {
	sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
	w := &world{setup: s, t: t, seed: seed, rand: rand.New(rand.NewPCG(seed, 2)), began: time.Now(), editions: []edition{firstEdition()},
		net: network{listeners: make(map[string]*listener)}}
	if s.maintained {
		w.editions[0].addBeats()
	}
	if s.pools {
		w.editions[0].addPools()
	}
	if s.hasParts {
		w.editions[0].addParts()
	}
	if s.mixed {
		w.editions[0] = w.drawEdition()
		for at := faultsFrom + time.Second/2; at < calmFrom; at += 2 * time.Second {
			w.after(at, w.sampleJobs)
		}
	}
	w.net.latency = pick[time.Duration](w, 1, 1, 10, 50) * time.Millisecond
	if s.leases || s.migrates { // a store must be close
		w.net.latency = min(w.net.latency, 5*time.Millisecond)
	}
	over, finish := context.WithCancel(context.Background())
	w.over = over
	ca, err := pki.NewCA(pki.CAOptions{CommonName: "simulation", NotBefore: w.began, NotAfter: w.began.AddDate(1, 0, 0)})
	testutil.Must(t, err)
	dir := t.TempDir()
	for i := range byte(s.size) {
		name := string(rune('a' + i))
		w.nodes = append(w.nodes, &node{world: w, name: name, dir: filepath.Join(dir, name), address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, 1 + i}), port)})
	}
	w.members, w.store = w.nodes, store{node: new(node), keys: make(map[string]lease.KeyValue), changed: make(chan struct{})}
	defer func() {
		finish()
		for _, n := range w.nodes {
			if n.running != nil {
				n.running.stop(over)
			}
		}
		w.background.Wait()
		sleep(time.Minute) // for the last timers
	}()
	for _, n := range w.nodes {
		n.install(ca)
		if s.scripted {
			continue
		}
		if s.joins && n == w.nodes[0] {
			n.found()
		}
		n.start()
	}
	plan(w)
	for len(w.agenda) > 0 {
		next := w.agenda[0]
		w.agenda = w.agenda[1:]
		sleep(time.Until(next.at))
		next.do()
	}
	return w
}

// planAll plans the faults, changes and requests of the setup, and the checks.
func (w *world) planAll() {
	if w.maintained {
		w.planMaintenance()
	} else {
		w.repeat(faultsTo, 12*time.Second, w.fault)
		w.repeat(faultsTo, 20*time.Second, w.rollOut)
		w.repeat(faultsTo, 6*time.Second, w.operate)
	}
	w.repeat(faultsTo, 3*time.Second, w.browse)
	w.repeat(calmFrom, 4*time.Second, w.approve)
	for at := calmFrom; at < end; at += time.Second { // steps that wait for a limit reach the gate late
		w.after(at, w.approve)
	}
	for at := time.Second; w.joins && at < end; at += time.Second {
		w.after(at, w.admit)
	}
	if w.joins && !w.wipes && !w.maintained {
		w.repeat(faultsTo, 40*time.Second, w.expel)
	}
	if w.applies {
		w.after(3*time.Second, w.apply)
		w.repeat(calmFrom-30*time.Second, 5*time.Second, w.apply)
	}
	if w.resizes {
		w.repeat(faultsTo-20*time.Second, time.Minute, func() { w.resize(8 - len(w.members)) })
		w.after(faultsTo, func() { w.resize(5) })
	}
	for i, n := range w.nodes {
		w.after(faultsTo+time.Duration(45+3*i)*time.Second, func() { w.post("/undrain?node="+n.name, nil) })
	}
	w.after(faultsTo+40*time.Second, w.giveUp)
	w.after(end, w.check)
}

func (w *world) after(d time.Duration, do func()) {
	w.agenda = append(w.agenda, task{time.Now().Add(d), do})
	slices.SortStableFunc(w.agenda, func(a, b task) int { return a.at.Compare(b.at) })
}

// repeat calls do from faultsFrom on, after random pauses. Most races are around the start of a firing.
func (w *world) repeat(until, longestPause time.Duration, do func()) {
	for at := faultsFrom + w.upTo(longestPause); at < until; at += w.upTo(longestPause) {
		w.after(pick(w, at, at.Truncate(5*time.Second)+w.upTo(10*w.net.latency)-2*w.net.latency), do)
	}
}

func (w *world) upTo(d time.Duration) time.Duration { return time.Duration(w.rand.Int64N(int64(d))) }
func pick[T any](w *world, list ...T) T             { return list[w.rand.IntN(len(list))] }
func clock(t time.Time) string                      { return t.UTC().Format("04:05.000") }

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) logf(format string, args ...any) {
	w.locked(func() { fmt.Fprintf(&w.log, "%s %s\n", clock(time.Now()), fmt.Sprintf(format, args...)) })
}

func (w *world) nodeAt(address netip.AddrPort) *node { return w.nodes[address.Addr().As4()[3]-1] }

func (w *world) leader() *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return get[api.Cluster](n, "/cluster").IsLeader })]
}

func (w *world) others(than ...*node) []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return slices.Contains(than, n) })
}
