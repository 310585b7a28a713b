package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// awaitOutput repeats a command until its standard output matches a pattern.
func awaitOutput(t *testing.T, env map[string]string, pattern string, args ...string) {
	t.Helper()
	testutil.Await(t, pattern, func() bool { return regexp.MustCompile(pattern).MatchString(run(t, env, args...).out) })
}

// shownRound returns the round that "chain show" selects.
func shownRound(t *testing.T, env map[string]string, args ...string) time.Time {
	t.Helper()
	r := run(t, env, append([]string{"chain", "show", "-format=json"}, args...)...)
	r.requireCode(t, base.ExitOK)
	var chain api.Chain
	r.decode(t, &chain)
	return chain.Firing.UTC()
}

func TestDateFindsTheRoundInTheZoneOfTheFirstJob(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	env := runningAgent(t, strings.ReplaceAll(`
dataDir: DIR/data
jobs:
  - {name: export, schedule: "30 2 * * * 2026", timezone: Asia/Tokyo, command: exit 0}
  - {name: upload, after: export, command: test -e DIR/fixed}
  - {name: release, after: upload, approval: true}
`, "DIR", dir))
	const date, round = "-at=2026-02-10", "2026-02-09 17:30:00Z"
	run(t, env, "job", "run", "export", date).expect(t, base.ExitOK, []string{"Started export"}, []string{"-at 2026-02-09T17:30:00Z"})
	awaitOutput(t, env, round+"\nState +upload failed", "chain", "show", "upload", date)
	run(t, env, "why", "upload", date).expect(t, base.ExitOK, []string{"upload failed", "2026-02-10 02:30:00+09:00"}, nil)

	require.NoError(t, os.WriteFile(filepath.Join(dir, "fixed"), nil, 0o600))
	run(t, env, "chain", "retry", "export", date).expect(t, base.ExitOK, []string{"Started upload on a in the round of " + round}, nil)
	awaitOutput(t, env, "WAITING FOR APPROVAL", "chain", "show", "export", date)
	run(t, env, "chain", "approve", "release", date).expect(t, base.ExitOK, []string{"Approved release in the round of " + round}, nil)
}

func TestDateWithSeveralFiringsOrNone(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: twice, schedule: "0 6,18 * * * 2026", timezone: Europe/Berlin, command: exit 0}
  - {name: step, after: twice, command: exit 0}
  - {name: often, schedule: "* 9-17 * * * 2026", command: exit 0}
`)
	const date = "-at=2026-02-10"
	both := []string{"several firings or rounds on 2026-02-10 (Europe/Berlin)", "-at 2026-02-10T05:00:00Z (06:00:00 CET)", "-at 2026-02-10T17:00:00Z"}
	for _, command := range []string{"why twice", "job run twice", "chain show step", "chain retry twice", "chain approve step"} {
		run(t, env, append(strings.Fields(command), date)...).expect(t, base.ExitFailed, nil, both)
	}
	run(t, env, "why", "often", date).expect(t, base.ExitFailed, nil, []string{"T09:23:00Z\nhint: only the first 24 are listed"})

	// The day has one round now, but still two firings.
	run(t, env, "job", "run", "twice", "-at=2026-02-10T17:00:00Z", "-wait").requireCode(t, base.ExitOK)
	assert.WithinDuration(t, time.Date(2026, 2, 10, 17, 0, 0, 0, time.UTC), shownRound(t, env, "twice", date), 0, "the only round of the day")
	run(t, env, "job", "run", "twice", date, "-again").expect(t, base.ExitFailed, nil, both)

	// At noon, the day's second firing is still in the future.
	run(t, env, "why", "twice", "-at=2026-03-01").expect(t, base.ExitOK, []string{"2026-03-01 06:00:00+01:00"}, nil)

	none := []string{"twice has no past firing or round on 2025-02-10"}
	run(t, env, "chain", "show", "twice", "-at=2025-02-10").expect(t, base.ExitOK, []string{"unknown round"}, none)
	run(t, env, "job", "run", "twice", "-at=2025-02-10").expect(t, base.ExitFailed, nil, none)
	run(t, env, "why", "twise", date).expect(t, base.ExitFailed, nil, []string{`has no job "twise"`})
}

func TestExactMatchOfADateComesFirst(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: hourly, schedule: "0 * * * * 2026", command: exit 0}
  - {name: step, after: hourly, command: exit 0}
  - {name: eastern, schedule: "0 1,9 * * * 2026", timezone: Asia/Tokyo, command: exit 0}
`)
	const date = "-at=2026-02-10"
	midnight := time.Date(2026, 2, 10, 0, 0, 0, 0, time.UTC)
	run(t, env, "why", "eastern", date).expect(t, base.ExitOK, []string{"2026-02-10 09:00:00+09:00"}, nil)

	run(t, env, "job", "run", "hourly", "-at=2026-02-10T05:00:00Z", "-wait").requireCode(t, base.ExitOK)
	assert.WithinDuration(t, midnight.Add(5*time.Hour), shownRound(t, env, "hourly", date), 0, "the round while midnight has none")
	run(t, env, "chain", "retry", "hourly", "-from=hourly", date).expect(t, base.ExitOK, []string{"in the round of 2026-02-10 00:00:00Z"}, nil)
	assert.WithinDuration(t, midnight, shownRound(t, env, "hourly", date), 0, "the round after midnight has run")
}

