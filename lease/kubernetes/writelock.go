package kubernetes

import (
	"context"
	"slices"
	"sync"
)

type priority bool

const (
	urgent priority = true // acquires, renews or releases
	normal priority = false
)

// writeLock serialises the writes of this process, which would otherwise conflict with each other.
// Urgent writes go before waiting claims and marks.
type writeLock struct {
	mu      sync.Mutex
	busy    bool
	waiting map[priority][]chan struct{}
}

// lock waits for the lock. The caller must unlock it unless there is an error.
func (t *writeLock) lock(ctx context.Context, u priority) error {
	t.mu.Lock()
	if !t.busy {
		t.busy = true
		t.mu.Unlock()
		return nil
	}
	mine := make(chan struct{})
	if t.waiting == nil {
		t.waiting = make(map[priority][]chan struct{})
	}
	t.waiting[u] = append(t.waiting[u], mine)
	t.mu.Unlock()

	select {
	case <-mine:
		return nil
	case <-ctx.Done():
	}
	t.mu.Lock()
	i := slices.Index(t.waiting[u], mine)
	if i >= 0 {
		t.waiting[u] = slices.Delete(t.waiting[u], i, i+1)
	}
	t.mu.Unlock()
	if i < 0 {
		t.unlock() // the lock was handed over just as ctx ended
	}
	return ctx.Err()
}

// unlock hands the lock to the next waiter.
func (t *writeLock) unlock() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, u := range []priority{urgent, normal} {
		if line := t.waiting[u]; len(line) > 0 {
			t.waiting[u] = line[1:]
			close(line[0])
			return
		}
	}
	t.busy = false
}
