package simulation

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core"
)

// storeKind is where the nodes keep the states.
type storeKind int

const (
	local  storeKind = iota // a single agent's own disk
	shared                  // a model of etcd, Consul or Kubernetes
	gossip                  // package register
)

// stored is a value of the shared store.
type stored struct {
	value    []byte
	revision int
}

func (a *agent) update(all []string) {
	var keys []string
	for _, key := range all {
		a.check(!a.isConfined() || a.isTagged(core.JobID(key)), "a confined worker needs another state", key)
		if core.LaneOf(key) == core.Alone {
			a.updateAlone(key)
		} else {
			keys = append(keys, key)
		}
	}
	if a.store == gossip {
		a.gossip.Update(keys, a.clock())
		return
	}
	for _, key := range keys {
		if a.store == shared {
			a.updateShared(key)
			continue
		}
		next, _ := a.Change(key, a.disk.local[key], 0, a.clock())
		if !a.survives() {
			return
		}
		a.disk.local[key] = next
		a.after(1+a.upTo(3), a, func() { a.Stored(key, a.clock()) })
	}
}

// updateShared reads a key, and writes it if its revision is still the same.
func (a *agent) updateShared(key string) {
	over := false
	finish := func(ok bool) {
		if over {
			return
		}
		if over = true; ok {
			a.Stored(key, a.clock())
		} else {
			a.Failed(key, a.clock())
		}
	}
	a.after(500, a, func() { finish(false) })
	roundTrip := func(there, back func()) {
		a.send(a.index, storeAt, nil, false, func() {
			there()
			a.send(storeAt, a.index, a, false, back)
		})
	}
	var read stored
	roundTrip(func() { read = a.shared[key] }, func() {
		if over {
			return
		}
		next, _ := a.Change(key, read.value, 0, a.clock())
		written := false
		roundTrip(func() {
			if written = a.shared[key].revision == read.revision; written {
				a.shared[key] = stored{next, read.revision + 1}
				for _, n := range a.nodes {
					if n.agent != nil {
						a.send(storeAt, n.index, n.agent, false, func() { n.agent.watch(key) })
					}
				}
			}
		}, func() { finish(written) })
	})
}

// watch passes the newest value of a key to the loop.
func (a *agent) watch(key string) {
	if s := a.shared[key]; s.revision > a.watched[key] {
		a.watched[key] = s.revision
		a.Observe(key, s.value)
	}
}

// rewatch catches up on the notifications that were lost.
func (a *agent) rewatch() {
	for _, key := range slices.Sorted(maps.Keys(a.shared)) {
		a.watch(key)
	}
}

// exchange carries out the effects of the register, and returns how long it may sleep.
func (a *agent) exchange() Time {
	e := a.gossip.Ready(a.clock())
	if e.Sync != nil && a.survives() {
		a.disk.acceptor = *e.Sync
		for _, c := range e.Sync.Cells {
			a.disk.cells[c.Key] = c
		}
	}
	for _, m := range e.Send {
		for _, n := range a.nodes {
			if to := n.agent; n.name == m.To && to != nil && a.survives() {
				a.send(a.index, n.index, to, true, func() { to.receive(a.node, m) })
			}
		}
	}
	return e.Sleep
}
