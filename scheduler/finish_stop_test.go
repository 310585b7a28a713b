package scheduler

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

func TestOnlyAFailureByTheExitCodeIsLocated(t *testing.T) {
	file, err := valuefile.Create(t.TempDir(), nil)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte(run.FailedLinePrefix+"2\n"), 0o600))
	job := &jobspec.Job{Command: jobspec.Command{Options: shelltext.Analyze("a\nb\nexit 3", true).Options}}
	for before, want := range map[history.RuleFailure]int{
		{Rule: history.FailsNonzeroReturn}:                     2,
		{Rule: history.FailsNonzeroReturn, NoteHasCause: true}: 0,
		{Rule: history.FailsAlways}:                            0,
	} {
		failure := before
		(&activeRun{job: job, unreadFile: file}).locateFailure(&failure, 3)
		assert.Equal(t, want, failure.Line, "line for %+v", before)
		assert.Equal(t, want > 0, failure.Stopped, "whether the command has stopped, for %+v", before)
	}
}
