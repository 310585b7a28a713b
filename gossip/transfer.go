package gossip

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// All streams of a session share one TCP connection. If a large message were written at once, pings and the writes of
// the store would wait behind it, in the socket and in the queue of a slow link. A large message is therefore sent in
// pieces. A ping follows each piece, and its answer shows that the piece has arrived.
const (
	minPiece    = 4 << 10 // bytes
	pieceGrowth = 4       // the largest factor from one piece to the next
	// pieceDelay is how long a piece should delay other messages.
	pieceDelay = 250 * time.Millisecond
	// pieceSizeKept is how long a measurement of the link stays valid.
	pieceSizeKept = 2 * time.Second
)

// The limits on a request that is slow, but makes progress.
const (
	minProgress = 2 << 10 // bytes that restart the request's timeout
	maxTransfer = 5 * time.Minute
)

// pacer adapts the size of a session's pieces to the speed of its link.
type pacer struct {
	pings *rate.Limiter

	mu       sync.Mutex
	size     int
	fastest  time.Duration // the shortest round trip since size was reset
	measured time.Time
}

func newPacer() *pacer {
	// The peer's frameGuard also counts keep-alives, and the answers to the peer's own pings.
	const share = 4
	return &pacer{pings: rate.NewLimiter(rate.Every(share*pingEvery), pingBurst/share)}
}

// pieceSize returns the size of the next piece.
func (p *pacer) pieceSize(now time.Time) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.measured) > pieceSizeKept {
		p.size = minPiece
		p.fastest = maxTransfer
	}
	return p.size
}

// delivered records the round trip of a piece.
func (p *pacer) delivered(size int, took time.Duration, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.measured = now
	p.fastest = min(p.fastest, took)
	target := p.fastest + max(pieceDelay, p.fastest/2)
	factor := min(float64(target)/float64(max(took, 1)), pieceGrowth)
	p.size = max(int(factor*float64(size)), minPiece)
}

// transfer is the stream of a request. It sends large messages in pieces, and fails when it stops making progress.
type transfer struct {
	stream *muxStream
	ctx    context.Context // the cause is context.DeadlineExceeded after a timeout
	idle   *time.Timer
	moved  int // bytes since idle was restarted
}

// newTransfer starts the timeout of a request. The caller must call release.
func newTransfer(ctx context.Context, stream *muxStream) (t *transfer, release func()) {
	stream.budget = maxRequest + 4
	ctx, cancel := context.WithTimeout(ctx, maxTransfer)
	ctx, abort := context.WithCancelCause(ctx)
	idle := time.AfterFunc(stream.session.limits().request, func() { abort(context.DeadlineExceeded) })
	stop := interruptAfter(ctx, stream)
	return &transfer{stream: stream, ctx: ctx, idle: idle}, func() {
		stop()
		idle.Stop()
		cancel()
	}
}

func (t *transfer) advance(bytes int) {
	t.moved += bytes
	if t.moved >= minProgress {
		t.moved = 0
		t.idle.Reset(t.stream.session.limits().request)
	}
}

func (t *transfer) Read(b []byte) (int, error) {
	n, err := t.stream.Read(b)
	t.advance(n)
	return n, err
}

func (t *transfer) Write(b []byte) (written int, err error) {
	for {
		rest := b[written:]
		size := t.stream.session.pacer.pieceSize(time.Now())
		if len(rest) <= size+minPiece {
			n, err := t.stream.Write(rest)
			return written + n, err
		}
		if err := t.deliver(rest[:size]); err != nil {
			return written, err
		}
		written += size
		t.advance(size)
	}
}

// deliver sends a piece, and waits until it has arrived.
func (t *transfer) deliver(piece []byte) error {
	s := t.stream.session
	if err := s.pacer.pings.Wait(t.ctx); err != nil {
		return err
	}
	began := time.Now()
	if _, err := t.stream.Write(piece); err != nil {
		return err
	}
	select {
	case <-t.ctx.Done():
		return context.Cause(t.ctx)
	case err := <-s.startPing():
		s.pacer.delivered(len(piece), time.Since(began), time.Now())
		return err
	}
}

// startPing sends a ping in the background. The ping cannot be cancelled, but it ends with the session.
func (s *session) startPing() <-chan error {
	answered := make(chan error, 1)
	go func() {
		_, err := s.mux.Ping()
		answered <- err
	}()
	return answered
}
