package output

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestExpireTrimsFilesThatStillGrow(t *testing.T) {
	s := open(t, t.TempDir(), 1<<20)
	minute := func(n int) time.Time { return startOf(runID(0)).Add(time.Duration(n) * time.Minute) }
	long := s.Create("job", runID(9))
	for n := range 4 {
		line := run.Batch{Text: fmt.Append(nil, "line ", n), At: minute(n).UnixMilli()}
		long.Record(uint64(n), line, false)
		long.flushIdle()
		short := s.Create("job", runID(n))
		short.Record(0, line, false)
		short.Finish(true)
	}
	day := long.paths().dailyFile(suffixSuccess)
	data, _ := os.ReadFile(day)
	testutil.Must(t, os.WriteFile(day, data[20:], 0o600)) // damages the first block

	testutil.Must(t, s.Expire(minute(2)))
	if text, _ := gunzip(t, day); text != numbered(2, 3) || s.text(t, runID(2)) != "line 2\n" {
		t.Errorf("the day has %q", text)
	}
	if got := s.text(t, runID(9)); got != "gap\n"+numbered(2, 3) {
		t.Errorf("the run in progress has %q", got)
	}
	testutil.Must(t, s.Expire(minute(5)))
	if left := files(s.cfg.Dir); len(left) > 0 {
		t.Errorf("%q are left", left)
	}
	record(long, 4, 4, 10)
	long.Finish(true)
	if got := s.text(t, runID(9)); got != "gap\nline 4\n" {
		t.Errorf("after its end, the run has %q", got)
	}
}

func TestShrinkKeepsTheEndsOfRunsInProgress(t *testing.T) {
	s := open(t, t.TempDir(), 800_000)
	var writers []*Writer
	for n, last := range []int{999, 49_999, 49_999} {
		writers = append(writers, s.Create("job", runID(n)))
		record(writers[n], 0, last, 1000)
	}
	size := s.Size()
	testutil.Must(t, s.Shrink(size*3/4))
	if left := s.Size(); left > size/3 || left < size/6 {
		t.Errorf("%d of %d bytes are left", left, size)
	}
	if s.text(t, runID(0)) != numbered(0, 999) {
		t.Error("the small run has lost output")
	}
	for _, w := range writers[1:] {
		record(w, 50_000, 50_009, 1000)
		w.Finish(true)
		kept := strings.TrimPrefix(s.text(t, w.id), "gap\n")
		assert.True(t, s.Has("job", w.id), "run %s should have output", w.id)
		assert.True(t, strings.HasSuffix(numbered(1, 50_009), kept), "the end of the output should be kept, got %.30q", kept)
		assert.GreaterOrEqual(t, len(kept), 10_000, "kept bytes")
	}
}
