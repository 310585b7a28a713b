package history

import (
	"context"
	"maps"
	"time"
)

// LocalKV is a key-value table for the data that a node keeps for itself, apart from records and pauses.
type LocalKV struct {
	*changes
	byName  map[string][]byte
	backend Backend
}

// Set stores a value of the scheduler, or removes the entry if the value is empty. The value is written together with
// all earlier records, so one sync covers the state of a local job, its grant and its run. Entries are not shared with
// other nodes. The caller must not modify value afterwards.
func (v *LocalKV) Set(name string, value []byte) {
	_ = v.change(func() { v.set(name, value) })
}

func (v *LocalKV) set(name string, value []byte) {
	if len(value) == 0 {
		delete(v.byName, name)
		v.writer.delete(key{bucketValues, name})
		return
	}
	v.byName[name] = value
	v.writer.put(key{bucketValues, name}, value)
}

// AwaitWritten waits until all earlier changes would survive a power failure.
func (v *LocalKV) AwaitWritten(ctx context.Context) error { return v.flush(ctx) }

// Get returns what Set has stored under a name, or nil. It must not be changed.
func (v *LocalKV) Get(name string) []byte {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.byName[name]
}

// All returns what Set has stored.
func (v *LocalKV) All() map[string][]byte {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return maps.Clone(v.byName)
}

// Backend says where the states of the cluster's jobs are kept.
type Backend struct {
	Name string `json:"name"` // "" without election
	// Since is when this node switched from a different backend, or returned to a backend after running without
	// election. It is zero if the node is still using its first backend.
	Since time.Time `json:"since,omitzero"`
}

// UseBackend notes the backend that is in use from now on, and returns it.
func (v *LocalKV) UseBackend(name string, now time.Time) (b Backend) {
	_ = v.change(func() {
		if before := v.backend.Name; before != name {
			v.backend.Name = name
			if before != "" || !v.backend.Since.IsZero() {
				v.backend.Since = now
			}
			v.writer.put(clusterKey(kindBackend, ""), v.backend)
		}
		b = v.backend
	})
	return b
}
