package kubernetes

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestRenewalsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const urgent, normal = true, false
		writes := newWriteLock()
		unlock, err := writes.lock(t.Context(), normal)
		testutil.Must(t, err)
		var (
			mu    sync.Mutex
			order []string
			wg    sync.WaitGroup
		)
		wait := func(ctx context.Context, name string, u bool) {
			wg.Go(func() {
				unlock, err := writes.lock(ctx, u)
				if err != nil {
					return
				}
				mu.Lock()
				order = append(order, name)
				mu.Unlock()
				unlock()
			})
			synctest.Wait() // it stands in line
		}
		given, giveUp := context.WithCancel(t.Context())
		wait(t.Context(), "update 1", normal)
		wait(given, "update given up", normal)
		wait(given, "renewal given up", urgent)
		wait(t.Context(), "update 2", normal)
		wait(t.Context(), "renewal 1", urgent)
		wait(t.Context(), "renewal 2", urgent)
		giveUp()
		synctest.Wait()
		unlock()
		wg.Wait()
		if want := []string{"renewal 1", "renewal 2", "update 1", "update 2"}; !slices.Equal(order, want) {
			t.Errorf("the turns went to %q, want %q", order, want)
		}
		if _, err := writes.lock(t.Context(), urgent); err != nil {
			t.Errorf("afterwards the turn is not free: %v", err)
		}
	})
}

// Many writers, of which some give up at any moment: there is never more than one, and
// the turn is never lost.
func TestWriteLockIsExclusive(t *testing.T) {
	var (
		writes = newWriteLock()
		inner  int // guarded by the turn: the race detector sees two
		wg     sync.WaitGroup
	)
	for i := range 8 {
		wg.Go(func() {
			for n := range 500 {
				ctx, cancel := context.WithCancel(t.Context())
				if n%3 == 0 {
					go cancel()
				}
				unlock, err := writes.lock(ctx, i%2 == 0)
				if err == nil {
					inner++
					if inner != 1 {
						t.Errorf("%d have the turn", inner)
					}
					inner--
					unlock()
				} else if !errors.Is(err, context.Canceled) {
					t.Errorf("locking failed with %v, want context.Canceled", err)
				}
				cancel()
			}
		})
	}
	wg.Wait()
	if !writes.queue.TryAcquire(1) || !writes.active.TryAcquire(1) {
		t.Error("nobody has given the turn back")
	}
}
