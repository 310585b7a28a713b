package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These tests pass the dataDir of a single agent between the previous version and this one. The job "tick" catches up,
// so an agent that overlooks a grant repeats the firing.

// newCatchingUp returns an agent with the jobs "tick" and "paused", and does not start it.
func newCatchingUp(t *testing.T) *alone {
	return newAlone(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			{Name: "tick", Command: j.Write(), More: catchUp},
			{Name: "paused", Command: j.Write(), More: catchUp},
		}
	}})
}

// awaitFirings waits until "tick" has run the firing that is due a number of seconds from now, or a later one. The job
// has then caught up.
func (a *alone) awaitFirings(seconds int) {
	a.t.Helper()
	from := time.Now().Add(time.Duration(seconds) * time.Second)
	testcluster.EventuallyWithin(a.t, time.Until(from)+testcluster.Patience, "new firings", func() error {
		runs := a.cluster.Entries().Of("tick").Between(from, time.Now())
		return testcluster.Expect("started", len(runs) > 0, true)
	})
}

// expectNoRepeats lets the agent catch up, and checks that no firing has started twice.
func (a *alone) expectNoRepeats() {
	a.t.Helper()
	a.awaitFirings(2)
	if twice := a.cluster.Entries().Duplicates(); len(twice) > 0 {
		a.t.Fatalf("started twice: %v", twice)
	}
}

// tryStart starts the agent, and reports whether it answers instead of exiting.
func (a *alone) tryStart() bool {
	a.t.Helper()
	a.Start()
	testcluster.Eventually(a.t, "an answer or an exit", func() error {
		if !a.Running() {
			return nil
		}
		_, err := a.Cluster()
		return err
	})
	return a.Running()
}

// stopWithAnyCode is Stop for an agent that may be unable to write its history.
func stopWithAnyCode(n *testcluster.Node) {
	n.Terminate()
	n.Await()
}

// After a crash, the grants, the records and the pause are only in the write-ahead log.
func TestDataOfThePreviousVersionOpens(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	for name, end := range map[string]func(*testcluster.Node){"stop": (*testcluster.Node).Stop, "crash": (*testcluster.Node).Kill} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newCatchingUp(t)
			a.UseBinary(testcluster.PreviousBinary(t))
			a.begin()
			runs := a.awaitRuns("tick", 3)
			mustSucceed(t, a.Node, "job", "pause", "paused") // This also waits until the runs are stored.
			paused := testcluster.NextSecond()
			end(a.Node)
			down := testcluster.NextSecond()
			testcluster.SleepUntil(down.Add(time.Second))

			a.UseBinary("")
			a.restart()
			testutil.Must(t, hasRecords(t, a.Client, "tick", api.Runs{Runs: runs}))
			a.expectNoRepeats()
			entries := a.cluster.Entries()
			testutil.Must(t, errors.Join(
				entries.Of("tick").Each(down, down.Add(time.Second), 1, nil),
				entries.Of("paused").Each(paused, time.Now(), 0, nil),
				testcluster.Expect("errors in the log", strings.Count(a.Log(), "[ERROR]"), 0),
			))
		})
	}
}

// The previous version must either see every grant, or refuse to start until this version has stopped cleanly.
func TestDowngradeRepeatsNoFiring(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	stop, kill := (*testcluster.Node).Stop, (*testcluster.Node).Kill
	for name, c := range map[string]struct {
		run       func(*testing.T, *alone) (free func())
		end       func(*testcluster.Node)
		mustStart bool
	}{
		"stop":                      {run: runWithSpace, end: stop, mustStart: true},
		"crash":                     {run: runWithSpace, end: kill},
		"stop on a full disk":       {run: runOnFullDisk, end: stop},
		"crash on a full disk":      {run: runOnFullDisk, end: kill},
		"start on a full disk":      {run: startOnFullDisk, end: kill},
		"stop without the reserve":  {run: startWithoutReserve, end: stopWithAnyCode},
		"crash without the reserve": {run: startWithoutReserve, end: kill},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			previous := testcluster.PreviousBinary(t)
			a := newCatchingUp(t)
			free := c.run(t, a)
			a.awaitFirings(5)
			c.end(a.Node)
			free()

			a.UseBinary(previous)
			if !a.tryStart() {
				if c.mustStart || a.ExitCode() == 0 {
					t.Fatalf("the previous version has exited with %d", a.ExitCode())
				}
				t.Log("the previous version has refused the data")
				a.UseBinary("")
				a.restart()
				a.Stop()
				a.UseBinary(previous)
				a.restart()
			}
			a.expectNoRepeats()

			// The log now has entries of both versions.
			a.Kill()
			a.UseBinary("")
			a.restart()
			a.expectNoRepeats()
			a.Stop()
		})
	}
}

func runWithSpace(_ *testing.T, a *alone) (free func()) {
	a.begin()
	return func() {}
}

func runOnFullDisk(t *testing.T, a *alone) (free func()) {
	return testutil.FillDisk(t, beginOnNewDisk(t, a))
}

// startOnFullDisk fills the disk after a clean stop, and then starts this version.
func startOnFullDisk(t *testing.T, a *alone) (free func()) {
	disk := beginOnNewDisk(t, a)
	a.Stop()
	free = testutil.FillDisk(t, disk)
	a.restart()
	return free
}

// startWithoutReserve is startOnFullDisk with a log that has no reserved space, as versions before 0.7 leave it. The
// agent can then write only the marker.
func startWithoutReserve(t *testing.T, a *alone) (free func()) {
	disk := beginOnNewDisk(t, a)
	a.Stop()
	testutil.Must(t, os.Truncate(filepath.Join(a.DataDir, "history.db.wal"), 0))
	free = testutil.FillDisk(t, disk)
	a.restart()
	testcluster.Eventually(t, "a failed commit", a.Logged("failed to write history"))
	return free
}

// beginOnNewDisk runs some firings with the dataDir on a new file system, and returns the mount point.
func beginOnNewDisk(t *testing.T, a *alone) string {
	disk := a.DataDir
	testutil.MountDisk(t, disk, testutil.LargeDisk)
	a.DataDir = filepath.Join(disk, "agent")
	a.WriteConfig()
	a.begin()
	a.awaitFirings(2)
	return disk
}
