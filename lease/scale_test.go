package lease

import (
	"fmt"
	"sync"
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
				if v.Outcome != election.Granted {
					t.Fatalf("the claim of %s got %+v, want it granted", firings[i].Job, v)
				}
				if !a.RebootRan(firings[i].Job) {
					t.Fatalf("%s is not recorded as having run", firings[i].Job)
				}
			}
		})
		if int(allocations) > len(firings) {
			t.Errorf("%.0f allocations for %d jobs", allocations, len(firings))
		}
	})
}
