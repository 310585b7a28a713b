package lease

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/store"
)

func set(value string) store.Change {
	return func(string, store.Read) ([]byte, error) { return []byte(value), nil }
}

// swap writes a value, and returns what it has read.
func (x *member) swap(t *testing.T, key, value string) (read store.Read) {
	t.Helper()
	err := x.Update(t.Context(), []string{key}, func(_ string, r store.Read) ([]byte, error) {
		read = r
		return []byte(value), nil
	})[0]
	if err != nil {
		t.Fatalf("%s writes %s: %v", x.store.who.NodeName, key, err)
	}
	return read
}

// cost returns how many transactions do causes, and how many bytes they write.
func (m *memory) cost(do func()) (commits, size int) {
	m.mu.Lock()
	m.commits, m.bytes = 0, 0
	m.mu.Unlock()
	do()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.commits, m.bytes
}

func names(format string, n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf(format, i))
	}
	return keys
}

func noise(n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(rand.Uint32())
	}
	return data
}

func inWorld(t *testing.T, f func(t *testing.T, world *memory)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(t, newMemory(false, simTTL)) })
}

// Processes that write in any order, and read at any time, see the values of a map.
func TestBucketsAreAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		world, want := newMemory(false, simTTL), map[string]string{}
		stores := []*memoryStore{world.open(0), world.open(1), world.open(2)}
		keys := names("key-%d", 12)
		// With the other buckets in use, each write has keys to keep.
		for i := range rapid.SampledFrom([]int{0, 253}).Draw(t, "filled") {
			stores[0].Update(t.Context(), nil, []string{fmt.Sprint(i)}, set(strings.Repeat("x", 300)))
		}
		seen := map[string]string{}
		for step := range rapid.IntRange(1, 60).Draw(t, "steps") {
			batch := rapid.SliceOfNDistinct(rapid.SampledFrom(keys), 1, 6, rapid.ID).Draw(t, "keys")
			remove, read := rapid.Bool().Draw(t, "remove"), map[string]string{}
			value := map[bool]string{false: fmt.Sprint(step)}[remove]
			errs := stores[rapid.IntRange(0, 1).Draw(t, "writer")].Update(t.Context(), nil, batch, func(key string, r store.Read) ([]byte, error) {
				read[key] = string(r.Value)
				if r.Fence != 0 {
					t.Fatalf("a fence at %d", r.Fence)
				}
				return []byte(value), nil
			})
			for i, key := range batch {
				if errs[i] != nil || read[key] != want[key] {
					t.Fatalf("%s: read %q, want %q: %v", key, read[key], want[key], errs[i])
				}
				want[key] = value
			}
			if rapid.IntRange(0, 4).Draw(t, "follow") > 0 {
				continue
			}
			stores[2].following = false // so that Changes does not wait
			changed, err := stores[2].Changes(t.Context())
			for _, key := range changed {
				seen[key] = string(stores[2].Peek(key))
			}
			for key := range want {
				if seen[key] != want[key] || err != nil {
					t.Fatalf("%s: the follower has %q, want %q: %v", key, seen[key], want[key], err)
				}
			}
		}
	})
}

func FuzzDecodeBucket(f *testing.F) {
	f.Add([]byte{1, 1, 1, 'k', 1, 'v'})
	f.Add(head{1, 2, 3, 4, []byte{5}}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if h, err := decodeHead(data); err == nil {
			if again, err := decodeHead(h.encode()); err != nil || !bytes.Equal(again.encode(), h.encode()) {
				t.Errorf("%+v becomes %+v, %v", h, again, err)
			}
		}
		if b, err := decodeBucket(append([]byte{bucketFormat}, compress(data)...)); err == nil {
			if again, err := decodeBucket(b.encode()); err != nil || !bytes.Equal(again.encode(), b.encode()) {
				t.Errorf("%+v becomes %+v, %v", b, again, err)
			}
		}
	})
}

func TestManyKeysNeedFewWrites(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		defer a.stop(t)
		pass(time.Second)
		a.store.setDelay(10 * time.Millisecond)
		commits, _ := world.cost(func() {
			errs := a.Update(t.Context(), names("job-%d", 10_000), func(string, store.Read) ([]byte, error) { return noise(100), nil })
			if err := errors.Join(errs...); err != nil {
				t.Error(err)
			}
		})
		if commits > 5 {
			t.Errorf("10,000 keys take %d transactions", commits)
		}
		commits, _ = world.cost(func() {
			var wg sync.WaitGroup
			for _, key := range names("job-%d", 1000) {
				wg.Go(func() { a.swap(t, key, "ended") })
			}
			wg.Wait()
		})
		if commits > 2 {
			t.Errorf("1,000 concurrent calls take %d transactions", commits)
		}
	})
}

// The size of a write does not depend on the keys that stay as they are.
func TestWritesAreSmall(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		defer a.stop(t)
		keys, random := names("job-%d", 1020), func(string, store.Read) ([]byte, error) { return noise(40), nil }
		a.Update(t.Context(), keys, random)
		minute := func() {
			for i := 0; i < len(keys); i += 17 {
				a.Update(t.Context(), keys[i:i+17], random)
			}
		}
		minute()
		if commits, size := world.cost(minute); commits != 60 || size > 60*len(keys) {
			t.Errorf("%d transactions write %d bytes", commits, size)
		}
	})
}

func TestTooLargeValueFailsAlone(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		defer a.stop(t)
		sizes := map[string]int{"small": 1, "too large": maxValue + 1, "largest": maxValue}
		errs := a.Update(t.Context(), []string{"small", "too large", "largest"}, func(key string, _ store.Read) ([]byte, error) {
			return noise(sizes[key]), nil
		})
		assert.NoError(t, errs[0], "writing the small value")
		assert.ErrorIs(t, errs[1], store.ErrTooLarge, "writing the value that is too large")
		assert.NoError(t, errs[2], "writing the largest value")
		_, reachable := a.Heard()
		assert.True(t, reachable, "the store should still count as reachable")
	})
}

