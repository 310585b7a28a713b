package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
)

// name resolves the names for a configuration with the given jobs.
func (m *machine) name(jobs ...core.NamedJob) {
	m.clock = m.clock.Add(time.Second)
	m.SetNames(m.Names().Resolve(jobs, nil, func(string) bool { return false }, core.TimeOf(m.clock)), "")
	m.clock = m.clock.Add(time.Second)
}

func (m *machine) renameWarm() { m.name(core.NamedJob{Name: "web-warm", RenamedFrom: "warm"}) }

func (m *machine) pauseEverywhere(t *testing.T, p Pause) {
	t.Helper()
	p.Since = m.clock
	_, err := m.Pauses.SetEverywhere(p, false)
	require.NoError(t, err)
}

func TestPauseOfAFormerName(t *testing.T) {
	for name, pause := range map[string]func(*testing.T, *machine){
		"on this node": func(t *testing.T, m *machine) { m.pause(t, "warm") },
		"on all nodes": func(t *testing.T, m *machine) { m.pauseEverywhere(t, Pause{Job: "warm"}) },
		"by a pattern": func(t *testing.T, m *machine) { m.pauseEverywhere(t, Pause{Job: "warm*", Pattern: true}) },
		"planned":      func(t *testing.T, m *machine) { m.plan(t, PlannedPeriod{Kind: PlannedPause, Match: "warm"}, 10, 30) },
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine("")
			pause(t, m)
			m.renameWarm()
			assert.True(t, m.isPaused("web-warm"), "the job should be paused under its new name")

			m.name(core.NamedJob{Name: "web-warm"})
			assert.True(t, m.isPaused("web-warm"), "the job should be paused after the key was removed")

			m.name(core.NamedJob{Name: "cache", RenamedFrom: "web-warm"})
			assert.True(t, m.isPaused("cache"), "the job should be paused after a second rename")

			m.name(core.NamedJob{Name: "warm"})
			assert.True(t, m.isPaused("warm"), "the job should be paused after a rollback")

			m.renameWarm()
			m.resume(t, "web-warm")
			assert.False(t, m.isPaused("web-warm"), "the job should run after a resume under its new name")
		})
	}
}

func TestLaterPatternIgnoresAFormerName(t *testing.T) {
	m := newMachine("")
	m.renameWarm()
	m.pauseEverywhere(t, Pause{Job: "warm*", Pattern: true})
	assert.False(t, m.isPaused("web-warm"), "the pattern should not cover the job")
}

func TestSilenceOfAFormerName(t *testing.T) {
	m := newMachine("")
	_, err := m.Silences().Set(Silence{Match: "warm", Since: m.clock, Until: minute(60)})
	require.NoError(t, err)
	m.renameWarm()
	silences := m.Silences().InEffect()
	require.Len(t, silences, 1, "silences")
	assert.Equal(t, "web-warm", silences[0].Match, "the silenced job")

	_, err = m.Silences().Set(Silence{Match: "web-warm", Since: m.clock})
	require.NoError(t, err)
	assert.Empty(t, m.Silences().InEffect(), "silences after an end under the new name")
}
