package simulation

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core"
)

const (
	electEvery   = 200
	suspectAfter = 3000
	silentAfter  = 6000
	goneAfter    = 12_000
)

// hears reports whether a node gets signs of life from another one.
func (n *node) hears(o *node) bool {
	if n.store == shared {
		return o.awake() && !n.cut[n.index][storeAt] && !n.cut[o.index][storeAt]
	}
	return o.awake() && !n.cut[o.index][n.index] && n.connectsTo(o)
}

// quorate reports whether some nodes may decide together.
func (n *node) quorate(with []*node) bool {
	if n.store == shared {
		return len(with) > 0
	}
	return isMajority(with, n.members)
}

func isMajority(nodes []*node, members []string) bool {
	return len(slices.DeleteFunc(slices.Clone(nodes), func(o *node) bool { return !slices.Contains(members, o.name) })) > len(members)/2
}

// inContact reports whether some nodes are enough to keep a running node in its cluster. An edit of its own
// configuration does not end a partition, because the agreed members still decide without it.
func (n *node) inContact(with []*node) bool {
	if n.store == gossip {
		if agreed := n.agent.gossip.Members(); agreed.Version != 0 && !isMajority(with, agreed.Nodes) {
			return false
		}
	}
	return n.quorate(with)
}

// elect gives each agent its roles and its signs of life.
func (w *world) elect() {
	for _, n := range w.nodes {
		heard := slices.DeleteFunc(slices.Clone(w.nodes), func(o *node) bool { return !n.hears(o) })
		hearing := slices.DeleteFunc(slices.Clone(w.nodes), func(o *node) bool { return !o.hears(n) || o.agent == nil })
		if !n.awake() || !n.inContact(heard) || !n.inContact(hearing) {
			w.away[n.index] += electEvery
		}
		if n.awake() {
			n.agent.elect(heard)
			n.agent.step()
		}
	}
	w.after(electEvery, nil, w.elect)
}

func (a *agent) elect(heard []*node) {
	holders := make(map[core.Holder]string)
	for _, o := range a.nodes {
		if slices.ContainsFunc(heard, func(between *node) bool { return between.hears(o) }) {
			holders[o.disk.holder] = o.name
		}
	}
	changed := a.roster.Tick(electEvery, holders, a.quorate(heard))
	if a.store == shared && len(heard) > 0 {
		a.rewatch()
	}

	var roles map[core.JobID]core.Role
	if a.elected != "" {
		roles = a.electedRoles()
	} else {
		roles = a.modelRoles(heard)
	}
	if a.records && len(heard) > 0 && a.oneIn(4) {
		a.pullRecords(heard[a.rand.IntN(len(heard))])
	}
	if a.records {
		a.trackOutvoted(heard)
		a.fallBack(!a.quorate(heard) && slices.Contains(a.members, a.name))
	}
	if changed || !maps.Equal(roles, a.roles) {
		a.roles = roles
		a.loop.ClusterChanged()
	}
}

// modelRoles is a model of the election. Its nodes disagree while links are cut, and a rival takes itself for the owner
// of everything, so the checks show that safety does not depend on the election.
func (a *agent) modelRoles(heard []*node) map[core.JobID]core.Role {
	agreeing := slices.DeleteFunc(slices.Clone(heard), func(o *node) bool {
		return a.store == gossip && (o.edition != a.edition || max(o.offset-a.offset, a.offset-o.offset) >= skew) || !slices.Contains(a.members, o.name)
	})
	roles := make(map[core.JobID]core.Role)
	decides := a.quorate(agreeing)
	owners := agreeing
	if len(agreeing) > 1 {
		owners = slices.DeleteFunc(slices.Clone(agreeing), func(o *node) bool { return o == a.drained })
	}
	a.leads = decides && (owners[0] == a.node || a.rival == a.index)
	last := a.pinnedTo()
	for name, j := range a.jobs {
		switch {
		case !decides:
		case j.pinned && a.name == last, !j.pinned && (owners[a.spread(name)%len(owners)] == a.node || a.rival == a.index):
			roles[name] = core.Owner
		case j.pinned && a.leads && !slices.ContainsFunc(agreeing, func(o *node) bool { return o.name == last }):
			roles[name] = core.Recorder
		}
	}
	if a.pools && decides {
		a.addPoolRoles(a.leaseView(agreeing), roles)
	} else {
		a.addPoolRoles(nil, roles)
	}
	return roles
}

// pinnedTo returns the only node that may run the pinned jobs.
func (n *node) pinnedTo() string {
	if n.workers > 0 {
		return n.nodes[n.size+n.workers-1].name
	}
	if n.quiet {
		return n.members[0] // a node that joins may not be up yet
	}
	return n.members[len(n.members)-1]
}

// spread gives jobs different owners, except on a store, whose leader runs all.
func (w *world) spread(job core.JobID) int {
	if w.store == shared {
		return 0
	}
	return len(job)
}

// owns reports whether the agent looks after a key of the register.
func (a *agent) owns(key string) bool {
	if a.jobs[core.JobID(key)] != nil {
		return a.roles[core.JobID(key)] != core.Bystander
	}
	return a.leads
}
