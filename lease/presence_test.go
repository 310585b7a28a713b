package lease

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
)

// holderOf gives each process a journal of its own.
func holderOf(s *memoryStore) core.Holder {
	return core.Holder(crc32.ChecksumIEEE([]byte(s.who.InstanceID)))
}

// watcher is a scheduler that may hold work.
type watcher struct {
	t    *testing.T
	busy atomic.Bool
}

func (w *watcher) Observe(key string, _ []byte) {
	if strings.HasPrefix(key, BeatPrefix) {
		w.t.Errorf("the Watcher sees %q", key)
	}
}
func (*watcher) Owns(string) bool { return false }
func (*watcher) Rewrite(string)   {}
func (w *watcher) Busy() bool     { return w.busy.Load() }

func (x *member) setBusy(t *testing.T, busy bool) {
	w := &watcher{t: t}
	w.busy.Store(busy)
	x.Watch(w)
}

func (x *member) hears(t *testing.T, when string, others ...*member) {
	t.Helper()
	want := map[core.Holder]string{}
	for _, o := range append(others, x) {
		want[holderOf(o.store)] = o.store.who.NodeName
	}
	if heard, _ := x.Heard(); !maps.Equal(heard, want) {
		t.Errorf("%s, %s hears %v, want %v", when, x.store.who.NodeName, heard, want)
	}
}

// signalled reports whether Updates was signalled since the last call.
func (x *member) signalled() bool {
	select {
	case <-x.Updates():
		return true
	default:
		return false
	}
}

func TestHeartbeats(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		defer a.stop(t)
		a.setBusy(t, false)
		pass(time.Second)
		a.hears(t, "after the start", b)
		a.signalled()
		pass(simTTL)
		a.hears(t, "while b is idle")
		b.hears(t, "while the leader is idle", a)
		if !a.signalled() {
			t.Error("the absence was not signalled")
		}
		if commits, _ := world.cost(func() { pass(10 * time.Minute) }); commits > 0 {
			t.Errorf("an idle cluster writes %d times", commits)
		}

		b.setBusy(t, true)
		for range 20 {
			pass(time.Second)
			a.hears(t, "while b is busy", b)
		}
		b.store.setCut(true)
		pass(simTTL / 2)
		a.hears(t, "just after b was cut off", b)
		pass(simTTL)
		a.hears(t, "a lease duration later")
		if _, reachable := b.Heard(); reachable {
			t.Error("b can reach the store")
		}
		b.store.setCut(false)
		pass(simTTL)
		if err := b.Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		pass(2 * simTTL)
		a.hears(t, "while b waits for its jobs", b)
		b.stop(t)
		pass(time.Millisecond)
		a.hears(t, "after b has stopped")
	})
}

// The time in which a process cannot reach the store does not count as an absence of the others.
func TestStoreOutageMarksNoPeerDead(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		defer a.stop(t)
		defer b.stop(t)
		b.setBusy(t, true)
		pass(simTTL)
		for _, cut := range []bool{true, false} {
			a.store.setCut(cut)
			b.store.setCut(cut)
			for range 300 {
				pass(simTTL / 100)
				a.hears(t, fmt.Sprintf("with cut=%t", cut), b)
			}
		}
	})
}

// core.PresenceTracker takes a journal for gone when its node is heard with another one only.
func TestNodeIsBackWithAnotherJournal(t *testing.T) {
	for _, stops := range []bool{false, true} {
		inWorld(t, func(t *testing.T, world *memory) {
			a, b := join(t, world, 0), join(t, world, 1)
			defer a.stop(t)
			pass(time.Millisecond)
			b.store.setCut(true)
			defer b.stop(t)
			again := joinBy(t, world.openAs(2, Identity{NodeName: "node-b", InstanceID: "again"}), nil)
			pass(time.Second)
			if stops {
				again.stop(t)
				pass(time.Millisecond)
				a.hears(t, "after the second process has stopped")
				return
			}
			defer again.stop(t)
			pass(simTTL)
			a.hears(t, "once the earlier process is silent", again)
		})
	}
}

// A name of 256 characters can be longer than a key.
func TestLongestNodeNameIsHeard(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		name := strings.Repeat("機", 255)
		a := join(t, world, 0)
		defer a.stop(t)
		b := joinBy(t, world.openAs(1, Identity{NodeName: name + "b", InstanceID: "b"}), nil)
		defer b.stop(t)
		c := joinBy(t, world.openAs(2, Identity{NodeName: name + "c", InstanceID: "c"}), nil)
		pass(time.Second)
		a.hears(t, "after the start", b, c)
		c.stop(t)
		pass(time.Second)
		a.hears(t, "after one has stopped", b)
	})
}

