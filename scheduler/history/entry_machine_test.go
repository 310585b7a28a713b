package history

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// machine is a host whose clock advances with each action.
type machine struct {
	*DB
	clock time.Time
}

func newMachine(entries string) *machine {
	m := &machine{clock: minute(10)}
	m.DB = NewMemoryWith(DefaultLimits(), func() time.Time { return m.clock })
	m.install(entries)
	return m
}

// install replaces the crontab. An entry is written as a letter for its program, a letter for its arguments and a digit
// for the release in its path. "NAME=" in front of an entry gives it a name other than its command.
func (m *machine) install(entries string) {
	var list []CrontabEntry
	for entry := range strings.FieldsSeq(entries) {
		name, command, isNamed := strings.Cut(entry, "=")
		if !isNamed {
			command = name
		}
		list = append(list, CrontabEntry{Name: name, ID: name, Command: command, Exact: command, Shape: command[:2], Kind: command[:1]})
	}
	m.clock = m.clock.Add(time.Second)
	m.SetEntries(nil, list)
	m.clock = m.clock.Add(time.Second)
}

func (m *machine) pause(t *testing.T, job string) {
	t.Helper()
	require.NoError(t, m.Pauses.Set(Pause{Job: job, Since: m.clock}))
}

func (m *machine) isPaused(job string) bool {
	p, _ := m.Pause(job)
	return p.Active(m.clock)
}

func (m *machine) runOf(job string, outcome Outcome) *Run {
	r := &Run{ID: fmt.Sprint(job, m.clock.Unix()), Job: job, Attempt: 1, StartedAt: m.clock, Outcome: outcome}
	if outcome != "" {
		r.FinishedAt = m.clock
	}
	return r
}

func TestSuccessorsOfCrontabEntries(t *testing.T) {
	for name, c := range map[string]struct{ before, after, want string }{
		"a new release":                           {"ax1 ay1", "ax2 ay2", "ax2 ay2"},
		"a new release adds a task above":         {"ax1 ay1", "az2 ax2 ay2", "ax2 ay2"},
		"a new release removes the first task":    {"ax1 ay1", "ay2", "- ay2"},
		"an equal command is matched first":       {"ax1 ax2", "ax3 ax1", "ax1 ax3"},
		"equal commands keep their order":         {"p=ax1 q=ax1", "r=ax1 s=ax1", "r s"},
		"two commands differ only in numbers":     {"ax1 ax2", "ax3 ax4", "- -"},
		"new arguments":                           {"ax1 bx1", "by1 ay1", "ay1 by1"},
		"two old entries have the program":        {"ax1 ay1", "az1", "- -"},
		"two new entries have the program":        {"ax1", "ay1 az1", "-"},
		"a new program":                           {"ax1", "bx1", "-"},
		"a different entry takes the name":        {"p=ax1", "p=bx1", "-"},
		"two entries swap their names":            {"p=ax1 q=bx1", "q=ax1 p=bx1", "q p"},
		"the names move up after a removed entry": {"p=ax1 q=bx1 r=cx1", "p=bx1 q=cx1", "- p q"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(c.before)
			var runs []*Run
			for entry := range strings.FieldsSeq(c.before) {
				job, _, _ := strings.Cut(entry, "=")
				runs = append(runs, m.runOf(job, Failure))
			}
			m.install(c.after)
			var got []string
			for _, r := range runs {
				got = append(got, cmp.Or(m.PresentName(r), "-"))
			}
			assert.Equal(t, c.want, strings.Join(got, " "), "successors")
		})
	}
}

