//go:build unix

package registry

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func newDir(t *testing.T) Dir { return Dir(filepath.Join(t.TempDir(), "agents")) }

func register(t *testing.T, d Dir, pid int) *Entry {
	t.Helper()
	e := d.NewEntry()
	require.NoError(t, e.Write(Agent{PID: pid}))
	t.Cleanup(e.Remove)
	return e
}

func agentsIn(t *testing.T, d Dir) []Agent {
	t.Helper()
	agents, err := d.Agents()
	require.NoError(t, err)
	return agents
}

func TestOwnDependsOnlyOnTheAccount(t *testing.T) {
	t.Setenv(Variable, "")
	assert.Empty(t, Own(), "registry with an empty variable")
	t.Setenv(Variable, "/somewhere/")
	assert.Equal(t, Dir("/somewhere"), Own(), "registry with the variable")

	require.NoError(t, os.Unsetenv(Variable))
	usual := Own()
	require.NotEmpty(t, usual, "registry without the variable")
	for _, name := range []string{"HOME", "XDG_STATE_HOME", "XDG_RUNTIME_DIR", "TMPDIR"} {
		t.Setenv(name, "/elsewhere")
	}
	assert.Equal(t, usual, Own(), "registry in a different environment")
}

func TestEntriesListTheRunningAgents(t *testing.T) {
	d := newDir(t)
	assert.Empty(t, agentsIn(t, d), "agents before the directory exists")
	first, second := register(t, d, 1), register(t, d, 2)
	testutil.ExpectPrivate(t, string(d))
	assert.ElementsMatch(t, []Agent{{PID: 1}, {PID: 2}}, agentsIn(t, d), "agents")

	require.NoError(t, second.Write(Agent{PID: 2, Jobs: []string{"a"}}))
	assert.Equal(t, []Agent{{PID: 2, Jobs: []string{"a"}}}, first.Others(), "other agents after an update")
	second.Remove()
	assert.Empty(t, first.Others(), "other agents after a stop")
}

func TestEntryEndsWithItsProcess(t *testing.T) {
	d := newDir(t)
	register(t, d, 1).unlock()
	assert.Empty(t, agentsIn(t, d), "agents after a crash")

	register(t, d, 2).Remove()
	files, err := os.ReadDir(string(d))
	require.NoError(t, err)
	assert.Empty(t, files, "files after the next agent has stopped")
}

func TestTurnIsExclusive(t *testing.T) {
	d := newDir(t)
	endTurn := register(t, d, 1).AwaitTurn()
	assert.True(t, isLocked(d.path(turnFile)), "other agents should have to wait")
	endTurn()
	assert.False(t, isLocked(d.path(turnFile)), "the next agent should not have to wait")
}

func TestWriteRestoresADeletedEntry(t *testing.T) {
	d := newDir(t)
	e := register(t, d, 1)
	require.NoError(t, os.RemoveAll(string(d)))
	require.NoError(t, e.Write(Agent{PID: 1}))
	assert.Equal(t, []Agent{{PID: 1}}, agentsIn(t, d), "agents")
}

func TestOccupiedDirectoryIsNotTrusted(t *testing.T) {
	for name, occupy := range map[string]func(t *testing.T, dir string) error{
		"a different owner": func(t *testing.T, dir string) error {
			testutil.Root(t)
			return os.Chown(dir, 1, 1)
		},
		"open to others": func(_ *testing.T, dir string) error { return os.Chmod(dir, 0o777) },
		"a link": func(_ *testing.T, dir string) error {
			return errors.Join(os.Rename(dir, dir+".target"), os.Symlink(dir+".target", dir))
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDir(t)
			register(t, d, 1)
			require.NoError(t, d.RememberDataDir("/data"))
			require.Equal(t, []string{"/data"}, d.DataDirs(), "data directories")
			require.NoError(t, occupy(t, string(d)))

			agents, err := d.Agents()
			require.ErrorIs(t, err, ErrOccupied)
			assert.Empty(t, agents, "agents")
			assert.Empty(t, d.DataDirs(), "data directories")
			require.ErrorIs(t, d.NewEntry().Write(Agent{PID: 2}), ErrOccupied)
			require.ErrorIs(t, d.RememberDataDir("/more"), ErrOccupied)
		})
	}
}
