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

type previewKeeper struct {
	noKeeper
	previewed atomic.Value
}

func (k *previewKeeper) Preview(value []byte) { k.previewed.Store(string(value)) }

// Copies are previewed at once, also while reads fail, and until a read shows that they were never stored.
func TestPreview(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, k := NewSettings(), new(previewKeeper)
		defer s.Close()
		s.SetAlone(false)
		s.Keep("name", k)
		w := s.Share(nil, nil, nil)
		for _, value := range []string{"1", "2"} {
			synctest.Wait()
			w.Observe(settingPrefix+"name", []byte(value))
			if synctest.Wait(); k.previewed.Load() != value {
				t.Errorf("previewed %v, want %s", k.previewed.Load(), value)
			}
		}
		s.Share(NewLocal(nil, nil), nil, nil)
		<-time.After(2 * rereadMax)
		if got := k.previewed.Load(); got != "" {
			t.Errorf("still previews %v", got)
		}
	})
}
