package history

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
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
