package lease

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"

	"github.com/yacron2/yacron2/store"
)

const (
	// maxValue is the size limit of one value on etcd and Consul, in bytes.
	maxValue = 256 << 10
	// maxBatch limits the size of the changed entries in one transaction, and maxBucket limits the size of the whole
	// bucket. Both are in bytes before compression. Consul accepts requests of up to 512 KiB, with the values in
	// base64.
	maxBatch, maxBucket = maxValue + store.MaxKey + entryOverhead, 360 << 10
	// entryOverhead is the most bytes that the two length prefixes of an encoded entry need.
	entryOverhead = 5
	// bucketFormat is the first byte of a bucket and of the head.
	bucketFormat = 1
)

var errDamaged = errors.New("it is damaged, or of a later version")

// entry is a key with its value. An empty value hides the key in older buckets.
type entry struct {
	key   string
	value []byte
}

func (e entry) size() int { return len(e.key) + len(e.value) + entryOverhead }

// bucket is the content of one key of the store. The zero value is a bucket that was never written.
type bucket struct {
	number  uint64 // the sequence number of the write that stored the bucket
	entries []entry
	sum     uint32 // the checksum of the encoded bucket
	size    int    // the total size of the entries
	live    int    // the size of the entries that no newer bucket has replaced
}

// encode returns the bucket as it is stored, and sets its sum. Keys and values are listed apart, which
// compresses better.
func (b *bucket) encode() []byte {
	var keys, values []byte
	for _, e := range b.entries {
		keys = append(binary.AppendUvarint(keys, uint64(len(e.key))), e.key...)
		values = append(binary.AppendUvarint(values, uint64(len(e.value))), e.value...)
	}
	plain := binary.AppendUvarint(binary.AppendUvarint(nil, b.number), uint64(len(b.entries)))
	data := append([]byte{bucketFormat}, compress(slices.Concat(plain, keys, values))...)
	b.sum = checksum(data)
	return data
}

// decodeBucket is the inverse of encode. It returns the zero bucket for empty data.
func decodeBucket(data []byte) (*bucket, error) {
	b := &bucket{sum: checksum(data)}
	if len(data) == 0 {
		return b, nil
	}
	plain, err := decompress(data[1:])
	r := reader{data: plain, failed: err != nil || data[0] != bucketFormat}
	b.number = r.number()
	for n := r.number(); n > 0 && !r.failed; n-- {
		b.entries = append(b.entries, entry{key: string(r.bytes())})
	}
	for i := range b.entries {
		b.entries[i].value = r.bytes()
	}
	if r.failed || len(r.data) > 0 {
		return nil, errDamaged
	}
	return b, nil
}

// reader takes numbers and strings from the start of data.
type reader struct {
	data   []byte
	failed bool
}

func (r *reader) number() uint64 {
	x, n := binary.Uvarint(r.data)
	r.data = r.data[max(n, 0):]
	r.failed = r.failed || n <= 0
	return x
}

func (r *reader) bytes() (b []byte) {
	n := r.number()
	r.failed = r.failed || n > uint64(len(r.data))
	if !r.failed {
		b = r.data[:n:n]
		r.data = r.data[n:]
	}
	return b
}

// table is a copy of all buckets. If a key is in several buckets, the newest bucket contains its current value.
type table struct {
	buckets [256]*bucket
	sum     uint32 // the XOR of the checksums of all buckets
	places  map[string]place
}

// place holds the current value of a key, and the bucket that contains this value.
type place struct {
	in     *bucket
	value  []byte
	copies int // how many buckets have the key
}

func newTable() *table {
	t, empty := &table{places: map[string]place{}}, new(bucket)
	for i := range t.buckets {
		t.buckets[i] = empty
	}
	return t
}

// put replaces a bucket with one that is newer than all others. It passes the keys whose values change to changed.
func (t *table) put(index byte, b *bucket, changed func(key string)) {
	for _, e := range b.entries {
		p := t.places[e.key]
		if p.in != nil {
			p.in.live -= entry{e.key, p.value}.size()
		}
		if !bytes.Equal(p.value, e.value) {
			changed(e.key)
		}
		t.places[e.key] = place{b, e.value, p.copies + 1}
		b.size += e.size()
		b.live += e.size()
	}
	old := t.buckets[index]
	for _, e := range old.entries {
		p := t.places[e.key]
		p.copies--
		if p.copies > 0 {
			t.places[e.key] = p
			continue
		}
		delete(t.places, e.key)
		if len(p.value) > 0 {
			changed(e.key)
		}
	}
	t.buckets[index] = b
	t.sum ^= old.sum ^ b.sum
}

// pack chooses the bucket that a batch replaces. It returns the batch together with the entries of that bucket that
// are still needed. It prefers a bucket with little to keep and much to drop, so keys that change together stay in a
// bucket of their own. ok is false if no bucket has room.
func (t *table) pack(batch []entry) (index byte, entries []entry, ok bool) {
	size := 0
	replaced := make(map[string]bool, len(batch))
	freed := map[*bucket]int{}
	for _, e := range batch {
		p := t.places[e.key]
		size += e.size()
		replaced[e.key] = true
		freed[p.in] += entry{e.key, p.value}.size()
	}
	least := 0
	for i, b := range t.buckets {
		keep := b.live - freed[b]
		drop := b.size - keep
		cost := 4*keep - drop
		hasRoom := keep+size <= maxBucket
		if hasRoom && (!ok || cost < least) {
			index, least, ok = byte(i), cost, true
		}
	}
	for _, e := range t.buckets[index].entries {
		p := t.places[e.key]
		isCurrent := p.in == t.buckets[index] && !replaced[e.key]
		isNeeded := len(e.value) > 0 || p.copies > 1 // An empty value stays while it hides an older value.
		if isCurrent && isNeeded {
			batch = append(batch, e)
		}
	}
	return index, batch, ok
}

// checksum is 0 for no data.
func checksum(data []byte) uint32 { return crc32.ChecksumIEEE(data) }
