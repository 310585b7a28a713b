package gossip

import (
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// pacePeers is the number of peers above which intervals grow in proportion. The work of a node then stays
	// the same, and one exchange covers more changes.
	pacePeers = 8
	// pingPeers is the corresponding threshold for pings and clock measurements, which are the main work of an idle
	// node.
	pingPeers = 24
	// viewGap is the minimum interval between background view updates, scaled by perExtraPeers. Computing a
	// view is quadratic in the number of peers.
	viewGap = 20 * time.Millisecond
)

// paceInterval returns d for up to pacePeers peers, and proportionally more above that.
func paceInterval(peers int, d time.Duration) time.Duration {
	return max(d, d*time.Duration(peers)/pacePeers)
}

// pingInterval returns d for up to pingPeers peers, and proportionally more above that.
func pingInterval(peers int, d time.Duration) time.Duration {
	return max(d, d*time.Duration(peers)/pingPeers)
}

// perExtraPeers returns 0 for up to pacePeers peers, and grows by d for every pacePeers peers above that.
func perExtraPeers(peers int, d time.Duration) time.Duration { return paceInterval(peers, d) - d }

// Limits on extra exchanges with one peer. Agreement after a change takes a few of them in a
// row; a peer that announces new versions all the time gets one per paceEvery.
const (
	paceBurst = 20
	paceEvery = 100 * time.Millisecond
)

func newPace(peers int) *rate.Limiter { return rate.NewLimiter(paceLimits(peers)) }

func paceLimits(peers int) (limit rate.Limit, burst int) {
	return rate.Every(paceInterval(peers, paceEvery)), max(paceBurst*pacePeers/max(peers, pacePeers), 4)
}

// resizePace adapts a result of newPace to a different number of peers, and keeps its tokens.
func resizePace(pace *rate.Limiter, peers int) {
	limit, burst := paceLimits(peers)
	pace.SetLimit(limit)
	pace.SetBurst(burst)
}

// paceGap returns the least time between two exchanges with one peer, and between two announcements.
func paceGap(peers int) time.Duration { return 2*time.Millisecond + perExtraPeers(peers, viewGap) }

// How many dials and exchanges run at a time, and for how long each may hold its slot.
const (
	maxDials      = 8
	slotConnect   = time.Second     // until there is a connection
	slotHandshake = 5 * time.Second // from then on

	maxExchanges = 8
	slotExchange = 2 * time.Second
)

// slots limits concurrent operations. Handshakes use CPU at both ends: started all at once, none might
// finish in time on a slow machine. A slow operation continues without its slot, so that unresponsive
// peers do not block others.
type slots chan struct{}

// acquire waits for a slot. The caller must release the slot, which is freed after d in any case. acquire returns nil
// if done is closed first.
func (s slots) acquire(done <-chan struct{}, d time.Duration) *slot {
	select {
	case s <- struct{}{}:
		free := sync.OnceFunc(func() { <-s })
		return &slot{time.AfterFunc(d, free), free}
	case <-done:
		return nil
	}
}

type slot struct {
	timer *time.Timer
	free  func()
}

// extend keeps the slot for d from now, unless it has already been freed.
func (x *slot) extend(d time.Duration) { x.timer.Reset(d) }

func (x *slot) release() {
	x.timer.Stop()
	x.free()
}

// limiter rate-limits a log message and counts the suppressed ones.
type limiter struct {
	mu   sync.Mutex
	last time.Time
	held int
}

// allow reports whether the message may be logged now, and how many were suppressed since the last one.
func (l *limiter) allow(now time.Time, every time.Duration) (held int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.last) < every {
		l.held++
		return 0, false
	}
	held, l.held, l.last = l.held, 0, now
	return held, true
}

// reset allows the next message immediately.
func (l *limiter) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last, l.held = time.Time{}, 0
}