// An update that times out behind another one is not written later.
func TestQueuedUpdateIsDroppedWithItsContext(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		defer a.stop(t)
		a.store.setDelay(50 * time.Millisecond)
		go a.Update(t.Context(), []string{"first"}, set("1"))
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := a.Update(ctx, []string{"dropped"}, set("1"))[0]; !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the error is %v", err)
		}
		if read := a.swap(t, "dropped", ""); len(read.Value) > 0 {
			t.Error("it was written")
		}
	})
}

// A process that writes without a break leaves room for one that must read its changes first.
func TestBusyWriterLetsOthersWrite(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		defer a.stop(t)
		defer b.stop(t)
		a.store.setDelay(10 * time.Millisecond)
		b.store.setDelay(10 * time.Millisecond)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() {
			for ctx.Err() == nil {
				a.Update(ctx, []string{"busy"}, set("1"))
			}
		}()
		for range 20 {
			pass(70 * time.Millisecond)
			b.swap(t, "other", "1")
		}
	})
}

// Each request between a read and the write gives the other processes of a pool more time to write first.
func TestRefusedWriterReadsInOneRequest(t *testing.T) {
	world := newMemory(false, simTTL)
	writer, rival := world.open(0), world.open(1)
	requests := 0
	writer.toStore = func(context.Context) bool {
		requests++
		return true
	}
	var requestsAtAttempt []int
	errs := writer.Update(t.Context(), nil, []string{"job"}, func(string, store.Read) ([]byte, error) {
		requestsAtAttempt = append(requestsAtAttempt, requests)
		if attempt := len(requestsAtAttempt); attempt <= 2 {
			for i := range 3 {
				rival.Update(t.Context(), nil, []string{fmt.Sprint(attempt, "-", i)}, set("1"))
			}
		}
		return []byte("1"), nil
	})
	require.NoError(t, errs[0], "the write")
	require.Len(t, requestsAtAttempt, 3, "attempts")
	assert.Equal(t, 2, requestsAtAttempt[2]-requestsAtAttempt[1], "requests after the second attempt: its refused write and one read")
}

func TestOnlyTheLeaderHasAToken(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a, b := join(t, world, 0), join(t, world, 1)
		defer a.stop(t)
		defer b.stop(t)
		if x, y := a.swap(t, "job", "a"), b.swap(t, "job", "b"); x.Token != world.tokens[0] || y.Token != 0 {
			t.Errorf("the leader has the token %d, the follower %d; the store has given out %v", x.Token, y.Token, world.tokens)
		}
	})
}

// A leader that has not noticed the end of its hold writes nothing, even if no other process has written since.
func TestWriteNeedsTheHold(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		defer a.stop(t)
		pass(time.Millisecond)
		world.mu.Lock()
		token := world.holder.token
		world.holder = nil
		world.mu.Unlock()
		if err := a.Update(t.Context(), []string{"job"}, set("granted"))[0]; !errors.Is(err, ErrLost) {
			t.Errorf("the error is %v", err)
		}
		if read := a.swap(t, "job", ""); len(read.Value) > 0 || read.Token == token {
			t.Errorf("the next update reads %+v", read)
		}
	})
}

func now() core.Time { return core.Time(time.Now().UnixMilli()) }

// A process that notices a loss fences up to that time, also for processes that start later.
func TestLostWritesAreFenced(t *testing.T) {
	for name, lose := range map[string]func(records, backup map[string]memoryRecord){
		"deleted":  func(records, _ map[string]memoryRecord) { clear(records) },
		"restored": func(records, backup map[string]memoryRecord) { clear(records); maps.Copy(records, backup) },
		"no head":  func(records, _ map[string]memoryRecord) { delete(records, "state/head") },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, world *memory) {
				a := join(t, world, 0)
				a.swap(t, "job", "old")
				pass(time.Second)
				world.mu.Lock()
				backup := maps.Clone(world.records)
				world.mu.Unlock()
				if read := a.swap(t, "job", "new"); read.Fence != 0 {
					t.Errorf("a fence at %d before the loss", read.Fence)
				}
				pass(time.Second)
				world.mu.Lock()
				lose(world.records, backup)
				world.mu.Unlock()
				lost := now()
				if read := a.swap(t, "job", "newer"); read.Fence != lost {
					t.Errorf("the fence is %d, want %d", read.Fence, lost)
				}
				a.stop(t)
				pass(time.Second)
				b := join(t, world, 1)
				defer b.stop(t)
				if read := b.swap(t, "job", ""); read.Fence != lost || string(read.Value) != "newer" {
					t.Errorf("the next process reads %+v, want the fence %d", read, lost)
				}
			})
		})
	}
}

// A damaged bucket is not overwritten. Once it is deleted, its loss is fenced.
func TestDamagedBucket(t *testing.T) {
	inWorld(t, func(t *testing.T, world *memory) {
		world.open(0).Update(t.Context(), nil, []string{"job"}, set("state"))
		world.records["state/00"] = memoryRecord{[]byte("by hand"), 1}
		a := join(t, world, 0)
		defer a.stop(t)
		if err := a.Update(t.Context(), []string{"job"}, set(""))[0]; err == nil || !strings.Contains(err.Error(), "state/00: it is damaged") {
			t.Errorf("the error is %v", err)
		}
		world.mu.Lock()
		delete(world.records, "state/00")
		world.mu.Unlock()
		if read := a.swap(t, "job", ""); read.Fence != now() {
			t.Errorf("the fence is %d, want %d", read.Fence, now())
		}
	})
}
