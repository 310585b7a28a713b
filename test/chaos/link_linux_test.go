package chaos

import (
	"cmp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// link is the way from a node to another node or the store. It carries the connections that the node makes, or with
// +packets the packets that it sends.
type link struct {
	*realstore.Proxy        // nil with +packets
	from, to         string // to is "" for the store
	cuts             int    // faults in effect
}

// connect creates the links from a node, and puts their addresses into its settings.
func (r *run) connect(n *testcluster.Node) {
	proxy := func(to, url string) string {
		l := &link{Proxy: realstore.NewProxy(r.t, url), from: n.NodeName, to: to}
		r.links = append(r.links, l)
		return l.URL()
	}
	if r.setup.Store != "" {
		n.Store = r.store.Section(proxy("", r.store.URL), r.lease)
		return
	}
	for i, peer := range r.cluster.Others(n) {
		switch {
		case r.setup.IsConfined(peer.NodeName): // It has no address.
		case r.setup.packets:
			r.links = append(r.links, &link{from: n.NodeName, to: peer.NodeName})
		default:
			n.Peers[i] = strings.TrimPrefix(proxy(peer.NodeName, "tcp://"+peer.Listen), "tcp://")
		}
	}
}

// affects reports whether a cut includes a link.
func (s step) affects(l *link) bool {
	leaves, enters := slices.Contains(s.nodes, l.from), slices.Contains(s.nodes, l.to)
	switch {
	case s.oneWay && l.to != s.nodes[0]:
		return false
	case s.spares != "" && (l.from == s.spares || l.to == s.spares):
		return false
	case s.oneLink:
		return leaves && enters
	}
	return leaves != enters
}

// linksOf returns the links that a cut includes.
func (r *run) linksOf(s step) []*link {
	return slices.DeleteFunc(slices.Clone(r.links), func(l *link) bool { return !s.affects(l) })
}

// cut injects a fault of the network, and returns the function that ends it.
func (r *run) cut(s step) (undo func()) {
	if s.kilobits > 0 {
		return r.throttle(s.nodes[0], s.kilobits)
	}
	links := r.linksOf(s)
	for _, l := range links {
		r.impair(l, s)
	}
	return func() {
		for _, l := range links {
			r.heal(l)
		}
	}
}

// impair adds a fault to a link.
func (r *run) impair(l *link, s step) {
	l.cuts++
	switch {
	case r.setup.packets:
		r.net.DropOneWay(l.from, l.to, cmp.Or(s.loss, 100))
	case s.delay > 0:
		l.Slow(s.delay, 0)
	case s.reset:
		l.Cut()
	case s.onlyAnswers:
		l.BlockAnswers()
	default:
		l.Block()
	}
}

// heal ends one fault of a link, which works again when it has no other.
func (r *run) heal(l *link) {
	l.cuts--
	switch {
	case l.cuts > 0:
	case r.setup.packets:
		r.net.DropOneWay(l.from, l.to, 0)
	default:
		l.Heal()
		l.Slow(0, 0)
	}
}

// throttle limits what a node sends, and returns the function that ends the limit.
func (r *run) throttle(node string, kilobits int) (undo func()) {
	if !r.net.Throttle(node, kilobits) {
		testutil.Missing(r.t, "a kernel with the tbf qdisc")
	}
	r.throttles[node]++
	return func() {
		r.throttles[node]--
		if r.throttles[node] == 0 {
			r.net.Unthrottle(node)
		}
	}
}

// packetFaults returns the faults that a proxy cannot inject.
func (p planner) packetFaults() []step {
	return []step{
		{fault: judge.Cut, nodes: p.shuffled()[:1], oneWay: true, atLeader: p.IntN(2) == 0},
		{fault: judge.Cut, nodes: p.shuffled()[:2], oneWay: true, oneLink: true},
		{fault: judge.Cut, nodes: p.shuffled()[:1], loss: 30},
		{fault: judge.Cut, nodes: p.shuffled()[:1], loss: 30, atLeader: true},
		{fault: judge.Cut, nodes: p.shuffled()[:1], kilobits: 64},
	}
}
