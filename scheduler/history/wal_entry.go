package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"

	bolt "go.etcd.io/bbolt"
)

// walEntry is one entry of the write-ahead log. It is stored as a line with its CRC-32 in eight hexadecimal digits,
// followed by its JSON.
type walEntry struct {
	Log      string `json:"log"` // wal.id
	Sequence uint64 `json:"seq"`
	progress
	Changes []dumped `json:"changes,omitempty"`
}

const checksumLen = 8

func checksum(data []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)) }

// encode returns the line of the entry with some changes. The line also begins with a line break, so that it can be
// found after a damaged one.
func (e walEntry) encode(changes map[key]any) ([]byte, error) {
	for k, value := range changes {
		if err := k.validate(); err != nil { // The entry could never be applied.
			return nil, err
		}
		change := dumped{Bucket: k.bucket, Name: []byte(k.name)}
		if value != nil {
			var err error
			if change.Value, err = json.Marshal(value); err != nil {
				return nil, err
			}
		}
		e.Changes = append(e.Changes, change)
	}
	data, err := json.Marshal(e)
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

// replayWAL applies the entries that the previous agent wrote after its last commit. The file can also contain older
// entries, and a power failure can leave any part of those that were not synced.
func (w *writer) replayWAL(tx *bolt.Tx) error {
	meta := bucket(tx, bucketMeta)
	id, applied := string(meta.Get(keyWAL)), decodeNumber(meta.Get(keyWALSequence))
	if id == "" { // The previous agent stopped cleanly, or had no log.
		return nil
	}
	text, err := os.ReadFile(walPath(w.cfg.Path))
	if errors.Is(err, fs.ErrNotExist) {
		w.cfg.Logger.Warn("the write-ahead log is missing, so the newest records are lost and their firings can run again", "file", walPath(w.cfg.Path))
	} else if err != nil {
		return err
	}
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		e, intact := decodeEntry(line)
		if !intact || e.Log != id || e.Sequence != applied+1 {
			continue
		}
		if err := cmp.Or(writeChanges(tx, e.Changes), e.write(tx)); err != nil {
			return err
		}
		applied++
	}
	return nil
}

func writeChanges(tx *bolt.Tx, changes []dumped) (err error) {
	for _, c := range changes {
		if c.Value == nil {
			err = cmp.Or(err, bucket(tx, c.Bucket).Delete(c.Name))
		} else {
			err = cmp.Or(err, bucket(tx, c.Bucket).Put(c.Name, c.Value))
		}
	}
	return err
}
