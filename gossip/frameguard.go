package gossip

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// The yamux frame header: version, type, flags (16 bits), stream (32), length (32).
const (
	frameHeader = 12
	frameData   = 0
	frameWindow = 1
	framePing   = 2
	flagSyn     = 1
)

// maxFrameKept bounds the buffer that a stream keeps from one frame to the next, in bytes.
const maxFrameKept = 16 << 10

// Rate limit for incoming pings.
const (
	pingBurst = 32                    // pings at once
	pingEvery = 50 * time.Millisecond // the sustained rate
)

var errPingFlood = errors.New("the peer exceeded the ping rate limit")

// frameGuard watches the frames that arrive on a session. yamux starts a goroutine for
// every ping, so a member that sends them without end could exhaust the memory; the
// guard ends the session instead. A ping is due once a second.
//
// The guard also joins what yamux writes separately: the frame that opens a stream, a header and its body. One TLS
// record instead of three costs less and shortens round trips.
type frameGuard struct {
	net.Conn
	broken   func(error)               // called after each failure, before yamux sees it
	lastRead atomic.Pointer[time.Time] // never nil

	out    *bytes.Buffer // the bytes that wait for the rest of their frame; nil if there are none
	inBody bool          // out ends with a header whose body follows

	header [frameHeader]byte
	have   int    // bytes of the header seen
	skip   uint64 // bytes of the body to come
	pings  *rate.Limiter
}

func newFrameGuard(c net.Conn, broken func(error)) *frameGuard {
	g := &frameGuard{Conn: c, broken: broken, pings: rate.NewLimiter(rate.Every(pingEvery), pingBurst)}
	g.lastRead.Store(new(time.Now()))
	return g
}

// Read is called only by yamux's receiving goroutine.
func (g *frameGuard) Read(b []byte) (int, error) {
	n, err := g.Conn.Read(b)
	g.lastRead.Store(new(time.Now()))
	if flood := g.scan(b[:n]); flood != nil {
		n, err = 0, flood
	}
	if err != nil {
		g.broken(err)
	}
	return n, err
}

// frameBuffers are shared, because most sessions are idle most of the time.
var frameBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// Write is called only by yamux's sending goroutine, first with a frame's header and then with its body, if
// any.
func (g *frameGuard) Write(b []byte) (int, error) {
	if g.out == nil {
		g.out = frameBuffers.Get().(*bytes.Buffer)
		g.out.Reset()
	}
	g.out.Write(b)
	header := !g.inBody && len(b) == frameHeader
	g.inBody = header && b[1] == frameData && binary.BigEndian.Uint32(b[8:]) > 0
	if g.inBody || header && b[1] == frameWindow && b[3] == flagSyn {
		return len(b), nil
	}
	_, err := g.Conn.Write(g.out.Bytes())
	frameBuffers.Put(g.out)
	g.out = nil
	if err != nil {
		g.broken(err)
		return 0, err
	}
	return len(b), nil
}

// scan follows the frames through b.
func (g *frameGuard) scan(b []byte) error {
	for len(b) > 0 {
		if g.skip > 0 {
			n := min(g.skip, uint64(len(b)))
			g.skip -= n
			b = b[n:]
			continue
		}
		n := copy(g.header[g.have:], b)
		g.have += n
		b = b[n:]
		if g.have < frameHeader {
			return nil
		}
		g.have = 0
		switch g.header[1] {
		case frameData:
			g.skip = uint64(binary.BigEndian.Uint32(g.header[8:]))
		case framePing:
			if !g.pings.Allow() {
				return errPingFlood
			}
		}
	}
	return nil
}
