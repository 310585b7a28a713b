//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// One voter opens a folded alert. A different voter opens the alert for the hosts that fail later, and resolves both.
func TestFoldedAlertSurvivesAChangeOfTheSender(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.setFile("problems.yaml", object{"onProblem": edited(hook(), object{"fold": true})})
		job := object{"schedule": notDue, "command": failsSoon, "clusterPolicy": everyNode}
		f.setOnlyJob(job)
		sleep(3 * time.Second)
		f.victim.mustPost("/jobs/j/start", nil)
		f.expectTitles(time.Minute, "Job j failed")

		f.restartSender()
		sleep(30 * time.Second)
		for _, n := range f.hosts[1:] {
			n.mustPost("/jobs/j/start", nil)
		}
		f.expectTitles(7*time.Minute, "Job j failed on 2 hosts")
		sent := f.received("onProblem")
		require.Len(f.t, sent, 2, "messages")
		assert.NotEqual(f.t, sent[0].from.name, sent[1].from.name, "sender of the second alert")
		assert.Len(f.t, f.sentProblems(), 2, "open alerts")

		f.setOnlyJob(edited(job, object{"command": "0"}))
		sleep(3 * time.Second)
		for _, n := range f.hosts[1:] {
			n.mustPost("/jobs/j/start", nil)
		}
		sleep(time.Minute)
		assert.Len(f.t, f.sentProblems(), 1, "open alerts while one host still fails")
		f.victim.mustPost("/jobs/j/start", nil)
		f.expectTitles(time.Minute, "Job j no longer fails")
		assert.Empty(f.t, f.sentProblems(), "open alerts at the end")
		f.expectOpen(0)
	})
}

func TestTurningFoldingOffOpensTheAlertOfEachHost(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.setFile("problems.yaml", object{"onProblem": edited(hook(), object{"fold": true})})
		f.setOnlyJob(object{"schedule": notDue, "command": failsSoon, "clusterPolicy": everyNode})
		sleep(3 * time.Second)
		for _, n := range f.hosts {
			n.mustPost("/jobs/j/start", nil)
		}
		f.expectTitles(time.Minute, "Job j failed on 3 hosts")

		f.setFile("problems.yaml", object{"onProblem": hook()})
		f.expectTitles(time.Minute, "3 problems: Job j failed on", "A newer alert has replaced the alert about job j")
		assert.Len(f.t, f.sentProblems(), 3, "open alerts")
	})
}

func TestRunsThatAPowerCutInterruptsAreOneAlert(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.setFile("problems.yaml", object{"onProblem": edited(hook(), object{"fold": true})})
		setCommand := func(command string) {
			job := object{"schedule": notDue, "command": command, "clusterPolicy": everyNode}
			f.setFile("jobs.yaml", object{"jobs": []object{edited(job, object{"name": "x"}), edited(job, object{"name": "y"})}})
			sleep(3 * time.Second)
			f.victim.mustPost("/jobs/x/start", nil)
			f.victim.mustPost("/jobs/y/start", nil)
			sleep(3 * time.Second)
		}
		setCommand("600000")
		f.victim.crash(false)
		f.expectTitles(2*time.Minute, "Runs were interrupted by an outage of "+f.victim.name)

		f.victim.start()
		sleep(2 * time.Minute)
		assert.Len(f.t, f.sentProblems(), 1, "open alerts after the host has returned")
		setCommand("0")
		sleep(11 * time.Minute) // The loss is a problem that has returned, so its recovery is held back.
		assert.Empty(f.t, f.sentProblems(), "open alerts after the jobs have succeeded")
	})
}
