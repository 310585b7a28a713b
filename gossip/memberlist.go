package gossip

import (
	"encoding/hex"
	"net"
	"time"

	"github.com/hashicorp/memberlist"
)

// The timing of memberlist.
const (
	// probeEvery is scaled by pingInterval. Probes remove dead instances from memberlist's own list. Failover does not
	// wait for them, because each session has its own keep-alives.
	probeEvery   = 2 * time.Second
	probeTimeout = 500 * time.Millisecond
	// gossipEvery is longer than memberlist's default to save wake-ups. Announcements are also sent directly.
	gossipEvery = 500 * time.Millisecond
	// leaveTimeout limits the wait for memberlist to broadcast the leave message.
	leaveTimeout = gossipEvery
)

// startMembers creates memberlist with this package's transport.
func (m *Manager) startMembers() (err error) {
	m.transport = newTransport(m.cfg.InstanceID, m.registry, m.count)
	d := delegate{m}

	c := memberlist.DefaultLANConfig()
	c.Name = m.cfg.InstanceID
	c.Transport = m.transport
	c.BindPort, c.AdvertisePort = labelPort, labelPort
	c.TCPTimeout = m.cfg.ConnectTimeout
	c.ProbeInterval = pingInterval(m.dialledPeers(), probeEvery)
	c.ProbeTimeout = pingInterval(m.dialledPeers(), probeTimeout)
	c.SuspicionMult = 2
	c.RetransmitMult = 2
	c.AwarenessMaxMultiplier = 1 // do not probe more slowly after failures
	c.PushPullInterval = 0       // the links start all exchanges
	c.GossipInterval = gossipEvery
	if m.cfg.confined() {
		c.ProbeInterval, c.GossipInterval = 0, 0 // memberlist has no peers here, so its timers would only cause wake-ups
	}
	c.GossipToTheDeadTime = 5 * time.Second
	c.EnableCompression = false
	c.RequireNodeNames = true
	c.Delegate, c.Events, c.Alive = d, d, d
	c.LogOutput, c.Logger = nil, traceLogger(m.log.Named("memberlist"))
	if m.cfg.configureMemberlist != nil {
		m.cfg.configureMemberlist(c)
	}
	m.members, err = memberlist.Create(c)
	m.tickStart = time.Now()
	m.announcer.members = m.members
	return err
}

// labelPort is the port that goes with every address from labelIP.
const labelPort = 1

// labelIP returns a placeholder IPv6 address for an instance. memberlist needs an address for every member, but the
// transport routes by instance ID. Deriving the address from the ID makes all nodes agree on it.
func labelIP(instance string) net.IP {
	raw, _ := hex.DecodeString(instance)
	ip := make(net.IP, net.IPv6len)
	ip[0] = 0xfd
	copy(ip[1:], raw)
	return ip
}

func labelAddr(instance string) net.Addr { return &net.TCPAddr{IP: labelIP(instance), Port: labelPort} }
