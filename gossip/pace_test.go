package gossip

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"
)

// In the long run a node makes a limited number of extra exchanges, however many peers it has. After a quiet
// time a burst is free again.
func TestPace(t *testing.T) {
	for _, peers := range []int{1, 2, pacePeers, pacePeers + 1, 24, 100, MaxPeers} {
		p := newPace(peers)
		if peers <= pacePeers && (paceGap(peers) != 2*time.Millisecond || p.Limit() != rate.Every(paceEvery) || p.Burst() != paceBurst) {
			t.Errorf("%d peers: gap %v, %v a second, burst %d", peers, paceGap(peers), p.Limit(), p.Burst())
		}
		if all := float64(peers) * float64(p.Limit()); all > pacePeers/paceEvery.Seconds()*1.001 {
			t.Errorf("%v exchanges a second with %d peers", all, peers)
		}
		for _, now := range []time.Time{time.Now(), time.Now().Add(time.Minute)} {
			if !p.AllowN(now, p.Burst()) || p.AllowN(now, 1) || p.Burst() < 4 {
				t.Errorf("%d peers: the burst of %d is not the limit", peers, p.Burst())
			}
		}
	}
}

// A few dials at a time; those that take too long do not count.
func TestSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := make(slots, maxDials)
		began := time.Now()
		enter := func(want time.Duration) *slot {
			t.Helper()
			u := x.acquire(nil, slotConnect)
			if took := time.Since(began); took != want {
				t.Errorf("let in after %v, want %v", took, want)
			}
			return u
		}
		var first []*slot
		for range maxDials {
			first = append(first, enter(0))
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
		defer cancel()
		if x.acquire(ctx.Done(), slotConnect) != nil {
			t.Error("one too many")
		}
		first[0].release()
		connected := enter(time.Millisecond)
		connected.extend(slotHandshake)
		// The other first ones never got a connection.
		for range maxDials - 1 {
			enter(slotConnect)
		}
		first[1].extend(slotHandshake) // too late
		first[1].release()
		first[1].release()
		for range maxDials - 1 {
			enter(2 * slotConnect)
		}
		for range maxDials - 1 {
			enter(3 * slotConnect)
		}
		<-time.After(slotHandshake)
		if n := len(x); n != 0 {
			t.Errorf("%d still count", n)
		}
	})
}
