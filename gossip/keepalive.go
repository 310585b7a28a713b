package gossip

import (
	"errors"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/yacron2/yacron2/internal/timing"
)

// A silent peer is detected in two ways. The peer's kernel acknowledges packets even if the agent is busy or frozen, so
// missing acknowledgements quickly reveal a failed network or machine. The agent itself gets much longer to answer a
// ping.
const (
	keepAliveEvery = time.Second            // on outgoing sessions, on which the view depends; scaled by pingInterval
	ackTimeout     = 700 * time.Millisecond // plus two round trips; enough for TCP to send a packet three times on a LAN
	pongTimeout    = 3 * time.Second
	recheckAfter   = 50 * time.Millisecond
)

// Confined workers often have metered links, so voters ping them less often. The worker sends its own ping only after
// it has received nothing for confinedIdleLimit.
const (
	confinedPingEvery = 4500 * time.Millisecond
	confinedIdleLimit = 5 * time.Second
)

// The timeouts of a patient session; see session.limits.
const (
	patientAck     = 7 * time.Second // After an outage of five seconds on a LAN, TCP retransmits at about 6.6 seconds.
	patientPong    = 10 * time.Second
	patientRequest = 15 * time.Second

	// A session counts as congested for congestionKept after a ping that took longer than slowPong.
	slowPong       = 700 * time.Millisecond
	congestionKept = 10 * time.Second
)

var (
	errUnacknowledged = errors.New("session timed out: the peer's machine does not acknowledge packets")
	errUnanswered     = errors.New("session timed out: keep-alives were not answered")
)

// limits returns the session's current timeouts. They are longer while the session is patient or congested.
func (s *session) limits() timeouts {
	now := time.Now()
	slow := s.lastSlowPong.Load()
	congested := slow != nil && now.Sub(*slow) < congestionKept
	t := s.timeouts
	if congested || s.patient(now) {
		t.ack = max(t.ack, patientAck)
		t.pong = max(t.pong, patientPong)
		t.request = max(t.request, patientRequest)
	}
	if s.ofBystander() {
		t.request = max(t.request, bystanderRequest)
	}
	return t
}

// untilPing returns the time until the next multiple of an interval. Most of an idle node's CPU time goes into waking
// up, so all sessions send their pings at the same moment, at which memberlist's tickers fire too.
func (m *Manager) untilPing(interval time.Duration) time.Duration {
	return interval - time.Since(m.tickStart)%interval
}

// untilDuplexPing returns the pause before a voter's next ping to a confined worker. On the worker, it returns the idle limit.
func (l *link) untilDuplexPing() time.Duration {
	pingEvery, idleLimit := confinedPingEvery, confinedIdleLimit
	if l.bystander.Load() {
		pingEvery, idleLimit = bystanderPingEvery, bystanderIdleLimit
	}
	if l.toConfined() {
		return l.m.untilPing(pingEvery)
	}
	return idleLimit
}

// awaitPing waits until the next ping is due. It returns false if the session ends first.
func (s *session) awaitPing() bool {
	onConfinedWorker := s.duplex && s.dialled()
	for pause := s.keepAlive(); ; {
		select {
		case <-s.ctx.Done():
			return false
		case <-s.pingNow:
			return true
		case <-time.After(pause):
		}
		if !onConfinedWorker {
			return true
		}
		pause = s.keepAlive() - time.Since(*s.frames.lastRead.Load())
		if pause <= 0 {
			return true
		}
	}
}

// keepAlives pings the peer until the session ends.
func (s *session) keepAlives() {
	// Even a stopped timer can wake the process, so the first check coincides with a tick of memberlist.
	first := min(gossipEvery, s.timeouts.pong)
	for s.awaitPing() {
		var answered atomic.Bool
		began := time.Now()
		s.wg.Add(1)
		late := time.AfterFunc(first, func() {
			defer s.wg.Done()
			s.awaitAnswer(&answered, began, first)
		})
		if _, err := s.mux.Ping(); err != nil {
			s.fail(yamux.ErrKeepAliveTimeout)
		}
		answered.Store(true)
		if time.Since(began) > slowPong {
			s.lastSlowPong.Store(new(time.Now()))
		}
		if late.Stop() {
			s.wg.Done()
		}
	}
}

// awaitAnswer ends the session if the packets of a ping are lost, or if nothing arrives for too long. Any data shows
// that the peer is alive, because the answer may be queued behind that data.
//
// It counts only the time that it sleeps, not the time that it waits for a processor. An overloaded or frozen process
// must not blame its peers, because new sessions would overload it further.
func (s *session) awaitAnswer(answered *atomic.Bool, began time.Time, waited time.Duration) {
	limits := s.limits()
	heard := s.frames.lastRead.Load()
	pause := recheckAfter
	if s.ofBystander() {
		pause = bystanderRecheckAfter
	}
	for ; !answered.Load() && !s.over(); waited += pause {
		if latest := s.frames.lastRead.Load(); latest != heard {
			heard = latest
			waited = 0
		}
		if unheard, roundTrip := unacknowledged(s.conn); min(unheard, time.Since(began)) >= limits.ack+2*roundTrip {
			s.close(errUnacknowledged)
		} else if waited > limits.pong {
			s.fail(yamux.ErrKeepAliveTimeout)
		}
		_ = timing.Sleep(s.ctx, pause)
		runtime.Gosched() // timers have priority over goroutines that wait for the network
	}
}
