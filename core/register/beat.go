package register

import (
	"slices"

	"github.com/yacron2/yacron2/core"
)

// peer is what the beats of another node, or of this one, have shown.
type peer struct {
	process    uint64
	heard      core.Time // uptime
	configured []string
	has        map[string]bool // the keys of which it has a value
	upto       uint64          // this node has all of its changes up to here
	synced     bool            // that was true of its newest beat
	fetch      []string        // the keys that this node asks it for

	confirmed uint64   // it has all changes of this node up to here
	wants     []string // the keys that it has asked for
}

// answers reports whether a node's beats arrive.
func (n *Node) answers(node string) bool {
	p := n.peers[node]
	return p != nil && n.now.Uptime-p.heard <= 3*n.cfg.BeatEvery
}

// beat tells each node the ballots of the copies that it may not know of. It writes nothing.
func (n *Node) beat() {
	if n.age() < n.margin() {
		return // its acceptor does not answer yet
	}
	to := slices.Concat(n.members.Nodes, n.configured)
	for node := range n.peers {
		if n.answers(node) {
			to = append(to, node)
		}
	}
	slices.Sort(to)
	for _, node := range slices.Compact(to) {
		p := n.peers[node]
		if p == nil {
			p = new(peer)
		}
		b := &Beat{Process: n.cfg.Process, Configured: n.configured, Upto: n.changes, SeenProcess: p.process, SeenUpto: p.upto, Fetch: p.fetch}
		for i := 0; p.confirmed < n.changes && i < len(n.keys); i++ {
			if c := n.cells[n.keys[i]]; c.change > p.confirmed {
				if _, wanted := slices.BinarySearch(p.wants, c.Key); !wanted {
					c.Value = nil
				}
				b.Copies = append(b.Copies, c.Copy)
			}
		}
		n.message(node).Beat = b
	}
}

// beaten takes in a beat.
func (n *Node) beaten(from string, b *Beat) {
	p := n.peers[from]
	if p == nil || p.process != b.Process {
		p = &peer{process: b.Process, has: make(map[string]bool)}
		n.peers[from] = p
	}
	p.heard, p.configured, p.wants, p.fetch, p.confirmed = n.now.Uptime, b.Configured, b.Fetch, nil, 0
	if b.SeenProcess == n.cfg.Process {
		p.confirmed = b.SeenUpto
	}
	for _, c := range b.Copies {
		p.has[c.Key] = true
		if c.Value != nil {
			n.hear(c)
		} else if c.Ballot.above(n.register(c.Key).newest.Ballot) {
			p.fetch = append(p.fetch, c.Key)
		}
	}
	// A beat that was meant for an earlier process of this node leaves out what that had confirmed.
	if b.SeenProcess != n.cfg.Process {
		return
	}
	if p.synced = len(p.fetch) == 0; p.synced {
		p.upto = b.Upto
	}
	if slices.Contains(n.members.Nodes, from) && len(p.has) < len(n.keys) {
		n.refill(p)
	}
}

// refill rewrites the keys of this node that a member lacks.
func (n *Node) refill(p *peer) {
	for _, key := range n.keys {
		if k := n.registers[key]; k.newest.exists() && k.asking == nil && !p.has[key] && n.cfg.Owns(key) {
			n.clientOf(key).Rewrite(key)
		}
	}
}