func TestPauseOfAnEntryOfTheMachine(t *testing.T) {
	for name, c := range map[string]struct {
		versions []string // The entry p of the first version is paused.
		paused   string
	}{
		"a different entry takes the name":         {[]string{"p=ax1", "p=bx1"}, ""},
		"a different entry takes the name later":   {[]string{"p=ax1", "", "p=bx1"}, ""},
		"a different entry is renamed to the name": {[]string{"p=ax1", "q=ax1 r=bx1", "p=bx1"}, ""},
		"the names move up":                        {[]string{"p=ax1 q=bx1", "p=bx1"}, ""},
		"the names move down":                      {[]string{"p=ax1", "p=bx1 q=ax1"}, "q"},
		"the file is invalid for a while":          {[]string{"p=ax1", "", "p=ax1"}, "p"},
		"a new release follows an empty file":      {[]string{"p=ax1", "", "q=ax2"}, "q"},
		"new arguments follow an empty file":       {[]string{"p=ax1", "", "q=ay1"}, ""},
	} {
		for _, everywhere := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/everywhere=", everywhere), func(t *testing.T) {
				m := newMachine(c.versions[0])
				if everywhere {
					_, err := m.Pauses.SetEverywhere(Pause{Job: "p", Since: m.clock}, false)
					require.NoError(t, err)
				} else {
					m.pause(t, "p")
				}
				for _, version := range c.versions[1:] {
					m.install(version)
				}
				for job := range m.Pauses.machine.byName {
					assert.Equal(t, job == c.paused, m.isPaused(job), "whether %s is paused", job)
				}
			})
		}
	}
}

func TestNewHolderOfANameCanBePaused(t *testing.T) {
	m := newMachine("p=ax1")
	m.install("p=bx1")
	m.pause(t, "p")
	m.install("p=bx1 q=cx1")
	assert.True(t, m.isPaused("p"), "the entry should still be paused")
}

func TestUpgradeKeepsTheRecordsUnderAReusedName(t *testing.T) {
	m := newMachine("")
	m.LocalKV.Set(machineEntriesValue, []byte(`[{"id":"q","command":"ax1","exact":"ax1","kind":"a","former":["p"]},
		{"id":"p","command":"bx1","exact":"bx1","kind":"b"}]`))
	failure := m.runOf("p", Failure)
	m.install("q=ax1 p=bx1")
	assert.Equal(t, "p", m.PresentName(failure), "the entry of a failure from before the upgrade")
}

func TestLastEdit(t *testing.T) {
	t.Run("a lost pause", func(t *testing.T) {
		m := newMachine("ax1 ay1")
		m.pause(t, "ax1")
		m.install("ay2")
		m.install("ay2")
		require.Len(t, m.LastEdit().LostPauses, 1, "lost pauses")
		assert.Equal(t, "ax1", m.LastEdit().LostPauses[0].Job, "the job of the pause")
	})
	t.Run("a new name is no guess", func(t *testing.T) {
		m := newMachine("p=ax1")
		m.pause(t, "p")
		m.install("q=ax1")
		assert.Zero(t, m.LastEdit(), "the edit")
	})
	t.Run("different numbers in a path are a guess", func(t *testing.T) {
		m := newMachine("ax1")
		m.pause(t, "ax1")
		m.install("ax2")
		assert.Equal(t, []Inheritance{{Job: "ax2", Pause: true}}, m.LastEdit().Guesses, "guesses")
	})
	t.Run("a failure that ends although the name stays", func(t *testing.T) {
		m := newMachine("p=ax1 q=bx1")
		require.NoError(t, m.AddRun(*m.runOf("p", Failure)))
		require.NoError(t, m.AddRun(*m.runOf("q", Success)))
		m.install("p=cx1 q=dx1")
		assert.Equal(t, []string{"p"}, m.LastEdit().LostFailures, "lost failures")
	})
	t.Run("guesses", func(t *testing.T) {
		m := newMachine("ax1 bx1 cx1 dx1")
		m.pause(t, "ax1")
		require.NoError(t, m.AddRun(*m.runOf("bx1", Failure)))
		require.NoError(t, m.AddStarted(*m.runOf("cx1", "")))
		require.NoError(t, m.AddRun(*m.runOf("dx1", Success)))
		m.install("ay1 by1 cy1 dy1")
		want := []Inheritance{{Job: "ay1", Pause: true}, {Job: "by1", Failure: true}, {Job: "cy1", Run: true}}
		assert.Equal(t, want, m.LastEdit().Guesses, "guesses")
	})
}

func TestEntryKeepsItsRunInProgressThroughManyDeployments(t *testing.T) {
	m := newMachine("ax0")
	running := m.runOf("ax0", "")
	require.NoError(t, m.AddStarted(*running))
	for release := 1; release <= 2*formerIDsKept; release++ {
		m.install(fmt.Sprint("ax", release))
	}
	assert.Equal(t, fmt.Sprint("ax", 2*formerIDsKept), m.PresentName(running), "the entry of the run")
}
