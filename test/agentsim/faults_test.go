package agentsim

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// fault injects a fault, and plans its end. Faults can overlap.
func (w *world) fault() {
	n := pick(w, w.nodes[0], pick(w, w.nodes...)) // the first one leads
	f := fault{nodes: []*node{n}, from: time.Now(), kind: pick(w, "crash", "power", "outage", "stop", "cut", "split", "link", "section")}
	if w.slow {
		f.kind = pick(w, f.kind, "crash", "slow", "stall", "full link", map[bool]string{true: "pages", false: "disk"}[w.leases])
	}
	length, undo := w.upTo(pick(w, time.Second, 6*time.Second, 25*time.Second)), n.start
	switch f.kind {
	case "crash":
		f.wipe = w.wipes && (!w.joins || w.claimChange())
		n.crash(f.wipe)
	case "power": // its connections do not end
		heal := w.net.cut(f.nodes, w.others(n))
		n.losePower()
		if undo = func() { heal(); n.start() }; w.leases && !w.migrates {
			w.after(length*9/10, func() { w.declareGone(n) })
		}
	case "outage":
		f.nodes = w.nodes
		migrates := w.migrates && !slices.ContainsFunc(f.nodes, func(n *node) bool { return !n.up() || time.Since(n.running.since) < time.Second })
		for _, n := range f.nodes {
			n.crash(false)
		}
		if migrates {
			w.leases = !w.leases
			for _, n := range f.nodes {
				n.load()
			}
		}
		undo = func() {
			for _, i := range w.rand.Perm(w.size) {
				w.nodes[i].start()
				sleep(w.upTo(pick(w, time.Millisecond, time.Second)))
			}
		}
	case "stop":
		if n.running != nil {
			n.running.stop(n.running.alive)
		}
	case "split":
		f.nodes = w.nodes[:1+w.rand.IntN(w.size)]
		fallthrough
	case "cut":
		undo = w.net.cut(f.nodes, append(w.others(f.nodes...), w.store.node))
	case "link":
		f.nodes = append(f.nodes, pick(w, w.nodes...))
		undo = w.net.cut(f.nodes[:1], f.nodes[1:])
	case "slow":
		by := w.upTo(pick(w, 300*time.Millisecond, time.Second, 4*time.Second))
		w.logf("the delay is %v", by)
		undo = w.net.slow(pick(w, []*delay{{from: n, by: by}}, []*delay{{to: n, by: by}}, []*delay{{from: n, by: by}, {to: n, by: by}})...)
	case "stall":
		length, undo = w.upTo(longestStall), n.disconnect()
	case "full link":
		undo = n.fillLink()
	case "disk":
		if m := n.running; m != nil {
			m.disk.Store(int64(w.upTo(pick(w, 200*time.Millisecond, 3*time.Second, time.Hour))))
			w.logf("a write takes %v", time.Duration(m.disk.Load()))
			undo = func() { m.disk.Store(0) }
		}
	case "pages":
		if m := n.running; m != nil {
			m.pageless.Store(true)
			undo = func() { m.pageless.Store(false) }
		}
	case "section": // its backend restarts
		n.timeout, length = 1-n.timeout, 0
		n.load()
	}
	w.during(f, length, undo)
}

// A busy link may stall for longestStall, and its queue may hold longestQueue.
const longestStall, longestQueue = 5 * time.Second, 2 * time.Second

// disconnect holds back all data between the node and the other nodes or the store.
func (n *node) disconnect() (heal func()) {
	return n.net.cut([]*node{n}, append(n.others(n), n.store.node))
}

// fillLink delays the data that the node sends, as an upload does.
func (n *node) fillLink() (heal func()) {
	return n.net.slow(&delay{from: n, by: longestQueue, isQueue: true})
}

// declareGone removes a node of a lease backend if it is down. It returns soon all the same.
func (w *world) declareGone(n *node) {
	if n.running == nil {
		w.post("/cluster/remove", api.RemoveRequest{Name: n.name})
	}
}

// during notes a fault, and undoes it after a time.
func (w *world) during(f fault, length time.Duration, undo func()) {
	f.wipe = f.wipe || w.volatile && slices.Contains(downs, f.kind)
	w.logf("FAULT %s of %v for %v, wipe %v", f.kind, f.nodes, length, f.wipe)
	w.after(length, func() {
		undo()
		w.logf("END of %s of %v", f.kind, f.nodes)
		f.to = time.Now()
		w.faults = append(w.faults, f)
	})
}

// downs are the kinds of fault that end agents.
var downs = []string{"crash", "power", "outage", "stop", "leave"}

// rollOut changes the jobs, on each node at another time.
func (w *world) rollOut() {
	for range 1 + w.rand.IntN(3) {
		w.edit()
	}
	if w.regroups {
		w.regroup()
	}
	if !w.applies {
		w.loadAll("reload")
	}
}

func (w *world) loadAll(kind string) {
	pace := pick(w, 10*time.Millisecond, time.Second, 12*time.Second)
	for _, n := range w.nodes {
		w.after(w.upTo(pace), n.load)
	}
	w.during(fault{nodes: w.nodes, from: time.Now(), kind: kind}, pace, func() {})
}

// resize makes the first nodes the members. The others are stopped before, and new ones are started.
func (w *world) resize(size int) {
	before := w.members
	w.members = w.nodes[:size]
	for _, n := range w.others(w.members...) {
		if n.running != nil {
			n.running.stop(n.running.alive)
		}
		w.faults = append(w.faults, fault{nodes: []*node{n}, from: time.Now(), to: w.began.Add(faultsTo + 15*time.Second), kind: "leave"})
	}
	for _, n := range w.members[min(size, len(before)):] {
		n.load()
		n.start()
	}
	w.loadAll("resize")
}
