package gossip

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// errSelf means that the configured host is this process.
var errSelf = errors.New("this node's own address")

// connect resolves and dials the peer, authenticates it and replaces the link's session. If DNS fails, it
// tries the peer's known addresses.
func (l *link) connect(ctx context.Context) error {
	slot := l.slots().dials.acquire(ctx.Done(), slotConnect)
	if slot == nil {
		return ctx.Err()
	}
	defer slot.release()
	l.dialled = time.Now()
	l.m.count("session", "dialled")
	err := l.connectTo(ctx, slot, l.host)
	switch {
	case err == nil:
		l.lastAddress = l.session.remote
	case errors.As(err, new(*net.DNSError)):
		ctx, cancel := context.WithTimeout(ctx, l.m.cfg.ConnectTimeout/2) // a round waits for the outcome
		defer cancel()
		for _, address := range l.fallbackAddresses() {
			missed := l.connectTo(ctx, slot, address)
			if missed == nil {
				l.m.log.Warn("cannot resolve peer name; connected to its last known address", "peer", l.host, "address", address, "error", sanitize(err.Error()))
				return nil
			}
			l.m.log.Debug("cannot reach peer at its last known address", "peer", l.host, "address", address, "error", sanitize(missed.Error()))
		}
	}
	return err
}

// fallbackAddresses returns the source addresses of inbound sessions with the peer's certificate, then the
// last resolved address.
func (l *link) fallbackAddresses() []string {
	const callers = 2
	var found []string
	_, port, _ := net.SplitHostPort(l.host)
	for _, s := range slices.Backward(l.m.registry.list(func(s *session) bool {
		return !s.outgoing && l.certified(s.chain[0])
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

// connectTo is connect for one address.
func (l *link) connectTo(ctx context.Context, slot *slot, address string) error {
	ctx, cancel := context.WithTimeout(ctx, l.m.cfg.ConnectTimeout)
	defer cancel()
	raw, err := l.m.cfg.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	slot.extend(slotHandshake)
	conn := tls.Client(raw, l.m.creds.clientConfig(l.host))
	instance, err := l.handshake(ctx, conn)
	if err == nil {
		err = l.admit(instance, conn.ConnectionState().PeerCertificates[0], address == l.host)
	}
	if err != nil {
		conn.Close()
		return err
	}
	s, err := l.newSession(conn, instance)
	if err == nil {
		slot.release() // closing the previous session can take seconds
		l.replaceSession(s, errReplaced)
	}
	return err
}

// newSession starts a session of the link after the hello.
func (l *link) newSession(conn *tls.Conn, instance string) (*session, error) {
	c := l.m.sessionConfig(conn, instance, l.host)
	if l.duplex() {
		c.duplex = true
		c.checkpoint = l.checkpoint
		c.onPacket = func(string, []byte) { notify.Send(l.want) } // Without memberlist, each packet is an announcement.
	}
	return startSession(l.ctx, c)
}

// handshake runs the TLS handshake, exchanges hellos and returns the peer's instance ID.
func (l *link) handshake(ctx context.Context, conn *tls.Conn) (string, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		return "", err
	}
	if conn.ConnectionState().NegotiatedProtocol != protoGossip {
		return "", errors.New("the server does not speak the gossip protocol")
	}
	stop := interruptAfter(ctx, conn)
	instance, err := exchangeHellos(conn, l.m.hello(), true)
	if !stop() {
		return "", ctx.Err()
	}
	return instance, err
}

// admit returns an error if the instance and certificate cannot belong to the peer. Counting one host under
// two names would lower the quorum. resolved is false for a fallback address.
func (l *link) admit(instance string, leaf *x509.Certificate, resolved bool) error {
	if instance == l.m.cfg.InstanceID {
		if !bytes.Equal(leaf.Raw, l.m.creds.own()) {
			return &trustError{"it claims this node's instance ID"}
		}
		return errSelf
	}
	// A fallback address may now belong to a different node. Accept the same instance as before, or a
	// certificate that matches no other peer.
	if !resolved && l.instance() != instance {
		for _, other := range l.m.links() {
			if other != l && other.certified(leaf) {
				return &trustError{"its certificate also matches peer " + other.host}
			}
		}
	}
	// Two hosts may have the same instance ID only if the certificate names both. They are then two addresses of one
	// process.
	for _, s := range l.m.registry.list(func(s *session) bool { return s.outgoing && s.host != l.host && s.instance == instance }) {
		if !l.m.creds.names(leaf, s.host) {
			return &trustError{"it claims the instance ID of " + s.host}
		}
	}
	return nil
}
