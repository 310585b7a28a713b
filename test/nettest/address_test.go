package nettest

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Peers are host names, and their addresses can change.
func TestAddressChanges(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Durable: true}) // all nodes stop, and their downtime must be recorded
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	second := c.Nodes[1]

	second.Terminate()
	second.AwaitExit()
	c.Net.Move(second.NodeName, "10.77.0.102", true)
	second.Restore()
	mustLeadAgain(t, c)

	// While it runs, its connections break silently. New ones can follow within milliseconds, so only the
	// log shows that.
	losses := func() int { return strings.Count(c.Nodes[0].Log(), "node="+second.NodeName+" status=unreachable") }
	before := losses()
	c.Net.Move(second.NodeName, "10.77.0.112", true)
	testcluster.Eventually(t, "the loss of the old address", func() error { return testcluster.Expect("logged", losses() > before, true) })
	mustLeadAgain(t, c)

	// The leader too, and all nodes at once.
	for i, n := range c.Nodes {
		n.Terminate()
		n.AwaitExit()
		c.Net.Move(n.NodeName, []string{"10.77.0.201", "10.77.0.202", "10.77.0.203"}[i], true)
	}
	for _, n := range c.Nodes {
		n.Restore()
	}
	mustLeadAgain(t, c)
	auditStrictly(t, w, from)
}

// An agent that starts before its peers' names resolve finds them later.
func TestNamesResolveLate(t *testing.T) {
	t.Parallel()
	c := netcluster.NewCluster(t, testcluster.Options{Jobs: ticks})
	first := c.Nodes[0]
	for _, other := range c.Nodes[1:] {
		c.Net.SetName(first.NodeName, other.NodeName, netip.Addr{})
	}
	// The others cannot resolve the first node either, so it gets no incoming connections.
	for _, other := range c.Nodes[1:] {
		c.Net.SetName(other.NodeName, first.NodeName, netip.Addr{})
	}
	c.Start()
	testcluster.Eventually(t, "failed lookups", first.Logged(c.Nodes[1].PeerAddress(), "unreachable", "lookup"))
	testcluster.Eventually(t, "the others", testcluster.Leads(c.Nodes[1], true))
	mustRunNoLeaderJob(t, c, first, 5)
	for _, other := range c.Nodes[1:] {
		c.Net.SetName(first.NodeName, other.NodeName, c.Net.Host(other.NodeName).Addr)
		c.Net.SetName(other.NodeName, first.NodeName, c.Net.Host(first.NodeName).Addr)
	}
	mustLeadAgain(t, c)
}

// While no name resolves, nodes use the last known addresses. A restarted node learns them from
// incoming connections.
func TestNamesStopResolving(t *testing.T) {
	t.Parallel()
	c := netcluster.NewCluster(t, testcluster.Options{Jobs: ticks})
	c.Start()
	mustLeadAgain(t, c)
	for _, n := range c.Nodes {
		for _, other := range c.Nodes {
			if n != other {
				c.Net.SetName(n.NodeName, other.NodeName, netip.Addr{})
			}
		}
	}
	testcluster.SleepUntil(time.Now().Add(5 * time.Second)) // Go's resolver keeps the hosts file for so long
	first := c.Nodes[0]
	c.Net.Isolate(first.NodeName)
	testcluster.Eventually(t, "another leader", testcluster.Leads(c.Nodes[1], true))
	mustRunNoLeaderJob(t, c, first, 3)
	c.Net.Heal()
	mustLeadAgain(t, c)
	testcluster.Eventually(t, "the address that was used", first.Logged("[WARN]", c.Nodes[1].PeerAddress(), "last known address", "lookup"))

	first.Kill()
	testcluster.Eventually(t, "another leader", testcluster.Leads(c.Nodes[1], true))
	first.Start()
	mustLeadAgain(t, c)
}

// Without a private address, or any peer, an agent starts and leads itself.
func TestOnlyAPublicAddress(t *testing.T) {
	t.Parallel()
	c := netcluster.NewCluster(t, testcluster.Options{Names: netcluster.Names(1), Jobs: ticks})
	only := c.Nodes[0]
	only.Alone = false
	only.WriteConfig()
	c.Net.Move(only.NodeName, "198.51.100.7", true)
	c.Start()
	mustLeadAgain(t, c)
}

// Certificates contain the peers' names and no IP addresses. One from another CA, for another name or
// expired is rejected with the reason, and its node does not count for the quorum.
func TestCertificatesByName(t *testing.T) {
	t.Parallel()
	byName := func(name string) pki.CertOptions {
		o := testcluster.GoodCertificate(name)
		o.DNSNames, o.IPs = []string{name}, nil
		return o
	}
	c := netcluster.NewCluster(t, testcluster.Options{Jobs: ticks})
	for _, n := range c.Nodes {
		n.WriteCertificate(c.CA, byName(n.NodeName))
	}
	c.Start()
	mustLeadAgain(t, c)

	last := c.Nodes[2]
	for _, bad := range []struct {
		ca    *pki.CA
		certs func(o *pki.CertOptions)
		says  string
	}{
		{testcluster.NewCA(t), func(*pki.CertOptions) {}, "not signed by a CA"},
		{c.CA, func(o *pki.CertOptions) { o.DNSNames = []string{"somewhere-else"} }, "somewhere-else"},
		{c.CA, func(o *pki.CertOptions) { o.NotAfter = time.Now().Add(-time.Second) }, "expired"},
	} {
		last.Stop()
		o := byName(last.NodeName)
		bad.certs(&o)
		last.WriteCertificate(bad.ca, o)
		last.Start()
		for _, n := range c.Nodes[:2] {
			testcluster.Eventually(t, "the refusal", testcluster.All(
				n.SeesPeer(last, "untrusted"),
				n.Logged("[WARN]", last.PeerAddress(), "untrusted", bad.says),
				n.Sees(3, 2, c.Nodes[0].NodeName),
			))
		}
		mustRunNoLeaderJob(t, c, last, 2)
	}
	last.Stop()
	last.WriteCertificate(c.CA, byName(last.NodeName))
	last.Start()
	mustLeadAgain(t, c)
	if doubled := c.Entries().Of(leaderJob).Duplicates(); len(doubled) > 0 {
		t.Errorf("firings ran more than once: %v", doubled)
	}
}
