package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/testutil"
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
