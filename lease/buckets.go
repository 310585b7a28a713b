package lease

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/store"
)

const (
	// recentWrites is how many writes a process may miss and still read only the buckets that have changed.
	recentWrites = 8
	// After maxStreak writes without a break, a process pauses for breakWrites times the duration of a write. Other
	// processes need that long to read the changes and to write.
	maxStreak, breakWrites = 16, 6
	// slowCommit is the duration of a transaction above which the link to the store counts as slow.
	slowCommit = 500 * time.Millisecond
)

// Buckets implements States for key-value stores.
//
// The values are stored in up to 256 compressed buckets, and each process keeps a copy of them in memory. A
// transaction replaces one bucket and the head key, provided that no other process has changed the head. An updated
// key moves into the bucket that is being written, so the size of a write depends on the changed keys and not on the
// total number of keys. Small writes matter because etcd keeps every version until compaction.
type Buckets struct {
	records *Records
	prefix  string

	// turn is a lock that is held during requests, so that their results are applied in order. It is a channel so
	// that waiting can be cancelled. It guards the fields in this group.
	turn        chan struct{}
	head        head
	revision    uint64          // the revision of the head key
	loaded      bool            // the buckets were read
	lost        core.Time       // when this process last found that the store had lost writes
	changed     map[string]bool // the keys that other processes have written since Changes returned
	found       foundFloor
	streak      int       // writes without a break
	breakEndsAt time.Time // when the break after the last write is over
	slow        bool      // the last transaction took longer than slowCommit

	following bool // the last call of Changes has succeeded; used only by Changes

	mu    sync.Mutex // guards table; a writer must also hold turn
	table *table
}

// NewBuckets returns the states that are kept in keys with the prefix.
func NewBuckets(records *Records, prefix string) *Buckets {
	return &Buckets{records: records, prefix: prefix, turn: make(chan struct{}, 1), table: newTable(), changed: map[string]bool{}}
}

func (b *Buckets) headKey() string             { return b.prefix + "head" }
func (b *Buckets) bucketKey(index byte) string { return fmt.Sprintf("%s%02x", b.prefix, index) }

// inTurn calls do while no other request is under way.
func (b *Buckets) inTurn(ctx context.Context, do func() error) error {
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
		return do()
	case <-ctx.Done():
		return fmt.Errorf("waiting for an earlier request to the store: %w", ctx.Err())
	}
}

// Peek implements States.
func (b *Buckets) Peek(key string) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.table.places[key].value
}

