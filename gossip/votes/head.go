package votes

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// The versions of the layout. The former one has no closed ranges.
const (
	format       = 2
	formerFormat = 1
)

var (
	bucketHead   = []byte("head")
	bucketVotes  = []byte("votes")
	bucketClosed = []byte("closed")
	keyHead      = []byte("head")
)

// head holds the metadata and the checksum of all other records. It is stored as JSON, a newline,
// and the CRC-32 of the JSON as eight hex digits.
type head struct {
	Format int    `json:"format"`
	Node   string `json:"node"`
	// Complete is the instant after which the file has all votes of this node.
	Complete time.Time `json:"complete"`
	// LowWater is the latest instant that was pruned without leaving a closed range, or zero.
	LowWater time.Time `json:"low_water,omitzero"`
	// Records is the number of votes and closed ranges, Sum the sum of their hashes.
	Records int    `json:"votes"`
	Sum     uint64 `json:"sum,string"`
}

// mark returns the instant up to which no firing may be granted.
func (h *head) mark() time.Time { return later(h.Complete, h.LowWater) }

func (h *head) write(tx *bolt.Tx) error {
	data, err := json.Marshal(h)
	if err != nil {
		return err
	}
	sealed := fmt.Appendf(data, "\n%08x", crc32.ChecksumIEEE(data))
	return tx.Bucket(bucketHead).Put(keyHead, sealed)
}

// parseHead is the inverse of write.
func parseHead(sealed []byte, format int) (h head, err error) {
	data, sum, found := bytes.Cut(sealed, []byte("\n"))
	if !found || fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)) != string(sum) {
		return h, fmt.Errorf("%w: header checksum mismatch", ErrDamaged)
	}
	// Check the format first: the other fields may have different types in another format.
	var version struct {
		Format int `json:"format"`
	}
	if err := json.Unmarshal(data, &version); err != nil {
		return h, fmt.Errorf("%w: invalid header: %w", ErrDamaged, err)
	}
	if version.Format != format {
		return h, fmt.Errorf("it has format %d, but this version supports only format %d", version.Format, format)
	}
	if err := json.Unmarshal(data, &h); err != nil {
		return h, fmt.Errorf("%w: invalid header: %w", ErrDamaged, err)
	}
	return h, nil
}

// put writes a record and counts it; nil deletes it.
func (h *head) put(b *bolt.Bucket, key, value []byte) error {
	// A write that was reported as failed may have succeeded.
	if old := b.Get(key); old != nil {
		h.Records--
		h.Sum -= hashOf(key, old)
	}
	if value == nil {
		return b.Delete(key)
	}
	h.Records++
	h.Sum += hashOf(key, value)
	return b.Put(key, value)
}

func (h *head) add(tx *bolt.Tx, votes []election.Vote) error { return h.putVotes(tx, votes, true) }

func (h *head) remove(tx *bolt.Tx, votes []election.Vote) error { return h.putVotes(tx, votes, false) }

// putVotes writes or deletes votes. Those on @reboot firings are not stored.
func (h *head) putVotes(tx *bolt.Tx, votes []election.Vote, present bool) error {
	b := tx.Bucket(bucketVotes)
	b.FillPercent = 0.9 // most keys are appended
	for _, v := range votes {
		if v.Firing.Reboot() {
			continue
		}
		key, value := encode(v)
		if !present {
			value = nil
		}
		if err := h.put(b, key, value); err != nil {
			return err
		}
	}
	return nil
}

// prune deletes votes and closes their instants.
func (h *head) prune(tx *bolt.Tx, p election.Pruning) error {
	b := tx.Bucket(bucketClosed)
	for _, job := range p.Jobs {
		if err := h.put(b, []byte(job), nil); err != nil {
			return err
		}
	}
	for _, v := range p.Votes {
		job := []byte(v.Firing.Job)
		ranges, err := decodeRanges(b.Get(job))
		if err != nil {
			return err
		}
		if err := h.put(b, job, encodeRanges(ranges.Close(v.Firing.At))); err != nil {
			return err
		}
	}
	if p.LowWater.After(h.LowWater) {
		h.LowWater = p.LowWater.Round(0).UTC()
	}
	return h.remove(tx, p.Votes)
}

// fill creates the buckets and records of an empty file.
func fill(tx *bolt.Tx, h head, m election.Memory) error {
	for _, name := range [][]byte{bucketHead, bucketVotes, bucketClosed} {
		if _, err := tx.CreateBucket(name); err != nil {
			return err
		}
	}
	h.Records, h.Sum = 0, 0
	for job, ranges := range m.Closed {
		if err := h.put(tx.Bucket(bucketClosed), []byte(job), encodeRanges(ranges)); err != nil {
			return err
		}
	}
	if err := h.add(tx, m.Votes); err != nil {
		return err
	}
	return h.write(tx)
}