func TestSilentHeartbeatsAreRemoved(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		var skipped atomic.Int64
		start, s := time.Now(), world.open(0)
		a, err := New(Config{Identity: s.who, Timing: simTiming(), Store: s,
			Clock: func() time.Duration { return time.Since(start) + time.Duration(skipped.Load()) }})
		if err != nil || a.Start(t.Context()) != nil {
			t.Fatal("it does not start", err)
		}
		defer (&member{Manager: a}).stop(t)
		join(t, world, 1).stop(t)
		for _, kept := range []bool{true, false} {
			pass(time.Second)
			skipped.Add(int64(beatExpiry * 2 / 3))
			pass(2 * maintenanceInterval)
			if own, other := s.Peek(BeatPrefix+"node-a"), s.Peek(BeatPrefix+"node-b"); len(own) == 0 || len(other) > 0 != kept {
				t.Errorf("after %v the heartbeats are %q and %q", time.Duration(skipped.Load()), own, other)
			}
		}
	})
}

func TestNewNodeExpiresOldHeartbeats(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		written := map[string]time.Time{
			"dead": time.Now().Add(-beatExpiry), "recent": time.Now().Add(-beatExpiry / 2), "clock-never-set": time.Unix(60, 0),
		}
		holder := core.Holder(100)
		for node, at := range written {
			holder++
			value := JSON(beat{Holder: holder, Regular: true, Time: at.UnixMilli()})
			a.Update(t.Context(), []string{BeatPrefix + node}, func(string, store.Read) ([]byte, error) { return value, nil })
		}
		a.stop(t)

		b := join(t, world, 1)
		defer b.stop(t)
		pass(beatWatch - 5*time.Second)
		if l := b.View().Lease(); len(l.Expired) > 0 || len(l.Silent) != 3 {
			t.Errorf("at first, expired: %v, silent: %v", l.Expired, l.Silent)
		}
		pass(15 * time.Second)
		if l := b.View().Lease(); !slices.Equal(l.Expired, []string{"dead"}) || len(l.Silent) != 2 {
			t.Errorf("after a minute, expired: %v, silent: %v", l.Expired, l.Silent)
		}
		pass(expiredKept + 2*maintenanceInterval)
		if dead, recent := b.store.Peek(BeatPrefix+"dead"), b.store.Peek(BeatPrefix+"recent"); len(dead) > 0 || len(recent) == 0 {
			t.Errorf("the heartbeats are %q and %q", dead, recent)
		}
	})
}

func TestHeartbeatsOfStoppedNodesDoNotPileUp(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		defer a.stop(t)
		defer b.stop(t)
		var keys []string
		for i := range maxBeats {
			keys = append(keys, fmt.Sprint(BeatPrefix, "pod-", i))
		}
		b.Update(t.Context(), keys, func(string, store.Read) ([]byte, error) { return JSON(beat{Phase: stopped}), nil })
		for _, kept := range []bool{true, false} {
			pass(time.Second)
			if pod, running := a.store.Peek(keys[0]), a.store.Peek(BeatPrefix+"node-b"); len(pod) > 0 != kept || len(running) == 0 {
				t.Errorf("the heartbeats are %q and %q", pod, running)
			}
			pass(2 * maintenanceInterval)
		}
	})
}

func TestOwnerOfAJobWithNodes(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		c, a, b := join(t, world, 2), join(t, world, 0), join(t, world, 1) // c leads
		all := []*member{a, b, c}
		configure := func(x *member, id string, tags ...string) { x.SetJobSet(JobSet{ID: id, Tags: tags, Placed: true}) }
		owner := func(when, want string) {
			t.Helper()
			pass(2 * simTTL)
			for _, x := range all {
				for _, policy := range []election.Policy{election.Leader, election.PreferLeader} {
					d := election.Decide(policy, true, x.View().Among(election.Selector{"db"}), "job")
					node := x.store.who.NodeName
					decision := fmt.Sprintf("%s, %s decides %+v for a %s job", when, node, d, policy)
					assert.Equal(t, want, d.Owner, "owner: %s", decision)
					assert.Equal(t, node == want, d.Action == election.Run, "whether the node runs the job: %s", decision)
					assert.Equal(t, want == "", d.Code == election.CodeNoNode, "whether no node is eligible: %s", decision)
				}
			}
		}
		for _, x := range all {
			defer x.stop(t)
			configure(x, "v1:a", "db")
		}
		owner("if the leader matches", "node-c")
		configure(c, "v1:a")
		owner("if it does not", "node-a")
		configure(a, "v1:b", "db")
		owner("if the first has other jobs", "node-b")
		if err := b.Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		all = slices.Delete(all, 1, 2)
		owner("if the second stops", "")
	})
}
