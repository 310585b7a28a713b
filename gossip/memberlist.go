package gossip

import (
	"encoding/hex"
	"net"
	"time"

	"github.com/hashicorp/memberlist"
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
	if m.cfg.configureMemberlist != nil {
		m.cfg.configureMemberlist(c)
	}
	m.members, err = memberlist.Create(c)
	m.announcer.members = m.members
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
