package lease

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// member is a process in a test.
type member struct {
	*Manager
	store *memoryStore
	log   *testutil.Buffer
}

// join starts a process; the test stops it.
func join(t *testing.T, world *memory, n int) *member {
	t.Helper()
	return joinBy(t, world.open(n), nil)
}

// joinBy starts a process on the store. It receives pages unless received is nil.
func joinBy(t *testing.T, store *memoryStore, received func([]Page)) *member {
	t.Helper()
	return joinWith(t, store, received, simTiming())
}

func joinWith(t *testing.T, store *memoryStore, received func([]Page), timing Timing) *member {
	t.Helper()
	start := time.Now()
	x := &member{store: store, log: &testutil.Buffer{}}
	m, err := New(Config{
		Backend: "memory", Identity: x.store.who, Holder: holderOf(store), JobSet: JobSet{ID: "v1:a"}, Timing: timing, Store: x.store,
		Received: received,
		Clock:    func() time.Duration { return time.Since(start) },
		Logger:   hclog.New(&hclog.LoggerOptions{Output: x.log, Level: hclog.Debug}),
	})
	if err != nil {
		t.Fatal(err)
	}
	x.Manager = m
	if err := m.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return x
}

func (x *member) stop(t *testing.T) {
	t.Helper()
	if err := x.Stop(t.Context()); err != nil {
		t.Errorf("stop: %v", err)
	}
}

func pass(d time.Duration) { <-time.After(d) }

func inBubble(t *testing.T, f func(t *testing.T, world *memory)) {
	for _, noExpiry := range []bool{false, true} {
		name := "store expires"
		if noExpiry {
			name = "challenger expires"
		}
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, newMemory(noExpiry, simTTL)) })
		})
	}
}

func TestResignHandsOverAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		pass(3 * time.Second)
		if !a.View().IsLeader() || b.View().Leader() != "node-a" {
			t.Fatalf("a leads %v, b sees %q", a.View().IsLeader(), b.View().Leader())
		}
		if err := a.Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		if v := a.View(); v.IsLeader() || !v.Stopping() {
			t.Errorf("the one that resigned: leads %v, stops %v", v.IsLeader(), v.Stopping())
		}
		pass(simTiming().Observe + time.Millisecond)
		if l := b.View().Lease(); !l.Leading {
			t.Errorf("the next one: %+v", l)
		}
		pass(2 * simTTL)
		if a.View().Leader() != "node-b" {
			t.Errorf("the one that resigned sees %q lead", a.View().Leader())
		}
		a.stop(t)
		b.stop(t)
	})
}

// The record is deleted without its holder noticing. If challengers decide on expiry, they wait
// until that holder's lease has ended.
func TestDeletedRecordCountsAsHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := newMemory(true, simTTL)
		a, b := join(t, world, 0), join(t, world, 1)
		pass(simTiming().Observe + 10*time.Millisecond)
		a.store.setCut(true)
		world.mu.Lock()
		world.holder = nil
		world.mu.Unlock()
		for range 3 * simTTL / (10 * time.Millisecond) {
			pass(10 * time.Millisecond)
			if a.View().IsLeader() && b.View().IsLeader() {
				t.Fatal("both lead")
			}
		}
		if !b.View().IsLeader() {
			t.Error("nobody leads")
		}
		a.store.setCut(false)
		pass(simTTL)
		a.stop(t)
		b.stop(t)
	})
}

func TestLeadershipEndsByTheOwnClock(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		pass(time.Second + time.Millisecond)
		a.store.setCut(true)
		// The last renewal was before this point.
		pass(simTTL - ClockMargin)
		if v := a.View(); v.IsLeader() || !v.Lease().Expiry.IsZero() {
			t.Error("it leads although nothing renewed its lease")
		}
		if v := election.Decide(election.PreferLeader, true, a.View(), "j"); v.Action != election.Run {
			t.Errorf("a PreferLeader job: %+v", v)
		}
		pass(ClockMargin + time.Second)
		if a.View().Quorate() {
			t.Error("a read is fresh that is older than the lease")
		}
		if v := a.Claim(t.Context(), []election.Firing{{Job: "boot"}})[0]; v.Outcome != election.Pending || v.Code != CodeNotHolder {
			t.Errorf("a claim: %+v", v)
		}
		if n := a.log.Count("lease store request failed"); n > 2 {
			t.Errorf("one failure was logged %d times", n)
		}
		a.store.setCut(false)
		pass(2 * simTTL)
		if !a.View().IsLeader() || a.log.Count("lease store is reachable again") != 1 {
			t.Error("it does not lead again")
		}
		a.stop(t)
	})
}

func TestStoreDownAtStart(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		store := world.open(0)
		store.setCut(true)
		a := joinBy(t, store, nil)
		if a.log.Count("unreachable since startup") != 1 || a.log.Count("full lease duration") != 0 {
			t.Errorf("logged:\n%s", a.log.String())
		}
		a.store.setCut(false)
		pass(2 * simTTL)
		if !a.View().IsLeader() || a.log.Count("lease store is reachable again") != 1 {
			t.Error("it does not lead although the store answers")
		}
		a.stop(t)
	})
}

func TestPreferLeaderRunsWithoutStore(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		pass(3 * time.Second)
		b.store.setCut(true)
		pass(simTTL + time.Second)
		if v := election.Decide(election.PreferLeader, true, b.View(), "j"); v.Action != election.Run {
			t.Errorf("without a store: %+v", v)
		}
		b.store.setCut(false)
		pass(3 * time.Second)
		if v := election.Decide(election.PreferLeader, true, b.View(), "j"); v.Action != election.Skip || v.Owner != "node-a" {
			t.Errorf("with the store again: %+v", v)
		}
		a.stop(t)
		b.stop(t)
	})
}

