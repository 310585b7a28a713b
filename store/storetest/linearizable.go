package storetest

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/yacron2/yacron2/store"
)

var errNotLinearizable = errors.New("the updates are not linearizable")

// swap is the last call of change in one update of one key.
type swap struct {
	read, written string
	failed        bool // it may or may not have happened
}

// register is the model of one key.
func register() porcupine.Model {
	model := porcupine.NondeterministicModel{
		Init: func() []any { return []any{""} },
		Step: func(value, input, _ any) (next []any) {
			s := input.(swap)
			if value == s.read {
				next = append(next, s.written)
			}
			if s.failed {
				next = append(next, value)
			}
			return next
		},
		Equal: func(a, b any) bool { return a == b },
	}
	return model.ToModel()
}

// history records updates by key. Its clock is a counter.
type history struct {
	stores []store.Store
	clock  atomic.Int64

	mu  sync.Mutex
	ops map[string][]porcupine.Operation
}

// update updates keys through one store and reports whether all succeeded. Most results are unique, some are
// the value that was read, and some remove the key. If during is not nil, each change calls it.
func (h *history) update(ctx context.Context, client int, keys []string, during func()) bool {
	swaps := map[string]swap{}
	call := h.clock.Add(1)
	errs := h.stores[client].Update(ctx, keys, func(key string, r store.Read) ([]byte, error) {
		n := h.clock.Add(1)
		s := swap{read: string(r.Value), written: fmt.Sprint(n)}
		switch {
		case during != nil:
			during()
		case n%11 == 10:
			s.written = ""
		case n%7 == 6:
			s.written = s.read
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		swaps[key] = s
		return []byte(s.written), nil
	})
	end := h.clock.Add(1)
	h.mu.Lock()
	defer h.mu.Unlock()
	for i, key := range keys {
		s, called := swaps[key]
		if !called {
			continue
		}
		op := porcupine.Operation{ClientId: client, Call: call, Return: math.MaxInt64}
		s.failed = errs[i] != nil
		op.Input = s
		ops := append(h.ops[key], op)
		for j := range ops { // a success settles the failures of its store
			if !s.failed && ops[j].ClientId == client {
				ops[j].Return = min(ops[j].Return, end)
			}
		}
		h.ops[key] = ops
	}
	return errors.Join(errs...) == nil
}

// read reads a key through one store, if that is a store.Reader.
func (h *history) read(ctx context.Context, client int, key string) {
	reader, ok := h.stores[client].(store.Reader)
	if !ok {
		return
	}
	call := h.clock.Add(1)
	value, err := reader.Read(ctx, key)
	if end := h.clock.Add(1); err == nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.ops[key] = append(h.ops[key], porcupine.Operation{ClientId: client, Call: call, Return: end, Input: swap{read: string(value), written: string(value)}})
	}
}

// overtake updates a key through the last store while the first one is between its read and its write.
func (h *history) overtake(ctx context.Context, keys []string) {
	var wg sync.WaitGroup
	defer wg.Wait()
	h.update(ctx, 0, keys, sync.OnceFunc(func() {
		done := make(chan struct{})
		wg.Go(func() { h.update(ctx, len(h.stores)-1, keys, func() {}); close(done) })
		select {
		case <-done:
		case <-time.After(time.Second): // the other update may need this store's help
		}
	}))
}

// checkLinearizable updates the same keys from all stores, with two calls under way in each.
func checkLinearizable(ctx context.Context, stores []store.Store, fault func()) error {
	h := &history{stores: stores, ops: map[string][]porcupine.Operation{}}
	groups := [][]string{{"shared/a"}, {"shared/b", "shared/c", "shared/d"}}
	if len(stores) > 1 {
		h.overtake(ctx, groups[0])
	}
	var wg sync.WaitGroup
	var repaired, stuck atomic.Bool
	repaired.Store(fault == nil)
	for client := range stores {
		for _, keys := range groups {
			wg.Go(func() {
				for !repaired.Load() {
					h.read(ctx, client, keys[0])
					h.update(ctx, client, keys, nil)
					<-time.After(10 * time.Millisecond) // keeps the history short
				}
				for range 8 {
					h.read(ctx, client, keys[0])
					if !stuck.Load() && !poller.Until(func() bool { return h.update(ctx, client, keys, nil) }) {
						stuck.Store(true)
					}
				}
			})
		}
	}
	func() {
		defer wg.Wait()
		defer repaired.Store(true) // also if fault ends the goroutine
		for i := 0; fault != nil && i < 3; i++ {
			fault()
		}
	}()
	if stuck.Load() {
		return errors.New("updates keep failing without a fault")
	}
	for key, ops := range h.ops {
		if !porcupine.CheckOperations(register(), ops) {
			var b strings.Builder
			for _, op := range ops {
				fmt.Fprintf(&b, "\nstore %d, from %d to %d: %+v", op.ClientId, op.Call, op.Return, op.Input)
			}
			return fmt.Errorf("key %s: %w:%s", key, errNotLinearizable, &b)
		}
	}
	return nil
}
