package kubernetes

import (
	"encoding/json"
	"maps"
	"math"
	"strings"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// foreign is a Lease as kubectl shows it.
const foreign = `{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"yacron2-leader","namespace":"jobs",
	"uid":"7d1f","resourceVersion":"1234","annotations":{"example.org/note":"kept"},"labels":{"team":"ops"}},
	"spec":{"holderIdentity":"node-b#c0ffee","leaseDurationSeconds":30,"acquireTime":"2026-11-29T21:00:00.123456Z",
	"renewTime":"2026-11-29T21:00:10.000000Z","leaseTransitions":7}}`

func parse(t *testing.T, text string) *coordination.Lease {
	t.Helper()
	l := new(coordination.Lease)
	testutil.Must(t, json.Unmarshal([]byte(text), l))
	return l
}

func TestRecordOfALease(t *testing.T) {
	s := plain("node-a")
	l := parse(t, foreign)
	r := s.recordOf(l)
	assert.Equal(t, "node-b", r.Holder, "holder")
	assert.Equal(t, "node-b#c0ffee", r.HolderID, "ID of the holder")
	assert.False(t, r.Own, "another holder's record should not count as this node's")
	assert.False(t, r.Released, "a held record should not count as released")
	assert.Equal(t, 30*time.Second, r.TTL, "TTL")
	want := map[string]any{"name": leaseName, "namespace": "jobs", "identity": "node-a"}
	if !maps.Equal(r.Detail, want) {
		t.Errorf("the details are %v, want %v", r.Detail, want)
	}
	// Without a duration, the own one counts.
	l.Spec.LeaseDurationSeconds = nil
	if r := s.recordOf(l); r.TTL != 15*time.Second {
		t.Errorf("a record without a duration stands for %s", r.TTL)
	}
	// No configuration renews more often than once a second.
	l.Spec.LeaseDurationSeconds = new(int32(1))
	if r := s.recordOf(l); r.TTL != 4*time.Second {
		t.Errorf("a record with a duration of 1 s stands for %s", r.TTL)
	}
	l.Spec.HolderIdentity = new(s.id)
	if r := s.recordOf(l); !r.Own || r.Holder != "node-a" {
		t.Errorf("the own record: %+v", r)
	}
	l.Spec.HolderIdentity = new("")
	released := s.recordOf(l)
	assert.Empty(t, released.Holder, "holder of a released record")
	assert.False(t, released.Own, "a released record should not count as this node's")
	assert.True(t, released.Released, "a record with an empty holder should count as released")
	assert.Zero(t, released.TTL, "TTL of a released record")

	l.Spec = coordination.LeaseSpec{}
	unused := s.recordOf(l)
	assert.Empty(t, unused.Holder, "holder of an unused record")
	assert.False(t, unused.Released, "an unused record should not count as released")
	assert.NotEmpty(t, unused.Version, "version of an unused record")

	missing := s.recordOf(new(coordination.Lease))
	assert.Empty(t, missing.Holder, "holder of a missing record")
	assert.False(t, missing.Released, "a missing record should not count as released")
	assert.Empty(t, missing.Version, "version of a missing record")
	assert.NotNil(t, missing.Detail, "details of a missing record")
}

func TestVersionIgnoresAnnotations(t *testing.T) {
	l := parse(t, foreign)
	before := versionOf(l)
	l.ResourceVersion = "1235"
	annotate(l, statesKey, "1:")
	if versionOf(l) != before {
		t.Error("an annotation changes the version: a dead holder would never be replaced")
	}
	for name, change := range map[string]func(*coordination.Lease){
		"renewTime":   func(l *coordination.Lease) { l.Spec.RenewTime = micro(l.Spec.RenewTime.Add(time.Microsecond)) },
		"acquireTime": func(l *coordination.Lease) { l.Spec.AcquireTime = micro(l.Spec.AcquireTime.Add(time.Microsecond)) },
		"holder":      func(l *coordination.Lease) { l.Spec.HolderIdentity = new("node-b#cafe") },
		"transitions": func(l *coordination.Lease) { l.Spec.LeaseTransitions = new(int32(8)) },
		"duration":    func(l *coordination.Lease) { l.Spec.LeaseDurationSeconds = new(int32(31)) },
		"uid":         func(l *coordination.Lease) { l.UID = "else" },
	} {
		l := parse(t, foreign)
		change(l)
		if versionOf(l) == before {
			t.Errorf("the version does not tell another %s", name)
		}
	}
}

func TestTakeKeepsMetadata(t *testing.T) {
	s := plain("node-a")
	now := time.Date(2026, 11, 30, 4, 5, 6, 123456789, time.FixedZone("", 3600))
	s.cfg.WallClock = func() time.Time { return now }
	take := func(l *coordination.Lease) *coordination.Lease {
		l = l.DeepCopy()
		s.take(l)
		return l
	}
	next := take(parse(t, foreign))
	text, err := json.Marshal(next.Spec)
	testutil.Must(t, err)
	want := `{"holderIdentity":"` + s.id + `","leaseDurationSeconds":15,"acquireTime":"2026-11-30T03:05:06.123456Z","renewTime":"2026-11-30T03:05:06.123456Z","leaseTransitions":8}`
	if string(text) != want {
		t.Errorf("the spec is %s, want %s", text, want)
	}
	assert.Equal(t, "kept", next.Annotations["example.org/note"], "annotation of another program")
	assert.Equal(t, "ops", next.Labels["team"], "label")
	assert.Equal(t, "1234", next.ResourceVersion, "resource version")
	assert.Equal(t, "7d1f", string(next.UID), "UID")
	// Taking one's own record again, even within a microsecond, is another hold.
	again := take(next)
	if transitionsOf(again) != 8 || holdIDOf(again) == holdIDOf(next) {
		t.Errorf("taken again: %+v after %+v", holdIDOf(again), holdIDOf(next))
	}
	if first := take(new(coordination.Lease)); transitionsOf(first) != 0 {
		t.Errorf("the first holder: %+v", first)
	}
}

func TestHolderIDs(t *testing.T) {
	a, b := holderID("node"), holderID("node")
	if a == b || !strings.HasPrefix(a, "node#") {
		t.Errorf("two processes are %s and %s", a, b)
	}
	for holder, name := range map[string]string{a: "node", "node": "node", "no#de#1": "no#de", "#1": "#1", "": ""} {
		if got := nameOf(holder); got != name {
			t.Errorf("%q reads as %q, want %q", holder, got, name)
		}
	}
}

func TestTokens(t *testing.T) {
	for text, want := range map[string]uint64{"1234": 1234, "18446744073709551615": math.MaxUint64,
		"18446744073709551616": 0, "0x10": 0, "-1": 0, "abc": 0, "": 0, "1.5": 0} {
		l := &coordination.Lease{}
		l.ResourceVersion = text
		if got := tokenOf(l); got != want {
			t.Errorf("the version %q gives the token %d, want %d", text, got, want)
		}
	}
}

func TestSeconds(t *testing.T) {
	for d, want := range map[time.Duration]int32{0: 1, time.Millisecond: 1, 15 * time.Second: 15, 15*time.Second + 1: 16, math.MaxInt64: math.MaxInt32} {
		if got := seconds(d); got != want {
			t.Errorf("%s is written as %d, want %d", d, got, want)
		}
	}
}
