package leasetest

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
)

// ownership is the part of a record that says who holds it.
type ownership struct {
	Holder        string
	Own, Released bool
}

func wantOwnership(t *testing.T, what string, r lease.Record, want ownership) {
	t.Helper()
	if got := (ownership{r.Holder, r.Own, r.Released}); got != want {
		t.Fatalf("%s reads %+v, want %+v", what, got, want)
	}
}

func testAcquire(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	free := b.read().Record
	wantOwnership(t, "an unused record", free, ownership{})
	if free.HolderID != "" {
		t.Fatalf("an unused record has the holder ID %q, want none", free.HolderID)
	}
	hold := a.acquire()
	if hold.Token == 0 || hold.Duration < s.Timing.Floor {
		t.Errorf("the hold is %+v, want a token and at least %v", hold, s.Timing.Floor)
	}
	own, seen := a.read().Record, b.read().Record
	wantOwnership(t, "the holder", own, ownership{Holder: a.NodeName, Own: true})
	if own.HolderID == "" {
		t.Error("the holder reads an empty holder ID")
	}
	wantOwnership(t, "another process", seen, ownership{Holder: a.NodeName})
	if seen.HolderID != own.HolderID {
		t.Errorf("another process reads the holder ID %q, want %q", seen.HolderID, own.HolderID)
	}
	if seen.Version != own.Version {
		t.Errorf("another process reads the version %q, want %q", seen.Version, own.Version)
	}
	if _, err := b.Acquire(b.ctx(), free); !errors.Is(err, lease.ErrHeld) {
		t.Errorf("acquiring a record that was free a moment ago: %v, want ErrHeld", err)
	}
	// A holder retries an acquisition whose response was lost.
	again, err := a.Acquire(a.ctx(), own)
	if err != nil || again.Token < hold.Token {
		t.Errorf("acquiring the own record again: %+v, %v; the token was %d", again, err, hold.Token)
	}
	a.renew(again)
	if now := b.read().Record; now.Holder != a.NodeName {
		t.Errorf("then %q holds it", now.Holder)
	}
}

// When five processes compete for a free record, exactly one acquires it. The token grows with each acquisition.
func testContend(t *testing.T, s *Setup) {
	all := s.openAll(t, 5)
	var token uint64
	for round := range 6 {
		seen := make([]lease.Record, len(all))
		for i, c := range all {
			seen[i] = c.read().Record
		}
		holds := make([]lease.Hold, len(all))
		errs := make([]error, len(all))
		var wg sync.WaitGroup
		for i, c := range all {
			ctx := c.ctx()
			wg.Go(func() { holds[i], errs[i] = c.Acquire(ctx, seen[i]) })
		}
		wg.Wait()
		winner := -1
		for i, err := range errs {
			switch {
			case err == nil && winner >= 0:
				t.Fatalf("round %d: %s and %s both acquired the record", round, all[winner].NodeName, all[i].NodeName)
			case err == nil:
				winner = i
			case !errors.Is(err, lease.ErrHeld):
				t.Errorf("round %d: %s: %v, want ErrHeld", round, all[i].NodeName, err)
			}
		}
		if winner < 0 {
			t.Fatalf("round %d: nobody acquired a free record: %v", round, errs)
		}
		if holds[winner].Token <= token {
			t.Errorf("round %d: the token went from %d to %d", round, token, holds[winner].Token)
		}
		token = holds[winner].Token
		for _, c := range all {
			if r := c.read().Record; r.Holder != all[winner].NodeName {
				t.Errorf("round %d: %s sees %q as the holder, not %s", round, c.NodeName, r.Holder, all[winner].NodeName)
			}
		}
		all[winner].release(holds[winner])
	}
}

// A hold that is renewed outlives its duration and keeps its token. A process that read the
// record before a renewal cannot acquire it.
func testRenew(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	hold := a.acquire()
	before := b.read().Record
	tick := time.NewTicker(s.Timing.Duration / 5)
	defer tick.Stop()
	for start := time.Now(); time.Since(start) <= s.Timing.Duration; <-tick.C {
		renewed := a.renew(hold)
		if renewed.Token != hold.Token || renewed.Duration < s.Timing.Floor {
			t.Fatalf("renewed %+v into %+v", hold, renewed)
		}
		hold = renewed
	}
	if now := a.read().Record; !now.Own || now.HolderID != before.HolderID {
		t.Errorf("after its duration the record is %+v, was %+v", now, before)
	}
	if _, err := b.Acquire(b.ctx(), before); !errors.Is(err, lease.ErrHeld) {
		t.Errorf("acquiring the record as it was before its renewals: %v, want ErrHeld", err)
	}
	a.renew(hold)
}

