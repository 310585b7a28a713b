//go:build unix

package output

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestOutputIsPrivate(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "output"), 1<<20)
	start := startOf(runID(0))
	for n := range 2 { // Only the first run has to create the directory.
		w := s.Create("job", runID(n))
		defer w.Finish(true)
		for minute := range 2 {
			at := start.Add(time.Duration(minute) * time.Minute)
			w.Record(uint64(minute), run.Batch{Text: []byte("secret"), At: at.UnixMilli()}, false)
			w.flushIdle()
		}
	}
	require.Len(t, files(s.cfg.Dir), 2, "files of the runs")
	testutil.ExpectPrivate(t, s.cfg.Dir)

	require.NoError(t, s.Expire(start.Add(time.Minute)))
	require.Equal(t, "gap\nsecret\n", s.text(t, runID(0)), "trimmed output")
	testutil.ExpectPrivate(t, s.cfg.Dir)
}
