package stall

import (
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestBlockedCallClosesTheGateUntilItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		release, begin := make(chan error), time.Now()
		for range 2 { // the second call would never return
			assert.ErrorIs(t, g.Do(func() error { return <-release }), ErrStalled)
			assert.True(t, g.Stalled(), "the gate should report the stall")
			assert.Equal(t, Limit, time.Since(begin), "total waiting time")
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