// testDelete deletes the record externally.
func testDelete(t *testing.T, s *Setup) { testTakenAway(t, s, s.Delete) }

// testRevoke revokes the holder's session externally.
func testRevoke(t *testing.T, s *Setup) {
	if s.Revoke == nil {
		return // a store without sessions has no such test
	}
	testTakenAway(t, s, s.Revoke)
}

func testTakenAway(t *testing.T, s *Setup, away func(testing.TB)) {
	a, b := s.open(t, 0), s.open(t, 1)
	hold := a.acquire()
	if _, err := a.swap(&hold, "job", "before"); err != nil {
		t.Fatal(err)
	}
	written := time.Now()
	away(t)
	wantOwnership(t, "the former holder", a.read().Record, ownership{})
	a.loses(hold)
	next := b.takeOver()
	if next.Token <= hold.Token {
		t.Errorf("the token went from %d to %d", hold.Token, next.Token)
	}
	a.loses(hold)
	b.renew(next)
	var read store.Read
	errs := b.Update(b.ctx(), &next, []string{"job"}, func(_ string, r store.Read) ([]byte, error) { read = r; return nil, nil })
	if errs[0] != nil {
		t.Errorf("the next holder cannot read the value: %v", errs[0])
	}
	// On Kubernetes the values are deleted with the record.
	fenced := len(read.Value) == 0 && int64(read.Fence) >= written.UnixMilli()
	if string(read.Value) != "before" && !fenced {
		t.Errorf("the next holder reads %+v, want the old value or a fence of at least %d", read, written.UnixMilli())
	}
}

// A holder that does not renew is replaced, and its later requests fail.
func testExpire(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	hold := a.acquire()
	next := b.takeOver()
	if next.Token <= hold.Token {
		t.Errorf("the token went from %d to %d", hold.Token, next.Token)
	}
	stop := b.keep("renews", next.Duration/5, func() error { _, err := b.Renew(t.Context(), next); return err })
	a.loses(hold)
	stop()
	if r := b.read().Record; !r.Own || r.Holder != b.NodeName {
		t.Errorf("the new holder reads %+v after what the former one tried", r)
	}
	b.renew(next)
	if r := a.read().Record; r.Own || r.Holder != b.NodeName {
		t.Errorf("the former holder reads %+v", r)
	}
}

func testRelease(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	hold := a.acquire()
	a.release(hold)
	released := b.read().Record
	wantOwnership(t, "a released record", released, ownership{Released: true})
	if released.HolderID != "" {
		t.Errorf("a released record has the holder ID %q, want none", released.HolderID)
	}
	a.loses(hold)
	next := b.acquire()
	if next.Token <= hold.Token {
		t.Errorf("the token went from %d to %d", hold.Token, next.Token)
	}
	a.loses(hold)
	if r := a.read().Record; r.Released || r.Holder != b.NodeName {
		t.Errorf("the record reads %+v, want it held by %s", r, b.NodeName)
	}
	b.release(next)
	// A process can acquire the record again after it has lost it.
	if last := a.acquire(); last.Token <= next.Token {
		t.Errorf("the token went from %d to %d", next.Token, last.Token)
	}
}

// A watch, if supported, reports changes by others. It ends only with its context or with an error.
func testWatch(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	w := StartWatch(t, b.Store)
	// The start of a watch is not observable, so change the record until an event arrives. A store that cannot watch
	// never sends an event.
	for start := time.Now(); w.Heard.Load() == 0 && time.Since(start) < 8*time.Second; {
		a.release(a.acquire())
		if err := w.ended.Load(); err != nil {
			t.Fatalf("the watch has ended: %v", *err)
		}
	}
	t.Logf("after %d changes, the watch ended with %v", w.Heard.Load(), w.Stop())
}
