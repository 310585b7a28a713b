package gossip

import (
	"encoding/binary"
	"io"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// The bounds of one comparison of two clocks.
const (
	clockTries = 4                    // round trips, at most
	clockGood  = 2 * time.Millisecond // an error that is small enough to end the tries
	// clockClose ends the tries on the link of a confined worker, if the offset is certainly smaller. This saves traffic.
	clockClose = election.ClockSkew / 8
	// clockMinChange is the smallest change in offset that triggers a new view.
	clockMinChange = 100 * time.Millisecond
)

// clockAnswerLen is the size of a reply on a clock stream. The reply holds the times at which the peer
// received the request and sent the reply, as 64-bit Unix nanoseconds.
const clockAnswerLen = 16

func appendClockAnswer(b []byte, received, answered time.Time) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(received.UnixNano()))
	return binary.BigEndian.AppendUint64(b, uint64(answered.UnixNano()))
}

// roundTrip is one question about the time and its answer.
type roundTrip struct {
	sent               time.Time     // by this node's wall clock
	took               time.Duration // until the answer was there, by its monotonic clock
	received, answered time.Time     // by the peer's wall clock
}

// parseClockAnswer builds a roundTrip from the peer's answer.
func parseClockAnswer(b *[clockAnswerLen]byte, sent time.Time, took time.Duration) roundTrip {
	return roundTrip{
		sent: sent, took: took,
		received: time.Unix(0, int64(binary.BigEndian.Uint64(b[:8]))), //nolint:gosec // any bits are a time
		answered: time.Unix(0, int64(binary.BigEndian.Uint64(b[8:]))), //nolint:gosec // any bits are a time
	}
}

// skew returns the peer's clock offset and its maximum error, half of the network time. ok is false if the
// peer's timestamps are impossible.
func (r *roundTrip) skew() (ahead, maxError time.Duration, ok bool) {
	held := r.answered.Sub(r.received)
	if held < 0 || held > r.took {
		return 0, 0, false
	}
	there := r.received.Sub(r.sent)
	back := r.answered.Sub(r.sent.Add(r.took))
	// Halve first, so that arbitrary timestamps cannot overflow. The error includes the rounding.
	return there/2 + back/2, (r.took-held)/2 + 2, true
}

// CompareClocks measures the clocks of all peers again. The agent calls it when this node's clock was set, so
// that the node gives up its jobs before it mistakes its refused writes for a lost majority.
func (m *Manager) CompareClocks() {
	for _, l := range m.links() {
		notify.Send(l.compare)
	}
}

// compareClock measures and records the peer's clock offset. After a failure, the last measurement stays.
func (l *link) compareClock(s *session) {
	if s.comparing.Swap(true) {
		return // already in progress
	}
	s.wg.Go(func() {
		defer s.comparing.Store(false)
		if best := l.measureClock(s); best != nil {
			l.m.table.recordSkew(l.row, s.instance, best.Ahead, best.Error)
		}
	})
}

// measureClock asks the peer for the time up to clockTries times, and stops early if a measurement is precise
// enough. It returns the most precise measurement, or nil if all failed.
func (l *link) measureClock(s *session) (best *election.Skew) {
	stream, err := s.begin(kindClock)
	if err != nil {
		return nil
	}
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(l.m.cfg.stallTimeout))
	var answer [clockAnswerLen]byte
	for range clockTries {
		began, sent := time.Now(), l.m.cfg.Now()
		if _, err := stream.Write([]byte{kindClock}); err != nil {
			return best
		}
		if _, err := io.ReadFull(stream, answer[:]); err != nil {
			return best
		}
		r := parseClockAnswer(&answer, sent, time.Since(began))
		ahead, maxError, ok := r.skew()
		if ok && (best == nil || maxError < best.Error) {
			best = &election.Skew{Ahead: ahead, Error: maxError}
		}
		closeEnough := ok && s.duplex && ahead.Abs() <= clockClose-maxError
		if closeEnough || best != nil && best.Error <= clockGood {
			return best
		}
	}
	return best
}

// serveClock answers a clock comparison request. Any peer with a session may send one.
func serveClock(stream *muxStream, now func() time.Time, timeout time.Duration) {
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(timeout))
	var question [1]byte
	answer := make([]byte, 0, clockAnswerLen)
	for range clockTries {
		if _, err := io.ReadFull(stream, question[:]); err != nil {
			return
		}
		began, received := time.Now(), now()
		// Use the monotonic clock, in case the wall clock is set meanwhile.
		answered := received.Add(time.Since(began))
		if _, err := stream.Write(appendClockAnswer(answer[:0], received, answered)); err != nil {
			return
		}
	}
}
