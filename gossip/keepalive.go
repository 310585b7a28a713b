package gossip

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/yacron2/yacron2/internal/timing"
)

// A session ends in two ways if the peer falls silent. The peer's kernel acknowledges packets however busy or
// frozen its processes are, so missing acknowledgements show a failure of the network or the machine early. The
// process itself gets much longer to answer.
const (
	keepAliveEvery = time.Second            // on outgoing sessions, on which the view depends; scaled by pingInterval
	ackTimeout     = 700 * time.Millisecond // plus two round trips; on a LAN, TCP sends a packet three times in it
	pongTimeout    = 3 * time.Second
	recheckAfter   = 50 * time.Millisecond
)

var errUnacknowledged = errors.New("session timed out: the peer's machine does not acknowledge packets")

// keepAlives pings the peer until the session ends.
func (s *session) keepAlives() {
	for timing.Sleep(s.ctx, s.keepAlive) == nil {
		began, pongs := time.Now(), s.guard.pongs.Load()
		if s.ping(began) == nil {
			continue
		}
		// If this process was stalled, the timeout has fired late, and the answer may be waiting to be read.
		stalled := min(time.Since(began)-s.timeouts.pong, time.Second)
		if timing.Sleep(s.ctx, stalled+recheckAfter) == nil && s.guard.pongs.Load() == pongs {
			s.fail(yamux.ErrKeepAliveTimeout)
		}
	}
}

// ping waits for the answer to one ping, and ends the session if its packets are lost meanwhile.
func (s *session) ping(began time.Time) error {
	var over atomic.Bool
	defer over.Store(true)
	s.wg.Add(1)
	late := time.AfterFunc(ackTimeout, func() {
		defer s.wg.Done()
		for again := true; again && !over.Load(); again = timing.Sleep(s.ctx, recheckAfter) == nil {
			if silence, roundTrip := unacknowledged(s.conn); min(silence, time.Since(began)) >= ackTimeout+2*roundTrip {
				s.close(errUnacknowledged)
			}
		}
	})
	_, err := s.mux.Ping()
	if late.Stop() {
		s.wg.Done()
	}
	return err
}
