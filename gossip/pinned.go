package gossip

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"slices"

	"github.com/yacron2/yacron2/core/register"
)

// Pinned replaces the CA by a list of members with their public keys. Names and dates in certificates do not count.
type Pinned struct {
	Roster      Roster
	Certificate tls.Certificate   // of this node; without one, it does not listen
	Names       map[string]string // of Config.Peers
	// Voters are the sorted names that the store's members move toward. Without any, this node has no part in the
	// store, and never a quorum.
	Voters []string
	// Workers has the members without a vote, which may include this node.
	Workers map[string]bool
	// Confined has the tags of the confined ones among them. They have no address, and so are not in Names.
	Confined map[string][]string
	// Store is a list that the store's members have agreed on; zero if there is none yet.
	Store register.Members
}

// Roster knows the members' keys, and has its own protocol on the listener. Only Serve may block.
type Roster interface {
	// NameOf returns the member that has the key of a certificate now; "" if there is none.
	NameOf(leaf *x509.Certificate) string
	// Barred returns why this node runs no Leader or PreferLeader job; "" if it does once it is a member of the store.
	Barred() string
	// TLSConfig returns the configuration for a client of its protocol, and nil for others.
	TLSConfig(*tls.ClientHelloInfo) *tls.Config
	// Serve handles such a client, and closes the connection.
	Serve(context.Context, *tls.Conn)
	// Changed is called after the view or the result of Manager.StoreMembers has changed.
	Changed()
}

// usesStore reports whether the node has a part in the store. p may be nil.
func (p *Pinned) usesStore() bool { return p == nil || len(p.Voters) > 0 }

// nameAt returns the name of the peer at a host; "" if p is nil.
func (p *Pinned) nameAt(host string) string {
	if p == nil {
		return ""
	}
	return p.Names[host]
}

func (p *Pinned) serverConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		return cmp.Or(p.Roster.TLSConfig(hello), &tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{p.Certificate}, NextProtos: []string{protoGossip, protoHTTP},
			ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true,
			VerifyConnection: func(s tls.ConnectionState) error { return p.verify(s.PeerCertificates[0], "") },
		}), nil
	}}
}

func (p *Pinned) clientConfig(host string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{p.Certificate}, NextProtos: []string{protoGossip},
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection compares the key
		VerifyConnection:   func(s tls.ConnectionState) error { return p.verify(s.PeerCertificates[0], host) },
	}
}

// verify checks that a certificate is that of the peer at host, or of any member if host is "".
func (p *Pinned) verify(leaf *x509.Certificate, host string) error {
	switch name := p.Roster.NameOf(leaf); {
	case name == "":
		return &trustError{"its key is not in this node's member list"}
	case host != "" && name != p.Names[host]:
		return &trustError{"it has the key of " + name + ", not that of " + p.Names[host]}
	}
	return nil
}

// barred returns election.State.Barred. A new node leads only once it is a member of the store: before, it has no states.
func (m *Manager) barred() string {
	switch p := m.cfg.Pinned; {
	case p == nil:
		return ""
	case m.isWorker(m.cfg.NodeName), slices.Contains(m.StoreMembers().Nodes, m.cfg.NodeName):
		return p.Roster.Barred()
	default:
		return cmp.Or(p.Roster.Barred(), "this node is getting its vote")
	}
}

// CheckBarred takes in a change of Roster.Barred. It does not block.
func (m *Manager) CheckBarred() { m.table.update(func(s *ownState) { s.Barred = m.barred() }) }

// StoreMembers returns the newest list of the store's members that this node has heard of. It is kept only with
// Config.Pinned.
func (m *Manager) StoreMembers() (list register.Members) {
	if p := m.storeMembers.Load(); p != nil {
		list = *p
	}
	return list
}

// noteStoreMembers publishes a list.
func (m *Manager) noteStoreMembers(list register.Members) {
	p := m.cfg.Pinned
	if before := m.storeMembers.Load(); p == nil || before != nil && before.Version == list.Version {
		return
	}
	m.storeMembers.Store(new(list))
	m.CheckBarred()
	p.Roster.Changed()
}
