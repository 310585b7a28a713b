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
