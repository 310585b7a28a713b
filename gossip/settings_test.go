package gossip

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// logKeeper keeps a setting that only grows, so that its length is its version.
type logKeeper struct {
	*store.Setting
	t    *testing.T
	mu   sync.Mutex
	copy string
}

func (k *logKeeper) value() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.copy
}

func (k *logKeeper) Newest(stored []byte) []byte {
	if own := k.value(); len(own) > len(stored) {
		return []byte(own)
	}
	return stored
}

func (k *logKeeper) Agreed(value []byte) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !strings.HasPrefix(string(value), k.copy) {
		k.t.Errorf("%q was agreed after %q", value, k.copy)
	}
	k.copy = string(value)
	return nil
}

// add appends a word once.
func (k *logKeeper) add(word string) bool {
	_, err := k.Update(k.t.Context(), func(value []byte) ([]byte, error) {
		return []byte(string(value) + strings.Repeat(word, 1-strings.Count(string(value), word))), nil
	})
	return err == nil
}

func TestSettings(t *testing.T) {
	nodes := newTestCluster(t).storeNodes("a", "b", "c")
	var keepers []*logKeeper
	var first *store.Settings
	for i, n := range nodes {
		s, k := store.NewSettings(), &logKeeper{t: t}
		t.Cleanup(s.Close)
		first = cmp.Or(first, s)
		k.Setting, keepers = s.Keep("log", k), append(keepers, k)
		if i == 0 && !k.add("<alone>") {
			t.Fatal("a single agent cannot change a setting")
		}
		s.SetAlone(false)
		if _, err := k.Update(t.Context(), nil); !errors.Is(err, store.ErrNoStore) {
			t.Fatalf("read before the store runs: %v", err)
		}
		n.Watch(s.Share(n.Manager, func() bool { return n.View().IsLeader() }, n))
	}
	all := func(words int) {
		t.Helper()
		for i, k := range keepers {
			testutil.Await(t, fmt.Sprintf("node %d has %d words", i, words), func() bool { return strings.Count(k.value(), "<") == words })
		}
	}
	all(1)

	var writers sync.WaitGroup
	for i, k := range keepers {
		writers.Go(func() { testutil.Await(t, "a word is added", func() bool { return k.add(fmt.Sprintf("<%d>", i)) }) })
	}
	writers.Wait()
	all(4)
	outside, late := store.NewSettings(), &logKeeper{t: t}
	t.Cleanup(outside.Close)
	outside.Keep("log", late)
	testutil.Await(t, "a node without the store takes the value", func() bool {
		return outside.Take(t.Context(), first.Values()) == nil && late.value() == keepers[0].value()
	})
	for i, n := range nodes {
		if a, b := keepers[0].value(), keepers[i].value(); a != b {
			t.Errorf("the nodes have %q and %q", a, b)
		}
		n.copies.Range(func(key, _ any) bool {
			t.Errorf("the scheduler sees the key %q", key)
			return true
		})
	}
}
