package history

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (m *machine) plan(t *testing.T, p PlannedPeriod, from, until int) PlannedPeriod {
	t.Helper()
	p.From, p.Until = minute(from), minute(until)
	decision, err := m.Planned().Set(p)
	require.NoError(t, err)
	return decision
}

func (m *machine) resume(t *testing.T, job string) {
	t.Helper()
	_, err := m.Pauses.SetEverywhere(Pause{Job: job, Since: m.clock}, true)
	require.NoError(t, err)
}

// pausedAt moves the clock to some minutes in turn, and returns those at which a job is paused.
func (m *machine) pausedAt(job string, minutes ...int) (paused []int) {
	for _, n := range minutes {
		m.clock = minute(n)
		if m.isPaused(job) {
			paused = append(paused, n)
		}
	}
	return paused
}

var (
	pauseOfBackup = PlannedPeriod{Kind: PlannedPause, Match: "backup"}
	pauseOfAll    = PlannedPeriod{Kind: PlannedPause, Match: "*", Pattern: true}
)

func TestPlannedPauseAppliesOnlyDuringItsPeriod(t *testing.T) {
	m := newMachine("")
	m.plan(t, pauseOfBackup, 20, 30)
	m.plan(t, pauseOfAll, 40, 50)
	assert.Empty(t, m.Pauses.Periods("backup"), "periods before the start")
	assert.Empty(t, m.Pauses.Cluster(), "pauses that version 0.9 would apply")
	assert.Equal(t, []int{20, 29, 40}, m.pausedAt("backup", 19, 20, 29, 30, 40, 50), "paused minutes")
	var periods []string
	for _, p := range m.Pauses.Periods("backup") {
		periods = append(periods, fmt.Sprint(p.First.Sub(minute(0)).Truncate(time.Millisecond), " to ", p.Last.Sub(minute(0)).Round(time.Second)))
	}
	assert.ElementsMatch(t, []string{"20m0s to 30m0s", "40m0s to 50m0s"}, periods, "periods whose firings are not caught up")
}

// Each new decision removes the periods that no longer matter. The firings of a past pause must still not be caught up.
func TestPastPlannedPauseOutlastsTheNextDecision(t *testing.T) {
	m := newMachine("")
	m.plan(t, pauseOfBackup, 20, 30)
	m.clock = minute(35)
	m.plan(t, pauseOfAll, 40, 50)
	periods := m.Pauses.Periods("backup")
	require.Len(t, periods, 1, "periods whose firings are not caught up")
	assert.WithinDuration(t, minute(20), periods[0].First, time.Millisecond, "start of the period")
}

func TestResumeEndsOnlyPlannedPausesThatHaveBegun(t *testing.T) {
	m := newMachine("")
	m.plan(t, pauseOfAll, 20, 30)
	m.plan(t, pauseOfBackup, 40, 50)
	m.clock = minute(25)
	m.resume(t, "backup")
	assert.True(t, m.isPaused("report"), "other jobs should stay paused")
	assert.Equal(t, []int{45}, m.pausedAt("backup", 26, 45), "paused minutes")
}

func TestWithdrawnPeriodDoesNotReturn(t *testing.T) {
	m := newMachine("")
	planned := m.plan(t, pauseOfBackup, 20, 30)
	m.plan(t, pauseOfBackup, 20, 20)
	assert.False(t, m.Planned().Merge([]PlannedPeriod{planned}), "an older decision should change nothing")
	assert.Empty(t, m.Planned().Open(), "open periods")

	away := newMachine("")
	away.Planned().Merge([]PlannedPeriod{planned})
	assert.True(t, away.Planned().Merge(m.Planned().All()), "a node that was away should learn of the withdrawal")
	assert.Empty(t, away.pausedAt("backup", 25), "paused minutes")
}

func TestPlannedSilence(t *testing.T) {
	m := newMachine("")
	m.plan(t, PlannedPeriod{Kind: PlannedSilence, Node: "db1"}, 20, 30)
	assert.Empty(t, m.Silences().InEffect(), "silences before the start")
	m.clock = minute(20)
	assert.Equal(t, []Silence{{Node: "db1", Since: minute(20), Until: minute(30)}}, m.Silences().InEffect(), "silences in the period")
	assert.Empty(t, m.Silences().All(), "silences that version 0.9 would receive")
}

func TestPlannedPauseFollowsItsCrontabEntry(t *testing.T) {
	m := newMachine("ax1")
	m.plan(t, PlannedPeriod{Kind: PlannedPause, Match: "ax1"}, 20, 30)
	m.install("ax2")
	assert.Equal(t, []int{25}, m.pausedAt("ax2", 25), "paused minutes")
}

func TestStartOfAPlannedPauseChangesAllJobs(t *testing.T) {
	m := newMachine("")
	m.plan(t, pauseOfBackup, 20, 30)
	m.TakeChangedJobs()
	require.Empty(t, m.TakeChangedJobs(), "changes before the start")
	m.clock = minute(21)
	assert.Contains(t, m.TakeChangedJobs(), HostJob{AllNodes, AllJobs}, "changes after the start")
}

func TestPlannedPeriodSurvivesARestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	period := pauseOfAll
	period.From = time.Now().Add(time.Hour)
	period.Until = period.From.Add(time.Hour)
	before := openPath(t, path)
	_, err := before.Planned().Set(period)
	require.NoError(t, err)
	require.NoError(t, before.Close())

	after := openPath(t, path)
	assert.Len(t, after.Planned().Open(), 1, "open periods")
	require.NoError(t, after.Close())
}
