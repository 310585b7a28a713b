package roster

import (
	"context"
	"sync"

	"golang.org/x/time/rate"
)

// The rate at which one voter writes batches. Each write makes all members that are not confined store the whole roster.
const batchesPerSecond, batchesBurst = 1, 50

// batcher combines concurrent edits of the roster into one write.
type batcher struct {
	write  func(context.Context, func(*Roster) error) error // Node.change
	writes *rate.Limiter
	turn   chan struct{} // full while a batch is collected and written

	mu      sync.Mutex
	waiting []*batchedEdit
}

// batchedEdit is one call of batcher.change. Its fields are guarded by batcher.turn.
type batchedEdit struct {
	edit func(*Roster) error
	done bool
	err  error
}

func newBatcher(write func(context.Context, func(*Roster) error) error) *batcher {
	return &batcher{write: write, writes: rate.NewLimiter(batchesPerSecond, batchesBurst), turn: make(chan struct{}, 1)}
}

// change is like Node.change. An edit that fails does not affect the other edits of its batch.
func (b *batcher) change(ctx context.Context, edit func(*Roster) error) error {
	own := &batchedEdit{edit: edit}
	b.mu.Lock()
	b.waiting = append(b.waiting, own)
	b.mu.Unlock()

	b.turn <- struct{}{}
	defer func() { <-b.turn }()
	if !own.done {
		b.writeWaiting(ctx)
	}
	return own.err
}

// writeWaiting writes all edits that are waiting when the rate limit allows the next write. The caller has the turn.
func (b *batcher) writeWaiting(ctx context.Context) {
	err := b.writes.Wait(ctx)
	b.mu.Lock()
	batch := b.waiting
	b.waiting = nil
	b.mu.Unlock()

	if err == nil {
		err = b.write(ctx, func(r *Roster) error {
			applyEach(r, batch)
			return nil
		})
	}
	for _, e := range batch {
		e.done = true
		if err != nil {
			e.err = err
		}
	}
}

// applyEach applies the edits that succeed, and records the errors of the others.
func applyEach(r *Roster, batch []*batchedEdit) {
	for _, e := range batch {
		trial := r.clone()
		e.err = e.edit(trial)
		if e.err == nil {
			*r = *trial
		}
	}
}
