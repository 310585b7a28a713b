package gossip

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// The bounds of the listener.
const (
	handshakeTimeout = 5 * time.Second // TLS and hello
	maxHandshakes    = 128             // unauthenticated connections; more if there are many peers
	maxHTTP          = 16              // connections for GET /peer
	lingerTime       = time.Second
	lingerBytes      = 64 << 10
	refusalEvery     = 10 * time.Second // between two log lines about refused clients
)

// listener accepts connections and splits them by protocol.
type listener struct {
	m  *Manager
	ln net.Listener

	gate      gate
	httpConn  chan net.Conn
	httpSlots chan struct{}
	refused   limiter
}

func newListener(m *Manager, ln net.Listener) *listener {
	return &listener{
		m: m, ln: ln, gate: gate{max: max(maxHandshakes, 2*len(m.links))},
		httpConn: make(chan net.Conn), httpSlots: make(chan struct{}, maxHTTP),
	}
}

// run accepts until ctx ends, and waits for the accepted connections.
func (l *listener) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	server := l.peerServer()
	wg.Go(func() { _ = server.Serve(&httpListener{l: l, done: ctx.Done()}) })
	wg.Go(func() {
		<-ctx.Done()
		l.ln.Close()
		l.gate.closeAll()
		server.Close()
	})
	config := l.m.creds.serverConfig(func(cs tls.ConnectionState) error { return l.m.checkNames(cs.PeerCertificates[0]) })
	var delay time.Duration
	for {
		conn, err := l.ln.Accept()
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			// Most likely out of file descriptors, which is temporary.
			delay = min(max(2*delay, 5*time.Millisecond), time.Second)
			l.m.log.Warn("cannot accept connections", "error", err, "pause", delay)
			sleep(ctx, delay)
			continue
		}
		delay = 0
		left := l.gate.enter(conn)
		wg.Go(func() {
			defer left()
			l.serve(ctx, conn, config, left)
		})
	}
}

func (l *listener) serve(ctx context.Context, raw net.Conn, config *tls.Config, authenticated func()) {
	conn := tls.Server(raw, config)
	hctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	err := conn.HandshakeContext(hctx)
	cancel()
	if err != nil {
		l.refuse(raw, err)
		linger(raw)
		return
	}
	if conn.ConnectionState().NegotiatedProtocol == protoGossip {
		l.m.serveInbound(ctx, conn, authenticated)
		conn.Close()
		return
	}
	authenticated()
	select {
	case l.httpSlots <- struct{}{}:
	default:
		conn.Close()
		return
	}
	select {
	case l.httpConn <- conn: // the server releases the slot
	case <-ctx.Done():
		conn.Close()
	}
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
	max int

	mu     sync.Mutex
	closed bool
	conns  list.List
}

// enter admits a connection; the function returned takes it out again.
func (g *gate) enter(conn net.Conn) (leave func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		conn.Close()
		return func() {}
	}
	if g.conns.Len() >= g.max {
		g.conns.Remove(g.conns.Front()).(net.Conn).Close()
	}
	e := g.conns.PushBack(conn)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.conns.Remove(e) // does nothing if it is out already
	}
}

// closeAll closes every connection inside and admits no more.
func (g *gate) closeAll() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
	for e := g.conns.Front(); e != nil; e = e.Next() {
		e.Value.(net.Conn).Close()
	}
}

// limiter rate-limits an event and counts the suppressed occurrences.
type limiter struct {
	mu   sync.Mutex
	last time.Time
	held int
}

// allow reports whether the event may occur now, and how many were suppressed since the last one.
func (l *limiter) allow(now time.Time, every time.Duration) (held int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.last.IsZero() && now.Sub(l.last) < every {
		l.held++
		return 0, false
	}
	held, l.held, l.last = l.held, 0, now
	return held, true
}

// reset allows the next event immediately.
func (l *limiter) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last, l.held = time.Time{}, 0
}

// httpListener hands the HTTPS connections to the HTTP server.
type httpListener struct {
	l    *listener
	done <-chan struct{}
}

func (h *httpListener) Accept() (net.Conn, error) {
	select {
	case conn := <-h.l.httpConn:
		return conn, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

func (h *httpListener) Close() error   { return nil }
func (h *httpListener) Addr() net.Addr { return h.l.ln.Addr() }

// peerServer serves GET /peer.
func (l *listener) peerServer() *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /peer", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write(l.m.stateJSON()) // the client is gone if this fails
	})
	return &http.Server{
		Handler:           http.MaxBytesHandler(mux, 1<<10),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       5 * time.Second,
		WriteTimeout:      10 * time.Second,
		IdleTimeout:       30 * time.Second,
		MaxHeaderBytes:    8 << 10,
		ErrorLog:          traceLogger(l.m.log),
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				<-l.httpSlots
			}
		},
	}
}
