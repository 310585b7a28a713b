package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBackfillAndRetryPointToFailedRounds(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	env := runningAgent(t, strings.ReplaceAll(`
jobs:
  - {name: export, schedule: "30 2 * * * 2026", command: exit 0}
  - {name: upload, after: export, command: test -e DIR/fixed}
  - {name: alone, schedule: "30 2 * * * 2026", command: exit 0}
`, "DIR", dir))
	backfill := func(job string) result { return run(t, env, "job", "run", job, "-from=2026-02-01", "-to=2026-02-02") }
	backfill("alone").expect(t, exitOK, []string{"[2/2]"}, nil)
	backfill("export").expect(t, exitOK, []string{"[2/2]"},
		[]string{"further steps follow export, beginning with upload", "yacron2 chain show export -at 2026-02-01T02:30:00Z"})
	backfill("export").expect(t, exitOK, []string{"has run"}, nil)
	run(t, env, "job", "run", "export").expect(t, exitOK, []string{"Started"}, nil)
	awaitOutput(t, env, "State +upload failed", "chain", "show", "export", "-at=2026-02-02")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "fixed"), nil, 0o600))
	const remaining = "hint: another round has failed (upload failed): yacron2 chain retry export -at 2026-02-01T02:30:00Z\n"
	assert.Equal(t, remaining, run(t, env, "chain", "retry", "export").err, "hints after the repair of the newest round")
	awaitOutput(t, env, "State +succeeded", "chain", "show", "export")
	run(t, env, "chain", "retry", "export").expect(t, exitOK, []string{"No job"}, []string{remaining})
	run(t, env, "chain", "retry", "export", "-at=2026-02-01").expect(t, exitOK, []string{"Started upload"}, nil)
}