// PeekKeys implements States.
func (b *Buckets) PeekKeys(prefix string) (keys []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key, p := range b.table.places {
		if strings.HasPrefix(key, prefix) && len(p.value) > 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// Update implements States.
func (b *Buckets) Update(ctx context.Context, hold *Hold, keys []string, change store.Change) []error {
	errs := make([]error, len(keys))
	u := &bucketUpdate{hold: hold, change: change, keys: keys, errs: errs}
	err := b.inTurn(ctx, func() error { return b.writeAll(ctx, u) })
	for i := range u.errs {
		u.errs[i] = err
	}
	return errs
}

// bucketUpdate is the remaining work of one call of Update.
type bucketUpdate struct {
	hold   *Hold
	change store.Change
	keys   []string
	errs   []error // the part of the result that belongs to keys
}

// writeAll sends transactions until no key remains. It reads the store only if the copy may be outdated.
func (b *Buckets) writeAll(ctx context.Context, u *bucketUpdate) error {
	refusals := 0
	for len(u.keys) > 0 {
		start := time.Now()
		mustRead := !b.loaded || refusals > 0
		if mustRead {
			if err := b.refreshAfter(ctx, refusals); err != nil {
				return err
			}
		}

		done, err := b.write(ctx, u, mustRead)
		if err != nil {
			return err
		}
		if done > 0 {
			u.keys = u.keys[done:]
			u.errs = u.errs[done:]
			refusals = 0
			continue
		}

		refusals++
		slowLeader := b.slow && u.hold != nil // Its requests leave enough time for the others, and its jobs are waiting.
		if refusals > 1 && !slowLeader {      // several processes compete
			_ = timing.Sleep(ctx, jitter(time.Since(start))) // the next request fails if ctx has ended
		}
	}
	return nil
}

// write updates as many keys as fit into one transaction, and returns their number. It returns 0 if the copy may be
// outdated. fresh says that the copy was read just now.
func (b *Buckets) write(ctx context.Context, u *bucketUpdate, fresh bool) (done int, err error) {
	b.pauseAfterStreak(ctx)
	if err := b.readFloor(ctx, u.hold); err != nil {
		return 0, err
	}

	fence := max(b.head.fence, b.lost, b.found.fence)
	batch, done := b.nextBatch(u, fence)
	if len(batch) == 0 {
		// There is no transaction to validate the copy, so the results count only if the copy was just read.
		if !fresh {
			return 0, nil
		}
		return done, nil
	}

	committed, err := b.commit(ctx, u.hold, batch, fence)
	if !committed {
		return 0, err
	}
	if u.hold != nil {
		b.deleteClaims(ctx, u.hold)
	}
	return done, nil
}

// pauseAfterStreak counts a write. After maxStreak writes in a row, it waits so that other processes can write.
func (b *Buckets) pauseAfterStreak(ctx context.Context) {
	wait := time.Until(b.breakEndsAt)
	if wait <= 0 {
		b.streak = 0
		return
	}
	b.streak++
	if b.streak%maxStreak == 0 {
		_ = timing.Sleep(ctx, min(wait, time.Second)) // the next request fails if ctx has ended
	}
}

// nextBatch computes new values until a transaction is full. done also counts the keys that got an error instead.
func (b *Buckets) nextBatch(u *bucketUpdate, fence core.Time) (batch []entry, done int) {
	size := 0
	for i, key := range u.keys {
		value, err := u.change(key, store.Read{Value: b.table.places[key].value, Fence: fence})
		tooLarge := len(value) > maxValue || len(key) > store.MaxKey
		if err == nil && tooLarge {
			err = fmt.Errorf("%w: it has %d bytes, and the limit is %d", store.ErrTooLarge, len(value), maxValue)
		}
		u.errs[i] = err
		if err != nil {
			continue
		}

		e := entry{key: key, value: value}
		size += e.size()
		if size > maxBatch {
			return batch, i
		}
		batch = append(batch, e)
	}
	return batch, len(u.keys)
}

// commit stores a batch in one bucket, unless another process has changed the head.
func (b *Buckets) commit(ctx context.Context, hold *Hold, batch []entry, fence core.Time) (committed bool, err error) {
	index, entries, ok := b.table.pack(batch)
	if !ok {
		return false, fmt.Errorf("%w: all %d keys below %s are full", store.ErrTooLarge, len(b.table.buckets), b.prefix)
	}
	written := &bucket{number: b.head.number + 1, entries: entries}
	writes := []KeyWrite{{Key: b.bucketKey(index), Value: written.encode()}} // encode sets written.sum

	stillRecent := b.head.recent[:min(len(b.head.recent), recentWrites-1)]
	next := head{
		number: written.number,
		sum:    b.table.sum ^ b.table.buckets[index].sum ^ written.sum,
		fence:  fence,
		floor:  b.head.floor,
		recent: append([]byte{index}, stillRecent...),
	}
	if hold != nil {
		writes = append(writes, b.raiseFloor(&next))
	}
	writes = append(writes, KeyWrite{Key: b.headKey(), Value: next.encode(), If: &b.revision})

	sent := time.Now()
	revision, err := b.records.KV.Commit(ctx, hold, writes)
	b.slow = time.Since(sent) > slowCommit
	if revision == 0 {
		return false, err
	}
	b.head = next
	b.revision = revision
	b.breakEndsAt = time.Now().Add(breakWrites * time.Since(sent))

	b.mu.Lock()
	defer b.mu.Unlock()
	b.table.put(index, written, func(string) {})
	return true, nil
}
