package archive

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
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

	if gaps := must(a.Coverage()).Gaps; assert.Len(t, gaps, 1, "gaps") {
		assert.LessOrEqual(t, gaps[0].From, minute(2), "start of the gap")
	}
	assert.ErrorIs(t, a.Usage().Err, history.ErrStalled)
	record := ran("j", 5, history.Success)
	for range 3 * maxPending {
		a.Keep(record)
	}
	if len(a.pending) > 2*maxPending || len(must(a.Coverage()).Gaps) != 2 {
		t.Errorf("%d records are pending, with the gaps %v", len(a.pending), must(a.Coverage()).Gaps)
	}
	a.pending = nil
}
