package gossip

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// errSelf means that the configured host is this process.
var errSelf = errors.New("this node's own address")

// errStalled means that TCP has connected, but the peer's first large packets have not arrived.
var errStalled = errors.New("timed out: connected, but the TLS handshake stalled")

const (
	// lookupHeadStart is how long a link waits for a connection by name before it also dials the last known address.
	lookupHeadStart = 250 * time.Millisecond
	// A handshake that the peer closes after stalledAfter has run into the peer's timeout. Refusals are much faster.
	stalledAfter = 4 * time.Second
)

// connect resolves and dials the peer, authenticates it and replaces the link's session. If DNS is slow or fails, it
// tries the peer's known addresses.
func (l *link) connect(ctx context.Context) error {
	slot := l.slots().dials.acquire(ctx.Done(), slotConnect)
	if slot == nil {
		return ctx.Err()
	}
	defer slot.release()
	l.dialled = time.Now()
	l.m.count("session", "dialled")
	err := l.connectByName(ctx, slot)
	if errors.As(err, new(*net.DNSError)) {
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

// connectByName connects to the configured host, or to its last known address if that address answers first.
func (l *link) connectByName(ctx context.Context, slot *slot) error {
	if _, err := netip.ParseAddrPort(l.host); err == nil || l.lastAddress == "" {
		return l.connectTo(ctx, slot, l.host)
	}
	attempt, cancel := context.WithTimeout(ctx, l.m.cfg.ConnectTimeout)
	defer cancel()
	raw, resolved, err := l.dialBoth(attempt)
	if err != nil {
		return err
	}
	err = l.establish(attempt, slot, raw, resolved)
	if err != nil && !resolved {
		return l.connectTo(ctx, slot, l.host) // The address may now belong to a different machine.
	}
	return err
}

// dialBoth dials the configured host and, after lookupHeadStart, its last known address. It returns the first
// connection, or the error of the configured host.
func (l *link) dialBoth(ctx context.Context) (conn net.Conn, resolved bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	fallback := make(chan net.Conn, 1)
	go func() {
		defer close(fallback)
		if timing.Sleep(ctx, lookupHeadStart) != nil {
			return
		}
		if conn, err := l.m.cfg.Dial(ctx, "tcp", l.lastAddress); err == nil {
			fallback <- conn
			cancel()
		}
	}()

	conn, err = l.m.cfg.Dial(ctx, "tcp", l.host)
	cancel()
	if other := <-fallback; other != nil {
		if err != nil {
			return other, false, nil
		}
		other.Close()
	}
	return conn, true, err
}

// connectTo is connect for one address.
func (l *link) connectTo(ctx context.Context, slot *slot, address string) error {
	ctx, cancel := context.WithTimeout(ctx, l.m.cfg.ConnectTimeout)
	defer cancel()
	raw, err := l.m.cfg.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return l.establish(ctx, slot, raw, address == l.host)
}

// establish authenticates a new connection, and makes it the link's session. See admit for resolved.
func (l *link) establish(ctx context.Context, slot *slot, raw net.Conn, resolved bool) error {
	slot.extend(slotHandshake)
	conn := tls.Client(raw, l.m.creds.clientConfig(l.host))
	began := time.Now()
	theirs, err := l.handshake(ctx, conn)
	if err == nil {
		err = l.admit(theirs.Instance, conn.ConnectionState().PeerCertificates[0], resolved)
	} else if hasStalled(err, time.Since(began)) {
		err = errStalled
	}
	if err != nil {
		conn.Close()
		return err
	}
	s, err := l.newSession(conn, theirs)
	if err == nil {
		slot.release() // closing the previous session can take seconds
		l.replaceSession(s, errReplaced)
		l.lastAddress = s.remote
	}
	return err
}

// hasStalled reports whether a handshake has failed because either end gave up waiting.
func hasStalled(err error, took time.Duration) bool {
	closed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
	return isTimeout(err) || closed && took >= stalledAfter
}

// newSession starts a session of the link after the hello.
func (l *link) newSession(conn *tls.Conn, theirs hello) (*session, error) {
	l.outages.sessionOpened(theirs.Instance, theirs.TimedOut, time.Now())
	c := l.m.sessionConfig(conn, theirs, l.host)
	c.patient = l.outages.patient
	if l.duplex() {
		if tcp, ok := conn.NetConn().(*net.TCPConn); ok {
			_ = tcp.SetKeepAlive(false) // The kernel's probes would double the traffic of an idle bystander.
		}
		c.duplex = true
		c.bystander = l.bystander.Load
		c.patient = func(now time.Time) bool { return l.bystander.Load() || l.outages.patient(now) }
		c.keepAlive = l.untilDuplexPing
		c.checkpoint = l.checkpoint
		c.onPacket = func(string, []byte) { notify.Send(l.want) } // Without memberlist, each packet is an announcement.
	}
	return startSession(l.ctx, c)
}

// handshake runs the TLS handshake, exchanges hellos and returns the peer's hello.
func (l *link) handshake(ctx context.Context, conn *tls.Conn) (hello, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		return hello{}, err
	}
	if conn.ConnectionState().NegotiatedProtocol != protoGossip {
		return hello{}, errors.New("the server does not speak the gossip protocol")
	}
	stop := interruptAfter(ctx, conn)
	theirs, err := exchangeHellos(conn, l.hello(), true)
	if !stop() {
		return hello{}, ctx.Err()
	}
	return theirs, err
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
