package leasetest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Setup is one unshared record in a store, and the faults that can be injected.
type Setup struct {
	Backend string
	Timing  lease.Timing
	// Open connects one process. The caller closes the store.
	Open func(tb testing.TB, p Process) Client

	// Delete removes the record without its holder noticing.
	Delete func(tb testing.TB)
	// Revoke ends the holder's session and so its hold; nil for a store without any.
	Revoke func(tb testing.TB)
	// Kill ends the store's processes, Start starts them on the same data, Pause and
	// Resume stop and continue them. Only RunFaults needs them.
	Kill, Start, Pause, Resume func()
	// Outages are additional temporary faults for RunOutages.
	Outages []Outage
}

// Outage is a temporary failure of the store.
type Outage struct{ Begin, End func() }

// Process is one participant.
type Process struct {
	lease.Identity
	Logger hclog.Logger
	// Now is its wall clock; nil is time.Now.
	Now func() time.Time
}

// Client is a process's connection to the store.
type Client struct {
	Store lease.Store
	Links []*realstore.Proxy // one for each server
}

// callTimeout bounds one call of a test; a store that hangs fails the test.
const callTimeout = 20 * time.Second

// who returns the identity of the n-th process, from 0.
func who(n int) lease.Identity {
	return lease.Identity{NodeName: fmt.Sprintf("node-%c", 'a'+n), InstanceID: fmt.Sprintf("%032x", 0xa0+n)}
}

// client wraps a Store with helpers that fail the test on errors.
type client struct {
	lease.Store
	lease.Identity
	t *testing.T
}

// open connects the n-th process until the test ends.
func (s *Setup) open(t *testing.T, n int) *client {
	t.Helper()
	c := s.Open(t, Process{Identity: who(n), Logger: logger(t)})
	closeAtEnd(t, c.Store)
	return &client{Store: c.Store, Identity: who(n), t: t}
}

// openAll connects n processes.
func (s *Setup) openAll(t *testing.T, n int) []*client {
	t.Helper()
	var all []*client
	for i := range n {
		all = append(all, s.open(t, i))
	}
	return all
}

func logger(tb testing.TB) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Level: hclog.Debug, Output: tb.Output()})
}

func (c *client) ctx() context.Context {
	ctx, cancel := context.WithTimeout(c.t.Context(), callTimeout)
	c.t.Cleanup(cancel)
	return ctx
}

func (c *client) read() lease.Snapshot {
	c.t.Helper()
	s, err := c.Read(c.ctx())
	if err != nil {
		c.t.Fatalf("%s reads: %v", c.NodeName, err)
	}
	return s
}

// acquire takes the record, which must be free.
func (c *client) acquire() lease.Hold {
	c.t.Helper()
	seen := c.read().Record
	if seen.Holder != "" {
		c.t.Fatalf("%s finds the record held by %s", c.NodeName, seen.Holder)
	}
	hold, err := c.Acquire(c.ctx(), seen)
	if err != nil {
		c.t.Fatalf("%s acquires: %v", c.NodeName, err)
	}
	return hold
}

func (c *client) renew(hold lease.Hold) lease.Hold {
	c.t.Helper()
	renewed, err := c.Renew(c.ctx(), hold)
	if err != nil {
		c.t.Fatalf("%s renews: %v", c.NodeName, err)
	}
	return renewed
}

// keep repeats a request, as a Manager does, until stop is called.
func (c *client) keep(what string, interval time.Duration, request func() error) (stop func()) {
	waiting, cancel := context.WithCancel(c.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for timing.Sleep(waiting, interval) == nil {
			if err := request(); err != nil {
				c.t.Errorf("%s %s: unexpected error: %v", c.NodeName, what, err)
			}
		}
	})
	return func() { cancel(); wg.Wait() }
}

func (c *client) release(hold lease.Hold) {
	c.t.Helper()
	if err := c.Release(c.ctx(), hold); err != nil {
		c.t.Fatalf("%s releases: %v", c.NodeName, err)
	}
}

// takeOver waits like a challenger until an unrenewed record has expired, and acquires it.
func (c *client) takeOver() lease.Hold {
	c.t.Helper()
	var (
		hold  lease.Hold
		seen  lease.Record
		since time.Time
	)
	testcluster.EventuallyWithin(c.t, 2*testcluster.Patience, c.NodeName+" takes the record over", func() error {
		now := c.read().Record
		if now.HolderID != seen.HolderID || now.Version != seen.Version || since.IsZero() {
			seen, since = now, time.Now()
		}
		if now.Holder != "" && (now.TTL == 0 || time.Since(since) < now.TTL) {
			return fmt.Errorf("%s holds it", now.Holder)
		}
		var err error
		hold, err = c.Acquire(c.ctx(), now)
		return err
	})
	return hold
}

// swap writes a value under the hold, which may be nil, and returns the value that it has replaced.
func (c *client) swap(hold *lease.Hold, key, value string) (old string, err error) {
	errs := c.Update(c.ctx(), hold, []string{key}, func(_ string, read store.Read) ([]byte, error) {
		old = string(read.Value)
		return []byte(value), nil
	})
	return old, errs[0]
}

// loses checks that all requests with an ended hold fail.
func (c *client) loses(hold lease.Hold) {
	c.t.Helper()
	want := func(what string, err error) {
		c.t.Helper()
		if !errors.Is(err, lease.ErrLost) {
			c.t.Errorf("%s %s with a hold that is over: %v, want ErrLost", c.NodeName, what, err)
		}
	}
	_, err := c.Renew(c.ctx(), hold)
	want("renews", err)
	_, err = c.swap(&hold, "job", "by one who lost it")
	want("writes", err)
	_, err = c.ClaimReboot(c.ctx(), hold, "v1:lost", []string{"one-shot"})
	want("claims a one-shot", err)
	want("releases", c.Release(c.ctx(), hold))
}

// outcomes checks verdicts against a string with one letter per verdict: G (granted), D (denied) or P (pending).
func outcomes(t *testing.T, what string, verdicts []election.Verdict, want string) {
	t.Helper()
	got := ""
	for _, v := range verdicts {
		got += map[election.Outcome]string{election.Granted: "G", election.Denied: "D", election.Pending: "P"}[v.Outcome]
	}
	if got != want {
		t.Errorf("%s: %s, want %s: %+v", what, got, want, verdicts)
	}
}
