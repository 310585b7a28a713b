package agent

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// withDefaultDir returns the options of an agent whose configuration has the given text, and a job that runs at each start.
func withDefaultDir(t *testing.T, text string) Options {
	t.Helper()
	log := &testutil.Buffer{}
	o := Options{Account: AccountPaths{DataDir: filepath.Join(t.TempDir(), "default")}, Stdout: log, Stderr: log}
	return withFile(t, o, text+"\n"+bootJob)
}

const (
	bootJob  = "jobs: [{name: boot, command: 'true', schedule: '@reboot'}]"
	otherJob = "jobs: [{name: other, command: 'true', schedule: manual}]"
)

// withFile returns the options of an agent of the same account, whose configuration is a new file.
func withFile(t *testing.T, o Options, text string) Options {
	t.Helper()
	o.ConfigFiles = []string{filepath.Join(t.TempDir(), "agent.yaml")}
	require.NoError(t, os.WriteFile(o.ConfigFiles[0], []byte(text), 0o600))
	return o
}

func awaitBootRuns(t *testing.T, a *Agent, want int) {
	t.Helper()
	testutil.Await(t, "the run of each start", func() bool { return len(a.history.Runs("boot")) == want })
}

// notInEffect returns the text of the warnings that status lists as problems.
func notInEffect(a *Agent) (text string) {
	for _, d := range a.loaded.Load().Problems {
		if d.Ignored {
			text += config.Diagnostics{d}.Error()
		}
	}
	return text
}

func TestDefaultDataDirKeepsTheHistory(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	for start := 1; start <= 2; start++ {
		a := launch(t, withFile(t, o, bootJob)) // Each release has its own path.
		awaitBootRuns(t, a, start)
		require.NoError(t, a.Reload(t.Context()))
		assert.Empty(t, notInEffect(a), "problems")
		require.NoError(t, a.Stop(t.Context()))
	}
	assert.Contains(t, o.Stderr.(*testutil.Buffer).String(), o.DefaultDataDir(), "log")
}

func TestHashedDataDirHasTheNameOfVersion011(t *testing.T) {
	t.Parallel()
	dir := func(node string, paths ...string) string {
		return Options{Account: AccountPaths{DataDir: "/state/default"}, ConfigDirs: paths, NodeName: node}.hashedDataDir()
	}
	assert.Equal(t, "/state/yacron2.d-0c763cf242a9", dir("", "/etc/yacron2.d"), "the usual directory")
	assert.Equal(t, dir("", "/a", "/b"), dir("", "/b/", "/a"), "the same paths, written differently")
	working, err := os.Getwd()
	require.NoError(t, err)
	assert.Equal(t, dir("", filepath.Join(working, "conf")), dir("", "conf"), "a relative path")
	assert.NotEqual(t, dir("x", "/a"), dir("y", "/a"), "different nodes")
}

func TestHashedDataDirStaysInUse(t *testing.T) {
	t.Parallel()
	first := withDefaultDir(t, "")
	second := withFile(t, first, otherJob)
	for _, o := range []Options{first, second} {
		require.NoError(t, os.Mkdir(o.hashedDataDir(), 0o700))
	}
	a := launch(t, first)
	awaitBootRuns(t, a, 1)
	assert.Equal(t, first.hashedDataDir(), a.DataDir(), "directory of the first agent")
	assert.Equal(t, second.hashedDataDir(), launch(t, second).DataDir(), "directory of the second agent")
	require.NoError(t, a.Stop(t.Context()))

	moved := launch(t, withFile(t, first, bootJob))
	assert.Equal(t, first.hashedDataDir(), moved.DataDir(), "directory after a change of the paths")
	awaitBootRuns(t, moved, 2)
}

func TestSecondAgentDoesNotStartInTheDefaultDataDir(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	launch(t, o)
	_, err := New(o)
	require.ErrorIs(t, err, history.ErrLocked)
	assert.NoFileExists(t, o.DefaultDataDir()+outdatedSuffix)
}

