package store

import (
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
