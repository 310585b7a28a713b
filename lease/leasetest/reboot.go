package leasetest

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// An @reboot job runs once per job-set ID.
func testReboot(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	claim := func(c *client, hold lease.Hold, set string, jobs ...string) []election.Verdict {
		t.Helper()
		verdicts, err := c.ClaimReboot(c.ctx(), hold, set, jobs)
		if err != nil || len(verdicts) != len(jobs) {
			t.Fatalf("%s claims one-shots: %d verdicts, %v", c.NodeName, len(verdicts), err)
		}
		return verdicts
	}
	hold := a.acquire()
	outcomes(t, "first claims", claim(a, hold, "v1:a", "x", "y"), "GG")
	outcomes(t, "the same again, and a new one", claim(a, hold, "v1:a", "x", "z"), "GG")
	for _, c := range []*client{a, b} {
		if ran := slices.Sorted(maps.Keys(c.read().Ran.Jobs("v1:a"))); !slices.Equal(ran, []string{"x", "y", "z"}) {
			t.Errorf("%s reads that %v ran", c.NodeName, ran)
		}
		if ran := slices.Sorted(maps.Keys(c.read().Ran.Jobs("v1:b"))); ran != nil {
			t.Errorf("%s reads that %v ran under another job set", c.NodeName, ran)
		}
	}
	a.release(hold)
	next := b.acquire()
	outcomes(t, "claims of the next holder", claim(b, next, "v1:a", "x", "new", "y"), "DGD")
	outcomes(t, "the same under another job set", claim(b, next, "v1:b", "x"), "G")
	if instance, ran := a.read().Ran.Jobs("v1:a")["x"]; !ran || instance != a.InstanceID {
		t.Errorf("the one-shot of %s ran by %q, %t", a.InstanceID, instance, ran)
	}
	b.release(next)
	last := a.acquire()
	outcomes(t, "what the holder between ran", claim(a, last, "v1:b", "x", "y"), "DG")
}

// Followers record @reboot jobs concurrently, and no update is lost.
func testMarkRan(t *testing.T, s *Setup) {
	all := s.openAll(t, 5)
	hold := all[0].acquire()
	var wg sync.WaitGroup
	for i, c := range all {
		ctx := c.ctx()
		wg.Go(func() {
			if err := c.MarkRan(ctx, "v1:a", fmt.Sprintf("job-%d", i)); err != nil {
				t.Errorf("%s records a run: %v", c.NodeName, err)
			}
		})
	}
	wg.Wait()
	want := []string{"job-0", "job-1", "job-2", "job-3", "job-4"}
	for _, c := range all {
		if ran := slices.Sorted(maps.Keys(c.read().Ran.Jobs("v1:a"))); !slices.Equal(ran, want) {
			t.Errorf("%s reads that %v ran, want %v", c.NodeName, ran, want)
		}
	}
	hold = all[0].renew(hold) // the writes of followers did not end the hold
	verdicts, err := all[0].ClaimReboot(all[0].ctx(), hold, "v1:a", []string{"job-3", "job-9"})
	testutil.Must(t, err)
	outcomes(t, "claims of what ran elsewhere", verdicts, "DG")
}