// read returns the content of a file that must have the given format and belong to node.
func read(db *boltfile.File, format int, node string) (h head, m election.Memory, err error) {
	err = boltfile.Guard(func() error {
		return db.View(func(tx *bolt.Tx) (err error) {
			h, m, err = readRecords(tx, format)
			return err
		})
	})
	if err == nil && h.Node != node {
		err = fmt.Errorf("%w: it belongs to %q, not to %q", ErrForeign, h.Node, node)
	}
	return h, m, err
}

// readRecords returns the head and all records, after checking one against the other.
func readRecords(tx *bolt.Tx, format int) (head, election.Memory, error) {
	heads, votes, closed := tx.Bucket(bucketHead), tx.Bucket(bucketVotes), tx.Bucket(bucketClosed)
	if heads == nil || votes == nil {
		return head{}, election.Memory{}, fmt.Errorf("%w: not a votes file", ErrDamaged)
	}
	h, err := parseHead(heads.Get(keyHead), format)
	if err != nil {
		return head{}, election.Memory{}, err
	}
	var found head
	m := election.Memory{LowWater: h.mark()}
	count := func(key, value []byte) {
		found.Records++
		found.Sum += hashOf(key, value)
	}
	err = votes.ForEach(func(key, value []byte) error {
		count(key, value)
		v, err := decode(key, value)
		m.Votes = append(m.Votes, v)
		return err
	})
	if err == nil && closed != nil {
		m.Closed = make(map[string]election.Ranges)
		err = closed.ForEach(func(key, value []byte) (err error) {
			count(key, value)
			m.Closed[string(key)], err = decodeRanges(value)
			return err
		})
	}
	if err != nil {
		return head{}, election.Memory{}, err
	}
	if found.Records != h.Records || found.Sum != h.Sum {
		return head{}, election.Memory{}, fmt.Errorf("%w: it has %d records and should have %d, or some were changed", ErrDamaged, found.Records, h.Records)
	}
	return h, m, nil
}

// instantLen is the length of the instant in a key.
const instantLen = 8

// encode returns the record of a vote.
func encode(v election.Vote) (key, value []byte) {
	key = make([]byte, 0, instantLen+len(v.Firing.Job))
	key = binary.BigEndian.AppendUint64(key, uint64(v.Firing.At.UnixNano())^(1<<63))
	key = append(key, v.Firing.Job...)
	return key, []byte(v.InstanceID)
}

// decode returns the vote of a record.
func decode(key, value []byte) (election.Vote, error) {
	if len(key) <= instantLen || value == nil {
		return election.Vote{}, fmt.Errorf("%w: record %x is not a vote", ErrDamaged, key)
	}
	at := int64(binary.BigEndian.Uint64(key) ^ (1 << 63)) //nolint:gosec // the bits of a signed number
	return election.Vote{
		Firing:     election.Firing{Job: string(key[instantLen:]), At: time.Unix(0, at).UTC()},
		InstanceID: string(value),
	}, nil
}

// rangeLen is the length of a closed range: its ends in seconds since the epoch.
const rangeLen = 16

// encodeRanges returns the record of a job's closed ranges.
func encodeRanges(ranges election.Ranges) []byte {
	value := make([]byte, 0, rangeLen*len(ranges))
	for _, r := range ranges {
		value = binary.BigEndian.AppendUint64(value, uint64(r.From)) //nolint:gosec // the bits of a signed number
		value = binary.BigEndian.AppendUint64(value, uint64(r.To))   //nolint:gosec // as above
	}
	return value
}

// decodeRanges returns the closed ranges of a record, none for no record.
func decodeRanges(value []byte) (election.Ranges, error) {
	if len(value)%rangeLen != 0 {
		return nil, fmt.Errorf("%w: record %x is not a list of ranges", ErrDamaged, value)
	}
	ranges := make(election.Ranges, 0, len(value)/rangeLen+1)
	for ; len(value) > 0; value = value[rangeLen:] {
		ranges = append(ranges, election.Range{
			From: int64(binary.BigEndian.Uint64(value)),     //nolint:gosec // the bits of a signed number
			To:   int64(binary.BigEndian.Uint64(value[8:])), //nolint:gosec // as above
		})
	}
	return ranges, nil
}

// hashOf returns the hash of a record: FNV-1a over the length of the key (little endian, ended by a zero), the
// key and the value.
func hashOf(key, value []byte) uint64 {
	h := fnv.New64a()
	for n := len(key); n > 0; n >>= 8 {
		h.Write([]byte{byte(n & 0xff)})
	}
	h.Write([]byte{0})
	h.Write(key)
	h.Write(value)
	return h.Sum64()
}
