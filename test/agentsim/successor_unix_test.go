//go:build unix

package agentsim

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The commands of a run that lasts five minutes.
const (
	longSuccess = "300000 0"
	longFailure = "300000 1"
)

// deploy rewrites the victim's crontab as Rails' whenever does. Its two entries have the same program, and the number of
// the release is part of both commands, so each deployment renames the entries. It returns the command of the first entry.
func (f *fleet) deploy(release int, schedule, behaviour, concurrency string) string {
	n, account := f.victim, filepath.Base(accountFile)
	command := fmt.Sprintf("%s 0 %d", behaviour, release)
	n.writeText(crontabFile, fmt.Sprintf("MAILTO=\"\"\nSHELL=%s\n%s %s %s\n0 0 1 6 * %s 1000 0 0 1%d\n",
		n.file(programFile), schedule, account, command, account, release))
	overrides := []object{{"jobs": []string{"chores:*"}, "concurrencyPolicy": concurrency}}
	n.write("crontabs.yaml", object{"crontabs": object{"system": []string{n.file(crontabFile)}, "overrides": overrides}})
	testutil.Must(f.t, n.reload())
	return command
}

// firstEntry returns the first entry of the victim's crontab.
func (f *fleet) firstEntry() api.Job {
	for _, job := range get[[]api.Job](f.victim, "/jobs") {
		if strings.HasPrefix(job.Name, "chores:") {
			return job
		}
	}
	f.t.Fatal("the victim has no crontab entry")
	return api.Job{}
}

func (f *fleet) removedRuns() []api.RemovedRun {
	return get[[]api.RemovedRun](f.voters()[len(f.voters())-1], "/removed-runs")
}

// wasCancelled reports whether the agent has stopped a run of a command.
func (f *fleet) wasCancelled(command string) (cancelled bool) {
	f.locked(func() {
		for _, p := range f.processes {
			cancelled = cancelled || p.command == command && p.cancelled.Load()
		}
	})
	return cancelled
}

func TestSuccessorInheritsTheFailureOfARunInProgress(t *testing.T) {
	inPlaces(t, "single worker confined", func(f *fleet) {
		const hourly = "3 * * * *"
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.deploy(1, hourly, longFailure, "Allow")
		sleep(time.Minute)
		f.deploy(2, hourly, longFailure, "Allow")
		sleep(10 * time.Second)
		require.True(f.t, f.firstEntry().Running, "the successor is shown as running")
		require.Empty(f.t, f.removedRuns(), "runs without a job")
		f.expectOpen(7*time.Minute, "failure "+f.victim.name+" "+f.firstEntry().Name)

		for release := 3; release < 10; release++ { // more than the former names that are always kept
			f.deploy(release, hourly, longSuccess, "Allow")
			f.expectOpen(time.Minute, "failure "+f.victim.name+" "+f.firstEntry().Name)
		}
		require.Len(f.t, f.received("onProblem"), 1, "messages while the problem is open")

		f.expectOpen(time.Hour)
		require.Len(f.t, f.received("onProblem"), 2, "messages after the successor has succeeded")
	})
}

func TestForbidCountsTheRunOfAPredecessor(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.deploy(1, everyMinute, longSuccess, "Forbid")
		sleep(time.Minute)
		second := f.deploy(2, everyMinute, longSuccess, "Forbid")
		sleep(4 * time.Minute)
		require.Zero(f.t, f.startsOf(second), "starts beside the old run")
		sleep(2 * time.Minute)
		require.Equal(f.t, 1, f.startsOf(second), "starts after the old run")
	})
}

func TestReplaceStopsTheRunOfAPredecessor(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		first := f.deploy(1, everyMinute, longSuccess, "Replace")
		sleep(time.Minute)
		second := f.deploy(2, everyMinute, longSuccess, "Replace")
		sleep(time.Minute)
		require.True(f.t, f.wasCancelled(first), "the old run is stopped")
		require.Equal(f.t, 1, f.startsOf(second), "starts of the new command")
	})
}

func TestSuccessorInheritsThePause(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.deploy(1, everyMinute, "1000 0", "Allow")
		f.victim.mustPost("/jobs/"+f.firstEntry().Name+"/pause", api.PauseRequest{})
		second := f.deploy(2, everyMinute, "1000 0", "Allow")
		sleep(3 * time.Minute)
		require.Zero(f.t, f.startsOf(second), "starts during the pause")
	})
}

