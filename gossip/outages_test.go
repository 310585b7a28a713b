package gossip

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestOutages(t *testing.T) {
	for name, c := range map[string]struct {
		reason       error
		away         time.Duration
		returns      string
		peerTimedOut bool
		patient      bool
		timeouts     int
	}{
		"lost packets":       {reason: errUnacknowledged, away: time.Second, returns: "same", patient: true, timeouts: 1},
		"no answer":          {reason: errUnanswered, away: time.Minute, returns: "same", patient: true, timeouts: 1},
		"slow exchange":      {reason: context.DeadlineExceeded, returns: "same", patient: true, timeouts: 1},
		"the peer's timeout": {reason: io.EOF, returns: "same", peerTimedOut: true, patient: true, timeouts: 1},
		"long outage":        {reason: errUnanswered, away: 2 * time.Minute, returns: "same", timeouts: 1},
		"reboot":             {reason: errUnacknowledged, returns: "other", peerTimedOut: true},
		"clean close":        {reason: io.EOF, returns: "same"},
	} {
		t.Run(name, func(t *testing.T) {
			var o outages
			now := time.Now()
			o.sessionEnded("same", c.reason, now.Add(-c.away))
			o.sessionOpened(c.returns, c.peerTimedOut, now)
			o.sessionEnded(c.returns, io.EOF, now) // A failed attempt belongs to the same outage.
			o.sessionOpened(c.returns, false, now)
			o.exchanged()
			o.exchanged()
			if got := o.patient(now); got != c.patient {
				t.Errorf("patient: %v, want %v", got, c.patient)
			}
			if got := o.recentTimeouts(now); len(got) != c.timeouts {
				t.Errorf("timeouts: %v, want %d", got, c.timeouts)
			}

			later := now.Add(outagesKept + time.Second)
			if o.patient(later) {
				t.Error("still patient after an hour")
			}
			if got := o.recentTimeouts(later); len(got) > 0 {
				t.Errorf("timeouts after an hour: %v, want none", got)
			}
		})
	}
}

func TestFalseAlarmLengthensTimeouts(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, realTimeouts)
	a, b := c.node("a"), c.node("b")
	c.startAll()
	c.settled(2, "a", "a", "b")
	c.wires.set("a", "b", cutSilent)
	a.sees("b", election.StatusUnreachable)
	c.wires.set("a", "b", 0)
	a.sees("b", election.StatusAgreed)

	if got := a.Timeouts(); len(got["b"]) != 1 {
		t.Errorf("timeouts: %v, want one of b", got)
	}
	if got := a.registry.route(b.InstanceID()).limits().pong; got != patientPong {
		t.Errorf("the new session waits %v for an answer, want %v", got, patientPong)
	}
}

func TestReconnectDoesNotWaitForDNS(t *testing.T) {
	c := newTestCluster(t, func(c *Config) { c.ConnectTimeout = time.Hour })
	a, b := c.node("a"), c.node("b")
	b.start()
	var hangs atomic.Bool
	dial := a.prepare().cfg.Dial
	a.cfg.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if hangs.Load() && address == "b"+testPort {
			<-ctx.Done()
			return nil, &net.DNSError{Err: "i/o timeout", IsTimeout: true}
		}
		return dial(ctx, network, address)
	}
	testutil.Must(t, a.Start(t.Context()))
	a.sees("b", election.StatusAgreed)

	hangs.Store(true)
	c.wires.lose("a")
	old := a.registry.route(b.InstanceID())
	old.close(io.EOF)
	testutil.Await(t, "a has a new session with b", func() bool { return len(a.registry.outgoing()) == 1 })
}

func TestStalledHandshakeIsNamed(t *testing.T) {
	c := newTestCluster(t, func(c *Config) { c.ConnectTimeout = time.Second })
	a := c.node("a")
	c.node("b")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(t, err)
	defer silent.Close()
	c.wires.listens(silent.Addr().String(), "b")
	a.start()
	testutil.Await(t, "a reports a stalled handshake", func() bool { return a.row("b").LastError == errStalled.Error() })
}
