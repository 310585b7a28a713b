package notifier

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/election"
)

func TestLossReporterHasNoTimerAfterStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks atomic.Int32
		l := NewLossReporter(LossConfig{View: func() *election.View {
			checks.Add(1)
			return nil
		}})
		l.reportAfter(time.Second)
		l.reportAfter(time.Hour)
		<-time.After(time.Minute)
		l.Stop()
		l.reportAfter(time.Second)
		<-time.After(2 * time.Hour)
		if n := checks.Load(); n != 1 {
			t.Errorf("%d timers have fired, want only the one before Stop", n)
		}
	})
}
