package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/yamux"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/test/lib/simnet"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const slowByte = time.Second / 32_000 // 256 kbit/s

// narrowConn is a connection that sends at 256 kbit/s.
type narrowConn struct{ net.Conn }

func (c narrowConn) Write(b []byte) (int, error) {
	for packet := range slices.Chunk(b, 1400) {
		<-time.After(time.Duration(len(packet)) * slowByte)
		if _, err := c.Conn.Write(packet); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

func TestLargeRequestCrossesSlowLink(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, realTimeouts)
	c.wrap = func(conn net.Conn) net.Conn { return narrowConn{conn} }
	a, b := c.node("a"), c.node("b")
	b.config.Serve = func(_ string, body json.RawMessage) (json.RawMessage, error) { return body, nil }
	c.startAll()
	c.settled(2, "a", "a", "b")

	body := strconv.Quote(strings.Repeat("x", int((requestTimeout+time.Second)/slowByte)))
	answer, err := a.Ask(t.Context(), b.InstanceID(), json.RawMessage(body))
	testutil.Must(t, err)
	if string(answer) != body {
		t.Errorf("the answer has %d bytes, want the %d of the request", len(answer), len(body))
	}
}

func TestRequestWithoutProgressTimesOut(t *testing.T) {
	one, other := net.Pipe()
	asker := quietSession(t, one, true, time.Hour, time.Second)
	silent := quietSession(t, other, false, time.Hour, patience)
	defer silent.wait()
	defer asker.wait()
	defer asker.close(errStopped)
	if _, err := asker.ask(t.Context(), &request{Type: typeState}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
}

// A peer must not keep a request open by sending a byte now and then.
func TestOnlyRealProgressExtendsARequest(t *testing.T) { simnet.InOwnProcess(t, testOnlyRealProgress) }

func testOnlyRealProgress(t *testing.T) {
	const timeout, pause, pieces = 5 * time.Second, 2 * time.Second, 10
	for name, c := range map[string]struct {
		piece    int
		wantRead int
		wantErr  error
	}{
		"single bytes":    {piece: 1, wantRead: int(timeout / pause), wantErr: context.DeadlineExceeded},
		"enough progress": {piece: minProgress, wantRead: pieces * minProgress},
	} {
		t.Run(name, func(t *testing.T) {
			simnet.Bubble(t, func(t *testing.T) {
				one, other := net.Pipe()
				peer, err := yamux.Server(other, nil)
				require.NoError(t, err)
				defer peer.Close()
				asker := quietSession(t, one, true, time.Hour, timeout)
				defer asker.wait()
				defer asker.close(errStopped)
				_, err = peer.Accept() // the packet stream
				require.NoError(t, err)
				stream, err := asker.open(kindRequest)
				require.NoError(t, err)
				answer, err := peer.Accept()
				require.NoError(t, err)

				go func() {
					for timing.Sleep(t.Context(), pause) == nil {
						_, _ = answer.Write(make([]byte, c.piece)) // The reader checks what arrives.
					}
				}()
				request, release := newTransfer(t.Context(), stream)
				defer release()
				read, _ := io.ReadFull(request, make([]byte, pieces*c.piece))
				assert.Equal(t, c.wantRead, read, "bytes read")
				assert.Equal(t, c.wantErr, context.Cause(request.ctx), "why the request has ended")
			})
		})
	}
}

func TestPiecesSuitTheLink(t *testing.T) {
	for name, link := range map[string]struct {
		roundTrip, perByte time.Duration
		least, most        int
	}{
		"fast":    {time.Millisecond, 10, maxRequest, 32 * maxRequest},
		"distant": {300 * time.Millisecond, 100, maxRequest / 4, 4 * maxRequest},
		"slow":    {40 * time.Millisecond, slowByte, minPiece, 16_000},
	} {
		p, now := newPacer(), time.Now()
		for range 10 {
			size := p.pieceSize(now)
			p.delivered(size, link.roundTrip+time.Duration(size)*link.perByte, now)
		}
		if got := p.pieceSize(now); got < link.least || got > link.most {
			t.Errorf("%s: pieces of %d bytes, want %d to %d", name, got, link.least, link.most)
		}
		if got := p.pieceSize(now.Add(time.Minute)); got != minPiece {
			t.Errorf("%s: %d bytes after a pause, want %d", name, got, minPiece)
		}
	}
}
