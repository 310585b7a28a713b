package gossip

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"time"
)

// connect resolves and dials the peer, authenticates it and starts a session. If DNS fails, it tries the
// peer's known addresses.
func (l *link) connect(ctx context.Context) (*session, error) {
	slot := l.m.dials.acquire(ctx.Done(), slotConnect)
	if slot == nil {
		return nil, ctx.Err()
	}
	defer slot.release()
	l.dialled = time.Now()
	l.m.count("session", "dialled")
	s, err := l.connectTo(ctx, slot, l.host, l.admit)
	switch {
	case err == nil:
		l.lastAddress = s.remote
	case errors.As(err, new(*net.DNSError)):
		ctx, cancel := context.WithTimeout(ctx, l.m.cfg.ConnectTimeout/2) // a round waits for the outcome
		defer cancel()
		for _, address := range l.fallbackAddresses() {
			s, missed := l.connectTo(ctx, slot, address, l.admitUnnamed)
			if missed == nil {
				l.m.log.Warn("cannot resolve peer name; connected to its last known address", "peer", l.host, "address", address, "error", sanitize(err.Error()))
				return s, nil
			}
			l.m.log.Debug("cannot reach peer at its last known address", "peer", l.host, "address", address, "error", sanitize(missed.Error()))
		}
	}
	return s, err
}

// fallbackAddresses returns the source addresses of inbound sessions with the peer's certificate, then the
// last resolved address.
func (l *link) fallbackAddresses() []string {
	const callers = 2
	var found []string
	_, port, _ := net.SplitHostPort(l.host)
	for _, s := range slices.Backward(l.m.registry.list(func(s *session) bool {
		return !s.outgoing && s.certified(l.server)
	})) {
		host, _, err := net.SplitHostPort(s.remote)
		if address := net.JoinHostPort(host, port); err == nil && len(found) < callers && !slices.Contains(found, address) {
			found = append(found, address)
		}
	}
	if l.lastAddress != "" && !slices.Contains(found, l.lastAddress) {
		found = append(found, l.lastAddress)
	}
	return found
}

// connectTo is connect for one address; admit may reject the remote instance.
func (l *link) connectTo(ctx context.Context, slot *slot, address string, admit admission) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, l.m.cfg.ConnectTimeout)
	defer cancel()
	raw, err := l.m.cfg.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	slot.extend(slotHandshake)
	conn := tls.Client(raw, l.m.creds.clientConfig(l.server))
	s, err := l.handshake(ctx, conn, admit)
	if err != nil {
		conn.Close()
		return nil, err
	}
	return s, nil
}

// admission returns an error if the instance and certificate cannot belong to the peer.
type admission func(instance string, leaf *x509.Certificate) error

// handshake runs the TLS handshake, exchanges hellos and starts the session.
func (l *link) handshake(ctx context.Context, conn *tls.Conn, admit admission) (*session, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	cs := conn.ConnectionState()
	if cs.NegotiatedProtocol != protoGossip {
		return nil, errors.New("the server does not speak the gossip protocol")
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	instance, err := exchangeHellos(conn, l.m.cfg.InstanceID, true)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	if instance == l.m.cfg.InstanceID {
		// A self row lowers the votes that a claim needs, so also require this node's own certificate.
		if own := l.m.creds.get().cert.Certificate[0]; !bytes.Equal(cs.PeerCertificates[0].Raw, own) {
			return nil, &trustError{"it claims this node's instance ID"}
		}
		return nil, errSelf
	}
	if err := admit(instance, cs.PeerCertificates[0]); err != nil {
		return nil, err
	}
	if !stop() {
		return nil, ctx.Err()
	}
	_ = conn.SetDeadline(time.Time{})
	return startSession(sessionConfig{
		conn: conn, instance: instance, outgoing: true, host: l.host, peers: len(l.m.links),
		chain: cs.PeerCertificates, handler: l.m, log: l.m.log,
	})
}

// admit refuses the instance ID of another configured host, unless the certificate is also valid for
// that host: then both are addresses of one process.
func (l *link) admit(instance string, leaf *x509.Certificate) error {
	for _, s := range l.m.registry.list(func(s *session) bool {
		return s.outgoing && s.host != l.host && s.instance == instance
	}) {
		if leaf.VerifyHostname(serverName(s.host)) != nil {
			return &trustError{"it claims the instance ID of " + s.host}
		}
	}
	return nil
}

// admitUnnamed checks a connection made without name resolution, since another node may now have the
// peer's address. Counting one host under two names would lower the votes that a claim needs. The node
// is accepted if it is the same instance as before, or if its certificate matches no other peer.
func (l *link) admitUnnamed(instance string, leaf *x509.Certificate) error {
	if l.m.table.boundInstance(l.row) != instance {
		for _, other := range l.m.links {
			if other != l && leaf.VerifyHostname(other.server) == nil {
				return &trustError{"its certificate also matches peer " + other.host}
			}
		}
	}
	return l.admit(instance, leaf)
}
