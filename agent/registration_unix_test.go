//go:build unix

package agent

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/registry"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const alreadyRuns = `already runs the job "boot"`

// withRegistry is withSocket for an account that has a registry. Its path is short enough for sockets.
func withRegistry(t *testing.T, text string) Options {
	t.Helper()
	dir, err := os.MkdirTemp("", "agents-") //nolint:usetesting // TempDir contains the name of the test.
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	o := withDefaultDir(t, text)
	o.Account.Socket, o.Account.Registry = filepath.Join(dir, "account.sock"), registry.Dir(filepath.Join(dir, "registry"))
	return o
}

// inOtherEnvironment returns the options that the same account has with a different HOME or XDG_STATE_HOME.
func inOtherEnvironment(t *testing.T, o Options) Options {
	o.Account.DataDir = filepath.Join(t.TempDir(), "default")
	o.Account.Socket += "2"
	return o
}

// registeredSocket returns the first address in the entry of the agent with these options.
func registeredSocket(t *testing.T, o Options) string {
	t.Helper()
	agents, err := o.Account.Registry.Agents()
	require.NoError(t, err)
	for _, a := range agents {
		if a.Config[0] == o.ConfigFiles[0] && len(a.Addresses) > 0 {
			return strings.TrimPrefix(a.Addresses[0], "unix://")
		}
	}
	require.Fail(t, "the agent should be registered with an address", "agents: %#v", agents)
	return ""
}

func TestSecondEnvironmentDoesNotRepeatJobs(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	first := launch(t, o)
	second := inOtherEnvironment(t, o)
	_, err := New(second)
	require.ErrorContains(t, err, alreadyRuns)
	assert.NoDirExists(t, second.Account.DataDir)

	_, err = New(o)
	require.ErrorIs(t, err, history.ErrLocked, "the same environment")

	launch(t, withFile(t, inOtherEnvironment(t, o), otherJob))
	second.DataDir = t.TempDir()
	launch(t, second)
	require.NoError(t, first.Stop(t.Context()))
	launch(t, inOtherEnvironment(t, o))
}

func TestOneOfSeveralSimultaneousAgentsStarts(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	agents := make([]*Agent, 8)
	var starts sync.WaitGroup
	for i := range agents {
		own := inOtherEnvironment(t, o)
		starts.Go(func() { agents[i], _ = New(own) })
	}
	starts.Wait()
	agents = slices.DeleteFunc(agents, func(a *Agent) bool { return a == nil })
	assert.Len(t, agents, 1, "agents that were not refused")
	for _, a := range agents {
		require.NoError(t, a.Stop(t.Context()))
	}
}

func TestAgentWithoutAUsableDefaultDirCountsToo(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	require.NoError(t, os.WriteFile(o.Account.DataDir, nil, 0o600))
	require.Empty(t, launch(t, o).DataDir(), "data directory")
	for _, second := range []Options{o, inOtherEnvironment(t, o)} {
		_, err := New(second)
		require.ErrorContains(t, err, alreadyRuns)
	}
}

func TestDeletedDataDirIsReportedAndAdmitsNoSecondAgent(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	a := launch(t, o)
	require.NoError(t, os.Rename(a.DataDir(), a.DataDir()+".gone"))
	_, err := New(o)
	require.ErrorContains(t, err, alreadyRuns)

	require.NoError(t, a.Reload(t.Context())) // An idle agent looks only once a minute.
	testutil.Await(t, "the problem", func() bool {
		return strings.Contains(a.inspector.Machine().Disk.Error, "was deleted or replaced")
	})
}

func TestReloadDoesNotAddTheJobOfADifferentAgent(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	launch(t, o)
	second := withFile(t, inOtherEnvironment(t, o), otherJob)
	a := launch(t, second)
	require.NoError(t, os.WriteFile(second.ConfigFiles[0], []byte(bootJob), 0o600))
	require.ErrorContains(t, a.Reload(t.Context()), alreadyRuns)
}

