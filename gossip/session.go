package gossip

import (
	"context"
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
	"golang.org/x/sync/semaphore"
)

// The kinds of streams, the first byte of each.
const (
	kindPackets    = 'p'
	kindMemberlist = 'm'
	kindRequest    = 'r'
	kindClock      = 't'
	kindStates     = 's'
	kindContact    = 'c'
)

// The limits of one session.
const (
	packetQueue            = 256                       // packets waiting to be sent
	maxPacket              = 2048                      // bytes; memberlist fills 1400
	maxStreams             = 24                        // streams that the peer has open at a time
	maxStreamBytes         = maxStateBytes + 256<<10   // read from one stream
	maxConfinedStreamBytes = smallStateBytes + 256<<10 // the same, if the peer is a confined worker
	kindTimeout            = 5 * time.Second
)

// minCloseTimeout is the least time that a peer gets to read a stream after this node has closed it.
const minCloseTimeout = 5 * time.Second

// sessionConfig holds the parameters of startSession.
type sessionConfig struct {
	conn       net.Conn    // after the hello
	instance   string      // of the other end, from its hello
	outgoing   bool        // the session belongs to a link of this node
	duplex     bool        // the peer's link uses the same session; see link.duplex
	checkpoint *checkpoint // nil unless the peer is a confined worker
	host       string      // the configured peer that was dialled; "" if inbound
	chain      []*x509.Certificate
	keepAlive  func() time.Duration // until the next ping
	timeouts   timeouts
	patient    func(now time.Time) bool // whether the longer timeouts apply
	bystander  func() bool              // see link.setBystander; nil unless duplex is set
	log        hclog.Logger

	exchangeTimeout time.Duration // Config.ConnectTimeout

	onPacket func(instance string, packet []byte)
	// onStream serves a stream of any kind but packets, and must make sure that it is closed.
	onStream func(kind byte, stream *muxStream)
}

// dialled reports whether this node has opened the connection.
func (c *sessionConfig) dialled() bool { return c.outgoing && c.checkpoint == nil }

// session is one authenticated connection to one instance: TLS, then yamux.
type session struct {
	sessionConfig
	remote  string
	mux     *yamux.Session
	frames  *frameGuard
	pacer   *pacer
	packets chan *[]byte // pointers, because the queue is allocated in full
	pingNow chan struct{}

	ctx   context.Context    // ends with the session; its cause is the reason
	close func(reason error) // only the first reason counts
	wg    sync.WaitGroup

	streams  sync.Map            // the set of open streams
	slots    chan struct{}       // one per stream of the peer
	requests *semaphore.Weighted // one per request of the peer
	asks     *semaphore.Weighted // one per request of Manager.Ask

	paired    atomic.Bool // the packet stream has been opened; only one is allowed
	storing   atomic.Bool // the store's stream has been opened; only one is allowed
	comparing atomic.Bool // the peer's clock is being measured
	announced atomic.Bool // on a duplex session: the peer will ask for the state, so it needs no further announcement

	lastSlowPong atomic.Pointer[time.Time]

	summarizing      atomic.Bool // the peer's summaries are being fetched
	summariesVersion uint64      // guarded by summarizing
}

