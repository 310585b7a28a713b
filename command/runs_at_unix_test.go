//go:build unix

package command

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestFindAndCancelOneRun(t *testing.T) {
	env := runningAgent(t, `jobs: [{name: long, command: "sleep 600", schedule: manual, concurrencyPolicy: Allow}]`)
	runsAt := func(at string, options ...string) (records []api.RunRecord) {
		runNow(env, append([]string{"runs", "-format=json", "-at", at}, options...)...).decode(t, &records)
		return records
	}
	for range 2 {
		runNow(env, "run", "long").requireCode(t, base.ExitOK)
	}
	running := runsAt("now")
	require.Len(t, running, 2, "runs in progress")
	second, first := running[0].Running, running[1].Running
	assert.Contains(t, runNow(env, "runs", "-at=now").out, first.ID, "table")
	assert.Empty(t, runsAt("1h"), "runs before the start")
	assert.Empty(t, runsAt("now", "other-*"), "runs of other jobs")

	runNow(env, "cancel", "long", "-run", first.ID).expect(t, base.ExitOK, []string{"Cancelled run " + first.ID + " of long on a.\n"}, nil)
	statuses := map[string]string{}
	for _, r := range runsAt(first.StartedAt.Format(time.RFC3339)) {
		if r.Run != nil {
			statuses[r.Run.ID] = r.Status
		}
	}
	assert.Equal(t, api.OutcomeCancelled, statuses[first.ID], "status of the first run")
	later := runsAt(time.Now().Add(2 * time.Second).Format(time.RFC3339))
	require.Len(t, later, 1, "runs after the cancellation")
	assert.Equal(t, second, later[0].Running, "the run that continues")

	runNow(env, "cancel", "long", "-run", first.ID).expect(t, base.ExitFailed, nil, []string{"has already ended with the status cancelled"})
	runNow(env, "cancel", "long", "-run", strings.Repeat("0", 32)).expect(t, base.ExitFailed, nil, []string{"long has no run"})
	runNow(env, "cancel", "long", "-run=").expect(t, base.ExitMisuse, nil, []string{"-run needs the ID of a run"})
	runNow(env, "cancel", "long").requireCode(t, base.ExitOK)
}

func TestFailedRuns(t *testing.T) {
	env := runningAgent(t, `jobs: [{name: good, command: "true", schedule: manual}, {name: bad, command: "false", schedule: manual}]`)
	runNow(env, "run", "*", "-y", "-wait").requireCode(t, base.ExitFailed)
	var records []api.RunRecord
	runNow(env, "runs", "-failed", "-format=json").decode(t, &records)
	assert.Equal(t, []string{"bad"}, lists.Map(records, func(r api.RunRecord) string { return r.Job }), "jobs")

	for options, want := range map[string]string{
		"-failed -status=lost": "-failed and -status are mutually exclusive",
		"-at=1h -from=2h":      "-at cannot be combined with",
		"-at=yesterday":        "the time of day is missing",
		"-at=tomorrow 12:00":   "in the future",
	} {
		runNow(env, append([]string{"runs"}, strings.Fields(options)...)...).expect(t, base.ExitMisuse, nil, []string{want})
	}
}
