package kubernetes

import (
	"strings"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// What was granted in a deleted Lease, or under damaged annotations, is fenced. No clock moves the fence far.
func TestNewLeaseIsFenced(t *testing.T) {
	for name, skew := range map[string]time.Duration{"right": 0, "ahead": time.Hour, "behind": -time.Hour} {
		t.Run("clock "+name, func(t *testing.T) {
			r, start := newRecord(t, kube.Get(t)), time.Now()
			a := r.connect(t, "node-a", func(c *Config) {
				longTimes(c)
				c.WallClock = func() time.Time { return time.Now().Add(skew) }
			})
			for what, lose := range map[string]func(){
				"deleted":               func() { r.remove(t) },
				"deleted and acquired":  func() { r.remove(t); a.acquire() },
				"with corrupted states": func() { r.edit(t, func(l *coordination.Lease) { annotate(l, statesKey, "??") }) },
				"with corrupted claims": func() { r.edit(t, func(l *coordination.Lease) { annotate(l, claimsKey, "??") }) },
			} {
				r.edit(t, func(l *coordination.Lease) { l.Annotations = map[string]string{claimsKey: encodeFloor(1)} })
				before := time.Now()
				lose()
				fence := time.UnixMilli(int64(a.put(nil, "job", what).Fence))
				ahead := election.ClockSkew
				if skew > 0 {
					ahead = maxAhead
				}
				// One second for the resolution of the server's clock, and one for rounding. The estimate of that
				// clock is also ahead by the time that a request took.
				if least, most := before.Add(ahead-time.Second), time.Now().Add(ahead+2*time.Second+time.Since(start)); fence.Before(least) || fence.After(most) {
					t.Errorf("%s: the fence is %s, want it between %s and %s", what, fence, least, most)
				}
			}
		})
	}
}

// A leader whose clock is far ahead does not take the firings of hours to come.
func TestLeaderWithAClockFarAhead(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	a := r.connect(t, "node-a", func(c *Config) {
		c.WallClock = func() time.Time { return time.Now().Add(time.Hour) }
	})
	start := time.Now() // the estimate of the server's clock is ahead by the time that a request took
	hold := a.acquire()
	decidedIn := func(d time.Duration) string {
		return string(core.State{Progress: core.Progress{Timetable: 1, Decided: core.Time(time.Now().Add(d).UnixMilli())}}.Encode("job"))
	}
	if _, err := a.putErr(a.ctx(), &hold, "job", decidedIn(time.Hour)); err == nil || !strings.Contains(err.Error(), "ahead of the API server's") {
		t.Errorf("a write by a clock an hour ahead: %v", err)
	}
	a.put(&hold, "job", decidedIn(0))
	if floor, err := newestClaim(r.stored(t).Annotations[claimsKey]); err != nil || floor > time.Now().Add(maxAhead+2*time.Second+time.Since(start)).Unix() {
		t.Errorf("the floor is %s, %v", time.Unix(floor, 0), err)
	}
}
