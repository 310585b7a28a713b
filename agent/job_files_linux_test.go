package agent

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestOpenRoundGetsTheEditedScript(t *testing.T) {
	t.Parallel()
	result := filepath.Join(t.TempDir(), "result")
	a := startNode(t, "node-a", `jobs:
  - {name: first, schedule: manual, command: "true"}
  - {name: ask, after: [first], approval: true}
  - {name: last, after: [ask], script: [last.sh, `+result+`]}
`, "", map[string]string{"last.sh": `echo old >"$1"`})
	_, err := a.client.StartChain(t.Context(), "first")
	require.NoError(t, err)
	testutil.Await(t, "the approval waits", func() bool {
		job, err := a.client.Job(t.Context(), "ask")
		return err == nil && len(job.Awaiting) > 0
	})
	a.write("last.sh", `echo new >"$1"`)
	_, err = a.client.Reload(t.Context())
	require.NoError(t, err)
	require.NoError(t, a.client.Decide(t.Context(), "ask", api.DecisionRequest{Decision: api.Approve}))
	var text []byte
	testutil.Await(t, "the step runs", func() bool {
		text, _ = os.ReadFile(result)
		return len(text) > 0
	})
	assert.Equal(t, "new\n", string(text), "script that the step has run")
}

func TestJobIsStoppedWithoutItsCopy(t *testing.T) {
	t.Parallel()
	a := startNode(t, "node-a", "jobs: [{name: export, schedule: '@yearly', script: export.sh}]\n", "",
		map[string]string{"export.sh": "true"}, func(o *Options) { o.CopyDirs = []string{os.DevNull} })
	testutil.Await(t, "the job is stopped", func() bool {
		job, err := a.client.AllNodes().Job(t.Context(), "export")
		stopped := job.Health.Condition(api.ConditionStopped)
		return err == nil && stopped != nil && strings.Contains(stopped.Detail, "the job's files cannot be copied: /dev/null: ")
	})
	start, err := a.client.StartRun(t.Context(), "export")
	require.NoError(t, err)
	assert.Contains(t, start.Reason, "the job's files cannot be copied", "why a run does not start")
}

func TestFilesBesideAScriptAreReported(t *testing.T) {
	t.Parallel()
	parent, err := os.MkdirTemp("/tmp", "copies") //nolint:usetesting // Root refuses the parents of t.TempDir, which are private.
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(parent)) })
	require.NoError(t, os.Chmod(parent, 0o755))
	script := `cd "$(dirname "$0")"; chmod u+w .; echo "$PYTHONDONTWRITEBYTECODE" >orders.sql`
	a := startNode(t, "node-a", "jobs: [{name: backup, schedule: '@yearly', script: backup.sh}]\n", "",
		map[string]string{"backup.sh": script}, func(o *Options) { o.CopyDirs = []string{parent} })
	_, err = a.client.StartRun(t.Context(), "backup")
	require.NoError(t, err)

	var problem api.OpenProblem
	testutil.Await(t, "the files are reported", func() bool {
		found, err := a.client.Problems(t.Context())
		if err != nil || len(found) == 0 {
			return false
		}
		problem = found[0]
		return true
	})
	saved, err := filepath.Glob(parent + "/*/*/files/orders.sql")
	require.NoError(t, err)
	require.Len(t, saved, 1, "saved files")
	assert.Equal(t, "A run of backup has saved files beside its script, where later runs do not find them: "+saved[0]+".", problem.Cause)
	assert.Contains(t, problem.Repair, "rm -r "+filepath.Dir(filepath.Dir(saved[0])))
	text, err := os.ReadFile(saved[0])
	require.NoError(t, err)
	assert.Equal(t, "1\n", string(text), "PYTHONDONTWRITEBYTECODE of the run")
}
