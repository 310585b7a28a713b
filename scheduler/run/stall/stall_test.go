package stall

import (
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestBlockedCallClosesTheGateUntilItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		release, begin := make(chan error), time.Now()
		for range 2 { // the second call would never return
			if err := g.Do(func() error { return <-release }); !errors.Is(err, ErrStalled) || !g.Stalled() || time.Since(begin) != Limit {
				t.Errorf("%v after %s", err, time.Since(begin))
			}
		}
		release <- nil
		synctest.Wait()
		if err := g.Do(func() error { return io.EOF }); !errors.Is(err, io.EOF) || g.Stalled() {
			t.Errorf("afterwards: %v", err)
		}
	})
}

func TestCallsWaitInLineForASlowDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		var calls sync.WaitGroup
		for i := range time.Duration(10) {
			calls.Go(func() {
				if err := g.Do(func() error { <-time.After(i * Limit / 2); return nil }); err != nil {
					t.Error(err)
				}
			})
		}
		calls.Wait()
	})
}
