package lease

import (
	"encoding/binary"
	"slices"

	"github.com/yacron2/yacron2/core"
)

// head is the key that each write of a bucket compares and swaps.
type head struct {
	number uint64    // the sequence number of the newest write
	sum    uint32    // table.sum
	fence  core.Time // see store.Read
	floor  core.Time // see raiseFloor
	recent []byte    // the indexes of the most recently written buckets, newest first
}

func (h head) encode() []byte {
	data := []byte{bucketFormat}
	for _, n := range []uint64{h.number, uint64(h.sum), uint64(h.fence), uint64(h.floor), uint64(len(h.recent))} { //nolint:gosec // only the bits count
		data = binary.AppendUvarint(data, n)
	}
	return append(data, h.recent...)
}

// decodeHead is the inverse of encode. It returns the zero head for empty data.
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

// bucketsSince returns the indexes of the buckets that were written after an older head. It returns nil if h.recent
// does not reach back that far.
func (h head) bucketsSince(older head) []byte {
	behind := h.number - older.number // wraps around if the store was rolled back
	if behind > uint64(len(h.recent)) {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(h.recent[:behind])))
}