func TestOneShotsRunOncePerJobSet(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		pass(3 * time.Second)
		boot := []election.Firing{{Job: "boot"}}
		if a.RebootRan("boot") {
			t.Error("it ran before anything happened")
		}
		if v := a.Claim(t.Context(), boot)[0]; v.Outcome != election.Granted || v.Token == 0 {
			t.Fatalf("the claim: %+v", v)
		}
		if !a.RebootRan("boot") {
			t.Error("the claimant does not know that it ran")
		}
		a.stop(t)
		pass(2 * simTTL)
		if !b.RebootRan("boot") {
			t.Error("the next leader does not know that it ran")
		}
		if v := b.Claim(t.Context(), boot)[0]; v.Outcome != election.Denied || v.Code != string(election.RefusedAlreadyRan) {
			t.Errorf("another claim: %+v", v)
		}
		b.SetJobSet(JobSet{ID: "v1:b"})
		pass(time.Second)
		if b.RebootRan("boot") {
			t.Error("it ran under a job set that is new")
		}
		if err := b.MarkRebootRan(t.Context(), "warm"); err != nil || !b.RebootRan("warm") {
			t.Errorf("marking: %v", err)
		}
		b.stop(t)
	})
}

// Version 0.12 knows only the ID, and an edit of an env_file keeps only the portable ID.
func TestOneShotIsRecordedUnderBothIDs(t *testing.T) {
	both, edited, old := JobSet{ID: "v1:a", PortableID: "v1:p"}, JobSet{ID: "v1:b", PortableID: "v1:p"}, JobSet{ID: "v1:a"}
	for name, sets := range map[string][2]JobSet{"upgrade": {old, both}, "downgrade": {both, old}, "edit": {both, edited}} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, world *memory) {
				a, b := join(t, world, 0), join(t, world, 1)
				a.SetJobSet(sets[0])
				b.SetJobSet(sets[1])
				pass(3 * time.Second)
				assert.Empty(t, b.View().Lease().Differing, "nodes with different jobs")
				boot := []election.Firing{{Job: "boot"}}
				require.Equal(t, election.Granted, a.Claim(t.Context(), boot)[0].Outcome, "outcome of the first claim")
				require.NoError(t, a.MarkRebootRan(t.Context(), "warm"))
				a.stop(t)
				pass(2 * simTTL)
				assert.True(t, b.RebootRan("warm"), "the next leader should know what has run")
				assert.Equal(t, election.Denied, b.Claim(t.Context(), boot)[0].Outcome, "outcome of the second claim")
				b.stop(t)
			})
		})
	}
}

// A lost response must not mark a one-shot as run.
func TestOneShotIsClaimedAgainAfterLostResponse(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		pass(time.Millisecond)
		a.store.faultsMu.Lock()
		a.store.after = 1
		a.store.faultsMu.Unlock()
		boot := []election.Firing{{Job: "boot"}}
		if v := a.Claim(t.Context(), boot)[0]; v.Outcome != election.Pending || v.Code != CodeNoStore {
			t.Fatalf("without an answer: %+v", v)
		}
		a.store.faultsMu.Lock()
		a.store.after = 0
		a.store.faultsMu.Unlock()
		pass(2 * simTTL)
		if a.RebootRan("boot") {
			t.Error("what was asked for and not answered counts as run")
		}
		if v := a.Claim(t.Context(), boot)[0]; v.Outcome != election.Granted {
			t.Errorf("asked for again: %+v", v)
		}
		a.stop(t)
	})
}

// A grant that is too short is logged once, and so is the recovery.
func TestGrantBelowTheFloor(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		pass(time.Second)
		setTTL := func(d time.Duration) {
			world.mu.Lock()
			defer world.mu.Unlock()
			world.ttl = d
		}
		setTTL(1500 * time.Millisecond)
		pass(2 * simTTL)
		if a.View().IsLeader() {
			t.Error("it leads on a grant that leaves half a second")
		}
		if n := a.log.Count("duration is too short"); n != 1 {
			t.Errorf("logged %d times", n)
		}
		setTTL(simTTL)
		pass(simTTL)
		if !a.View().IsLeader() || a.log.Count("is long enough again") != 1 {
			t.Error("it does not lead again")
		}
		a.stop(t)
	})
}

func TestResignWithoutStoreGivesUp(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		pass(time.Second)
		a.store.setCut(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := a.Stop(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("stop: %v", err)
		}
		if v := a.View(); v.IsLeader() || !v.Stopping() {
			t.Error("it still leads")
		}
		if err := a.Stop(t.Context()); err != nil {
			t.Errorf("a second stop: %v", err)
		}
	})
}

func TestTimingIsChecked(t *testing.T) {
	good := simTiming()
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for what, change := range map[string]func(*Timing){
		"duration":                   func(t *Timing) { t.Duration = 0 },
		"renewal period":             func(t *Timing) { t.Renew = t.Duration - ClockMargin },
		"floor":                      func(t *Timing) { t.Floor = ClockMargin },
		"call timeout":               func(t *Timing) { t.Call = -1 },
		"duration: must be at least": func(t *Timing) { t.Floor = t.Duration + 1 },
	} {
		bad := good
		change(&bad)
		assert.ErrorContains(t, bad.Validate(), what, "validating %+v", bad)
	}
}
