package gossip

import (
	"cmp"
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// The bounds of the listener.
const (
	maxHandshakes = 128 // unauthenticated connections; more if there are many peers
	maxHTTP       = 16  // connections for GET /peer
	lingerTime    = time.Second
	lingerBytes   = 64 << 10
	refusalEvery  = 10 * time.Second // between two log lines about refused clients
)

// listener accepts connections and dispatches them by protocol. Its Accept method returns only the HTTPS connections.
type listener struct {
	net.Listener
	m       *Manager
	gate    gate
	https   chan net.Conn
	refused limiter
}

func newListener(m *Manager, ln net.Listener) *listener {
	return &listener{Listener: ln, m: m, https: make(chan net.Conn)}
}

// handshakeLimit returns how many connections may be unauthenticated. All peers and all invited nodes may connect at
// once.
func (l *listener) handshakeLimit() int {
	expected := len(l.m.links())
	if p := l.m.cfg.Pinned; p != nil {
		expected += p.Roster.Invited()
	}
	return max(maxHandshakes, 2*expected)
}

// Accept returns the next authenticated connection that is not a session.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.https:
		return conn, nil
	case <-l.m.ctx.Done():
		return nil, net.ErrClosed
	}
}

// run accepts until ctx ends, and waits for the accepted connections.
func (l *listener) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	server := l.peerServer()
	wg.Go(func() { _ = server.Serve(netutil.LimitListener(l, maxHTTP)) })
	wg.Go(func() {
		<-ctx.Done()
		l.Close()
		l.gate.closeAll()
		server.Close()
	})
	config := l.m.creds.serverConfig(func(cs tls.ConnectionState) error { return l.m.registry.checkNames(cs.PeerCertificates[0]) })
	var delay time.Duration
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			// Most likely out of file descriptors, which is temporary.
			delay = min(max(2*delay, 5*time.Millisecond), time.Second)
			l.m.log.Warn("cannot accept connections", "error", err, "pause", delay)
			_ = timing.Sleep(ctx, delay)
			continue
		}
		delay = 0
		left := l.gate.enter(conn, l.handshakeLimit())
		wg.Go(func() {
			defer left()
			l.serve(ctx, conn, config, left)
		})
	}
}

// serve runs the TLS handshake and dispatches the connection. Calling authenticated removes the connection from the
// gate.
func (l *listener) serve(ctx context.Context, raw net.Conn, config *tls.Config, authenticated func()) {
	conn := tls.Server(raw, config)
	ctx, cancel := context.WithTimeout(ctx, l.m.cfg.stallTimeout)
	defer cancel()
	if err := conn.HandshakeContext(ctx); err != nil {
		l.refuse(raw, err)
		l.suspectSender(err)
		linger(raw)
		return
	}
	protocol := cmp.Or(conn.ConnectionState().NegotiatedProtocol, protoHTTP)
	trusted := l.m.trusts(conn)
	switch {
	case !trusted && !l.m.cfg.Guard.AllowsProtocol(protocol):
		conn.Close()
	case !trusted && protocol == protoGossip:
		if err := l.serveConfined(ctx, conn); err != nil {
			l.refuse(raw, err)
			conn.Close()
		}
	case protocol == protoGossip:
		l.serveSession(conn, authenticated)
	case protocol == protoHTTP:
		select {
		case l.https <- conn:
		case <-ctx.Done():
			conn.Close()
		}
	default:
		l.m.cfg.Pinned.Roster.Serve(l.m.ctx, conn)
	}
}

// serveSession runs the accepting end of one session. It calls authenticated after the hello.
func (l *listener) serveSession(conn *tls.Conn, authenticated func()) {
	m := l.m
	defer conn.Close()
	theirs, err := l.greet(conn, m.hello())
	if err != nil {
		m.log.Debug("hello exchange failed", "from", conn.RemoteAddr().String(), "error", sanitize(err.Error()))
		return
	}
	authenticated()
	instance := theirs.Instance
	if instance == m.cfg.InstanceID {
		return // this node dialled itself; the dialling end detects that too
	}
	s, err := startSession(m.ctx, m.sessionConfig(conn, theirs, ""))
	if err != nil {
		m.log.Warn("cannot start a session", "error", err)
		return
	}
	m.count("session", "accepted")
	m.registry.add(s)
	// An incoming session proves that the peer is up, so dial it now.
	for _, l := range m.registry.dialledLinks() {
		if l.certified(s.chain[0]) {
			notify.Send(l.kick)
		} else if l.instance() == instance {
			l.suspect.Store(true)
		}
	}
	m.registry.remove(s)
}

// greet exchanges hellos with a client, and returns the client's hello.
func (l *listener) greet(conn *tls.Conn, ours hello) (hello, error) {
	_ = conn.SetDeadline(time.Now().Add(l.m.cfg.stallTimeout))
	theirs, err := exchangeHellos(conn, ours, false)
	_ = conn.SetDeadline(time.Time{})
	return theirs, err
}

// refuse logs why a client was rejected, with a rate limit.
func (l *listener) refuse(conn net.Conn, err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, context.Canceled) {
		return // a port probe, or this node stops
	}
	if n, ok := l.refused.allow(time.Now(), refusalEvery); ok {
		l.m.log.Warn("refused a connection", "from", conn.RemoteAddr().String(), "reason", failureOf(err).Text, "more", n)
	}
}

// suspectSender makes the next round reconnect to the peers that a refused certificate names. Anyone can send such a
// certificate, so only this node's own connection to a peer decides the peer's status.
func (l *listener) suspectSender(refusal error) {
	failed, ok := errors.AsType[*tls.CertificateVerificationError](refusal)
	if !ok {
		return
	}
	for _, link := range l.m.links() {
		if link.certified(failed.UnverifiedCertificates[0]) {
			link.suspect.Store(true)
		}
	}
}

// linger delays closing so that the client can read the TLS alert. Closing with incoming data in flight
// would reset the connection and discard the alert.
func linger(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
		_ = tcp.SetReadDeadline(time.Now().Add(lingerTime))
		_, _ = io.CopyN(io.Discard, tcp, lingerBytes)
	}
	conn.Close()
}

// gate limits unauthenticated connections. At the limit it evicts the oldest, so a flood delays
// legitimate clients but does not lock them out.
type gate struct {
	mu     sync.Mutex
	closed bool
	conns  list.List
}

// enter admits a connection; the function returned takes it out again.
func (g *gate) enter(conn net.Conn, limit int) (leave func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		conn.Close()
		return func() {}
	}
	for g.conns.Len() >= limit {
		g.conns.Remove(g.conns.Front()).(net.Conn).Close()
	}
	e := g.conns.PushBack(conn)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.conns.Remove(e) // does nothing if it is out already
	}
}

// closeAll closes every connection in the gate and admits no more.
func (g *gate) closeAll() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
	for e := g.conns.Front(); e != nil; e = e.Next() {
		e.Value.(net.Conn).Close()
	}
}

// peerServer serves GET /peer.
func (l *listener) peerServer() *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /peer", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Connection", "close")                 // only a handshake checks that the client is still a member
		_, _ = w.Write(l.m.publisher.stateJSON(maxSummaries)) // the client is gone if this fails
	})
	return &http.Server{
		Handler:           http.MaxBytesHandler(mux, 1<<10),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       5 * time.Second,
		WriteTimeout:      10 * time.Second,
		MaxHeaderBytes:    8 << 10,
		ErrorLog:          traceLogger(l.m.log),
	}
}
