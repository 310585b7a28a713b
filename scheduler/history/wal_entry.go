package history

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
)

// walEntry is one entry of the write-ahead log. It is stored as a line with its CRC-32 in eight hexadecimal digits,
// followed by its JSON.
type walEntry struct {
	Log      string `json:"log"` // wal.id
	Sequence uint64 `json:"seq"`
	// Synced is the sequence number up to which all entries were durable when this entry was written. Version 0.6 omits it.
	Synced *uint64 `json:"synced"`
	progress
	Changes []dumped `json:"changes,omitempty"`
}

const checksumLen = 8

func checksum(data []byte) string { return fmt.Sprintf("%08x", crc32.Checksum(data, &portableIEEE)) }

// portableIEEE is a copy of the IEEE table. A copy gives the same checksums, but package crc32 computes them without the
// instruction PCLMULQDQ. On some Xeons, each use of that instruction slows down the whole core for a while, which delays
// a burst of starts far more than the slower checksum does. make peers shows the difference.
var portableIEEE = *crc32.IEEETable

// encode returns the line of the entry with some changes. The line also begins with a line break, so that it can be
// found after a damaged one.
func (e walEntry) encode(changes map[key]any) ([]byte, error) {
	// change has the JSON form of dumped. Encoding each value separately would scan it twice.
	type change struct {
		Bucket string `json:"bucket"`
		Name   []byte `json:"name"`
		Value  any    `json:"value,omitempty"`
	}
	whole := struct {
		walEntry
		Changes []change `json:"changes,omitempty"`
	}{e, make([]change, 0, len(changes))}
	for k, value := range changes {
		if err := k.validate(); err != nil { // The entry could never be applied.
			return nil, err
		}
		whole.Changes = append(whole.Changes, change{k.bucket, []byte(k.name), value})
	}
	data, err := json.Marshal(whole)
	return fmt.Appendf(nil, "\n%s%s\n", checksum(data), data), err
}

// decodeEntry reports false if a line is damaged or incomplete.
func decodeEntry(line []byte) (e walEntry, ok bool) {
	if len(line) <= checksumLen || string(line[:checksumLen]) != checksum(line[checksumLen:]) {
		return e, false
	}
	err := json.Unmarshal(line[checksumLen:], &e)
	return e, err == nil
}
