package lease

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// busyCluster has three processes, whose leader writes a state every second as a scheduler would.
type busyCluster struct {
	nodes []*member
	stop  func()

	mu      sync.Mutex
	granted time.Time // when a leader last wrote fast enough to start a job
}

func startBusy(t *testing.T, world *memory, change func(*Timing)) *busyCluster {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	c := new(busyCluster)
	for i := range 3 {
		timing := simTiming()
		change(&timing)
		x := joinWith(t, world.open(i), nil, timing)
		c.nodes = append(c.nodes, x)
		wg.Go(func() {
			for ; ctx.Err() == nil; pass(time.Second) {
				if _, reachable := x.Heard(); !reachable || !x.View().IsLeader() {
					continue
				}
				var planned time.Time
				err := x.Update(ctx, []string{"job"}, func(string, store.Read) ([]byte, error) {
					planned = time.Now()
					return []byte(planned.String()), nil
				})[0]
				if err == nil && time.Since(planned) <= updateLimit {
					c.mu.Lock()
					c.granted = time.Now()
					c.mu.Unlock()
				}
			}
		})
	}
	c.stop = func() {
		cancel()
		wg.Wait()
		for _, x := range c.nodes {
			x.stop(t)
		}
	}
	pass(simTTL)
	return c
}

// runs reports whether a job starts within a time.
func (c *busyCluster) runs(within time.Duration) bool {
	from := time.Now()
	pass(within)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.granted.After(from)
}

func (c *busyCluster) count(text string) (n int) {
	for _, x := range c.nodes {
		n += x.log.Count(text)
	}
	return n
}

// writeFault is called before each transaction of a process.
type writeFault func(ctx context.Context, writes []KeyWrite) error

func (s *memoryStore) setWriteFault(f writeFault) {
	s.faultsMu.Lock()
	defer s.faultsMu.Unlock()
	s.writeFault = f
}

var errDenied = errors.New("permission denied")

// writeFaults leave reads and renewals as they are. Each has the words in which it is reported.
var writeFaults = map[string]writeFault{
	"permission denied": func(context.Context, []KeyWrite) error { return errDenied },
	"no answer": func(ctx context.Context, _ []KeyWrite) error {
		<-Request(ctx).Done()
		return errUnreachable
	},
	"a write took 4s": func(context.Context, []KeyWrite) error { pass(4 * time.Second); return nil },
	// Only the writes of a holder have this key, so heartbeats succeed again after a handover.
	"floor": func(_ context.Context, writes []KeyWrite) error {
		if len(writes) > 2 {
			return fmt.Errorf("%s: %w", writes[1].Key, errDenied)
		}
		return nil
	},
}

func patient(t *Timing) { t.Call, t.Requests = 5*time.Second, MaxRequests }

func TestHolderThatCannotWriteHandsOver(t *testing.T) {
	for name, fault := range writeFaults {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, world *memory) {
				c := startBusy(t, world, patient)
				defer c.stop()
				c.nodes[0].store.setWriteFault(fault)
				c.nodes[1].store.setWriteFault(fault)
				pass(6 * simTTL)
				if !c.runs(2*time.Second) || !c.nodes[2].View().IsLeader() {
					t.Fatalf("the node that can write does not run the job:\n%s", c.nodes[0].log)
				}
				before := c.count("this node leads now")
				pass(4 * simTTL)
				if c.count("this node leads now") != before {
					t.Error("the leader has changed again")
				}
			})
		})
	}
}

// If no node can write, the cause is reported, and handovers become rare.
func TestNoNodeCanWrite(t *testing.T) {
	testutil.Costly(t)
	for name, fault := range writeFaults {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, world *memory) {
				c := startBusy(t, world, patient)
				defer c.stop()
				for _, x := range c.nodes {
					x.store.setWriteFault(fault)
				}
				pass(90 * time.Second)
				reported := 0
				for range 60 {
					pass(time.Second)
					if slices.ContainsFunc(c.nodes, func(x *member) bool { return strings.Contains(fmt.Sprint(x.Troubles()), name) }) {
						reported++
					}
				}
				if n := c.count("handing over"); n > len(c.nodes)*maxBackoff+1 || reported < 30 {
					t.Errorf("%d handovers; the cause was reported for %d s of the last minute", n, reported)
				}
				for _, x := range c.nodes {
					x.store.setWriteFault(nil)
				}
				if !c.runs(2 * simTTL) {
					t.Error("the job does not run again")
				}
				pass(2 * MaxRequests * updateLimit) // a follower does not write to find out whether it is still slow
				for _, x := range c.nodes {
					if troubles := x.Troubles(); len(troubles) > 0 {
						t.Errorf("%s still reports %q", x.store.who.NodeName, troubles)
					}
				}
			})
		})
	}
}