// A line above an entry of a shared crontab changes the entry's name.
func TestMovedLineInheritsTheFailureOfARunInProgress(t *testing.T) {
	inPlaces(t, "single voter", func(f *fleet) {
		setCrontab := func(commands ...string) {
			for _, n := range f.hosts {
				n.writeSharedCrontab("3 * * * *", commands...)
			}
			f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		}
		setCrontab("300_000 1")
		sleep(time.Minute)
		setCrontab("1_000", "300_000 1")
		f.expectOpen(8*time.Minute, "failure "+f.victim.name+" crontab:2")
	})
}

// removeRunningJob starts a run of j, and replaces the job with one that has a different name.
func (f *fleet) removeRunningJob(command string) {
	f.setOnlyJob(object{"schedule": "3 * * * *", "command": command})
	sleep(time.Minute)
	for _, n := range f.hosts {
		n.write("jobs.yaml", object{"jobs": []object{{"name": "other", "schedule": notDue, "command": "0"}}})
		testutil.Must(f.t, n.reload())
	}
	sleep(10 * time.Second)
}

func TestFailureOfARemovedJobIsSentOnce(t *testing.T) {
	inPlaces(t, "single voter lease", func(f *fleet) {
		f.removeRunningJob(longFailure)
		require.Len(f.t, f.removedRuns(), 1, "runs without a job")

		sleep(3 * time.Hour)
		require.Empty(f.t, f.removedRuns(), "runs without a job after the end")
		messages := f.received("onProblem")
		require.Len(f.t, messages, 1, "messages")
		require.Equal(f.t, api.CodeJobRemoved, messages[0].Problems[0].Code, "the code in the message")
		for _, n := range f.voters() {
			n.expectProblems()
		}
	})
}

func TestRunOfARemovedJobCanBeCancelled(t *testing.T) {
	inPlaces(t, "single voter", func(f *fleet) {
		f.removeRunningJob(longFailure)
		f.voters()[len(f.voters())-1].mustPost("/jobs/j/cancel?node="+f.removedRuns()[0].Node, nil)
		require.True(f.t, f.wasCancelled(longFailure), "the run is stopped")
		sleep(10 * time.Minute)
		f.expectNoMessage()
	})
}

func TestNewJobInheritsAFailureOnlyForAWeek(t *testing.T) {
	for away, want := range map[time.Duration][]string{6 * day: {"failure a j"}, 7*day + time.Hour: nil} {
		t.Run(away.String(), func(t *testing.T) {
			inPlaces(t, "single", func(f *fleet) {
				f.removeRunningJob(failsSoon)
				f.victim.shutDown()
				sleep(away)
				f.victim.start()
				f.setOnlyJob(object{"schedule": notDue, "command": "0"})
				f.expectOpen(5*time.Minute, want...)
			})
		})
	}
}

// installEntry gives the victim a crontab with one entry, whose name is the same for every command.
func (f *fleet) installEntry(schedule, command, concurrency string) {
	n := f.victim
	n.writeText(crontabFile, fmt.Sprintf("MAILTO=\"\"\nSHELL=%s\n%s %s %s\n", n.file(programFile), schedule, filepath.Base(accountFile), command))
	overrides := []object{{"jobs": []string{"chores:*"}, "concurrencyPolicy": concurrency}}
	n.write("crontabs.yaml", object{"crontabs": object{"system": []string{n.file(crontabFile)}, "overrides": overrides}})
	testutil.Must(f.t, n.reload())
}

func TestEntryInheritsNoFailureThroughItsName(t *testing.T) {
	inPlaces(t, "single confined", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.installEntry("3 * * * *", "1000 1", "Allow")
		f.expectOpen(5*time.Minute, "failure "+f.victim.name+" "+f.firstEntry().Name)
		f.installEntry("0 0 1 6 *", "2000 0", "Allow")
		f.expectOpen(5 * time.Minute)
	})
}

func TestEntryThatTakesANameLeavesTheOldRunAlone(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.installEntry("3 * * * *", longFailure, "Replace")
		sleep(time.Minute)
		f.installEntry(everyMinute, "2000 0", "Replace")
		sleep(10 * time.Minute)
		require.False(f.t, f.wasCancelled(longFailure), "the run of the removed entry is stopped")
		require.Positive(f.t, f.startsOf("2000 0"), "starts of the new entry")

		var codes []string
		for _, message := range f.received("onProblem") {
			codes = append(codes, message.Problems[0].Code)
		}
		require.Contains(f.t, codes, api.CodeJobRemoved, "the failure of the removed entry should be reported")
	})
}
