package lease

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/election"
)

func (s *memoryStore) setDelay(d time.Duration) {
	s.faultsMu.Lock()
	defer s.faultsMu.Unlock()
	s.slow = d
}

// Retries are claimed one by one. Those of one second share a few records, so separate writes conflict.
func TestManySingleClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := newMemory(false, simTTL)
		a := join(t, world, 0)
		at := time.Now().UTC()
		a.Claim(t.Context(), []election.Firing{{Job: "job-7", At: at}})
		a.stop(t)
		b := join(t, world, 1)
		defer b.stop(t)
		b.store.setDelay(10 * time.Millisecond)

		var wrong atomic.Int32
		var wg sync.WaitGroup
		for i := range 1000 {
			wg.Go(func() {
				want := election.Granted
				if i == 7 {
					want = election.Denied
				}
				if b.Claim(t.Context(), []election.Firing{{Job: fmt.Sprint("job-", i), At: at}})[0].Outcome != want {
					wrong.Add(1)
				}
			})
		}
		wg.Wait()
		if n := wrong.Load(); n > 0 {
			t.Errorf("%d claims have the wrong outcome", n)
		}
	})
}

// A claim that times out behind another one must not be written later, when no caller would run it.
func TestQueuedClaimIsDroppedWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := join(t, newMemory(false, simTTL), 0)
		defer a.stop(t)
		a.store.setDelay(50 * time.Millisecond)
		go a.Claim(t.Context(), firing("first"))
		synctest.Wait()

		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		dropped := firing("dropped")
		if v := a.Claim(ctx, dropped)[0]; v.Outcome != election.Pending || v.Code != CodeNoStore {
			t.Errorf("verdict %+v, want a pending one", v)
		}
		a.Claim(t.Context(), firing("next"))
		if v := a.Probe(t.Context(), dropped)[0]; v.Outcome != election.Pending {
			t.Errorf("the firing was claimed: %+v", v)
		}
	})
}

// PreferLeader @reboot jobs are recorded concurrently, and each write replaces the same key.
func TestManyRebootRecordsShareWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const jobs = 200
		world := newMemory(false, simTTL)
		a := join(t, world, 0)
		a.store.setDelay(time.Millisecond)
		var wg sync.WaitGroup
		for i := range jobs {
			wg.Go(func() {
				if err := a.MarkRebootRan(t.Context(), fmt.Sprint("job-", i)); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		a.stop(t)
		if n := len(world.ran.Jobs("v1:a")); n != jobs || world.ranWrites > 2 {
			t.Errorf("%d of %d jobs recorded in %d writes", n, jobs, world.ranWrites)
		}
	})
}

// The record of @reboot jobs is copied once per claim, not once per job.
func TestManyRebootClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := join(t, newMemory(false, simTTL), 0)
		defer a.stop(t)
		firings := make([]election.Firing, 2000)
		for i := range firings {
			firings[i].Job = fmt.Sprint("job-", i)
		}
		allocations := testing.AllocsPerRun(1, func() {
			for i, v := range a.Claim(t.Context(), firings) {
				if v.Outcome != election.Granted || !a.RebootRan(firings[i].Job) {
					t.Fatalf("%s: %+v", firings[i].Job, v)
				}
			}
		})
		if int(allocations) > len(firings) {
			t.Errorf("%.0f allocations for %d jobs", allocations, len(firings))
		}
	})
}
