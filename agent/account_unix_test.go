//go:build unix

package agent

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/registry"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestOwnPathsFollowXDG(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "/state")
	assert.Equal(t, AccountPaths{DataDir: "/state/yacron2/default", Socket: "/state/yacron2/default.sock", Registry: registry.Own()}, OwnPaths())
}

func TestDirectoryOfADifferentAccountIsNotTaken(t *testing.T) {
	t.Parallel()
	testutil.Root(t)
	for name, occupy := range map[string]func(o Options, target string) error{
		"a directory": func(o Options, target string) error {
			return errors.Join(os.Chown(target, 1, 1), os.Rename(target, o.Account.DataDir))
		},
		"a link": func(o Options, target string) error {
			return errors.Join(os.Symlink(filepath.Base(target), o.Account.DataDir), os.Lchown(o.Account.DataDir, 1, 1))
		},
		"a directory of version 0.11 and its link": func(o Options, target string) error {
			return errors.Join(os.Chown(target, 1, 1), os.Rename(target, o.hashedDataDir()), os.Symlink(o.hashedDataDir(), o.Account.DataDir))
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := withDefaultDir(t, "")
			target := filepath.Join(filepath.Dir(o.Account.DataDir), "target")
			require.NoError(t, os.Mkdir(target, 0o777))
			require.NoError(t, occupy(o, target))

			assert.Empty(t, o.DefaultDataDir(), "directory for cluster init")
			a := launch(t, o)
			assert.Empty(t, a.DataDir(), "directory of the agent")
			assert.Contains(t, notInEffect(a), o.Account.DataDir+" belongs to a different account", "problems")
			files, err := os.ReadDir(o.Account.DataDir)
			require.NoError(t, err)
			assert.Empty(t, files, "files in the directory")
		})
	}
}

// withSocket is withDefaultDir for an account that has a socket, whose directory does not exist yet.
func withSocket(t *testing.T, text string) Options {
	t.Helper()
	o := withDefaultDir(t, text)
	o.Account.Socket = filepath.Join(t.TempDir(), "a", "b", "s")
	return o
}

func jobsAt(t *testing.T, socket string) []api.Job {
	t.Helper()
	client, err := api.NewClient(api.ClientConfig{Address: "unix://" + socket})
	require.NoError(t, err)
	defer client.Close()
	jobs, err := client.Jobs(t.Context())
	require.NoError(t, err)
	return jobs
}

func TestPrivateSocket(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "web: {socketMode: '0666'}", "web: {listen: '127.0.0.1:8080'}"} {
		o := withSocket(t, text)
		launch(t, o)
		assert.Len(t, jobsAt(t, o.Account.Socket), 1, "jobs with %q", text)
		info, err := os.Stat(o.Account.Socket)
		require.NoError(t, err)
		assert.Equal(t, fs.FileMode(0o600), info.Mode().Perm(), "mode with %q", text)
	}
}

func TestListenReplacesTheSocket(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"web: {listen: []}", "web: {listen: ['http://127.0.0.1:0']}"} {
		o := withSocket(t, text)
		launch(t, o)
		assert.NoFileExists(t, o.Account.Socket, "socket with %q", text)
	}
}

func TestSocketIsNotTaken(t *testing.T) {
	t.Parallel()
	o := withSocket(t, "")
	first := launch(t, o)
	second := launch(t, withFile(t, o, `dataDir: ""`))
	assert.Contains(t, o.Stderr.(*testutil.Buffer).String(), "running without a socket", "log")

	require.NoError(t, first.Stop(t.Context()))
	require.NoError(t, second.Reload(t.Context()))
	launch(t, o)
	assert.Len(t, jobsAt(t, o.Account.Socket), 1, "jobs after a restart of the first agent")
}
