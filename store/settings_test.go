package store

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// copyKeeper has a copy that is newer than any stored value.
type copyKeeper struct{ own, agreed atomic.Value }

func (k *copyKeeper) Newest([]byte) []byte { return []byte(k.own.Load().(string)) }

func (k *copyKeeper) Agreed(value []byte) error {
	k.agreed.Store(string(value))
	return nil
}

// A node drops its copy, for example when it is removed, while it waits to repeat a failed read.
func TestSettingIsReadAgainAfterItsCopyWasDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, k := NewSettings(), new(copyKeeper)
		defer s.Close()
		s.SetAlone(false)
		k.own.Store("1")
		s.Keep("name", k)
		synctest.Wait()
		k.own.Store("")
		<-time.After(2 * rereadMax)
		k.own.Store("2")
		s.Share(NewLocal(nil, nil), nil, nil)
		synctest.Wait()
		if got := k.agreed.Load(); got != "2" {
			t.Errorf("agreed on %v", got)
		}
	})
}

// slowStore can be read, but its first update times out.
type slowStore struct {
	*Local
	updates atomic.Int32
}

func (*slowStore) Read(context.Context, string) ([]byte, error) { return []byte("1"), nil }

func (s *slowStore) Update(ctx context.Context, keys []string, change Change) []error {
	if s.updates.Add(1) == 1 {
		return []error{context.DeadlineExceeded}
	}
	return s.Local.Update(ctx, keys, change)
}

// A read must not take the place of a write that the store has asked for.
func TestFailedRewriteIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, k, store := NewSettings(), new(copyKeeper), &slowStore{Local: NewLocal(nil, nil)}
		defer s.Close()
		s.SetAlone(false)
		k.own.Store("1")
		watcher := s.Share(store, nil, nil)
		s.Keep("name", k)
		synctest.Wait()
		before := store.updates.Load()
		watcher.Rewrite(settingPrefix + "name")
		<-time.After(2 * rereadMax)
		if after := store.updates.Load(); before != 0 || after != 2 {
			t.Errorf("%d updates before the request, %d after it", before, after)
		}
	})
}
