package gossip

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/yamux"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// quietSession starts a session that keeps its streams open and reads from them.
func quietSession(t *testing.T, conn net.Conn, outgoing bool, keepAlive, timeout time.Duration) *session {
	t.Helper()
	s, err := startSession(t.Context(), sessionConfig{
		conn: conn, instance: NewInstanceID(), outgoing: outgoing, keepAlive: func() time.Duration { return keepAlive },
		timeouts: allTimeouts(timeout), exchangeTimeout: timeout, log: hclog.NewNullLogger(),
		patient:  new(outages).patient,
		onPacket: func(string, []byte) {},
		onStream: func(_ byte, stream *muxStream) {
			_, _ = io.Copy(io.Discard, stream)
			stream.Close()
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// farewell is a connection with a callback for Close.
type farewell struct {
	net.Conn
	closing func()
}

func (f *farewell) Close() error {
	f.closing()
	return f.Conn.Close()
}

// sessionPair connects two sessions in memory. closing is called when the accepting
// one is about to close its end.
func sessionPair(t *testing.T, closing func(inbound *session)) (outgoing, inbound *session) {
	t.Helper()
	one, other := net.Pipe()
	outgoing = quietSession(t, one, true, time.Second, patience)
	inbound = quietSession(t, &farewell{other, func() { closing(inbound) }}, false, time.Second, patience)
	return outgoing, inbound
}

// openStreams counts the streams that their readers have not closed.
func (s *session) openStreams() (n int) {
	for range s.streams.Range {
		n++
	}
	return n
}

// keepsReading reports whether a stream stays open.
func (s *session) keepsReading() bool {
	allClosed := func() bool { return s.openStreams() == 0 }
	return !testutil.Within(patience, testutil.Every(time.Millisecond)).Until(allClosed)
}

// However a session ends, all reads return before yamux closes their streams. They would spin until then.
func TestSessionEndsWithoutReaders(t *testing.T) {
	for name, end := range map[string]func(outgoing, inbound *session){
		"from here":  func(_, inbound *session) { inbound.close(errStopped) },
		"from there": func(outgoing, _ *session) { outgoing.close(errStopped) },
		"half way":   func(outgoing, _ *session) { outgoing.mux.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			readers := make(chan bool, 10)
			outgoing, inbound := sessionPair(t, func(s *session) { readers <- s.keepsReading() })
			for range 5 {
				if _, err := outgoing.open(kindRequest); err != nil {
					t.Fatal(err)
				}
			}
			testutil.Await(t, "the streams and the packets are read", func() bool { return inbound.openStreams() == 6 })
			end(outgoing, inbound)
			inbound.wait()
			outgoing.close(errStopped)
			outgoing.wait()
			if <-readers {
				t.Error("a read was still in progress")
			}
			if s, err := inbound.open(kindRequest); err == nil {
				t.Errorf("a stream %v of a session that is over", s)
			}
		})
	}
}

// memberlist closes a stream as soon as it has written a message. On a slow link, the peer needs longer to read it.
// The test uses real time, because yamux shares its timers between sessions; see simnet.Bubble.
func TestClosedStreamLastsForTheExchangeTimeout(t *testing.T) {
	testutil.Long(t, "it waits for the timeout")
	const timeout = minCloseTimeout + time.Second
	one, other := net.Pipe()
	peer, err := yamux.Server(other, nil) // It never closes a stream.
	testutil.Must(t, err)
	defer peer.Close()
	s := quietSession(t, one, true, time.Second, timeout)
	defer s.wait()
	defer s.close(errStopped)

	stream, err := s.open(kindMemberlist)
	testutil.Must(t, err)
	for range 2 { // that stream and the packet stream
		_, err = peer.Accept()
		testutil.Must(t, err)
	}
	closed := time.Now()
	testutil.Must(t, stream.Close())
	_, err = stream.Read(make([]byte, 1))
	if lasted := time.Since(closed); lasted < timeout {
		t.Errorf("the stream ended after %v with %v, want at least %v", lasted, err, timeout)
	}
}

// deaf is a connection from which nothing arrives, and which takes everything.
type deaf struct {
	net.Conn
	closing func()
	closed  chan struct{}
}

func (d *deaf) Read([]byte) (int, error) {
	<-d.closed
	return 0, io.EOF
}
func (d *deaf) Write(b []byte) (int, error) { return len(b), nil }
func (d *deaf) Close() error {
	d.closing()
	close(d.closed)
	return nil
}
func (d *deaf) RemoteAddr() net.Addr { return labelAddr(NewInstanceID()) }
func (d *deaf) LocalAddr() net.Addr  { return labelAddr(NewInstanceID()) }

// Both ends notice when the other one is silent.
func TestSilentSession(t *testing.T) {
	t.Parallel()
	for name, outgoing := range map[string]bool{"outgoing": true, "inbound": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var s *session
			started, readers := make(chan struct{}), make(chan bool, 10)
			conn := &deaf{closed: make(chan struct{}), closing: func() {
				<-started
				readers <- s.keepsReading()
			}}
			s = quietSession(t, conn, outgoing, time.Millisecond, 100*time.Millisecond)
			close(started)
			s.wait()
			if <-readers {
				t.Error("a read was still in progress")
			}
			if reason := context.Cause(s.ctx); !strings.Contains(reason.Error(), "keep-alives were not answered") {
				t.Errorf("reason: %v", reason)
			}
		})
	}
}

// recorder is a connection that keeps what was written, piece by piece.
type recorder struct {
	net.Conn
	pieces [][]byte
	err    error
}

func (r *recorder) Write(b []byte) (int, error) {
	r.pieces = append(r.pieces, bytes.Clone(b))
	return len(b), r.err
}

// A frame leaves in one piece, in the order and with the bytes in which yamux writes.
func TestFramesLeaveWhole(t *testing.T) {
	head := func(kind byte, length int) []byte {
		return binary.BigEndian.AppendUint32([]byte{0, kind, 0, 0, 0, 0, 0, 1}, uint32(length))
	}
	r := &recorder{}
	broken := 0
	g := newFrameGuard(r, func(error) { broken++ })
	big := bytes.Repeat([]byte{7}, 2*maxFrameKept)
	var want [][]byte
	for _, frame := range []struct{ head, body []byte }{
		{head(framePing, 77), nil}, {head(frameData, 3), []byte("abc")}, {head(frameData, 0), nil},
		{head(1, 256<<10), nil}, {head(frameData, len(big)), big}, {head(frameData, 1), []byte{0}},
	} {
		for _, piece := range [][]byte{frame.head, frame.body} {
			if piece == nil {
				continue
			}
			if n, err := g.Write(piece); n != len(piece) || err != nil {
				t.Fatalf("wrote %d of %d: %v", n, len(piece), err)
			}
		}
		want = append(want, append(bytes.Clone(frame.head), frame.body...))
	}
	if len(r.pieces) != len(want) || !bytes.Equal(bytes.Join(r.pieces, nil), bytes.Join(want, nil)) {
		t.Errorf("%d pieces for %d frames", len(r.pieces), len(want))
	}
	r.pieces, want = nil, [][]byte{head(frameWindow, 0), head(frameData, frameHeader), head(frameData, 1)} // the body looks like a header
	want[0][3] = flagSyn
	for _, piece := range want {
		g.Write(piece)
	}
	if len(r.pieces) != 1 || !bytes.Equal(r.pieces[0], bytes.Join(want, nil)) {
		t.Errorf("a new stream and its first data left as %x", r.pieces)
	}
	if broken > 0 {
		t.Error("taken for broken")
	}
	r.err = errors.New("gone")
	if _, err := g.Write(head(framePing, 1)); !errors.Is(err, r.err) || broken != 1 {
		t.Errorf("%v, told %d times", err, broken)
	}
}
