package httpapi

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestThrottleLimitsConcurrentBuilds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slots, release := make(throttle, 2), make(chan struct{})
		var begun atomic.Int32
		for range 5 {
			go slots.body(func() ([]byte, error) {
				begun.Add(1)
				<-release
				return nil, nil
			}, false)
		}
		synctest.Wait()
		if begun.Load() != 2 {
			t.Errorf("%d builds run in two slots", begun.Load())
		}
		close(release)
		synctest.Wait()
		if begun.Load() != 5 {
			t.Errorf("%d of five builds ran", begun.Load())
		}
	})
}
