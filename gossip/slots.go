package gossip

import (
	"sync"
	"time"
)

// How many dials and exchanges run at a time, and for how long each of them counts.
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
type slots struct{ used chan struct{} }

func newSlots(n int) *slots { return &slots{used: make(chan struct{}, n)} }

// acquire waits for a slot, which must be released and is lost after d. It returns nil if
// done is closed before.
func (s *slots) acquire(done <-chan struct{}, d time.Duration) *slot {
	select {
	case s.used <- struct{}{}:
	case <-done:
		return nil
	}
	x := &slot{free: sync.OnceFunc(func() { <-s.used })}
	x.timer = time.AfterFunc(d, x.free)
	return x
}

type slot struct {
	timer *time.Timer
	free  func()
}

// extend keeps the slot for d from now on, unless it is lost already.
func (x *slot) extend(d time.Duration) {
	if x.timer.Stop() {
		x.timer.Reset(d)
	}
}

func (x *slot) release() {
	x.timer.Stop()
	x.free()
}
