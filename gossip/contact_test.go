package gossip

import (
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/contacttest"
	"github.com/yacron2/yacron2/test/lib/simnet"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The nodes of the contact tests.
var contactVoters = []string{"a", "b", "c"}

const (
	workerHost   = "worker"
	confinedHost = "confined"
)

func TestContactConformance(t *testing.T) { simnet.InOwnProcess(t, testContactConformance) }

func testContactConformance(t *testing.T) {
	for name, c := range map[string]struct {
		runner, observer string
		workers          []string
	}{
		"voters":               {runner: "a", observer: "c"},
		"worker runs":          {runner: workerHost, observer: confinedHost, workers: []string{workerHost, confinedHost}},
		"confined worker runs": {runner: confinedHost, observer: workerHost, workers: []string{workerHost, confinedHost}},
	} {
		t.Run(name, func(t *testing.T) {
			if len(c.workers) > 0 {
				testutil.Costly(t)
			}
			contacttest.Run(t, contacttest.Setup{
				Nodes: slices.Concat(contactVoters, c.workers), Witnesses: contactVoters, Runner: c.runner, Observer: c.observer,
				Prepare: func(t *testing.T, network *contacttest.Network) contacttest.StartFunc {
					return newContactCluster(t, network, c.workers).start
				},
			})
		})
	}
}

// contactCluster runs nodes on the network of package contacttest, instead of on sockets.
type contactCluster struct {
	*testCluster
	network *contacttest.Network
	running sync.Map // the newest *contactNode of each host
}

// newContactCluster prepares the voters and workers. Without workers, the nodes use a CA instead of pinned keys.
func newContactCluster(t *testing.T, network *contacttest.Network, workers []string) *contactCluster {
	c := &contactCluster{testCluster: newEmptyCluster(t, realTimeouts), network: network}
	for _, host := range slices.Concat(contactVoters, workers) {
		c.node(host).config.Replica = newReplica(ReplicaConfig{NodeName: host}, nil, states.Content{})
	}
	keys := keyList{}
	for host, n := range c.nodes {
		n.config.Listen = host + testPort
		n.config.Peers = c.peersOf(host)
		if len(workers) > 0 {
			c.pin(n, keys)
		}
	}
	return c
}

// pin gives a node the member list of the voters and both workers, and adds the node's key to keys.
func (c *contactCluster) pin(n *testNode, keys keyList) {
	pair, err := c.ca.Issue(pki.CertOptions{CommonName: n.host, DNSNames: []string{n.host}, NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour)})
	require.NoError(c.t, err)
	keys[string(pair.Certificate.RawSubjectPublicKeyInfo)] = n.host

	n.config.Guard = openGuard{}
	n.config.Pinned = &Pinned{
		Roster: keys, Certificate: pair.TLS(), Names: map[string]string{},
		Voters: contactVoters, Store: register.Members{Version: 1, Nodes: contactVoters},
		Workers:  map[string]bool{workerHost: true, confinedHost: true},
		Confined: map[string][]string{confinedHost: nil},
	}
	dialled := contactVoters
	if n.host != confinedHost {
		dialled = append(slices.Clone(contactVoters), workerHost)
	}
	n.config.Peers = nil
	for _, peer := range dialled {
		if peer != n.host {
			n.config.Peers = append(n.config.Peers, peer+testPort)
			n.config.Pinned.Names[peer+testPort] = peer
		}
	}
}

func (c *contactCluster) start(p contacttest.Process) contacttest.Node {
	n := &contactNode{cluster: c, host: p.Name}
	n.alive, n.disconnect = context.WithCancel(c.t.Context())
	n.listener = simnet.Listen(n.alive, simulatedAddress)

	config := c.nodes[p.Name].config
	config.Holder = p.Holder
	config.JobSetID = p.JobSetID
	config.Now = p.Now
	config.Logger = testLogger(c.t).Named(p.Name)
	config.Bind = func(string) (net.Listener, error) { return n.listener, nil }
	config.Dial = n.dial
	var err error
	n.Manager, err = New(config)
	require.NoError(c.t, err)
	c.running.Store(p.Name, n)
	require.NoError(c.t, n.Start(c.t.Context()))
	return n
}

// simulatedAddress is the address of all nodes, because they dial each other by name.
var simulatedAddress = netip.MustParseAddrPort("192.0.2.1" + testPort)

// contactNode is one process of a contactCluster.
type contactNode struct {
	*Manager
	cluster    *contactCluster
	host       string
	listener   *simnet.Listener
	alive      context.Context
	disconnect context.CancelFunc
}

func (n *contactNode) Crash() {
	n.disconnect()
	n.kill()
}

func (n *contactNode) dial(ctx context.Context, _, address string) (net.Conn, error) {
	host := serverName(address)
	if !n.cluster.network.Pass(n.host, host, ctx.Done()) {
		return nil, ctx.Err()
	}
	found, _ := n.cluster.running.Load(host)
	peer, started := found.(*contactNode)
	if !started || !peer.listener.IsOpen() {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return peer.listener.Connect(n.endTowards(host), peer.endTowards(n.host)), nil
}

func (n *contactNode) endTowards(host string) simnet.End {
	network, testEnded := n.cluster.network, n.cluster.t.Context().Done()
	return simnet.End{
		Address: simulatedAddress,
		Alive:   n.alive,
		Latency: func() time.Duration { return network.Latency(n.host, host) },
		Pass:    func() bool { return network.Pass(n.host, host, testEnded) },
	}
}

// openGuard confines one worker, and permits all its messages. Package confine tests the real Guard.
type openGuard struct{}

func (openGuard) Trusts(node string) bool                                          { return node != confinedHost }
func (openGuard) AllowsProtocol(string) bool                                       { return true }
func (openGuard) AllowsStream(byte) bool                                           { return true }
func (openGuard) Scope(string) Scope                                               { return Scope{} }
func (openGuard) Request(_ string, body json.RawMessage) (json.RawMessage, error)  { return body, nil }
func (openGuard) Response(_ string, body json.RawMessage) (json.RawMessage, error) { return body, nil }
func (openGuard) Report(_ string, r election.Report) (election.Report, error)      { return r, nil }

func (openGuard) StoreMessage(_ string, m register.Message, _ *register.Node, _ core.Time) register.Message {
	return m
}
