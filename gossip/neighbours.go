package gossip

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
)

// neighbours maps the members of the store, which are node names, to configured hosts and their streams.
type neighbours struct {
	names      map[string]string // node names by host, including peers that are down; no name appears twice
	renamed    bool              // names has changed since the last write to the disk
	configured []string          // sorted
	complete   bool              // configured contains no placeholder

	routes  map[string]route   // the reachable peers, by node name
	senders map[string]string  // the node names of the reachable peers, by instance ID
	outlets map[string]*outlet // by host
	inlets  map[string]*inlet  // by instance
}

// route identifies the process that currently uses a node name.
type route struct {
	host     string
	instance string
	skewed   bool // its clock is too far from this node's
}

// placeholder is the prefix of the temporary name of a configured peer whose real name is not known yet. Such a member
// never answers, but counts toward the size of the cluster. Real names are printable, so they cannot collide with it.
const placeholder = "\x00"

// nameHosts returns the node names of the configured peers, by host. A name stays with the host that used it first. A
// second process with the same name is omitted, and so is a second address of one process.
//
// Until a list of members is agreed, majorities are counted in hosts, so a name may move to a different host while its
// first host is down. Afterwards it must not move, because the new host's disk lacks the promises that the member has
// made.
func nameHosts(self string, peers []election.Peer, before map[string]string, agreed bool) map[string]string {
	hosts := map[string]*election.Peer{self: nil}
	for i := range peers {
		p := &peers[i]
		if name := before[p.Host]; name != "" && (!p.Status.Fresh() || p.NodeName == name) {
			hosts[name] = p
		}
	}
	for i := range peers {
		p := &peers[i]
		if had, taken := hosts[p.NodeName]; p.Status.Fresh() && (!taken || had != nil && !agreed && !had.Status.Fresh()) {
			hosts[p.NodeName] = p
		}
	}
	delete(hosts, self)
	names := make(map[string]string, len(hosts))
	for name, p := range hosts {
		names[p.Host] = name
	}
	return names
}

// reroute updates the routes from the last computed view. In a large cluster, computing a new view for each event would
// cost too much.
func (r *Replica) reroute() {
	peers := r.m.table.viewNow.Load().Peers()
	names, pinned := nameHosts(r.cfg.NodeName, peers, r.names, r.node.Members().Version > 0), r.m.creds.pinned.Load()
	if pinned != nil {
		names = pinned.Names
		r.node.Receive(register.Message{Members: pinned.Store}, r.now)
	}
	if !maps.Equal(names, r.names) {
		r.names, r.renamed = names, true
	}
	configured, before := []string{r.cfg.NodeName}, r.routes
	r.routes = make(map[string]route, len(peers))
	r.senders = make(map[string]string, len(peers))
	r.complete = true
	for i := range peers {
		p, name := &peers[i], r.names[peers[i].Host]
		switch {
		case p.Indirect, p.Status == election.StatusSelf && !p.Other:
			continue
		case name == "":
			name, r.complete = placeholder+p.Host, false
		case p.Status.Fresh() && p.NodeName == name && r.senders[p.InstanceID] == "":
			r.routes[name], r.senders[p.InstanceID] = route{p.Host, p.InstanceID, p.Skew.TooFar()}, name
		}
		configured = append(configured, name)
	}
	if pinned != nil {
		configured = slices.Clone(pinned.Voters) // a peer that gives up its vote must answer until it has left
	}
	slices.Sort(configured)
	if !slices.Equal(configured, r.configured) {
		r.configured = configured
		r.node.Configure(configured)
	}
	for name, p := range r.routes {
		if before[name] != p {
			r.repeatBeat(name, p)
			r.beatWithin(beatSoon)
		}
	}
	if r.renamed || r.complete && r.node.Members().Version == 0 || !sameSet(r.node.Members().Nodes, configured) {
		r.beatWithin(beatLater)
	}
}

// reaches implements register.Config.Reaches.
func (r *Replica) reaches(node string) bool {
	if node == r.cfg.NodeName {
		return r.age() >= margin && !r.disk.failed()
	}
	return r.outletTo(node) != nil && r.inlets[r.routes[node].instance].answers()
}

// outletTo returns nil if there is no stream to a node.
func (r *Replica) outletTo(node string) *outlet {
	if p, ok := r.routes[node]; ok {
		if o := r.outlets[p.host]; o != nil && o.instance == p.instance {
			return o
		}
	}
	return nil
}

// repeatBeat passes a peer's last beat to the register again, because peers do not resend unchanged beats.
func (r *Replica) repeatBeat(name string, p route) {
	if in := r.inlets[p.instance]; in.answers() && in.quiet != nil {
		r.node.Receive(register.Message{From: name, Members: in.members}, r.now)
		r.node.Receive(register.Message{From: name, Members: in.beatMembers, Beat: in.quiet}, r.now)
	}
}

// send queues a message for its receiver, or drops it if the receiver is not connected.
func (r *Replica) send(m register.Message) {
	if m.Beat != nil && !r.complete {
		m.Beat.Configured = nil // an incomplete list changes with every new peer, and cannot be agreed anyway
	}
	if m.To != r.cfg.NodeName {
		o := r.outletTo(m.To)
		if o == nil {
			return
		}
		o.send(m)
		if m.Beat != nil && !quiet(m.Beat) {
			r.beatWithin(beatLater)
		}
	} else if len(m.Requests)+len(m.Replies) > 0 || m.Beat != nil && m.Beat.Process != 0 {
		r.own = append(r.own, m)
		if m.Beat != nil && (!quiet(m.Beat) || m.Beat.SeenProcess == 0) {
			r.beatWithin(beatLater)
		}
	}
}

// receive handles a message from the stream of a peer.
func (r *Replica) receive(instance string, in *inlet, m register.Message) {
	r.beatWithin(beatLater)
	if b := m.Beat; b != nil {
		if b.Process != in.process || b.SeenProcess != in.seen || len(b.Fetch) > 0 {
			r.beatWithin(beatSoon)
		}
		if other := r.inlets[instance]; other == nil || other.opened.Before(in.opened) {
			r.inlets[instance] = in
		}
		in.process, in.seen, in.quiet, in.beatMembers = b.Process, b.SeenProcess, nil, m.Members
		if quiet(b) {
			in.quiet = b
		}
		if !in.answers() {
			m.Beat = nil
		}
	}
	in.members = m.Members
	m.From = r.senders[instance]
	if m.From != "" {
		r.node.Receive(m, r.now)
	}
}
