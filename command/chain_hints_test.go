package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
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
	backfill("alone").expect(t, base.ExitOK, []string{"[2/2]"}, nil)
	backfill("export").expect(t, base.ExitOK, []string{"[2/2]"},
		[]string{"further steps follow export, beginning with upload", "yacron2 chain show export -at 2026-02-01T02:30:00Z"})
	backfill("export").expect(t, base.ExitOK, []string{"has run"}, nil)
	run(t, env, "job", "run", "export").expect(t, base.ExitOK, []string{"Started"}, []string{"does not start upload", "yacron2 chain run export starts a round"})
	awaitOutput(t, env, "State +upload failed", "chain", "show", "export", "-at=2026-02-02")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "fixed"), nil, 0o600))
	const remaining = "hint: another round has failed (upload failed): yacron2 chain retry export -at 2026-02-01T02:30:00Z\n"
	assert.Equal(t, remaining, run(t, env, "chain", "retry", "export").err, "hints after the repair of the newest round")
	awaitOutput(t, env, "State +succeeded", "chain", "show", "export")
	run(t, env, "chain", "retry", "export").expect(t, base.ExitOK, []string{"No job"}, []string{remaining})
	run(t, env, "chain", "retry", "export", "-at=2026-02-01").expect(t, base.ExitOK, []string{"Started upload"}, nil)
}

func TestJobRunNamesTheCommandThatContinuesTheRound(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: load, schedule: manual, command: exit 0}
  - {name: build, after: load, command: 'echo build >>DIR/ran; test -e DIR/fixed'}
  - {name: left, after: build, command: echo side >>DIR/ran}
  - {name: right, after: build, command: echo side >>DIR/ran}
  - {name: last, after: [left, right], command: echo last >>DIR/ran}
`)
	w.run("chain run load -wait").requireCode(t, base.ExitFailed)
	w.touch("fixed")
	manual := w.run("job run build -wait")
	assert.Contains(t, manual.err, "warning: this run of build does not continue a round of its chain, so it does not start left, right\n")
	hint := regexp.MustCompile(`yacron2 (chain retry build -from left -from right -at \S+)`).FindStringSubmatch(manual.err)
	require.NotNil(t, hint, "command in %q", manual.err)

	w.run(hint[1]+" -from typo").expect(t, base.ExitFailed, nil, []string{"typo is not a job of this chain"})
	w.run(hint[1]).requireCode(t, base.ExitOK)
	w.await("chain show load", "last.* succeeded")
	assert.Equal(t, []string{"build", "build", "side", "side", "last"}, w.words("ran"), "runs")
	assert.Empty(t, w.run("job run last").err, "warnings about a job without later steps")
}
