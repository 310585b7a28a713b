//go:build unix

package scheduler

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestParentOfALinkedWorkingDirectory(t *testing.T) {
	app, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(app+"/releases/1", 0o700))
	require.NoError(t, os.Symlink("releases/1", app+"/current"))
	job := jobspec.Job{Command: jobspec.Command{Line: "cd .. && pwd"}, WorkingDirectory: app + "/current"}
	parent := func() string {
		var out strings.Builder
		_, err := Trial{Job: &job, Stdout: &out}.Run(t.Context())
		require.NoError(t, err)
		return strings.TrimSpace(out.String())
	}
	assert.Equal(t, app+"/releases", parent(), "parent directory")
	assert.Contains(t, environmentOf(t, job, ""), "PWD="+app+"/releases/1", "the environment that job try prints")

	job.Environment = []jobspec.EnvVar{{Key: "PWD", Value: job.WorkingDirectory}}
	assert.Equal(t, app, parent(), "parent directory if the job sets PWD")
}
