package store

import (
	"context"
	"maps"
	"sync"

	"github.com/yacron2/yacron2/core"
)

// Local is the store of a single node. Its updates never fail.
type Local struct {
	mu     sync.Mutex
	values map[string][]byte
	save   func(key string, value []byte)
}

// NewLocal returns a store that begins with values, which may be nil, and passes each new value to save.
// Without save it is kept in memory only.
func NewLocal(values map[string][]byte, save func(key string, value []byte)) *Local {
	l := &Local{values: make(map[string][]byte, len(values)), save: save}
	maps.Copy(l.values, values)
	return l
}

// Update implements Store.
func (l *Local) Update(_ context.Context, keys []string, change Change) []error {
	errs := make([]error, len(keys))
	for i, key := range keys {
		l.mu.Lock()
		value := l.values[key]
		l.mu.Unlock()
		value, errs[i] = change(key, Read{Value: value})
		if errs[i] == nil {
			l.put(key, value)
		}
	}
	return errs
}

func (l *Local) put(key string, value []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.values[key] = value
	if len(value) == 0 {
		delete(l.values, key)
	}
	if l.save != nil {
		l.save(key, value)
	}
}

// Watch implements Store. No other process writes.
func (l *Local) Watch(w Watcher) {
	l.mu.Lock()
	values := maps.Clone(l.values)
	l.mu.Unlock()
	for key, value := range values {
		w.Observe(key, value)
	}
}

// Heard implements Store.
func (l *Local) Heard() (map[core.Holder]string, bool) { return nil, true }
