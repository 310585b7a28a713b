package gossip

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/time/rate"
)

// In the long run a node makes a limited number of extra exchanges, however many peers it has. After a quiet
// time a burst is free again.
func TestPace(t *testing.T) {
	for _, peers := range []int{1, 2, pacePeers, pacePeers + 1, 24, 100, MaxPeers} {
		p := newPace(peers)
		if peers <= pacePeers {
			assert.Equal(t, 2*time.Millisecond, paceGap(peers), "gap with %d peers", peers)
			assert.Equal(t, rate.Every(paceEvery), p.Limit(), "rate with %d peers", peers)
			assert.Equal(t, paceBurst, p.Burst(), "burst with %d peers", peers)
		}
		if all := float64(peers) * float64(p.Limit()); all > pacePeers/paceEvery.Seconds()*1.001 {
			t.Errorf("%v exchanges a second with %d peers", all, peers)
		}
		for _, now := range []time.Time{time.Now(), time.Now().Add(time.Minute)} {
			assert.True(t, p.AllowN(now, p.Burst()), "%d peers: a whole burst should be allowed", peers)
			assert.False(t, p.AllowN(now, 1), "%d peers: an exchange beyond the burst should wait", peers)
			assert.GreaterOrEqual(t, p.Burst(), 4, "burst with %d peers", peers)
		}
	}
}

func TestResizedPaceGetsNoNewTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace(100)
		p.AllowN(time.Now(), p.Burst())
		resizePace(p, 1000)
		assert.Equal(t, newPace(1000).Limit(), p.Limit(), "rate")
		assert.False(t, p.Allow(), "an exchange beyond the burst should wait")
	})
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
