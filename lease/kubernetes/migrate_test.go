package kubernetes

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/lease"
)

// oldClaims returns the claims that a version before 0.3 writes: a floor, and a watermark for each instant.
func oldClaims(floor int64, instants ...int64) string {
	instant := func(at int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(at))[3:] }
	b := append([]byte{1}, instant(floor)...)
	for job, at := range instants {
		b = append(append(binary.BigEndian.AppendUint64(b, uint64(job)), instant(at)...), 0, 1)
	}
	return base64.RawStdEncoding.EncodeToString(b)
}

// Leadership goes back and forth between the versions. The clock is in the past, which the API server allows.
func TestFenceAndFloor(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	var now atomic.Int64
	clock := func(c *Config) {
		longTimes(c)
		c.WallClock = func() time.Time { return time.Unix(now.Load(), 999_000_000) }
	}
	a, b := r.connect(t, "node-a", clock), r.connect(t, "node-b", clock)
	set := func(key, text string) { r.edit(t, func(l *coordination.Lease) { annotate(l, key, text) }) }
	check := func(what string, n *node, hold *lease.Hold, at, fence int64, claims string) {
		t.Helper()
		now.Store(at)
		if got := n.put(hold, "job", what).Fence; got != core.Time(fence*1000) {
			t.Errorf("%s: the fence is %d ms, want %d s", what, got, fence)
		}
		if got := r.stored(t).Annotations[claimsKey]; got != claims {
			t.Errorf("%s: the claims are %.40s, want %.40s", what, got, claims)
		}
	}
	full := make([]int64, 10_000)
	full[77] = 100
	set(claimsKey, oldClaims(50, full...))
	check("a follower of an old leader", b, nil, 110, 100, oldClaims(50, full...))
	hold := a.acquire()
	check("the first new leader", a, &hold, 120, 100, oldClaims(120))
	check("its next write", a, &hold, 130, 100, oldClaims(130))
	check("its follower", b, nil, 140, 100, oldClaims(130))
	hold = b.acquire()
	check("a leader whose clock is behind", b, &hold, 125, 100, oldClaims(130))

	set(claimsKey, oldClaims(130, 160, 150))
	check("after an old leader", b, &hold, 170, 160, oldClaims(170))
	set(claimsKey, oldClaims(180))
	check("after an old leader that dropped its watermarks", b, &hold, 190, 180, oldClaims(190))
	set(claimsKey, oldClaims(190, 205))
	check("after an old leader whose clock was ahead", b, &hold, 200, 205, oldClaims(205))
	check("later", b, &hold, 210, 205, oldClaims(210))

	r.edit(t, func(l *coordination.Lease) { delete(l.Annotations, statesKey) })
	check("after the states were dropped", a, nil, 220, 210, oldClaims(210))
	check("the leader after that", b, &hold, 230, 210, oldClaims(230))
}

func TestLeaderRemovesOldRunningMarks(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	r.edit(t, func(l *coordination.Lease) {
		annotate(l, runningKeys+"dead", `{"instance":"dead","jobs":["a"],"written":1000}`)
	})
	a := r.connect(t, "node-a", longTimes)
	hold := a.acquire()
	a.put(&hold, "job", "1")
	if got := keysOf(r.stored(t), runningKeys); !slices.Equal(got, []string{statesKey}) {
		t.Errorf("the annotations are %q", got)
	}
}

func FuzzNewestClaim(f *testing.F) {
	f.Add(oldClaims(5, 7, 6))
	f.Add(oldClaims(5, 7)[:20])
	f.Add("AgAAAAAA")
	f.Fuzz(func(t *testing.T, text string) {
		newest, err := newestClaim(text)
		if errors.Is(err, errNoClaims) != (text == "") {
			t.Errorf("newestClaim(%q) returned %v, want errNoClaims if and only if the text is empty", text, err)
		}
		if again, err := newestClaim(encodeFloor(newest)); again != newest || err != nil {
			t.Errorf("the floor %d became %d, %v", newest, again, err)
		}
	})
}
