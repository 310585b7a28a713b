package history

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// Dump is the content of a DB without a file, for the next agent. Other versions read its JSON form.
type Dump struct {
	Origin string   `json:"origin"`
	Number uint64   `json:"number"`
	Values []dumped `json:"values"`
}

// dumped is a value as the file would have it.
type dumped struct {
	Bucket string          `json:"bucket"`
	Name   []byte          `json:"name"`
	Value  json.RawMessage `json:"value"`
}

// Dump returns the content of a closed DB, or nil if that is in a file.
func (h *DB) Dump() (*Dump, error) {
	if h.writer != nil {
		return nil, nil
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := h.snapshot()
	for name, value := range h.unreported {
		all[key{bucketUnreported, name}] = value
	}
	d := &Dump{Origin: h.origin, Number: h.number}
	for _, k := range slices.SortedFunc(maps.Keys(all), compareNames) {
		value, err := json.Marshal(all[k])
		if err != nil {
			return nil, err
		}
		d.Values = append(d.Values, dumped{k.bucket, []byte(k.name), value})
	}
	return d, nil
}

// Restore returns a DB without a file that has the content of a Dump, and the default limits.
func Restore(d *Dump) (*DB, error) {
	h := NewMemory()
	h.origin, h.number = d.Origin, d.Number
	started, outputs := make(map[string]Run), make(map[string][]Line)
	decoders := map[string]func(name string, data []byte) error{
		bucketRuns: h.loadRun, bucketMissed: h.loadMissed, bucketPauses: into(h.pauses), bucketCluster: h.loadCluster,
		bucketValues: into(h.values), bucketStarted: into(started), bucketOutput: into(outputs), bucketNotes: h.loadNote,
		bucketUnreported: func(name string, data []byte) error {
			h.unreported[name] = json.RawMessage(data)
			return nil
		},
	}
	for _, v := range d.Values {
		if decode := decoders[v.Bucket]; decode != nil {
			if err := decode(string(v.Name), v.Value); err != nil {
				return nil, fmt.Errorf("record %q: %w", v.Name, err)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(outputs)) { // IDs sort by start
		h.outputs.add(id, outputs[id])
	}
	for _, run := range started {
		h.own.started.add(&record[Run]{number: h.nextNumber(), value: run})
	}
	h.recent.before = h.number
	return h, nil
}

// setUnreported notes that the report of a record is pending, or with nil that it is not; mu is held.
func (h *DB) setUnreported(name string, value any) {
	switch {
	case h.writer != nil:
		h.writer.put(key{bucketUnreported, name}, value)
	case value == nil:
		delete(h.unreported, name)
	default:
		h.unreported[name] = value
	}
}

// readUnreported calls decode for the records whose reports are pending.
func (h *DB) readUnreported(decode func(name string, data []byte) error) error {
	if h.writer != nil {
		return h.view(func(tx *bolt.Tx) error { return read(tx, bucketUnreported, decode) })
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	for name, value := range h.unreported {
		if data, restored := value.(json.RawMessage); restored {
			if err := decode(name, data); err != nil {
				return err
			}
		}
	}
	return nil
}
