//go:build unix

package agentsim

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// setMachineEntry gives the victim one crontab entry, which is due every minute and has the given settings.
func (f *fleet) setMachineEntry(command string, settings object) {
	n := f.victim
	settings["jobs"] = []string{"chores:*"}
	n.writeText(crontabFile, fmt.Sprintf("MAILTO=\"\"\nSHELL=%s\n%s %s %s\n", n.file(programFile), everyMinute, filepath.Base(accountFile), command))
	n.write("crontabs.yaml", object{"crontabs": object{"system": []string{n.file(crontabFile)}, "overrides": []object{settings}}})
	testutil.Must(f.t, n.reload())
}

func TestOverridesDecideTheHealthOfAnEntry(t *testing.T) {
	inPlaces(t, "single confined", func(f *fleet) {
		entry := f.victim.name + " chores:job"
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.setMachineEntry(failsSoon, object{})
		f.expectOpen(90*time.Second, "failure "+entry)
		for _, p := range get[[]api.OpenProblem](cmp.Or(f.spare, f.victim), "/problems") {
			if !strings.Contains(p.Repair, "crontabs.overrides") {
				f.t.Errorf("the advice does not name the setting: %s", p.Repair)
			}
		}

		f.setMachineEntry(failsSoon, object{"failsWhen": object{"exceptCodes": []int{1}}})
		f.expectOpen(2 * time.Minute)

		f.setMachineEntry(lastsAnHour, object{"concurrencyPolicy": "Forbid", "sla": object{"maxRuntimeSeconds": 30}})
		if f.spare == nil { // A single agent does not name itself in this problem.
			entry = "chores:job"
		}
		f.expectOpen(8*time.Minute, api.CodeSLA+" "+entry)
	})
}

// writeSharedCrontab writes a crontab among the configuration files, with one entry for each command.
func (n *node) writeSharedCrontab(schedule string, commands ...string) {
	var text string
	for _, command := range commands {
		text += schedule + " " + command + "\n"
	}
	n.writeText("crontab", text)
}

// startsOf counts the runs of a command on all nodes.
func (f *fleet) startsOf(command string) (count int) {
	f.locked(func() {
		for _, p := range f.processes {
			if p.command == command {
				count++
			}
		}
	})
	return count
}

func TestPauseStaysWithItsCommandDuringARollout(t *testing.T) {
	const added, backup, billing = "1_001", "1_002", "1_003" // plain numbers would look like time fields
	inPlaces(t, "single voter lease", func(f *fleet) {
		for _, n := range f.hosts {
			n.writeSharedCrontab(everyMinute, backup, billing)
		}
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		sleep(10 * time.Second)
		f.victim.mustPost("/jobs/crontab:2/pause?scope=cluster", api.PauseRequest{})

		for _, n := range f.hosts {
			before := f.startsOf(backup)
			n.shutDown()
			n.writeSharedCrontab(everyMinute, added, backup, billing)
			n.start()
			sleep(2 * time.Minute)
			if f.startsOf(backup) == before || f.startsOf(billing) > 0 {
				f.t.Fatalf("after the edit on %s, the pause applies to the wrong command", n)
			}
		}

		f.victim.mustPost("/jobs/crontab:3/resume?scope=cluster", nil)
		sleep(time.Minute)
		if got := f.startsOf(billing); got != 1 {
			f.t.Errorf("the resumed command ran %d times in a minute", got)
		}
	})
}

func TestMovedLinesPassNoProblemToADifferentCommand(t *testing.T) {
	const hourly = "3 * * * *"
	inPlaces(t, "single lease", func(f *fleet) {
		setCrontab := func(commands ...string) {
			for _, n := range f.hosts {
				n.writeSharedCrontab(hourly, commands...)
			}
			f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		}
		pause := func(job string) {
			f.victim.mustPost("/jobs/"+job+"/pause?scope=cluster", api.PauseRequest{Seconds: new(day.Seconds())})
		}
		const failing, paused, neverRun = "1_000 1", "1_001", "1_002"
		setCrontab(failing, paused, neverRun)
		sleep(10 * time.Second)
		pause("crontab:3")
		f.expectOpen(2*time.Minute, "failure "+f.victim.name+" crontab:1")
		pause("crontab:2")
		sleep(130 * time.Minute)

		setCrontab("1_003", "1_004", "1_005", failing, paused, neverRun)
		f.expectOpen(10*time.Minute, "failure "+f.victim.name+" crontab:4")
		f.expectOpen(45*time.Minute, "failure "+f.victim.name+" crontab:4")

		for job, want := range map[string][]string{"crontab:1": {api.OutcomeSuccess}, "crontab:4": {api.OutcomeFailure}} {
			recent := lists.Map(get[api.Runs](f.victim, "/jobs/"+job+"/runs?scope=cluster").Runs, func(r api.Run) string { return r.Outcome })
			assert.Equal(f.t, want, lists.Distinct(recent), "results in the recent runs of %s", job)
			archived := lists.Map(get[api.RunPage](f.victim, "/runs?job="+job).Runs, func(r api.RunRecord) string { return r.Run.Outcome })
			assert.Equal(f.t, recent, archived, "results in the archived runs of %s", job)
		}
	})
}

func TestDrainNamesTheEntryThatItWaitsFor(t *testing.T) {
	term := newTerminal(t)
	inPlaces(t, "voter confined lease", func(f *fleet) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": "40000", "clusterPolicy": everyNode})
		f.setMachineEntry(lastsAnHour, object{"concurrencyPolicy": "Forbid"})
		sleep(time.Minute)
		if f.victim.confined {
			if got := term.run(f.victim, "yacron2 node drain").output; !strings.Contains(got, "on a voter, run: yacron2 node drain a") {
				f.t.Errorf("the confined worker answers %q", got)
			}
		}
		f.spare.mustPost("/drain?node="+f.victim.name, nil)
		sleep(time.Minute) // The next run of j has begun.
		for _, n := range f.voters() {
			if got := get[api.Cluster](n, "/cluster").Drained[0].Running; !slices.Equal(got, []string{"chores:job"}) {
				f.t.Errorf("%s says that the drain waits for %q", n, got)
			}
		}
	})
}
