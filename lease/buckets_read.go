package lease

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
)

// Changes implements States.
func (b *Buckets) Changes(ctx context.Context) (keys []string, err error) {
	if b.following {
		keys, err = b.awaitChanges(ctx)
	} else {
		keys, err = b.takeChanges(ctx)
	}
	b.following = err == nil
	return keys, err
}

// awaitChanges waits until another process has changed a key.
func (b *Buckets) awaitChanges(ctx context.Context) ([]string, error) {
	endsWait := func(revision uint64) bool {
		var news bool
		err := b.inTurn(ctx, func() error {
			news = revision != b.revision || len(b.changed) > 0
			return nil
		})
		return news || err != nil
	}
	for {
		if err := b.records.KV.Await(ctx, b.headKey(), endsWait); err != nil {
			return nil, err
		}
		keys, err := b.takeChanges(ctx)
		if err != nil || len(keys) > 0 {
			return keys, err
		}
	}
}

// takeChanges reads the store, and returns the keys that have changed since the last call.
func (b *Buckets) takeChanges(ctx context.Context) (keys []string, err error) {
	err = b.inTurn(ctx, func() error {
		ctx, cancel := WithRequests(ctx, MaxRequests, updateLimit)
		defer cancel()
		if err := b.refresh(ctx); err != nil {
			return err
		}
		keys = slices.Collect(maps.Keys(b.changed))
		b.changed = map[string]bool{}
		return nil
	})
	return keys, err
}

// refresh brings the copy up to date. It first tries to read only the recently written buckets. On a slow link,
// those requests would last until the next heartbeat of another node, so every write of this process would be refused.
func (b *Buckets) refresh(ctx context.Context) error {
	if b.loaded && !b.slow {
		if current, err := b.readRecent(ctx); current || err != nil {
			return err
		}
	}
	return b.readAll(ctx)
}

// refreshAfter is refresh for a write that was refused a number of times. Repeated refusals show that other processes
// keep writing. The write can then succeed only if it follows the read closely, so the read must be a single request.
func (b *Buckets) refreshAfter(ctx context.Context, refusals int) error {
	if refusals > 1 {
		return b.readAll(ctx)
	}
	return b.refresh(ctx)
}

// readRecent reads the head and the buckets of the recent writes, and reports whether the copy is now current.
func (b *Buckets) readRecent(ctx context.Context) (current bool, err error) {
	stored, err := b.records.KV.Get(ctx, b.headKey())
	if err != nil {
		return false, err
	}
	// A store that was restored from a backup can reuse a revision for a different value.
	sameValue := stored.Revision == 0 || bytes.Equal(stored.Value, b.head.encode())
	if stored.Revision == b.revision && sameValue {
		return true, nil
	}

	h, _ := decodeHead(stored.Value) // readAll reports the error
	indexes := h.bucketsSince(b.head)
	if len(indexes) == 0 {
		return false, nil
	}
	values := make(map[byte][]byte, len(indexes))
	for _, index := range indexes {
		kv, err := b.records.KV.Get(ctx, b.bucketKey(index))
		if err != nil {
			return false, err
		}
		values[index] = kv.Value
	}

	next, err := b.decodeSnapshot(stored, values)
	if err != nil {
		return false, err
	}
	if !b.continuesCopy(next) {
		return false, nil // The cause may be a write between the requests, rather than data loss.
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.adopt(next)
	return true, nil
}

// readAll reads the head and all buckets in one request, which shows whether the store has lost writes.
func (b *Buckets) readAll(ctx context.Context) error {
	kvs, err := b.records.KV.List(ctx, b.prefix)
	if err != nil {
		return err
	}
	found := make(map[string]KeyValue, len(kvs))
	for _, kv := range kvs {
		found[kv.Key] = kv
	}
	values := make(map[byte][]byte, len(b.table.buckets))
	for i := range b.table.buckets {
		values[byte(i)] = found[b.bucketKey(byte(i))].Value // a missing key is an empty bucket
	}

	next, err := b.decodeSnapshot(found[b.headKey()], values)
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.continuesCopy(next) {
		b.discardCopy(next)
	}
	b.adopt(next)
	return nil
}

// bucketSnapshot is the content of the store after a read. It shares the unchanged buckets with the copy.
type bucketSnapshot struct {
	head     head
	revision uint64 // the revision of the head key
	buckets  [256]*bucket
}

// decodeSnapshot combines the copy with a head and the values of the buckets that were read, by index.
func (b *Buckets) decodeSnapshot(storedHead KeyValue, values map[byte][]byte) (*bucketSnapshot, error) {
	h, err := decodeHead(storedHead.Value)
	if err != nil {
		return nil, fmt.Errorf("key %s: %w", b.headKey(), err)
	}
	next := &bucketSnapshot{head: h, revision: storedHead.Revision, buckets: b.table.buckets}
	for i, old := range b.table.buckets {
		value, read := values[byte(i)]
		if read && checksum(value) != old.sum {
			next.buckets[i], err = decodeBucket(value)
			if err != nil {
				return nil, fmt.Errorf("key %s: %w", b.bucketKey(byte(i)), err)
			}
		}
		// The next write must be newer than every bucket, even if the head was lost.
		next.head.number = max(next.head.number, next.buckets[i].number)
	}
	return next, nil
}

// continuesCopy reports whether a snapshot can be the result of further writes to the copy: each changed bucket is
// newer than the copy, and the combined checksum of the buckets matches the head.
func (b *Buckets) continuesCopy(next *bucketSnapshot) bool {
	var sum uint32
	for i, stored := range next.buckets {
		changed := stored != b.table.buckets[i]
		if changed && stored.number <= b.head.number {
			return false
		}
		sum ^= stored.sum
	}
	return sum == next.head.sum
}

// discardCopy raises the fence after a loss of writes, and empties the copy, so that adopt rebuilds it from the
// snapshot alone. mu is held.
func (b *Buckets) discardCopy(next *bucketSnapshot) {
	b.lost = core.Time(time.Now().UnixMilli())
	b.records.Log.Warn("the store has lost data or was restored from a backup: earlier firings will not be started, because they may already have run")
	for key := range b.table.places {
		b.changed[key] = true
	}
	b.table = newTable()

	// The old table has counted sizes in the shared buckets, and the new table counts them again.
	for i, kept := range next.buckets {
		next.buckets[i] = &bucket{number: kept.number, entries: kept.entries, sum: kept.sum}
	}
}

// adopt makes the copy equal to a snapshot. mu is held.
func (b *Buckets) adopt(next *bucketSnapshot) {
	var changed []byte
	for i, old := range b.table.buckets {
		if next.buckets[i] != old {
			changed = append(changed, byte(i))
		}
	}
	// A key can be in several buckets, and the newest one has its value.
	slices.SortFunc(changed, func(i, j byte) int { return cmp.Compare(next.buckets[i].number, next.buckets[j].number) })
	for _, index := range changed {
		b.table.put(index, next.buckets[index], func(key string) { b.changed[key] = true })
	}

	b.head = next.head
	b.revision = next.revision
	b.loaded = true
}
