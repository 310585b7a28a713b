// Package storetest is the conformance suite of [store.Store]. Each implementation calls [Run] from its own
// tests.
package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// patience is how long the suite waits for something that must happen.
const patience = time.Minute

var poller = testutil.Within(patience, testutil.Backoff(time.Millisecond, 100*time.Millisecond))

// Run checks running stores that share their data, each of which stands for one process. They must begin
// without values. Run replaces their Watchers, and repeats updates that fail.
//
// If fault is not nil, Run calls it three times, one call after the other, while all stores are being updated.
// It injects a fault that loses no stored data, repairs it, and returns. It runs on the goroutine of a subtest.
func Run(t *testing.T, stores []store.Store, fault func()) {
	for _, c := range []struct {
		name  string
		check func(*testing.T, []store.Store)
	}{
		{"keys", checkKeys}, {"sizes", checkSizes}, {"errors of change", checkChangeErrors},
		{"context", checkContext}, {"watch", checkWatch},
	} {
		t.Run(c.name, func(t *testing.T) { c.check(t, stores) })
	}
	t.Run("linearizable", func(t *testing.T) {
		if err := checkLinearizable(t.Context(), stores, fault); err != nil {
			t.Error(err)
		}
	})
	t.Run("reachable", func(t *testing.T) {
		for i, s := range stores {
			poller.Await(t, fmt.Sprintf("store %d is reachable", i), func() bool { _, ok := s.Heard(); return ok })
		}
	})
}

type values = map[string][]byte

// checkKeys writes and removes keys that a path, a text or a prefix search would confuse.
func checkKeys(t *testing.T, stores []store.Store) {
	var all []byte
	for b := range 256 {
		all = append(all, byte(b))
	}
	long := strings.Repeat("\xff", store.MaxKey-1)
	want := values{}
	for i, key := range []string{
		"a", "A", "a/", "/a", "a/b", "a//b", "a%2Fb", ".", "..", "a/../b", " ", "a?b#c", "\x00", "\x00a", "a\x00",
		"\xfe", "\xff", "é", string(all), long + "a", long + "b",
	} {
		want[key] = slices.Concat(all[i:i+40], all[250:])
	}
	roundTrip(t, stores, want)
}

func checkSizes(t *testing.T, stores []store.Store) {
	batch := values{}
	for i := range 3000 {
		batch[fmt.Sprintf("batch/job-%d", i)] = fmt.Appendf(nil, "the state of job number %d", i)
	}
	roundTrip(t, stores, batch)
	large := make([]byte, 100_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	roundTrip(t, stores, values{"large": large, "small": {0}})
}

// roundTrip writes new keys through the first store, and reads and removes them through the last.
func roundTrip(t *testing.T, stores []store.Store, want values) {
	t.Helper()
	first, last := stores[0], stores[len(stores)-1]
	none := values{}
	for key := range want {
		none[key] = nil
	}
	replace(t, first, none, want)
	replace(t, last, want, none)
	replace(t, first, none, none)
}

func checkChangeErrors(t *testing.T, stores []store.Store) {
	first, last := stores[0], stores[len(stores)-1]
	none := values{"old": nil, "good": nil, "new": nil}
	before := values{"old": []byte("1"), "good": []byte("1"), "new": nil}
	replace(t, first, none, before)
	refused := errors.New("refused")
	poller.Await(t, "Update returns the errors of change, and stores the other key", func() bool {
		errs := update(t.Context(), t, first, []string{"old", "good", "new"}, func(key string, _ store.Read) ([]byte, error) {
			if key == "good" {
				return []byte("2"), nil
			}
			return []byte("2"), refused
		})
		for _, i := range []int{0, 2} {
			if errs[i] == nil {
				t.Fatalf("Update returned no error for key %d, want the error of change", i)
			}
		}
		if errors.Is(errs[1], refused) {
			t.Fatalf("Update returned the error of another key for the good key: %v", errs[1])
		}
		return errors.Is(errs[0], refused) && errs[1] == nil && errors.Is(errs[2], refused)
	})
	before["good"] = []byte("2")
	replace(t, last, before, none)
}

// checkContext ends the context before and during an update. The next update settles the result.
func checkContext(t *testing.T, stores []store.Store) {
	s := stores[0]
	update(t.Context(), t, s, nil, nil)
	for _, key := range []string{"ended before", "ended during"} {
		ctx, cancel := context.WithCancel(t.Context())
		if key == "ended before" {
			cancel()
		}
		errs := update(ctx, t, s, []string{key}, func(string, store.Read) ([]byte, error) { cancel(); return []byte("1"), nil })
		cancel()
		var settled []byte
		poller.Await(t, "an update succeeds", func() bool {
			return update(t.Context(), t, s, []string{key}, func(_ string, r store.Read) ([]byte, error) {
				settled = r.Value
				return r.Value, nil
			})[0] == nil
		})
		if errs[0] == nil && string(settled) != "1" {
			t.Errorf("%s: Update succeeded, but the value is %q", key, settled)
		}
		replace(t, stores[len(stores)-1], values{key: settled}, values{key: nil})
	}
}

// replace writes the values next, and checks that their keys had the values old.
func replace(t *testing.T, s store.Store, old, next values) {
	t.Helper()
	var keys []string
	for key := range next {
		keys = append(keys, key)
	}
	var mu sync.Mutex
	read, retry := values{}, false
	poller.Await(t, "an update succeeds", func() bool {
		errs := update(t.Context(), t, s, keys, func(key string, r store.Read) ([]byte, error) {
			mu.Lock()
			defer mu.Unlock()
			read[key] = r.Value
			return next[key], nil
		})
		var failed []string
		for i, key := range keys {
			got, called := read[key]
			alreadyWritten := retry && bytes.Equal(got, next[key]) // an update that failed may have taken effect
			switch {
			case errs[i] != nil:
				failed = append(failed, key)
				if len(failed) == 1 {
					t.Logf("key %.40q: %v", key, errs[i])
				}
			case !called:
				t.Fatalf("key %.40q: Update succeeded without calling change", key)
			case !bytes.Equal(got, old[key]) && !alreadyWritten:
				t.Fatalf("key %.40q: read %.40q (%d bytes), want %.40q (%d bytes)", key, got, len(got), old[key], len(old[key]))
			}
		}
		keys, retry = failed, true
		return len(keys) == 0
	})
}

// update calls Update and checks what holds for each call.
func update(ctx context.Context, t *testing.T, s store.Store, keys []string, change store.Change) []error {
	t.Helper()
	var returned atomic.Bool
	done := make(chan []error, 1)
	go func() {
		errs := s.Update(ctx, keys, func(key string, r store.Read) ([]byte, error) {
			s.Heard() // deadlocks if the store holds its lock
			if returned.Load() {
				t.Errorf("key %.40q: change was called after Update had returned", key)
			}
			return change(key, r)
		})
		returned.Store(true)
		done <- errs
	}()
	select {
	case errs := <-done:
		if len(errs) != len(keys) {
			t.Fatalf("Update returned %d errors for %d keys", len(errs), len(keys))
		}
		return errs
	case <-time.After(patience):
		t.Fatal("Update does not return")
		return nil
	}
}
