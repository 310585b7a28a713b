package config

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPartsAreRefusedWhereTheyCannotHold(t *testing.T) {
	for keys, want := range map[string]string{
		"if: 'test -e ('":                       "the condition cannot be parsed",
		"if: ''":                                "if is empty",
		"if: x, overlap: replace":               "overlap cannot be combined with if",
		"if: x, poll: {every: 1m, for: 1h}":     "poll cannot be combined with if",
		"finally: x, lostAfter: 1m":             "lostAfter cannot be combined with finally",
		"finally: x, image: alpine":             "finally cannot be combined with image",
		"if: x, image: alpine":                  "if cannot be combined with image",
		"alertAfter: 1h, if: x, finally: [a b]": "finally must be",
	} {
		t.Run(keys, func(t *testing.T) {
			_, diags := loadFiles(t, testHost{}, yamlFile("jobs: [{name: a, command: x, schedule: '@daily', "+keys+"}]"))
			require.Len(t, diags.Errors(), 1, "errors")
			assert.Contains(t, diags.Errors()[0].Message, want)
		})
	}
}

func TestPartsGetTheRulesOfTheShell(t *testing.T) {
	cfg, diags := loadFiles(t, testHost{}, yamlFile(`
defaults: {alertAfter: 1h}
jobs:
  own: {schedule: manual, command: x, if: a | b, finally: "c; d", alertAfter: 3d}
  other: {schedule: manual, command: x}
`))
	require.NotNil(t, cfg, "the configuration should load: %v", diags)
	own, other := cfg.Jobs[0], cfg.Jobs[1]
	assert.True(t, own.Condition.Options.Pipefail, "pipefail in the condition")
	assert.True(t, own.Cleanup.Options.ErrExit, "-e in the cleanup")
	assert.Equal(t, []any{72 * time.Hour, true}, []any{own.AlertAfter, own.OwnAlertAfter}, "alertAfter of the job")
	assert.Equal(t, []any{time.Hour, false}, []any{other.AlertAfter, other.OwnAlertAfter}, "alertAfter from the defaults")
}

func TestStepAfterOneOfSeveralConditionsIsNoted(t *testing.T) {
	const firsts = "{name: a, command: x, schedule: '@daily', if: y}, {name: b, command: x, schedule: '@daily'}, "
	assert.Len(t, notesAbout(t, "after", firsts+"{name: c, command: x, after: [a, b]}"), 1, "notes about a step after both jobs")
	assert.Empty(t, notesAbout(t, "after", firsts+"{name: c, command: x, after: [a]}"), "notes about a step after one job")
	assert.Empty(t, notesAbout(t, "after", firsts+"{name: c, command: x, after: [a, b], triggerRule: all_done}"), "notes with all_done")
}