func TestOtherJobsDoNotDropPausesOrPendingWork(t *testing.T) {
	t.Parallel()
	const retries = "jobs: [{name: idle, command: 'true', schedule: manual},\n" +
		"  {name: boot, command: 'false', schedule: '@reboot', onFailure: {retry: {maximumRetries: 1, initialDelay: 1h}}}]"
	const catchUp = "jobs: [{name: boot, command: 'true', schedule: '@reboot'}, {name: export, command: 'true', onMissed: run-all, %s}]"
	for name, test := range map[string]struct {
		first, second string
		paused        bool
		refusedFor    string // the job that the error names
	}{
		"nothing to lose":               {first: bootJob, second: otherJob},
		"a pause":                       {first: bootJob, second: otherJob, paused: true, refusedFor: "boot"},
		"a retry":                       {first: retries, second: otherJob, refusedFor: "boot"},
		"a catch-up":                    {first: fmt.Sprintf(catchUp, "schedule: '@yearly'"), second: otherJob, refusedFor: "export"},
		"a catch-up without a schedule": {first: fmt.Sprintf(catchUp, "schedule: manual"), second: otherJob},
		"a catch-up that is disabled":   {first: fmt.Sprintf(catchUp, "schedule: '@yearly', enabled: false"), second: otherJob},
		"a renamed job":                 {first: bootJob, second: "jobs: [{name: new, renamedFrom: boot, command: 'true', schedule: manual}]", paused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := withFile(t, withDefaultDir(t, ""), test.first)
			a := launch(t, o)
			awaitBootRuns(t, a, 1)
			if test.paused {
				require.NoError(t, a.history.Pauses.Set(history.Pause{Job: "boot", Since: time.Now()}))
			}
			require.NoError(t, a.Stop(t.Context()))

			if test.refusedFor == "" {
				launch(t, withFile(t, o, test.second))
				return
			}
			_, err := New(withFile(t, o, test.second))
			require.ErrorContains(t, err, `pauses or pending work of other jobs, such as "`+test.refusedFor)
			pause, _ := launch(t, o).history.Pause("boot")
			assert.Equal(t, test.paused, pause.Active(time.Now()), "whether the job is paused after the refusal")
		})
	}
}

// An agent that is killed just after a run leaves the run's work granted.
func TestGrantedWorkIsPendingUnlessItsRunHasSucceeded(t *testing.T) {
	t.Parallel()
	state := core.State{Rounds: core.Rounds{{Work: []core.Work{{Job: "a", Attempt: 1, Phase: core.Granted, Holder: 1}}}}}
	key := core.Local.Key("a")
	for outcome, want := range map[history.Outcome]string{history.Success: "", history.Failure: "a", history.Lost: "a"} {
		db := history.NewMemory()
		db.LocalKV.Set(key, state.Encode(key))
		require.NoError(t, db.AddRun(history.Run{ID: "1", Job: "a", Outcome: outcome, FinishedAt: time.Now()}))
		assert.Equal(t, want, jobWithPendingWork(db), "job with pending work after the outcome %s", outcome)
	}
}

func TestOtherJobsDoNotMarkTheDefaultDataDir(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	require.NoError(t, launch(t, o).Stop(t.Context()))
	launch(t, withFile(t, o, `dataDir: ""`+"\n"+otherJob))
	assert.NoFileExists(t, o.DefaultDataDir()+outdatedSuffix)
}

func TestSecondAgentDoesNotMarkALockedDataDir(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	launch(t, o)
	second := o
	second.DataDir = t.TempDir()
	launch(t, second)
	assert.NoFileExists(t, o.DefaultDataDir()+outdatedSuffix)
}

func TestEmptyDataDirAsksForMemory(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, `dataDir: ""`)
	a := launch(t, o)
	assert.Empty(t, a.DataDir(), "data directory")
	assert.Empty(t, notInEffect(a), "problems")
	assert.NoDirExists(t, o.DefaultDataDir())
}

func TestUnusableDefaultDataDirIsAProblem(t *testing.T) {
	t.Parallel()
	const cause = "not a directory"
	o := withDefaultDir(t, "")
	require.NoError(t, os.WriteFile(o.DefaultDataDir(), nil, 0o600))
	require.NoError(t, Check(o), "check before an upgrade in place")
	a := launch(t, o)
	awaitBootRuns(t, a, 1)
	assert.Contains(t, notInEffect(a), cause, "problems")
	require.NoError(t, a.Reload(t.Context()))
	assert.Contains(t, notInEffect(a), cause, "problems after a reload")

	require.NoError(t, os.WriteFile(o.ConfigFiles[0], []byte(`dataDir: ""`), 0o600))
	require.NoError(t, a.Reload(t.Context()))
	assert.Empty(t, notInEffect(a), "problems once memory is asked for")
}

