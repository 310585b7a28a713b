package archive

import (
	"errors"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestWriteThatHangs(t *testing.T) {
	a := openOld(t)
	a.Keep(ran("j", 1, history.Success))
	a.stalled = func() bool { return true }
	var flushing sync.WaitGroup
	defer flushing.Wait()
	a.file.writing.Lock()
	defer a.file.writing.Unlock()
	flushing.Go(func() { check(t, a.flush()) })
	testutil.Await(t, "the write", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return len(a.pending) == 0
	})

	if gaps := must(a.Coverage()).Gaps; len(gaps) != 1 || gaps[0].From.After(minute(2)) || !errors.Is(a.Usage().Err, history.ErrStalled) {
		t.Errorf("gaps %v, usage %+v", gaps, a.Usage())
	}
	record := ran("j", 5, history.Success)
	for range 3 * maxPending {
		a.Keep(record)
	}
	if len(a.pending) > 2*maxPending || len(must(a.Coverage()).Gaps) != 2 {
		t.Errorf("%d records are pending, with the gaps %v", len(a.pending), must(a.Coverage()).Gaps)
	}
	a.pending = nil
}
