package lease

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/store"
)

// put writes a key as a version before 0.3 does.
func (m *memory) put(key, value string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.records[key] = memoryRecord{[]byte(value), 1}
}

func (m *memory) floor() core.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return parseFloor(string(m.records["floor"].data))
}

func oldNow() string { return time.Now().UTC().Format(floorLayout) }

// The fence is the newest instant that an old version has claimed. Only the leader moves the floor.
func TestFenceAndFloor(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		lives := 0
		lead := func(what string, fence core.Time, lasts time.Duration) {
			t.Helper()
			pass(time.Second)
			a, b := join(t, world, lives), join(t, world, lives+1)
			lives += 2
			pass(lasts)
			if read := a.swap(t, "job", "a"); read.Fence != fence || world.floor() != now() {
				t.Errorf("%s: the fence is %d, want %d; the floor is %d, want %d", what, read.Fence, fence, world.floor(), now())
			}
			floor := now()
			pass(time.Second)
			if read := b.swap(t, "job", "b"); read.Fence != fence || world.floor() != floor {
				t.Errorf("%s: a follower reads the fence %d, and moves the floor from %d to %d", what, read.Fence, floor, world.floor())
			}
			b.stop(t)
			a.stop(t)
			pass(time.Second)
		}
		lead("a new store", 0, time.Second)
		lead("after a new leader", 0, time.Second)

		claimed := now()
		world.put("claims/"+oldNow()+"/3", "{}")
		world.put("running/old", "{}")
		lead("after an old leader", claimed, time.Second)
		if left := append(world.list("claims/"), world.list("running/")...); len(left) > 0 {
			t.Errorf("old keys are left: %v", left)
		}
		lead("without the old keys", claimed, time.Second)

		world.put("floor", oldNow())
		lead("after an old leader has removed its claims", now(), time.Second)
	})
}

// PreferLeader jobs are granted without a hold while the lease is free.
func TestFenceWithoutHold(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		old, s := world.open(0), world.open(1)
		fence := func() (fence core.Time) {
			if _, err := s.Read(t.Context()); err != nil {
				t.Fatal(err)
			}
			s.Update(t.Context(), nil, []string{"job"}, func(_ string, read store.Read) ([]byte, error) {
				fence = read.Fence
				return nil, nil
			})
			return fence
		}
		hold, err := old.Acquire(t.Context(), Record{})
		if err != nil || fence() != 0 {
			t.Fatalf("a fence without a claim, or %v", err)
		}
		world.put("claims/"+oldNow()+"/0", "{}")
		if err := old.Release(t.Context(), hold); err != nil || fence() != now() {
			t.Errorf("the fence is %d, want %d: %v", fence(), now(), err)
		}
	})
}
