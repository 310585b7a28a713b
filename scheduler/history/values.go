package history

import (
	"maps"
	"time"
)

// SetValue stores a value of the scheduler, or removes it if it is empty. It reaches the disk together with the
// records before it, so one sync covers the state of a local job, its grant and its run. Values are not shared
// with other nodes, and must not change afterwards.
func (h *DB) SetValue(name string, value []byte) {
	_ = h.change(func() { h.setValue(name, value) })
}

func (h *DB) setValue(name string, value []byte) {
	if len(value) == 0 {
		delete(h.values, name)
		h.writer.delete(key{bucketValues, name})
		return
	}
	h.values[name] = value
	h.writer.put(key{bucketValues, name}, value)
}

// Values returns what SetValue has stored. It is empty after a version before 0.3 has used the file.
func (h *DB) Values() map[string][]byte {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return maps.Clone(h.values)
}

// Backend says where the states of the cluster's jobs are kept.
type Backend struct {
	Name string `json:"name"` // "" without election
	// Since is when this node changed to it from another one, or returned to one after running without; zero if
	// there was no other.
	Since time.Time `json:"since,omitzero"`
}

// UseBackend notes the backend that is in use from now on, and returns it.
func (h *DB) UseBackend(name string, now time.Time) (b Backend) {
	_ = h.change(func() {
		if before := h.backend.Name; before != name {
			if h.backend.Name = name; before != "" || !h.backend.Since.IsZero() {
				h.backend.Since = now
			}
			h.writer.put(clusterKey(kindBackend, ""), h.backend)
		}
		b = h.backend
	})
	return b
}
