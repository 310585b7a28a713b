package gossip

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// certificateFor returns a certificate with the given remaining lifetime, which is negative for an expired one.
func certificateFor(t *testing.T, ca *pki.CA, host string, lifetime time.Duration) tls.Certificate {
	t.Helper()
	now := time.Now()
	pair, err := ca.Issue(pki.CertOptions{
		CommonName: host, DNSNames: []string{host}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(lifetime),
	})
	require.NoError(t, err)
	return pair.TLS()
}

// handshake connects two ends in memory, and returns the result of each end.
func handshake(client, server *tls.Config) (clientErr, serverErr error) {
	clientEnd, serverEnd := net.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() {
		defer serverEnd.Close()
		serverErr = tls.Server(bufferedConn{serverEnd, bufio.NewReader(serverEnd)}, server).Handshake()
	})
	clientErr = tls.Client(bufferedConn{clientEnd, bufio.NewReader(clientEnd)}, client).Handshake()
	_, _ = io.Copy(io.Discard, clientEnd) // The server may still send an alert.
	wg.Wait()
	return clientErr, serverErr
}

// bufferedConn reads all messages of one write at once. Otherwise both ends of a pipe could block in a write.
type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

// A certificate is checked in the handshakes of both directions, and again while a session is open.
func TestCertificateChecks(t *testing.T) {
	const host = "b" + testPort
	ca := newTestCA(t, "CA")
	a := certificateFor(t, ca, "a", time.Hour)
	b := certificateFor(t, ca, "b", time.Hour)
	c := certificateFor(t, ca, "c", time.Hour)

	withCA, pinned := new(credentials), new(credentials)
	withCA.current.Store(&material{cert: a, pool: ca.Pool()})
	keys := keyList{string(b.Leaf.RawSubjectPublicKeyInfo): "b", string(c.Leaf.RawSubjectPublicKeyInfo): "c"}
	pinned.pinned.Store(&Pinned{Roster: keys, Certificate: a, Names: map[string]string{host: "b"}})

	for name, test := range map[string]struct {
		creds         *credentials
		cert          tls.Certificate
		isMember, isB bool
	}{
		"CA, the peer":             {creds: withCA, cert: b, isMember: true, isB: true},
		"CA, different member":     {creds: withCA, cert: c, isMember: true},
		"CA, expired":              {creds: withCA, cert: certificateFor(t, ca, "b", -time.Minute)},
		"CA, different issuer":     {creds: withCA, cert: certificateFor(t, newTestCA(t, "CA"), "b", time.Hour)},
		"pinned, the peer":         {creds: pinned, cert: b, isMember: true, isB: true},
		"pinned, different member": {creds: pinned, cert: c, isMember: true},
		"pinned, unknown key":      {creds: pinned, cert: certificateFor(t, ca, "b", time.Hour)},
	} {
		t.Run(name, func(t *testing.T) {
			remote := &tls.Config{Certificates: []tls.Certificate{test.cert}, InsecureSkipVerify: true}
			_, err := handshake(remote, test.creds.serverConfig(nil))
			assert.Equal(t, test.isMember, err == nil, "whether the listener accepts the client (error: %v)", err)
			err, _ = handshake(test.creds.clientConfig(host), remote)
			assert.Equal(t, test.isB, err == nil, "whether a dial to b accepts the server (error: %v)", err)

			chain := []*x509.Certificate{test.cert.Leaf}
			err = test.creds.verify(chain, host)
			assert.Equal(t, test.isB, err == nil, "whether an outgoing session to b stays valid (error: %v)", err)

			inbound := &session{chain: chain}
			inbound.ctx, inbound.close = context.WithCancelCause(t.Context())
			sessions := registry{creds: test.creds, log: hclog.NewNullLogger(), sessions: []*session{inbound}}
			sessions.reverifyInbound()
			assert.Equal(t, test.isMember, !inbound.over(), "whether an inbound session stays open")
			if test.isMember {
				assert.Equal(t, test.isB, test.creds.names(test.cert.Leaf, host), "whether the client may speak for b")
			}
		})
	}
}

// revocableKeys is a keyList from which the key of c can be removed while the node runs.
type revocableKeys struct {
	Roster
	revoked atomic.Bool
}

func (k *revocableKeys) NameOf(leaf *x509.Certificate) string {
	name := k.Roster.NameOf(leaf)
	if name == "c" && k.revoked.Load() {
		return ""
	}
	return name
}

func TestRevokedKeyLosesItsSessionsWithoutARound(t *testing.T) {
	cluster := newTestCluster(t, rarely)
	nodes := cluster.pinned("a", "b", "c")
	a, c := nodes[0], nodes[2]
	keys := &revocableKeys{Roster: a.config.Pinned.Roster}
	a.config.Pinned.Roster = keys
	cluster.startAll()
	cluster.settled(3, "a", "a", "b", "c")
	a.awaitFirstRound()

	keys.revoked.Store(true)
	a.SetPeers(cluster.peersOf("a"), a.config.Pinned)
	testutil.Await(t, "a closes its sessions with c in both directions", func() bool {
		return len(a.registry.list(func(s *session) bool { return s.instance == c.InstanceID() })) == 0
	})
}

// A malformed message ends the session, which shows whether the node has read the stream.
func TestStoreIgnoresAnImpostor(t *testing.T) {
	c := rogueCluster(t)
	c.startAll()
	c.settled(3, "a", "a", "b", "c")
	sendAs := func(node string) *rogue {
		r := dialRogue(t, c, c.nodes["a"], "c", c.nodes[node].InstanceID())
		require.NoError(t, r.err)
		r.stream(kindStates, frame(nil))
		return r
	}
	impostor := sendAs("b")
	testutil.Await(t, "a reads the message that c sends in its own name", sendAs("c").mux.IsClosed)
	_, err := impostor.mux.Ping()
	assert.NoError(t, err, "a should not read the message that c sends in the name of b")
}

func TestWorkerCannotWriteReservedSettings(t *testing.T) {
	cluster := newTestCluster(t)
	nodes := cluster.pinned("a")
	for _, n := range nodes {
		n.config.Pinned.Voters = []string{"a"}
		n.config.Pinned.Workers = map[string]bool{"b": true, "c": true}
		n.config.Replica = newReplica(ReplicaConfig{NodeName: n.host}, nil, states.Content{Age: millis(time.Hour)})
	}
	cluster.startAll()
	voter, worker := nodes[0], nodes[1]
	write := func(n *testNode, key string) error {
		return n.Update(t.Context(), []string{key}, func(string, store.Read) ([]byte, error) { return []byte(n.host), nil })[0]
	}
	testutil.Await(t, "the worker writes the state of a job", func() bool { return write(worker, "job") == nil })

	for _, setting := range []string{store.RosterSetting, store.ApplySetting} {
		key := store.SettingKey(setting)
		testutil.Await(t, "the voter writes "+setting, func() bool { return write(voter, key) == nil })
		assert.Error(t, write(worker, key), "the worker's write of %s", setting)

		var stored string
		keep := func(_ string, read store.Read) ([]byte, error) {
			stored = string(read.Value)
			return read.Value, nil
		}
		testutil.Await(t, "the voter reads "+setting, func() bool { return voter.Update(t.Context(), []string{key}, keep)[0] == nil })
		assert.Equal(t, voter.host, stored, "value of %s after the worker's write", setting)
	}
}
