package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

func TestRunOfARenamedJobStaysVisible(t *testing.T) {
	t.Parallel()
	const before = "jobs: [{name: old, schedule: manual, command: sleep 600}, {name: idle, schedule: manual, command: exit 0}]"
	const after = "jobs: [{name: new, schedule: manual, command: sleep 600}]"
	dir := jobsDir(t, before+apiWithTokens)
	w := workshop{t, dir, agentIn(t, dir)}
	w.run("job run old").requireCode(t, base.ExitOK)

	require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(after+apiWithTokens), 0o600))
	w.run("plan "+dir).expect(t, base.ExitOK, []string{"- old", "- idle"}, []string{"these jobs are running: old\n"})

	w.run("reload").requireCode(t, base.ExitOK)
	w.run("status").expect(t, base.ExitOK, []string{"All is well.", "REMOVED JOB", "still running on"}, nil)
	assert.NotContains(t, w.run("job list -match new").out, "REMOVED JOB", "the list of a different job")
	advice := w.await("job list", `old +still running on .* yacron2 (.*)`)[1]

	w.run(advice).requireCode(t, base.ExitOK)
	assert.NotContains(t, w.run("status").out, "REMOVED JOB", "the status after the run has ended")
}
