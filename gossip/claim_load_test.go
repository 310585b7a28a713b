package gossip

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
)

// withoutFence gives a node a voter that grants past firings.
func withoutFence(t *testing.T) func(*Config) {
	return func(c *Config) {
		var err error
		if c.Voter, err = NewVoter(&memoryStore{known: true}); err != nil {
			t.Fatal(err)
		}
	}
}

// Retries are claimed concurrently, one per call. A peer closes streams beyond maxStreams.
func TestManySingleClaims(t *testing.T) {
	firings, jobs := batch(time.Now().Truncate(time.Second), 4*maxStreams)
	c := agreed(t, withoutFence(t), func(c *Config) { c.LeaderJobs, c.ConnectTimeout = jobs, time.Minute })
	var failed atomic.Int32
	var wg sync.WaitGroup
	for i := range firings {
		wg.Go(func() {
			if c.nodes["a"].Claim(t.Context(), firings[i:i+1])[0].Outcome != election.Granted {
				failed.Add(1)
			}
		})
	}
	wg.Wait()
	if n := failed.Load(); n > 0 {
		t.Errorf("%d of %d claims were not granted", n, len(firings))
	}
}

// Claims return at a majority. Those that a slow voter has not answered must leave streams for the state
// exchange, whose failure closes the session.
func TestSlowVoterKeepsFreeStreams(t *testing.T) {
	firings, jobs := batch(time.Now().Truncate(time.Second), 2*maxStreams)
	c := agreed(t, withoutFence(t), func(c *Config) { c.LeaderJobs, c.ConnectTimeout = jobs, time.Minute })
	a, slow := c.nodes["a"], c.nodes["c"]
	slow.voter.mu.Lock()
	defer slow.voter.mu.Unlock()
	for i := range firings {
		if v := a.Claim(t.Context(), firings[i:i+1])[0]; v.Outcome != election.Granted {
			t.Fatalf("claim %d: %+v", i, v)
		}
	}
	if a.links[0].measureClock(a.registry.route(slow.InstanceID())) == nil {
		t.Error("the slow voter accepts no more streams")
	}
}

func TestVoteCostIsIndependentOfRebootJobs(t *testing.T) {
	allocations := func(reboots int) float64 {
		v, err := NewVoter(&memoryStore{known: true})
		if err != nil {
			t.Fatal(err)
		}
		_, jobs := batch(time.Time{}, reboots)
		v.learnRan("", jobs, nil)
		context := election.VoterContext{Bound: true, LeaderJob: func(string) bool { return true }}
		n := 0
		return testing.AllocsPerRun(100, func() {
			n++
			answers, _, err := v.vote(context, election.ClaimRequest{InstanceID: "a", Firings: []election.Firing{{Job: fmt.Sprint(reboots, n), At: time.Unix(1, 0)}}})
			if err != nil || !answers[0].Granted() {
				t.Fatal(answers, err)
			}
		})
	}
	if none, many := allocations(0), allocations(10_000); many > none+8 {
		t.Errorf("a vote takes %.0f allocations with @reboot jobs, %.0f without", many, none)
	}
}
