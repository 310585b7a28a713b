package lease

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/store"
)

const (
	// recentWrites is how far a process may be behind and still read only the buckets that have changed.
	recentWrites = 8
	// After maxStreak writes without a break, a process pauses for breakWrites times the duration of a write. Other
	// processes need that long to read the changes and to write.
	maxStreak, breakWrites = 16, 6
)

// head is the key that each write of a bucket compares and swaps.
type head struct {
	number uint64    // of the newest write
	sum    uint32    // table.sum
	fence  core.Time // see store.Read
	floor  core.Time // see raiseLegacyFloor
	recent []byte    // the buckets of the newest writes, the last one first
}

func (h head) encode() []byte {
	data := []byte{bucketFormat}
	for _, n := range []uint64{h.number, uint64(h.sum), uint64(h.fence), uint64(h.floor), uint64(len(h.recent))} { //nolint:gosec // only the bits count
		data = binary.AppendUvarint(data, n)
	}
	return append(data, h.recent...)
}

// decodeHead is the inverse of encode. No data is the zero head.
func decodeHead(data []byte) (head, error) {
	if len(data) == 0 {
		return head{}, nil
	}
	r := reader{data: data[1:], failed: data[0] != bucketFormat}
	h := head{r.number(), uint32(r.number()), core.Time(r.number()), core.Time(r.number()), r.bytes()} //nolint:gosec // only the bits count
	if r.failed || len(r.data) > 0 {
		return head{}, errDamaged
	}
	return h, nil
}

