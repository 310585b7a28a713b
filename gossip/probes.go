package gossip

import (
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// gossipInterval is how often memberlist passes on what is new, if anything is. What
// matters goes over the sessions at once, so this is the repetition, and an idle node
// wakes up for it.
const gossipInterval = 500 * time.Millisecond

// The timing of memberlist's probes.
const (
	probeInterval = 500 * time.Millisecond
	probeTimeout  = 250 * time.Millisecond
	probeSlowdown = 2 // how much longer probes may take on a node that is behind
)

// probes follows the pings that memberlist has sent and that were not answered.
// memberlist does not say when its goroutines have ended, and the one that waits for an
// answer outlives Shutdown; so Stop lets no new ping out and waits until the last one
// is answered or has been given up.
type probes struct {
	mu      sync.Mutex
	refused bool
	sent    map[uint32]time.Time // by sequence number
	less    chan struct{}        // signalled when one is answered
}

func newProbes() *probes {
	return &probes{sent: make(map[uint32]time.Time), less: make(chan struct{}, 1)}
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
			signal(p.less)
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
		rest := p.rest(time.Now())
		if rest <= 0 {
			return
		}
		timer := time.NewTimer(rest)
		select {
		case <-timer.C:
		case <-p.less:
		case <-end.C:
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// probeLife is how long memberlist waits for an answer, at most, and a little more. Stop does not
// wait for the longer probes of a large cluster; their callbacks are switched off.
const probeLife = probeSlowdown*probeInterval + 50*time.Millisecond

// rest returns how long the youngest ping is still waited for.
func (p *probes) rest(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.forget(now)
	var rest time.Duration
	for _, at := range p.sent {
		rest = max(rest, probeLife-now.Sub(at))
	}
	return rest
}

// forget drops the pings that memberlist has given up. p.mu is held.
func (p *probes) forget(now time.Time) {
	for seq, at := range p.sent {
		if now.Sub(at) >= probeLife {
			delete(p.sent, seq)
		}
	}
}

// sequence reads the sequence number of a ping or an ack.
func sequence(message []byte) (seq uint32, ok bool) {
	var m struct{ SeqNo uint32 }
	if codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{}).Decode(&m) != nil {
		return 0, false
	}
	return m.SeqNo, true
}
