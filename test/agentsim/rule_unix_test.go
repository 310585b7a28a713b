//go:build unix

package agentsim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Commands and schedules of the job j.
const (
	failsSoon   = "1000 1" // not at the instant of a dropped retry, so that the records have an order
	lastsAnHour = "3600000"
	everyMinute = "* * * * *"
	notDue      = "0 0 1 6 *"
)

// inPlaces runs a script on a fleet in each of the named places.
func inPlaces(t *testing.T, names string, script func(*fleet)) {
	for _, p := range places {
		if slices.Contains(strings.Fields(names), p.name) {
			t.Run(p.name, func(t *testing.T) {
				if p.size > 1 {
					testutil.Long(t, "a cluster takes seconds")
				}
				playFleet(t, p, script)
			})
		}
	}
}

// setOnlyJob replaces the jobs of all hosts with one that is named j.
func (f *fleet) setOnlyJob(keys object) {
	keys["name"] = "j"
	f.victim.writeText(crontabFile, "")
	for _, n := range f.hosts {
		n.write("jobs.yaml", object{"jobs": []object{keys}})
		testutil.Must(f.t, n.reload())
	}
}

// expectOpen waits, and then compares the problems of each voter, and the number of those that onProblem has open.
func (f *fleet) expectOpen(after time.Duration, want ...string) {
	f.t.Helper()
	sleep(after)
	for _, n := range f.voters() {
		n.expectProblems(want...)
	}
	if sent := f.sentProblems(); len(sent) != len(want) {
		f.t.Errorf("onProblem has %q, want %q", summaries(sent), want)
	}
}

func TestRetriesUntilTheNextFiringHideNoFailure(t *testing.T) {
	for name, onFailure := range map[string]object{"dropped": retries(3, 90), "used up just before": retries(1, 55)} {
		t.Run(name, func(t *testing.T) {
			inPlaces(t, "single", func(f *fleet) {
				f.setOnlyJob(object{"schedule": everyMinute, "command": failsSoon, "onFailure": onFailure})
				sleep(90 * time.Second)
				f.expectNoMessage()
				f.expectOpen(time.Minute, "failure "+f.victim.name+" j")
			})
		})
	}
}

func TestMissingProgramIsFoundBeforeTheFirstFiring(t *testing.T) {
	inPlaces(t, "single worker lease", func(f *fleet) {
		keys := object{"schedule": notDue, "command": f.victim.file(programFile), "clusterPolicy": everyNode}
		if f.spare != nil {
			keys["nodes"] = []string{ownTag}
		}
		f.victim.remove(programFile)
		f.setOnlyJob(keys)
		f.expectOpen(6*time.Minute, "not-ready "+f.victim.name+" j")
		f.victim.writeText(programFile, "")
		f.expectOpen(time.Minute)
	})
}

func TestFailureEndsWhenTheJobLeavesItsHost(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": failsSoon, "clusterPolicy": everyNode, "nodes": []string{ownTag}})
		f.expectOpen(90*time.Second, "failure "+f.victim.name+" j")
		f.setOnlyJob(object{"schedule": everyMinute, "command": "0", "clusterPolicy": everyNode, "nodes": []string{safeTag}})
		f.expectOpen(time.Minute)
	})
}

func TestNothingIsDueOnARemovedHost(t *testing.T) {
	inPlaces(t, "worker lease", func(f *fleet) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": lastsAnHour, "clusterPolicy": everyNode, "concurrencyPolicy": "Forbid"})
		sleep(time.Minute)
		f.powerOff()
		name := f.victim.name
		f.expectOpen(7*time.Minute, "member-missing "+name+" j", "interrupted "+name+" j")
		f.spare.mustPost("/cluster/remove", api.RemoveRequest{Name: name})
		f.expectOpen(2 * time.Minute)
	})
}

func TestMissOnADrainedNodeIsShownButNotSent(t *testing.T) {
	inPlaces(t, "worker lease", func(f *fleet) {
		f.setOnlyJob(object{"schedule": "3 * * * *", "command": "0", "clusterPolicy": everyNode})
		sleep(10 * time.Second)
		n := f.victim
		n.mustPost("/drain?force=true&node="+n.name, nil)
		n.shutDown()
		sleep(3 * time.Minute)
		n.start()
		sleep(10 * time.Second)
		n.mustPost("/undrain?node="+n.name, nil)
		sleep(2 * time.Minute)
		f.spare.expectProblems("down " + n.name + " j")
		f.expectNoMessage()
	})
}

func TestOtherSettingsOnAWorkerAreSent(t *testing.T) {
	inPlaces(t, "worker", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		section := f.victim.section()
		section["distribution"] = "spread"
		f.victim.write("cluster.yaml", object{"cluster": section})
		testutil.Must(f.t, f.victim.reload())
		f.expectOpen(6*time.Minute, "settings-differ "+f.victim.name)
		f.victim.writeTags(ownTag)
		testutil.Must(f.t, f.victim.reload())
		f.expectOpen(time.Minute)
	})
}

// The history keeps 50 runs of a job, so one firing on 100 hosts pushes some out. Manual starts stand in for the hosts.
func TestRunsOfOtherHostsHideNoProblem(t *testing.T) {
	inPlaces(t, "worker confined", func(f *fleet) {
		crowdOut := func() {
			for range 60 {
				f.spare.mustPost("/jobs/j/start", nil)
				sleep(100 * time.Millisecond)
			}
		}
		n := f.victim
		n.writeText(crontabFile, "")
		for _, host := range f.hosts {
			keys := kind{name: "j", policy: everyNode}.definition(host)
			keys["schedule"] = "3 * * * *"
			host.write("jobs.yaml", object{"jobs": []object{keys}})
			testutil.Must(f.t, host.reload())
		}
		sleep(10 * time.Second)
		n.shutDown()
		sleep(3 * time.Minute)
		n.start()
		crowdOut()
		f.expectOpen(time.Minute, "down "+n.name+" j")
		n.mustPost("/jobs/j/start", nil)
		f.expectOpen(time.Minute)

		n.remove(programFile)
		n.mustPost("/jobs/j/start", nil)
		crowdOut()
		f.expectOpen(time.Minute, "failure "+n.name+" j")
	})
}