// A handover does not help after a short fault, or if the store is full or was out of reach.
func TestHolderKeepsTheLease(t *testing.T) {
	for name, fault := range map[string]func(*memoryStore){
		"short faults": func(s *memoryStore) {
			for range 10 {
				s.setWriteFault(writeFaults["permission denied"])
				pass(simTTL / 4)
				s.setWriteFault(nil)
				pass(3 * time.Second)
			}
		},
		"full": func(s *memoryStore) {
			s.setWriteFault(func(context.Context, []KeyWrite) error { return ErrFull })
			pass(3 * simTTL)
		},
		"short outage": func(s *memoryStore) {
			s.setCut(true)
			s.setWriteFault(writeFaults["permission denied"]) // writes fail at once, as without a connection
			pass(simTTL / 2)
			s.setCut(false)
			pass(simTTL / 4)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, world *memory) {
				c := startBusy(t, world, func(*Timing) {})
				defer c.stop()
				fault(c.nodes[0].store)
				c.nodes[0].store.setWriteFault(nil)
				if !c.runs(simTTL) || c.count("handing over") > 0 {
					t.Errorf("the log:\n%s", c.nodes[0].log)
				}
			})
		})
	}
}

// The reason for which a store cannot be used may be a rejected credential, not only a missing answer.
func TestUnusableStoreIsReported(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		defer a.stop(t)
		a.store.setCut(true)
		pass(2 * simTTL)
		if troubles := fmt.Sprint(a.Troubles()); !strings.Contains(troubles, errUnreachable.Error()) {
			t.Errorf("the troubles are %s", troubles)
		}
		a.store.setCut(false)
		pass(simTTL)
		if len(a.Troubles()) > 0 {
			t.Errorf("afterwards, the troubles are %q", a.Troubles())
		}
	})
}

// A node that may read the record but not acquire it reports why there is no leader.
func TestFailingAcquisitionIsReported(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		var allowed atomic.Bool
		m, _ := manage(t, &stubStore{memoryStore: world.open(0), acquire: func() error {
			if allowed.Load() {
				return nil
			}
			return errDenied
		}})
		pass(store.OutageGrace + time.Second)
		if troubles := m.Troubles(); len(troubles) != 1 || !strings.Contains(troubles[0], errDenied.Error()) {
			t.Errorf("the troubles are %q", troubles)
		}
		allowed.Store(true)
		pass(time.Second)
		if len(m.Troubles()) > 0 || !m.View().IsLeader() {
			t.Errorf("with the permission, the troubles are %q", m.Troubles())
		}
		testutil.Must(t, m.Stop(t.Context()))
	})
}

// The first write of a leader takes several requests, and longer than any single one may take.
func TestSlowStoreDelaysJobs(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		c := startBusy(t, world, func(t *Timing) { t.Call, t.RenewCall, t.Requests = 2*time.Second, 2*time.Second, MaxRequests })
		defer c.stop()
		for _, x := range c.nodes {
			x.store.setDelay(600 * time.Millisecond) // each way
		}
		c.nodes[0].stop(t)
		pass(6 * simTTL)
		for range 10 {
			if !c.runs(simTTL) {
				t.Fatalf("the job does not run:\n%s\n%s", c.nodes[1].log, c.nodes[2].log)
			}
		}
	})
}

// The agent starts no job before Start has returned.
func TestSlowStoreDoesNotHoldUpStart(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		timing, s, began := simTiming(), world.open(0), time.Now()
		timing.Call, timing.RenewCall, timing.Requests = 2*time.Second, 2*time.Second, MaxRequests
		s.setDelay(600 * time.Millisecond)
		a := joinWith(t, s, nil, timing)
		defer a.stop(t)
		if took := time.Since(began); took > timing.Call+time.Second || a.View() == nil {
			t.Errorf("Start took %s, and left the view %v", took, a.View())
		}
		pass(2 * simTTL)
		a.swap(t, "job", "granted")
	})
}
