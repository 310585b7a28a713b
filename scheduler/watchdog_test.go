package scheduler

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// deadMount is a Runner whose starts hang until they are aborted.
type deadMount struct{}

func (deadMount) Start(spec run.Spec) Process {
	<-spec.Abort
	return run.Start(run.Spec{Refusal: "it hung"})
}

func TestHandoverAbortsAStartThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t, me, history.NewMemory())
		h.cfg.Runner = deadMount{}
		h.begin(false, nil, testJob(t, "j", "1 0 * * *"))
		wait(time.Minute)
		begin := time.Now()
		h.Suspend(t.Context())
		h.HandOver()
		if took := time.Since(begin); took > handoverStart {
			t.Errorf("the handover took %s", took)
		}
		equal(t, "runs", h.history.of("j"), []string{"failure 1 failsWhen=nonzeroReturn and retcode=126"})
	})
}
