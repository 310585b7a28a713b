//go:build unix

package scheduler

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestJobCanReplaceAFileThatNoStepReads(t *testing.T) {
	// The first command protects the machine's devices if the path is wrong.
	const script = `test -f "$YACRON2_OUTPUT" && echo "not a value" >new && mv new "$YACRON2_OUTPUT" && echo "$YACRON2_OUTPUT"`
	job := testJob(t, "j", never)
	job.Command = jobspec.Command{Line: script}
	var out strings.Builder
	event, err := Trial{Job: job, Environ: os.Environ(), Dir: t.TempDir(), Stdout: &out}.Run(t.Context())
	require.NoError(t, err)
	require.Equal(t, history.Success, event.Run.Outcome, "outcome; reason: %s", event.Run.FailReason)
	assert.Nil(t, event.Run.Values, "recorded values")
	assert.NoDirExists(t, filepath.Dir(out.String()), "the directory should be removed after the run")
}

func TestUnreadFileOfALostRunIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dataDir, afterCrash := t.TempDir(), t.TempDir()
		job := testJob(t, "j", minuteOne)
		h := newHarness(t, me, openHistory(t, filepath.Join(dataDir, "history.db")))
		h.lasts("j", time.Hour)
		h.begin(false, nil, job)
		wait(65 * time.Second)
		path := h.saw("j", "YACRON2_OUTPUT")[0]
		require.FileExists(t, path)
		require.NoError(t, os.CopyFS(afterCrash, os.DirFS(dataDir)))

		next := newHarness(t, me, openHistory(t, filepath.Join(afterCrash, "history.db")))
		next.begin(false, nil, job)
		assert.NoFileExists(t, path)
	})
}
