package storetest

import (
	"fmt"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/store"
)

// watcher keeps the last copy of each value.
type watcher struct {
	store store.Store
	last  sync.Map
}

func watch(s store.Store) *watcher {
	w := &watcher{store: s}
	s.Watch(w)
	return w
}

func (w *watcher) Observe(key string, value []byte) {
	w.store.Heard() // deadlocks if the store holds its lock
	w.last.Store(key, string(value))
}

func (*watcher) Owns(string) bool { return false }
func (*watcher) Rewrite(string)   {}
func (*watcher) Busy() bool       { return false }

func (w *watcher) await(t *testing.T, key string, want []byte) {
	t.Helper()
	poller.Await(t, fmt.Sprintf("the last copy of %q is %q", key, want), func() bool {
		got, _ := w.last.Load(key)
		return got == string(want)
	})
}

func checkWatch(t *testing.T, stores []store.Store) {
	const key = "watched/\x00\xff"
	value := []byte("0")
	set := func(s store.Store, next []byte) {
		t.Helper()
		replace(t, s, values{key: value}, values{key: next})
		value = next
	}
	replace(t, stores[0], values{key: nil}, values{key: value})
	var replaced, watchers []*watcher
	for _, s := range stores {
		replaced = append(replaced, watch(s))
		replaced[len(replaced)-1].await(t, key, value)
		watchers = append(watchers, watch(s))
		watchers[len(watchers)-1].await(t, key, value)
	}
	othersSee := func(writer int) {
		t.Helper()
		for i, w := range watchers {
			if i != writer {
				w.await(t, key, value)
			}
		}
	}
	for _, writer := range []int{len(stores) - 1, 0} {
		for range 3 {
			set(stores[writer], []byte{value[0] + 1})
		}
		othersSee(writer)
	}
	set(stores[0], nil)
	othersSee(0)
	for i, w := range replaced {
		if got, _ := w.last.Load(key); got != "0" {
			t.Errorf("store %d passed %q to a Watcher that was replaced", i, got)
		}
	}
	for i, s := range stores {
		if got, ok := watch(s).last.Load(key); ok && got != "" {
			t.Errorf("store %d passed %q to a new Watcher after the key was removed", i, got)
		}
	}
}
