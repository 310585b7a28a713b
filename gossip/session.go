package gossip

import (
	"bufio"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/yamux"
)

// The kinds of streams, the first byte of each.
const (
	kindPackets    = 'p'
	kindMemberlist = 'm'
	kindRequest    = 'r'
	kindClock      = 't'
)

// The bounds of one session.
const (
	packetQueue = 256  // packets waiting to be sent
	maxPacket   = 2048 // bytes; memberlist fills 1400
	maxStreams  = 24   // streams that the peer has open at a time
	kindTimeout = 5 * time.Second
)

// Keep-alive intervals. The dialling end must detect a dead peer quickly because its view depends on the
// session; the accepting end only has to clean up. The response timeout is 3 s.
const (
	keepAlive        = time.Second
	keepAliveInbound = 10 * time.Second
)

// sessionHandler handles incoming packets and streams.
type sessionHandler interface {
	handlePacket(s *session, packet []byte)
	// handleStream serves a stream of kind m, r or t, or passes it to a new owner. The final owner must
	// close the stream.
	handleStream(s *session, kind byte, stream *muxStream)
}

// sessionConfig holds the parameters of startSession.
type sessionConfig struct {
	conn     net.Conn // after the hello
	instance string   // of the other end, from its hello
	outgoing bool
	host     string // the configured peer that was dialled; "" if inbound
	peers    int    // of this node
	chain    []*x509.Certificate
	handler  sessionHandler
	log      hclog.Logger
}

// session is one authenticated connection to one instance: TLS, then yamux.
type session struct {
	sessionConfig
	remote string

	mux     *yamux.Session
	calls   calls
	packets chan []byte

	ended  chan struct{} // closed when the session is over; reason is set before
	once   sync.Once
	reason error
	wg     sync.WaitGroup
	slots  chan struct{} // one per stream of the peer
	paired atomic.Bool   // the one packet stream exists

	comparing atomic.Bool // the peer's clock is being compared with this node's

	requests chan struct{} // one per request of the peer
	asks     chan struct{} // one per request of Manager.Ask
	claims   chan struct{} // one per unanswered claim of this node
}

// certified reports whether the other end's certificate is valid for a host.
func (s *session) certified(host string) bool {
	return len(s.chain) > 0 && s.chain[0].VerifyHostname(host) == nil
}

// startSession begins the session on an authenticated connection, which it owns from
// then on. The caller must call wait after the session ended.
func startSession(c sessionConfig) (*session, error) {
	config := yamux.DefaultConfig()
	config.AcceptBacklog = 2 * maxStreams
	config.EnableKeepAlive = false
	config.ConnectionWriteTimeout = 3 * time.Second // also for the answer to a keep-alive
	config.StreamOpenTimeout = 5 * time.Second
	config.StreamCloseTimeout = 5 * time.Second
	config.LogOutput = nil
	config.Logger = traceLogger(c.log)

	s := &session{
		sessionConfig: c,
		remote:        c.conn.RemoteAddr().String(),
		calls:         calls{streams: make(map[*muxStream]struct{}), idle: make(chan struct{})},
		packets:       make(chan []byte, packetQueue),
		ended:         make(chan struct{}),
		slots:         make(chan struct{}, maxStreams),

		requests: make(chan struct{}, maxRequests),
		asks:     make(chan struct{}, maxAsks),
		claims:   make(chan struct{}, maxClaims),
	}
	newMux, every := yamux.Server, keepAliveInbound
	if c.outgoing {
		newMux, every = yamux.Client, keepAlive
	}
	var err error
	if s.mux, err = newMux(newFrameGuard(c.conn, s.calls.release), config); err != nil {
		return nil, errors.Join(err, c.conn.Close())
	}
	s.wg.Go(s.accept)
	if c.outgoing {
		s.wg.Go(s.openPackets)
	}
	s.wg.Go(func() { s.keepAlive(pingInterval(c.peers, every)) })
	return s, nil
}

// keepAlive pings the other end periodically.
func (s *session) keepAlive(every time.Duration) {
	for {
		select {
		case <-s.ended:
			return
		case <-time.After(every):
		}
		if _, err := s.mux.Ping(); err != nil {
			if !s.mux.IsClosed() {
				s.close(endReason(yamux.ErrKeepAliveTimeout))
			}
			return
		}
	}
}

// close ends the session for the given reason; only the first one counts.
func (s *session) close(reason error) {
	s.once.Do(func() {
		s.reason = reason
		s.calls.release()
		close(s.ended) // first, because Close can block for seconds on an unresponsive peer
		s.mux.Close()
	})
}