// startSession starts a session on an authenticated connection, which it then owns. The session ends with
// ctx at the latest. The caller must call wait.
func startSession(ctx context.Context, c sessionConfig) (*session, error) {
	config := yamux.DefaultConfig()
	config.AcceptBacklog = 2 * maxStreams
	config.EnableKeepAlive = false
	config.ConnectionWriteTimeout = 10 * c.timeouts.pong // also for pings; keepAlives usually ends the session before
	config.StreamOpenTimeout = config.ConnectionWriteTimeout
	config.StreamCloseTimeout = max(c.exchangeTimeout, minCloseTimeout) // memberlist half-closes a stream while its data is still in transit
	config.LogOutput, config.Logger = nil, traceLogger(c.log)

	s := &session{
		sessionConfig: c,
		remote:        c.conn.RemoteAddr().String(),
		pacer:         newPacer(),
		packets:       make(chan *[]byte, packetQueue),
		pingNow:       make(chan struct{}, 1),
		slots:         make(chan struct{}, maxStreams),
		requests:      semaphore.NewWeighted(maxRequests),
		asks:          semaphore.NewWeighted(maxAsks),
	}
	s.ctx, s.close = context.WithCancelCause(ctx)
	s.frames = newFrameGuard(c.conn, func(err error) {
		s.close(endReason(err))
		s.interrupt()
	})
	newMux := yamux.Server
	if c.dialled() {
		newMux = yamux.Client
	}
	var err error
	s.mux, err = newMux(s.frames, config)
	if err != nil {
		s.close(err)
		return nil, errors.Join(err, c.conn.Close())
	}
	s.wg.Go(s.accept)
	s.wg.Go(s.keepAlives)
	if c.dialled() {
		s.wg.Go(s.openPackets)
	}
	s.wg.Add(1)
	context.AfterFunc(s.ctx, func() {
		defer s.wg.Done()
		s.interrupt()
		s.mux.Close()
	})
	return s, nil
}

// interrupt makes the reads and writes of all streams fail. It must follow the end of the session, and precede the
// shutdown of yamux, during which a blocked read without a deadline becomes a busy loop. On a machine with few
// processors that would delay other sessions beyond their timeouts.
func (s *session) interrupt() {
	for stream := range s.streams.Range {
		_ = stream.(*yamux.Stream).SetDeadline(longAgo)
	}
}

var longAgo = time.Unix(1, 0)

// wait returns when the session and all of its goroutines have ended.
func (s *session) wait() { s.wg.Wait() }

// over reports whether the session has ended.
func (s *session) over() bool { return s.ctx.Err() != nil }

// fail ends the session after a stream or ping has failed. If yamux has already shut down, the error is only a
// consequence, and accept reports the real reason.
func (s *session) fail(err error) {
	if !s.mux.IsClosed() {
		s.close(endReason(err))
	}
}

// explain returns the reason why the session has ended, or err if the session is still open.
func (s *session) explain(err error) error {
	if s.over() || s.mux.IsClosed() {
		<-s.ctx.Done() // follows at once
		return context.Cause(s.ctx)
	}
	return err
}

// endReason converts yamux errors to readable messages.
func endReason(err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return errors.New("the peer closed the session")
	case errors.Is(err, yamux.ErrKeepAliveTimeout), errors.Is(err, yamux.ErrConnectionWriteTimeout):
		return errUnanswered
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Err != nil && op.Op != "remote error" {
		err = op.Err // without the addresses, of which one is a random port
	}
	return fmt.Errorf("session failed: %w", err)
}

// accept serves the streams of the peer until the session ends.
func (s *session) accept() {
	for {
		st, err := s.mux.AcceptStream()
		if err != nil {
			s.close(endReason(err))
			return
		}
		select {
		case s.slots <- struct{}{}:
			s.wg.Go(func() { s.serve(s.newStream(st, func() { <-s.slots })) })
		default: // more than a well-behaved peer ever has open
			st.Close()
		}
	}
}

// serve reads the kind of a stream and passes it on.
func (s *session) serve(stream *muxStream) {
	var kind [1]byte
	_ = stream.SetReadDeadline(time.Now().Add(kindTimeout))
	_, err := io.ReadFull(stream, kind[:])
	_ = stream.SetReadDeadline(time.Time{})
	if err == nil && kind[0] != kindRequest { // Requests are charged to the rate limit later, by their size.
		err = s.checkpoint.await(s.ctx, nil)
	}
	switch {
	case err != nil, !s.checkpoint.allowsStream(kind[0]):
		stream.Close()
	case kind[0] != kindPackets:
		s.onStream(kind[0], stream)
	case s.dialled() || s.paired.Swap(true):
		stream.Close()
	default:
		s.runPackets(stream)
	}
}

