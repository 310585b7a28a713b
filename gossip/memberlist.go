package gossip

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/yacron2/yacron2/internal/notify"
)

// leaveTimeout limits the wait for memberlist to broadcast the leave message.
const leaveTimeout = 500 * time.Millisecond

// startMembers creates memberlist with this package's transport.
func (m *Manager) startMembers() (err error) {
	m.transport = newTransport(m.cfg.InstanceID, m.registry, m.count)
	d := delegate{m}

	c := memberlist.DefaultLANConfig()
	c.Name = m.cfg.InstanceID
	c.Transport = m.transport
	c.BindPort, c.AdvertisePort = labelPort, labelPort
	c.TCPTimeout = m.cfg.ConnectTimeout
	c.ProbeInterval = pingInterval(len(m.links()), time.Second)
	c.ProbeTimeout = c.ProbeInterval / 2
	c.SuspicionMult = 2
	c.RetransmitMult = 2
	c.AwarenessMaxMultiplier = 1 // slower probes would only delay the exchange that decides
	c.PushPullInterval = 0       // the links start all exchanges
	// Broadcasts only repeat what was sent over the sessions, so a long interval saves idle wake-ups.
	c.GossipInterval = 500 * time.Millisecond
	c.GossipToTheDeadTime = 5 * time.Second
	c.EnableCompression = false
	c.RequireNodeNames = true
	c.Delegate, c.Events, c.Alive = d, d, d
	c.LogOutput, c.Logger = nil, traceLogger(m.log.Named("memberlist"))
	m.members, err = memberlist.Create(c)
	return err
}

// labelPort is the port of every label.
const labelPort = 1

// labelIP returns the unique local IPv6 address that stands for an instance. memberlist needs an address for
// every member, but routing uses only the instance ID. Deriving it from the ID prevents conflicting ones.
func labelIP(instance string) net.IP {
	raw, _ := hex.DecodeString(instance)
	ip := make(net.IP, net.IPv6len)
	ip[0] = 0xfd
	copy(ip[1:], raw)
	return ip
}

func labelAddr(instance string) net.Addr { return &net.TCPAddr{IP: labelIP(instance), Port: labelPort} }

// delegate implements memberlist's callbacks. Most run under memberlist's lock and must not block.
type delegate struct{ m *Manager }

// NodeMeta returns nothing: memberlist panics if the metadata is too long.
func (d delegate) NodeMeta(int) []byte { return nil }

// NotifyMsg takes a version announcement. It may be forged, so it only causes an exchange.
func (d delegate) NotifyMsg(b []byte) {
	instance, version, ok := parseAnnouncement(b)
	if !ok || instance == d.m.cfg.InstanceID {
		return
	}
	for _, l := range d.m.registry.linksTo(instance) {
		if d.m.table.announced(l.row, version) {
			notify.Send(l.want)
		}
	}
}

// GetBroadcasts returns the announcement that is still to be repeated.
func (d delegate) GetBroadcasts(overhead, limit int) [][]byte {
	return d.m.announcer.broadcasts.GetBroadcasts(overhead, limit)
}

// LocalState returns the advertised state with its trailer.
func (d delegate) LocalState(bool) []byte { return appendTrailer(d.m.publisher.stateJSON(false)) }

// MergeRemoteState discards the state, because its sender is unknown. See the package comment.
func (d delegate) MergeRemoteState([]byte, bool) {}

// errUnknownMember rejects instances that are not of this cluster.
var errUnknownMember = errors.New("no configured host is bound to this instance")

// NotifyAlive accepts this node and the instances bound to configured hosts. They must have their own label
// and this build's protocol versions: one member with others would make every push fail.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	if n.Name != d.m.cfg.InstanceID && !d.m.registry.bound(n.Name) {
		return errUnknownMember
	}
	if !n.Addr.Equal(labelIP(n.Name)) || n.Port != labelPort || len(n.Meta) > 0 {
		return errors.New("address does not match the instance ID")
	}
	const version = memberlist.ProtocolVersion2Compatible
	if n.PMin > version || n.PMax < version || n.PCur != version || n.DMin != 0 || n.DCur != 0 {
		return fmt.Errorf("protocol versions %d-%d-%d, %d-%d-%d are incompatible", n.PMin, n.PCur, n.PMax, n.DMin, n.DCur, n.DMax)
	}
	return nil
}

// NotifyJoin does nothing: a member can only join through a link that is fetching its state.
func (d delegate) NotifyJoin(*memberlist.Node) {}

// NotifyLeave starts an exchange with the member, because only its own answer counts.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	for _, l := range d.m.registry.linksTo(n.Name) {
		notify.Send(l.want)
	}
}

// NotifyUpdate does the same as NotifyLeave.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyLeave(n) }
