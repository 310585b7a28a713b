package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// Dump is the content of a DB that has no file. During an in-place upgrade, the agent passes the Dump to the agent
// that replaces it, so other versions read its JSON form.
type Dump struct {
	ReplicaID string   `json:"origin"`
	Number    uint64   `json:"number"`
	Values    []dumped `json:"values"`
}

// dumped is a key and its value, encoded as in the file.
type dumped struct {
	Bucket string          `json:"bucket"`
	Name   []byte          `json:"name"`
	Value  json.RawMessage `json:"value,omitempty"` // in a log, nil deletes the key
}

// Dump returns the content of a closed in-memory DB. It returns nil if the DB is stored in a file.
func (h *DB) Dump() (*Dump, error) {
	if h.writer != nil {
		return nil, nil
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := h.snapshot()
	d := &Dump{ReplicaID: h.replicaID, Number: h.number}
	for _, k := range slices.SortedFunc(maps.Keys(all), compareNames) {
		value, err := json.Marshal(all[k])
		if err != nil {
			return nil, err
		}
		d.Values = append(d.Values, dumped{k.bucket, []byte(k.name), value})
	}
	return d, nil
}

// Restore creates an in-memory DB with the content of a Dump and the default limits.
func Restore(d *Dump) (*DB, error) {
	h := NewMemory()
	h.replicaID, h.number = d.ReplicaID, d.Number
	started := make(map[string]Run)
	outputs := make(map[string][]Line)
	decoders := h.decoders(started)
	decoders[bucketOutput] = into(outputs)
	for _, v := range d.Values {
		if decode := decoders[v.Bucket]; decode != nil {
			if err := decode(string(v.Name), v.Value); err != nil {
				return nil, fmt.Errorf("record %q: %w", v.Name, err)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(outputs)) { // IDs sort by start
		h.records.outputs.add(id, outputs[id])
	}
	for _, run := range started {
		h.records.own.started.add(&record[Run]{number: h.nextNumber(), value: run})
	}
	h.before = h.number
	return h, nil
}

// ErrOutdated means that a file contains an older history than the Dump that was to be saved in it.
var ErrOutdated = errors.New("it is outdated, because an agent has run in memory since it was written")

// Save writes the Dump to a new file, so that OpenFile continues its history. A file that has been used stays unchanged.
func (d *Dump) Save(cfg FileConfig) error {
	file, err := boltfile.OpenOrCreate(cfg.Path, cfg.LockWait)
	if err == nil {
		err = boltfile.Guard(func() error { return file.Update(func(tx *bolt.Tx) error { return d.write(tx, cfg.Node) }) })
		err = cmp.Or(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("history file %s: %w", cfg.Path, withHint(err))
	}
	return nil
}

func (d *Dump) write(tx *bolt.Tx, node string) error {
	if bucket(tx, bucketMeta) != nil {
		return ErrOutdated
	}
	if err := prepare(tx); err != nil {
		return err
	}
	for _, v := range d.Values {
		if b := bucket(tx, v.Bucket); b != nil {
			if err := b.Put(v.Name, v.Value); err != nil {
				return err
			}
		}
	}
	meta := bucket(tx, bucketMeta)
	return cmp.Or(meta.Put(keyReplicaID, []byte(d.ReplicaID+" "+node)), meta.Put(keyNumber, encodeNumber(d.Number)))
}