// fail ends the session because of one of its streams. If the session has ended
// already, that is why the stream failed, and accept knows the reason.
func (s *session) fail(err error) {
	if !s.closing() {
		s.close(endReason(err))
	}
}

// closing reports whether the session has ended or is about to.
func (s *session) closing() bool { return s.calls.ended() || s.mux.IsClosed() }

// wait returns when the session has ended and all of its goroutines have.
func (s *session) wait() {
	<-s.ended
	s.wg.Wait()
}

// over reports whether the session has ended.
func (s *session) over() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

// accept hands out the streams of the peer until the session ends.
func (s *session) accept() {
	for {
		st, err := s.mux.AcceptStream()
		if err != nil {
			s.close(endReason(err))
			return
		}
		select {
		case s.slots <- struct{}{}:
		default: // more than a well-behaved peer ever has open
			st.Close()
			continue
		}
		stream := s.newStream(st, sync.OnceFunc(func() { <-s.slots }))
		s.wg.Go(func() { s.serve(stream) })
	}
}

// endReason converts yamux errors to readable messages.
func endReason(err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return errors.New("the peer closed the session")
	case errors.Is(err, yamux.ErrKeepAliveTimeout), errors.Is(err, yamux.ErrConnectionWriteTimeout):
		return errors.New("session timed out: keep-alives were not answered")
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Err != nil && op.Op != "remote error" {
		err = op.Err // without the addresses, of which one is a random port
	}
	return fmt.Errorf("session failed: %w", err)
}

// serve reads the kind of a stream and passes it on.
func (s *session) serve(stream *muxStream) {
	var kind [1]byte
	_ = stream.SetReadDeadline(time.Now().Add(kindTimeout))
	if _, err := io.ReadFull(stream, kind[:]); err != nil {
		stream.Close()
		return
	}
	_ = stream.SetReadDeadline(time.Time{})
	stream.budget = maxStreamBytes
	switch kind[0] {
	case kindPackets:
		if s.outgoing || s.paired.Swap(true) {
			stream.Close()
			return
		}
		s.runPackets(stream)
	case kindMemberlist, kindRequest, kindClock:
		s.handler.handleStream(s, kind[0], stream)
	default:
		stream.Close()
	}
}

// open opens a stream of the given kind to the peer.
func (s *session) open(kind byte) (*muxStream, error) {
	st, err := s.mux.OpenStream()
	if err != nil {
		return nil, s.explain(err)
	}
	stream := s.newStream(st, func() {})
	if _, err := stream.Write([]byte{kind}); err != nil {
		stream.Close()
		return nil, s.explain(err)
	}
	return stream, nil
}

// newStream tracks a stream until it is closed.
func (s *session) newStream(st *yamux.Stream, release func()) *muxStream {
	stream := &muxStream{Stream: st, calls: &s.calls, budget: maxStreamBytes, release: release}
	s.calls.add(stream)
	return stream
}

// explain replaces the error of a stream by the reason for which its session ended, if
// it has.
func (s *session) explain(err error) error {
	if err != nil && s.closing() {
		<-s.ended // follows at once
		return s.reason
	}
	return err
}

// openPackets opens the packet stream, which is the dialling end's part.
func (s *session) openPackets() {
	stream, err := s.open(kindPackets)
	if err != nil {
		s.fail(err)
		return
	}
	s.runPackets(stream)
}

// runPackets sends and receives packets until the session ends. A packet stream that
// fails ends the session: it is the heartbeat of memberlist.
func (s *session) runPackets(stream *muxStream) {
	s.wg.Go(func() { s.writePackets(stream) })
	stream.budget = math.MaxInt64 // as long as the session lasts
	r := bufio.NewReaderSize(stream, 2*maxPacket)
	for {
		packet, err := readFrame[uint16](r, "a packet", maxPacket)
		if err != nil {
			s.fail(err)
			stream.Close()
			return
		}
		s.handler.handlePacket(s, packet)
	}
}

// writePackets sends what is queued, several packets at a time if several wait.
func (s *session) writePackets(stream *muxStream) {
	var batch []byte
	for {
		select {
		case <-s.ended:
			return
		case p := <-s.packets:
			batch = appendFrame[uint16](batch[:0], p)
		}
		for len(batch) < 16<<10 && len(s.packets) > 0 { // this is the only receiver
			batch = appendFrame[uint16](batch, <-s.packets)
		}
		if _, err := stream.Write(batch); err != nil {
			s.fail(err)
			return
		}
	}
}

// send queues a packet and reports whether there was room.
func (s *session) send(p []byte) bool {
	select {
	case s.packets <- p:
		return true
	default:
		return false
	}
}