func TestDateNeverSelectsTheDayBefore(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: evening, schedule: "0 19 * * * 2026", timezone: America/New_York, command: exit 0}
  - {name: step, after: evening, command: exit 0}
  - {name: mondays, schedule: "0 19 * * 1 2026", timezone: America/New_York, command: exit 0}
`)
	const dayBefore = "-at 2026-02-10T00:00:00Z (2026-02-09 19:00:00 EST)\n"
	both := []string{"belongs to the day before 2026-02-10 (America/New_York)", dayBefore, "-at 2026-02-11T00:00:00Z (19:00:00 EST)\n"}
	expectRefusals := func() {
		t.Helper()
		for _, command := range []string{"why evening", "job run evening -again", "chain show step", "chain retry evening", "chain retry evening -from step", "chain approve step"} {
			w.run(command+" -at 2026-02-10").expect(t, base.ExitFailed, nil, both)
		}
	}
	expectRefusals()
	w.run("job run evening -at 2026-02-10T00:00:00Z -wait").requireCode(t, base.ExitOK)
	expectRefusals() // Now only the day before has a round.

	w.run("job run mondays -at 2026-02-10").expect(t, base.ExitFailed, nil, []string{dayBefore, "no past firing or round on 2026-02-10"})
}

func TestDateFindsRoundsThatOnlyTheArchiveHas(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, "dataDir: "+t.TempDir()+`
jobs:
  - {name: first, schedule: "0 6,18 * 2 * 2026", command: exit 1}
  - {name: last, after: first, command: exit 0}
`)
	run(t, env, "job", "run", "first", "-at=2026-02-10T18:00:00Z", "-wait").requireCode(t, base.ExitFailed)
	run(t, env, "chain", "run", "first", "-wait").requireCode(t, base.ExitFailed)
	manual := shownRound(t, env, "first")
	for range history.DefaultLimits().RunsPerJob + 1 {
		run(t, env, "job", "run", "first", "-wait")
	}
	require.Zero(t, shownRound(t, env, "first"), "the newest recent round")

	assert.WithinDuration(t, manual, shownRound(t, env, "last", "-at", manual.Format(time.DateOnly)), 0, "the round that was started manually")
	assert.WithinDuration(t, time.Date(2026, 2, 10, 18, 0, 0, 0, time.UTC), shownRound(t, env, "last", "-at=2026-02-10"), 0, "the round that ran months later")
}

func TestJobTryWithADate(t *testing.T) {
	for schedule, want := range map[string]string{
		"30 2 * * *":    "2026-02-10T07:30:00Z",
		"30 2,14 * * *": "2026-02-10T07:30:00Z",
		"0 19 * * *":    "2026-02-11T00:00:00Z",
		"30 2 1 * *":    "2026-02-10T05:00:00Z",
		"manual":        "2026-02-10T05:00:00Z",
		"@reboot":       "2026-02-10T05:00:00Z",
	} {
		dir := jobsDir(t, `jobs: [{name: j, command: exit 0, timezone: America/New_York, schedule: "`+schedule+`"}]`)
		r := run(t, nil, "job", "try", "j", "-config-dir", dir, "-env", "-at=2026-02-10")
		assert.Contains(t, r.out, "YACRON2_FIRING="+want, "environment for the schedule %q", schedule)
	}
}
