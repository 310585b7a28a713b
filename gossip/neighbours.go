package gossip

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
)

// neighbours is how a Replica finds the members of the store, which are node names, among the configured hosts.
type neighbours struct {
	names      map[string]string // by host, also of peers that are down; each name has one host
	renamed    bool              // since the last write
	configured []string          // sorted
	complete   bool              // it has no placeholder

	routes  map[string]route   // by name, of the peers that answer
	senders map[string]string  // their names by instance
	outlets map[string]*outlet // by host
	inlets  map[string]*inlet  // by instance
}

// route is the process that has a name now.
type route struct {
	host     string
	instance string
	skewed   bool // its clock is too far from this node's
}

// placeholder begins the name of a configured peer whose own is not known. It never answers, but counts for the
// size of the cluster. Names of nodes are printable.
const placeholder = "\x00"

// nameHosts returns the names of the configured peers. A name stays with the host that had it first, so a second
// process with that name gets none, and neither does a second address of one process.
//
// Until a list of members is agreed, majorities are counted in hosts. A name may then pass to another host while
// its own is down. Later, that would pass off another disk as the member's.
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

// reroute follows the view that was computed last. In a large cluster, computing one for each event costs too much.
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
	r.routes, r.senders, r.complete = make(map[string]route), make(map[string]string), true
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

// repeatBeat passes the newest beat of a peer to the node again, if the peer would not repeat it.
func (r *Replica) repeatBeat(name string, p route) {
	if in := r.inlets[p.instance]; in.answers() && in.quiet != nil {
		r.node.Receive(register.Message{From: name, Members: in.members}, r.now)
		r.node.Receive(register.Message{From: name, Members: in.beatMembers, Beat: in.quiet}, r.now)
	}
}

// send passes on a message, or drops it.
func (r *Replica) send(m register.Message) {
	if m.Beat != nil && !r.complete {
		m.Beat.Configured = nil // it changes with each peer that is met, and only a whole one can be agreed
	}
	if m.To != r.cfg.NodeName {
		if o := r.outletTo(m.To); o != nil && o.send(m) && m.Beat != nil && !quiet(m.Beat) {
			r.beatWithin(beatLater)
		}
	} else if len(m.Requests)+len(m.Replies) > 0 || m.Beat != nil && m.Beat.Process != 0 {
		r.own = append(r.own, m)
		if m.Beat != nil && (!quiet(m.Beat) || m.Beat.SeenProcess == 0) {
			r.beatWithin(beatLater)
		}
	}
}

// receive takes in a message from the stream of a process.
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