func TestUpgradeInPlaceIsNotRefusedForADifferentAgent(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	launch(t, o)
	second := inOtherEnvironment(t, o)
	unregistered := second
	unregistered.Account.Registry = ""
	var state bytes.Buffer
	require.NoError(t, launch(t, unregistered).HandOver(t.Context(), &state))
	second.Handover = &state
	a := launch(t, second)
	assert.Contains(t, o.Stderr.(*testutil.Buffer).String(), "will refuse its next start", "log")
	require.NoError(t, a.Reload(t.Context()))
}

func TestSwitchingEnvironmentsFencesTheStates(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	require.NoError(t, launch(t, o).Stop(t.Context()))
	require.NoError(t, launch(t, withFile(t, inOtherEnvironment(t, o), otherJob)).Stop(t.Context()))
	assert.NoFileExists(t, o.DefaultDataDir()+outdatedSuffix, "mark after different jobs")

	require.NoError(t, launch(t, inOtherEnvironment(t, o)).Stop(t.Context()))
	left := time.Now()
	assert.WithinRange(t, launch(t, o).history.LocalKV.Fence(), left, time.Now(), "fence")
}

func TestEachAgentHasItsOwnSocket(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	launch(t, o)
	assert.Equal(t, "boot", jobsAt(t, o.Account.Socket)[0].Name, "job at the account's socket")
	assert.Equal(t, "boot", jobsAt(t, registeredSocket(t, o))[0].Name, "job at the first agent's socket")

	for _, dataDir := range []string{t.TempDir(), `""`} {
		second := withFile(t, o, "dataDir: "+dataDir+"\n"+otherJob)
		a := launch(t, second)
		socket := registeredSocket(t, second)
		require.NoError(t, a.Stop(t.Context()))
		launch(t, second)
		assert.Equal(t, "other", jobsAt(t, socket)[0].Name, "job at the same socket after a restart with the dataDir %s", dataDir)
	}
	assert.NotContains(t, o.Stderr.(*testutil.Buffer).String(), "running without a socket", "log")
}

func TestAgentsInMemoryWithTheSameOptionsHaveDifferentSockets(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, `dataDir: ""`)
	launch(t, o)
	assert.Len(t, launch(t, o).web.URLs(), 1, "addresses of the second agent")
}

func TestAgentWithListenersIsRegistered(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "web: {listen: ['http://127.0.0.1:0']}")
	a := launch(t, o)
	agents, err := o.Account.Registry.Agents()
	require.NoError(t, err)
	want := registry.Agent{PID: os.Getpid(), Config: o.ConfigFiles, Addresses: []string{"http://" + a.Addresses()[0]}, Jobs: []string{"boot"}}
	assert.Equal(t, []registry.Agent{want}, agents, "agents")
}

func TestDeletedRegistryIsRestored(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	a := launch(t, o)
	require.NoError(t, os.RemoveAll(string(o.Account.Registry)))
	a.reloadIfChanged(t.Context(), true)
	assert.Len(t, jobsAt(t, registeredSocket(t, o)), 1, "jobs")
}

func TestOccupiedRegistryIsAProblem(t *testing.T) {
	t.Parallel()
	o := withRegistry(t, "")
	dir := string(o.Account.Registry)
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, os.Chmod(dir, 0o777))
	a := launch(t, o)
	assert.Contains(t, notInEffect(a), dir, "problems")
	assert.Len(t, jobsAt(t, o.Account.Socket), 1, "jobs at the account's socket")
	require.NoError(t, a.Reload(t.Context()))
	assert.Contains(t, notInEffect(a), dir, "problems after a reload")

	require.NoError(t, os.Remove(dir), "the directory should be empty")
	a.reloadIfChanged(t.Context(), true)
	assert.Empty(t, notInEffect(a), "problems once the place is free")
	assert.NotEqual(t, o.Account.Socket, registeredSocket(t, o), "socket")
}
