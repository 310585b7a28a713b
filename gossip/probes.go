package gossip

import (
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/yacron2/yacron2/internal/notify"
)

// gossipInterval is how often memberlist sends queued broadcasts. They only repeat what was sent over the
// sessions, so a long interval saves idle wake-ups.
const gossipInterval = 500 * time.Millisecond

// The timing of memberlist's probes.
const (
	probeInterval = time.Second
	probeTimeout  = 500 * time.Millisecond
)

// probes tracks memberlist's unanswered pings. The goroutine that waits for an ack outlives Shutdown, so
// Stop blocks new pings and waits until the last is answered or times out.
type probes struct {
	life time.Duration // see probeLife

	mu      sync.Mutex
	refused bool
	sent    map[uint32]time.Time // by sequence number
	acked   chan struct{}        // signalled when one is answered
}

func newProbes(peers int) *probes {
	return &probes{life: pingInterval(peers, probeLife), sent: make(map[uint32]time.Time), acked: make(chan struct{}, 1)}
}

// outgoing notes the pings of a packet. It reports whether the packet may go: after
// refuse no ping may.
func (p *probes) outgoing(packet []byte, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range messages(packet) {
		if m[0] != msgPing {
			continue
		}
		if p.refused {
			return false
		}
		if seq, ok := sequence(m); ok {
			p.forget(now)
			p.sent[seq] = now
		}
	}
	return true
}

// incoming notes the answers of a packet, and reports whether memberlist should get it:
// after refuse only answers, since anything else could make it start something.
func (p *probes) incoming(packet [][]byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	answers := false
	for _, m := range packet {
		if m[0] != msgAck {
			continue
		}
		answers = true
		if seq, ok := sequence(m); ok {
			delete(p.sent, seq)
			notify.Send(p.acked)
		}
	}
	return answers || !p.refused
}

// refuse lets no more pings out.
func (p *probes) refuse() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refused = true
}

// wait returns when no ping is waited for any more, at most after limit.
func (p *probes) wait(limit time.Duration) {
	end := time.NewTimer(limit)
	defer end.Stop()
	for {
		rest := p.remaining(time.Now())
		if rest <= 0 {
			return
		}
		select {
		case <-time.After(rest):
		case <-p.acked:
		case <-end.C:
			return
		}
	}
}

// probeLife is how long memberlist waits for an answer, at most, and a little more, with few peers.
const probeLife = probeInterval + 50*time.Millisecond

// remaining returns the time until the newest ping times out.
func (p *probes) remaining(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.forget(now)
	var rest time.Duration
	for _, at := range p.sent {
		rest = max(rest, p.life-now.Sub(at))
	}
	return rest
}

// forget drops the pings that memberlist has given up. p.mu is held.
func (p *probes) forget(now time.Time) {
	maps.DeleteFunc(p.sent, func(_ uint32, at time.Time) bool { return now.Sub(at) >= p.life })
}

// sequence reads the sequence number of a ping or an ack.
func sequence(message []byte) (seq uint32, ok bool) {
	var m struct{ SeqNo uint32 }
	if codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{}).Decode(&m) != nil {
		return 0, false
	}
	return m.SeqNo, true
}
