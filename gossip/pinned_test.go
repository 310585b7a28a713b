package gossip

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// keyList is a Roster without a protocol: the names by public key.
type keyList map[string]string

func (l keyList) NameOf(leaf *x509.Certificate) string {
	return l[string(leaf.RawSubjectPublicKeyInfo)]
}
func (keyList) TLSConfig(*tls.ClientHelloInfo) *tls.Config { return nil }
func (keyList) Serve(context.Context, *tls.Conn)           {}
func (keyList) Barred() string                             { return "" }
func (keyList) Invited() int                               { return 0 }
func (keyList) Changed()                                   {}

// pinned prepares a, b and c with certificates that expired long ago, and name nobody.
func (c *testCluster) pinned(agreed ...string) (nodes []*testNode) {
	keys, voters := keyList{}, []string{"a", "b", "c"}
	for _, name := range voters {
		pair, err := c.ca.Issue(pki.CertOptions{CommonName: "x", DNSNames: []string{"x"}, NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1, 0)})
		if err != nil {
			c.t.Fatal(err)
		}
		keys[string(pair.Certificate.RawSubjectPublicKeyInfo)] = name
		p := &Pinned{Roster: keys, Certificate: pair.TLS(), Names: map[string]string{}, Voters: voters, Store: register.Members{Version: 1, Nodes: agreed}}
		for _, other := range voters {
			if other != name {
				p.Names[other+testPort] = other
			}
		}
		nodes = append(nodes, c.node(name, func(cfg *Config) { cfg.Pinned, cfg.CAFile, cfg.CertFile, cfg.KeyFile = p, "", "", "" }))
	}
	return nodes
}

func TestPinnedKeyIsForOneName(t *testing.T) {
	for want, spoil := range map[string]func(b, c *testNode){
		"it has the key of c, not that of b": func(b, c *testNode) { b.config.Pinned.Certificate = c.config.Pinned.Certificate },
		"but a different name":               func(b, _ *testNode) { b.config.NodeName = "z" },
		"not in this node's member list": func(b, _ *testNode) {
			b.config.Pinned.Certificate = newTestCluster(t).pinned()[1].config.Pinned.Certificate
		},
	} {
		cluster := newTestCluster(t)
		nodes := cluster.pinned("a", "b", "c")
		spoil(nodes[1], nodes[2])
		cluster.startAll()
		cluster.settled(2, "a", "a", "c")
		testutil.Await(t, "b is untrusted: "+want, func() bool {
			p := nodes[0].row("b")
			return p.Status == election.StatusUntrusted && strings.Contains(p.LastError, want)
		})
		cluster.killAll()
	}
}

func TestPinnedPeerWithAnOlderList(t *testing.T) {
	cluster := newTestCluster(t)
	nodes := cluster.pinned("a", "b", "c")
	nodes[1].config.Peers = []string{"a" + testPort, "c" + testPort, "gone" + testPort}
	nodes[1].config.Pinned.Names["gone"+testPort] = "gone"
	cluster.startAll()
	cluster.settled(3, "a", "a", "b", "c")
	v := nodes[0].View()
	assert.False(t, v.Conflict(), "an older member list should not cause a conflict: %s", v.Conflicts().String())
}

// The first node must write the states of its jobs before others join, or those take them for lost.
func TestPinnedFirstNodeStartsSettled(t *testing.T) {
	a := newTestCluster(t).pinned("a")[0]
	p := a.config.Pinned
	a.config.Peers, p.Names, p.Voters = []string{}, nil, []string{"a"}
	p.Store = register.Members{}
	if !a.start().View().Settled() {
		t.Error("it waits")
	}
}

// Two new nodes are a majority of the voters, but must not begin a store of their own.
func TestPinnedNewNodesWaitForTheStore(t *testing.T) {
	cluster := newTestCluster(t)
	nodes := cluster.pinned("c")
	a := nodes[0]
	write := func() error {
		return a.Update(t.Context(), []string{"job"}, func(string, store.Read) ([]byte, error) { return []byte("state"), nil })[0]
	}
	for _, n := range nodes { // so that none is silent for being new
		n.config.Replica = newReplica(ReplicaConfig{NodeName: n.host}, nil, states.Content{Age: core.Time(time.Hour.Milliseconds())})
	}
	cluster.startAll("a", "b")
	cluster.settled(2, "", "a", "b")
	if d := election.Decide(election.PreferLeader, true, a.View(), "job"); d.Action == election.Run || write() == nil {
		t.Errorf("a new node has written, or decides %+v", d)
	}
	nodes[2].start()
	cluster.settled(3, "a", "a", "b", "c")
	testutil.Await(t, "it can write", func() bool { return write() == nil })
}
