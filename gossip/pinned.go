package gossip

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"slices"

	"github.com/yacron2/yacron2/core/register"
)

// Pinned replaces the CA with a list of members and their public keys. Names and dates in certificates are ignored.
type Pinned struct {
	Roster      Roster
	Certificate tls.Certificate   // this node's certificate; without it, the node does not listen
	Names       map[string]string // the node name of each host in Config.Peers
	// Voters are the sorted names of the nodes that should be the members of the store. If the list is empty, this node
	// does not use the store and never has a quorum.
	Voters []string
	// Workers is the set of members without a vote, which may include this node.
	Workers map[string]bool
	// Confined maps each confined worker to its tags. Confined workers have no address, so they are not in Names.
	Confined map[string][]string
	// Store is an agreed list of the store's members, or the zero value if there is none yet.
	Store register.Members
}

// Roster knows the public keys of the members. It also serves a separate protocol on the Manager's listener, with which
// nodes join the cluster and exchange their member lists. Serve is the only method that may block.
type Roster interface {
	// NameOf returns the member to which the key of a certificate currently belongs, or "" if there is none.
	NameOf(leaf *x509.Certificate) string
	// Barred returns why this node must not run Leader or PreferLeader jobs. It returns "" if the node may run them as
	// soon as it is a member of the store.
	Barred() string
	// TLSConfig returns the configuration for a client that asks for the Roster's protocol, and nil for other clients.
	TLSConfig(*tls.ClientHelloInfo) *tls.Config
	// Serve handles such a client, and closes the connection.
	Serve(context.Context, *tls.Conn)
	// Invited returns how many nodes may join at present.
	Invited() int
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

// verify checks that a certificate belongs to the peer at host, or to any member if host is "".
func (p *Pinned) verify(leaf *x509.Certificate, host string) error {
	switch name := p.Roster.NameOf(leaf); {
	case name == "":
		return &trustError{"its key is not in this node's member list"}
	case host != "" && name != p.Names[host]:
		return &trustError{"it has the key of " + name + ", not that of " + p.Names[host]}
	}
	return nil
}

// barred returns election.State.Barred. A new voter may lead only after it has become a member of the store, because it
// does not have the states of the jobs until then.
func (m *Manager) barred() string {
	switch p := m.cfg.Pinned; {
	case p == nil:
		return ""
	case m.isWorker(m.cfg.NodeName), slices.Contains(m.StoreMembers().Nodes, m.cfg.NodeName):
		return p.Roster.Barred()
	default:
		return cmp.Or(p.Roster.Barred(), "this node is becoming a voter")
	}
}

// CheckBarred updates the view after the result of Roster.Barred has changed. It does not block.
func (m *Manager) CheckBarred() { m.table.update(func(s *ownState) { s.Barred = m.barred() }) }

// StoreMembers returns the newest list of the store's members that this node has heard of. It is kept only with
// Config.Pinned.
func (m *Manager) StoreMembers() (list register.Members) {
	if p := m.storeMembers.Load(); p != nil {
		list = *p
	}
	return list
}

// updateStoreMembers updates the result of StoreMembers, and notifies the Roster if the list is new.
func (m *Manager) updateStoreMembers(list register.Members) {
	p := m.cfg.Pinned
	if before := m.storeMembers.Load(); p == nil || before != nil && before.Version == list.Version {
		return
	}
	m.storeMembers.Store(new(list))
	m.CheckBarred()
	p.Roster.Changed()
}
