package netcluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// direction is one direction of the path between two hosts.
type direction struct{ from, to string }

// fault is the fault of one direction. The zero value is no fault.
type fault struct {
	cut  bool
	loss int // percentage of dropped packets
}

// CutOneWay drops all packets from one host to another.
func (n *Net) CutOneWay(from, to string) {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) { set(from, to, fault{cut: true}) })
}

// Cut drops all packets between two hosts.
func (n *Net) Cut(a, b string) {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) {
		set(a, b, fault{cut: true})
		set(b, a, fault{cut: true})
	})
}

// Isolate cuts some hosts off from all others. They still reach each other.
func (n *Net) Isolate(names ...string) {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) {
		for _, a := range n.hosts {
			for _, b := range n.hosts {
				if slices.Contains(names, a.Name) != slices.Contains(names, b.Name) {
					set(a.Name, b.Name, fault{cut: true})
				}
			}
		}
	})
}

// DropPackets drops a percentage of the packets between a host and all others.
func (n *Net) DropPackets(name string, percent int) {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) {
		for _, other := range n.hosts {
			if other.Name != name {
				set(name, other.Name, fault{loss: percent})
				set(other.Name, name, fault{loss: percent})
			}
		}
	})
}

// DropOneWay drops a percentage of the packets from one host to another. 0 removes the fault of that direction.
func (n *Net) DropOneWay(from, to string, percent int) {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) { set(from, to, fault{cut: percent == 100, loss: percent}) })
}

// HealLink removes the faults between two hosts.
func (n *Net) HealLink(a, b string) {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) {
		set(a, b, fault{})
		set(b, a, fault{})
	})
}

// Heal removes all faults except throttling.
func (n *Net) Heal() {
	n.tb.Helper()
	n.change(func(set func(from, to string, f fault)) {
		for d := range n.links {
			set(d.from, d.to, fault{})
		}
	})
}

// change updates faults and applies them to the affected hosts, one host at a time.
func (n *Net) change(do func(set func(from, to string, f fault))) {
	n.tb.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	affected := map[string]bool{}
	do(func(from, to string, f fault) {
		d := direction{from, to}
		if n.links[d] == f {
			return
		}
		affected[to] = true
		if f == (fault{}) {
			delete(n.links, d)
		} else {
			n.links[d] = f
		}
	})
	for _, h := range n.hosts {
		if !affected[h.Name] {
			continue
		}
		testutil.Must(n.tb, run(n.filter(h), "ip", "netns", "exec", h.namespace, "nft", "-f", "-"))
	}
}

// filter returns the nftables rules of a host. Packets are dropped on input, so that the sender gets
// no error. n.mu must be held.
func (n *Net) filter(h *Host) string {
	var b strings.Builder
	b.WriteString("table ip faults {}\ndelete table ip faults\n") // atomic with the following rules
	b.WriteString("table ip faults {\nchain arriving {\ntype filter hook input priority 0; policy accept;\n")
	for _, other := range n.hosts {
		switch f := n.links[direction{other.Name, h.Name}]; {
		case f.cut:
			fmt.Fprintf(&b, "ip saddr %s drop\n", other.Addr)
		case f.loss > 0:
			fmt.Fprintf(&b, "ip saddr %s numgen random mod 100 < %d drop\n", other.Addr, f.loss)
		}
	}
	b.WriteString("}\n}\n")
	return b.String()
}

// BlockInbound gives a host a firewall that drops all packets but the answers to its own connections. Heal keeps it.
func (n *Net) BlockInbound(name string) {
	n.tb.Helper()
	const rules = `table inet firewall {
		chain arriving {
			type filter hook input priority 0; policy drop;
			iif lo accept
			ct state established,related accept
		}
	}
`
	testutil.Must(n.tb, run(rules, "ip", "netns", "exec", n.Host(name).namespace, "nft", "-f", "-"))
}

// Throttle limits a host's outgoing traffic, in kbit/s. It returns false if the kernel lacks support.
func (n *Net) Throttle(name string, kilobits int) bool {
	n.tb.Helper()
	err := run("", "tc", "-netns", n.Host(name).namespace, "qdisc", "replace", "dev", device, "root",
		"tbf", "rate", fmt.Sprintf("%dkbit", kilobits), "burst", "4kb", "latency", "400ms")
	if err != nil {
		n.tb.Logf("cannot throttle: %v", err)
	}
	return err == nil
}

// Unthrottle removes the limit that Throttle set.
func (n *Net) Unthrottle(name string) {
	n.tb.Helper()
	testutil.Must(n.tb, run("", "tc", "-netns", n.Host(name).namespace, "qdisc", "delete", "dev", device, "root"))
}