// Buckets implements States for key-value stores.
//
// The values are in up to 256 compressed buckets. A transaction replaces one bucket, and the head if that is
// unchanged. A key moves to the bucket that its update writes, so the size of a write depends on the keys that change,
// not on how many there are. That matters because etcd keeps every version until it is compacted.
type Buckets struct {
	records *Records
	prefix  string

	// turn has an element during requests, so that their results are applied in order. It guards the next fields.
	turn     chan struct{}
	head     head
	revision uint64          // of the head
	loaded   bool            // the buckets were read
	lost     core.Time       // when this process last found that the store had lost writes
	changed  map[string]bool // the keys that other processes have written since Changes returned
	legacy   legacyClaims
	streak   int       // writes without a break
	rested   time.Time // when the break after the last write is over

	following bool // the last call of Changes has succeeded; used only by Changes

	mu    sync.Mutex // guards table, which changes only during a turn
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

// Update implements States.
func (b *Buckets) Update(ctx context.Context, hold *Hold, keys []string, change store.Change) []error {
	errs, done := make([]error, len(keys)), 0
	err := b.inTurn(ctx, func() error {
		for current, refused := b.loaded, 0; done < len(keys); {
			start := time.Now()
			if !current {
				if err := b.refresh(ctx); err != nil {
					return err
				}
			}
			n, err := b.write(ctx, hold, keys[done:], errs[done:], change, !current)
			if err != nil {
				return err
			}
			done += n
			refused++
			current = n > 0
			if current {
				refused = 0
			} else if refused > 1 { // several processes compete
				_ = timing.Sleep(ctx, jitter(time.Since(start))) // the next request fails if ctx has ended
			}
		}
		return nil
	})
	for i := done; i < len(keys); i++ {
		errs[i] = err
	}
	return errs
}

// write updates as many of the keys as fit into one transaction, and returns how many those are. It returns 0 if the
// copy may be outdated. fresh says that it was read just now.
func (b *Buckets) write(ctx context.Context, hold *Hold, keys []string, errs []error, change store.Change, fresh bool) (n int, err error) {
	b.streak++
	if wait := time.Until(b.rested); wait <= 0 {
		b.streak = 0
	} else if b.streak%maxStreak == 0 {
		_ = timing.Sleep(ctx, min(wait, time.Second)) // the next request fails if ctx has ended
	}
	if err := b.readLegacyClaims(ctx, hold); err != nil {
		return 0, err
	}
	next := head{number: b.head.number + 1, fence: max(b.head.fence, b.lost, b.legacy.newest), floor: b.head.floor}
	var batch []entry
	for size := 0; n < len(keys); n++ {
		e := entry{key: keys[n]}
		e.value, errs[n] = change(e.key, store.Read{Value: b.table.places[e.key].value, Fence: next.fence})
		if errs[n] == nil && (len(e.value) > maxValue || len(e.key) > store.MaxKey) {
			errs[n] = fmt.Errorf("%w: it has %d bytes, and the limit is %d", store.ErrTooLarge, len(e.value), maxValue)
		}
		if errs[n] != nil {
			continue
		}
		size += e.size()
		if size > maxBatch {
			break
		}
		batch = append(batch, e)
	}
	if len(batch) == 0 && fresh {
		return n, nil
	} else if len(batch) == 0 {
		return 0, nil
	}
	index, entries, ok := b.table.pack(batch)
	if !ok {
		return 0, fmt.Errorf("%w: all %d keys below %s are full", store.ErrTooLarge, len(b.table.buckets), b.prefix)
	}
	written := &bucket{number: next.number, entries: entries}
	writes := []KeyWrite{{Key: b.bucketKey(index), Value: written.encode()}}
	if hold != nil {
		writes = append(writes, b.raiseLegacyFloor(&next))
	}
	next.sum = b.table.sum ^ b.table.buckets[index].sum ^ written.sum
	next.recent = append([]byte{index}, b.head.recent[:min(len(b.head.recent), recentWrites-1)]...)
	sent := time.Now()
	revision, err := b.records.KV.Commit(ctx, hold, append(writes, KeyWrite{Key: b.headKey(), Value: next.encode(), If: &b.revision}))
	if revision == 0 {
		return 0, err
	}
	b.head, b.revision, b.rested = next, revision, time.Now().Add(breakWrites*time.Since(sent))
	b.mu.Lock()
	defer b.mu.Unlock()
	b.table.put(index, written, func(string) {})
	return n, nil
}

// Changes implements States.
func (b *Buckets) Changes(ctx context.Context) (keys []string, err error) {
	for first := !b.following; err == nil && len(keys) == 0; {
		if !first {
			err = b.records.KV.Await(ctx, b.headKey(), func(revision uint64) (news bool) {
				return b.inTurn(ctx, func() error {
					news = revision != b.revision || len(b.changed) > 0
					return nil
				}) != nil || news
			})
		}
		if err == nil {
			err = b.inTurn(ctx, func() error {
				ctx, cancel := WithRequests(ctx, MaxRequests, updateLimit)
				defer cancel()
				err := b.refresh(ctx)
				if err == nil {
					keys, b.changed = slices.Collect(maps.Keys(b.changed)), map[string]bool{}
				}
				return err
			})
		}
		if first {
			break
		}
	}
	b.following = err == nil
	return keys, err
}

// refresh brings the copy up to date. It reads all buckets only if those of the recent writes are not enough.
func (b *Buckets) refresh(ctx context.Context) error {
	if b.loaded {
		kv, err := b.records.KV.Get(ctx, b.headKey())
		if err != nil || kv.Revision == b.revision && (kv.Revision == 0 || bytes.Equal(kv.Value, b.head.encode())) {
			return err
		}
		h, _ := decodeHead(kv.Value) // apply reports the error
		if behind := h.number - b.head.number; behind > 0 && behind <= uint64(len(h.recent)) {
			found := map[string]KeyValue{b.headKey(): kv}
			for _, index := range slices.Compact(slices.Sorted(slices.Values(h.recent[:behind]))) {
				found[b.bucketKey(index)], err = b.records.KV.Get(ctx, b.bucketKey(index))
				if err != nil {
					return err
				}
			}
			if ok, err := b.apply(found, false); ok || err != nil {
				return err
			}
		}
	}
	kvs, err := b.records.KV.List(ctx, b.prefix)
	if err != nil {
		return err
	}
	found := make(map[string]KeyValue, len(kvs))
	for _, kv := range kvs {
		found[kv.Key] = kv
	}
	_, err = b.apply(found, true)
	return err
}

// apply takes over a head and some buckets, or all that there are. Some are used only if the result matches the head.
// If all do not match it, or are older than the copy, the store has lost writes.
func (b *Buckets) apply(found map[string]KeyValue, all bool) (ok bool, err error) {
	h, err := decodeHead(found[b.headKey()].Value)
	if err != nil {
		return false, fmt.Errorf("key %s: %w", b.headKey(), err)
	}
	next, sum, lost := b.table.buckets, b.table.sum, false
	var indexes []byte
	for i, old := range next {
		key := b.bucketKey(byte(i))
		kv, read := found[key]
		if (read || all) && checksum(kv.Value) != old.sum {
			next[i], err = decodeBucket(kv.Value)
			if err != nil {
				return false, fmt.Errorf("key %s: %w", key, err)
			}
			sum, lost = sum^old.sum^next[i].sum, lost || next[i].number <= b.head.number
		}
		h.number = max(h.number, next[i].number)
		if next[i] != old {
			indexes = append(indexes, byte(i))
		}
	}
	lost = lost || sum != h.sum
	if lost && !all {
		return false, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	changed := func(key string) { b.changed[key] = true }
	if lost {
		b.lost = core.Time(time.Now().UnixMilli())
		b.records.Log.Warn("the store has lost data or was restored from a backup: firings up to now may have run, and do not start")
		for key := range b.table.places {
			changed(key)
		}
		b.table, indexes = newTable(), nil
		for i, kept := range next {
			next[i], indexes = &bucket{number: kept.number, entries: kept.entries, sum: kept.sum}, append(indexes, byte(i))
		}
	}
	slices.SortFunc(indexes, func(i, j byte) int { return cmp.Compare(next[i].number, next[j].number) })
	for _, i := range indexes {
		b.table.put(i, next[i], changed)
	}
	b.head, b.revision, b.loaded = h, found[b.headKey()].Revision, true
	return true, nil
}