// begin returns a new stream of the given kind. The peer learns of it with the first Write, which must follow
// within kindTimeout.
func (s *session) begin(kind byte) (*muxStream, error) {
	st, err := s.mux.OpenStream()
	if err != nil {
		return nil, s.explain(err)
	}
	stream := s.newStream(st, func() {})
	stream.unsent = []byte{kind}
	return stream, nil
}

// open is like begin, but notifies the peer immediately. Use it for a stream that may have nothing to send for a while.
func (s *session) open(kind byte) (*muxStream, error) {
	stream, err := s.begin(kind)
	if err != nil {
		return nil, err
	}
	if _, err := stream.Write(nil); err != nil {
		stream.Close()
		return nil, s.explain(err)
	}
	return stream, nil
}

// openPackets opens the packet stream, which is the dialling end's task.
func (s *session) openPackets() {
	if stream, err := s.open(kindPackets); err != nil {
		s.fail(err)
	} else {
		s.runPackets(stream)
	}
}

// runPackets sends and receives packets until the session ends. A failure ends the session, because
// memberlist's probes depend on this stream.
func (s *session) runPackets(stream *muxStream) {
	defer stream.Close()
	s.wg.Go(func() {
		for {
			select {
			case <-s.ctx.Done():
				return
			case p := <-s.packets:
				if _, err := stream.Write(appendFrame[uint16](nil, *p)); err != nil {
					s.fail(err)
				}
			}
		}
	})
	stream.budget = math.MaxInt64
	for {
		packet, err := readFrame[uint16](stream, "a packet", maxPacket)
		if err == nil {
			err = s.checkpoint.await(s.ctx, packet)
		}
		if err != nil {
			s.fail(err)
			return
		}
		s.onPacket(s.instance, packet)
	}
}

// send queues a packet and reports whether there was room.
func (s *session) send(p []byte) bool {
	select {
	case s.packets <- &p:
		return true
	default:
		return false
	}
}

// muxStream is a stream of a session, with a limit on the bytes read.
type muxStream struct {
	*yamux.Stream
	session *session
	budget  int64
	unsent  []byte // the kind, until the first Write
	release func() // called by Close
}

// newStream returns a stream that the end of the session interrupts. Its first Close calls release.
func (s *session) newStream(st *yamux.Stream, release func()) *muxStream {
	s.streams.Store(st, nil)
	budget := int64(maxStreamBytes)
	if s.checkpoint != nil {
		budget = maxConfinedStreamBytes
	}
	return &muxStream{Stream: st, session: s, budget: budget, release: sync.OnceFunc(func() {
		s.streams.Delete(st)
		release()
	})}
}

// interruptAfter makes the reads and writes of conn fail when ctx ends; see context.AfterFunc.
func interruptAfter(ctx context.Context, conn net.Conn) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = conn.SetDeadline(longAgo) })
}

// Read reads within the budget.
func (s *muxStream) Read(b []byte) (int, error) {
	if s.budget <= 0 {
		return 0, errors.New("the peer exceeded the stream size limit")
	}
	if s.session.over() {
		return 0, io.EOF
	}
	n, err := s.Stream.Read(b[:min(int64(len(b)), s.budget)])
	s.budget -= int64(n)
	return n, err
}

// Write writes unless the session is over.
func (s *muxStream) Write(b []byte) (int, error) {
	if s.session.over() {
		return 0, yamux.ErrStreamClosed
	}
	head := len(s.unsent)
	if head > 0 {
		b, s.unsent = append(s.unsent, b...), nil
	}
	n, err := s.Stream.Write(b)
	return max(n-head, 0), err
}

// Close closes this end and releases the stream's slot.
func (s *muxStream) Close() error {
	defer s.release()
	return s.Stream.Close()
}