// inMemory returns the options with which the same agent has no default directory.
func inMemory(o Options) Options {
	o.Account.DataDir = ""
	return o
}

func upgradeInPlace(t *testing.T, old *Agent, o Options) *Agent {
	t.Helper()
	var state bytes.Buffer
	require.NoError(t, old.HandOver(t.Context(), &state))
	o.Handover = &state
	return launch(t, o)
}

func TestUpgradeMovesTheHistoryFromMemoryToTheDefaultDataDir(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	old := launch(t, inMemory(o))
	awaitBootRuns(t, old, 1)
	old.history.LocalKV.Set("probe", []byte("state"))

	a := upgradeInPlace(t, old, o)
	assert.Equal(t, o.DefaultDataDir(), a.DataDir(), "data directory")
	require.NoError(t, a.Stop(t.Context()))

	a = launch(t, o)
	awaitBootRuns(t, a, 2)
	assert.Equal(t, "state", string(a.history.LocalKV.Get("probe")), "a value like the states of jobs")
	before, _ := old.history.ReplicaID()
	after, _ := a.history.ReplicaID()
	assert.Equal(t, before, after, "the ID under which runs are held")
}

func TestRestartMovesTheHistoryFromMemoryToTheDefaultDataDir(t *testing.T) {
	t.Setenv("RUNTIME_DIRECTORY", t.TempDir())
	o := withDefaultDir(t, "")
	old := launch(t, inMemory(o))
	awaitBootRuns(t, old, 1)
	require.NoError(t, old.Leave(t.Context()))

	a := launch(t, o)
	awaitBootRuns(t, a, 2)
	assert.Equal(t, o.DefaultDataDir(), a.DataDir(), "data directory")
	assert.NoFileExists(t, handoverPath(""), "the state must not be read twice")
}

func TestUpgradeDoesNotReopenAnOutdatedDefaultDataDir(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	require.NoError(t, launch(t, o).Stop(t.Context()))

	a := upgradeInPlace(t, launch(t, inMemory(o)), o)
	assert.Empty(t, a.DataDir(), "data directory")
	assert.Contains(t, notInEffect(a), "delete its outdated contents", "problems")
}

func TestUpgradeFromMemoryAcceptsALockedDefaultDataDir(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	launch(t, o)
	a := upgradeInPlace(t, launch(t, inMemory(o)), o)
	assert.Contains(t, notInEffect(a), "in use by another process", "problems")
}

func TestReturnToTheDefaultDataDirFencesItsStates(t *testing.T) {
	t.Parallel()
	for name, runWithout := range map[string]func(*testing.T, Options){
		"memory, from a different path": func(t *testing.T, o Options) {
			require.NoError(t, launch(t, withFile(t, o, `dataDir: ""`+"\n"+bootJob)).Stop(t.Context()))
		},
		"different directory": func(t *testing.T, o Options) {
			o.DataDir = t.TempDir()
			require.NoError(t, launch(t, o).Stop(t.Context()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := withDefaultDir(t, "")
			first := launch(t, o)
			first.history.LocalKV.Set("probe", []byte("kept"))
			require.NoError(t, first.Stop(t.Context()))
			runWithout(t, o)

			left := time.Now()
			a := launch(t, o)
			assert.WithinRange(t, a.history.LocalKV.Fence(), left, time.Now(), "fence")
			assert.Equal(t, "kept", string(a.history.LocalKV.Get("probe")), "a value in the directory")
		})
	}
}

func TestDefaultDataDirStaysCurrentUnderADifferentPath(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	require.NoError(t, launch(t, o).Stop(t.Context()))
	named := o
	named.DataDir = o.DefaultDataDir() + "/."
	require.NoError(t, launch(t, named).Stop(t.Context()))
	assert.Zero(t, launch(t, o).history.LocalKV.Fence(), "fence")
}

func TestUpgradeIgnoresTheMarkOfASecondAgent(t *testing.T) {
	t.Parallel()
	o := withDefaultDir(t, "")
	holder := launch(t, o)
	require.NoError(t, os.WriteFile(o.DefaultDataDir()+outdatedSuffix, nil, 0o600)) // as a second agent of version 0.12 does
	assert.Zero(t, upgradeInPlace(t, holder, o).history.LocalKV.Fence(), "fence")
}
