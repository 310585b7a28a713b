//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const plannedCommand = "1_001"

// halfPast returns the middle of a later minute, where no firing is due, and the option -from for that time.
func halfPast(minutes time.Duration) (at time.Time, option string) {
	at = time.Now().UTC().Truncate(time.Minute).Add(minutes*time.Minute + 30*time.Second)
	return at, "-from " + at.Format(time.RFC3339)
}

// startsUntil returns how often the job starts between now and a time.
func (f *fleet) startsUntil(end time.Time) int {
	before := f.startsOf(plannedCommand)
	sleep(time.Until(end))
	return f.startsOf(plannedCommand) - before
}

func TestPlannedPauseSurvivesACrashOfAllNodes(t *testing.T) {
	withTerminal(t, "single voter lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": plannedCommand, "onMissed": "run-all"})
		start, from := halfPast(5)
		term.expect(f.victim, "pause -all -for 3m -by ops -note upgrade "+from, 0, "Planned a pause of all jobs", "yacron2 resume "+from+" -all")
		for _, n := range f.hosts {
			n.crash(false)
		}
		for _, n := range f.hosts {
			n.start()
		}
		sleep(time.Until(start.Add(-2 * time.Minute)))
		for _, n := range f.hosts {
			term.expect(n, "status", 0, "PLANNED", "pause of all jobs", "upgrade")
			term.expect(n, "why j", 0, "pause of all jobs from", "by ops: upgrade")
		}
		assert.Equal(f.t, 2, f.startsUntil(start), "starts before the pause")
		assert.Zero(f.t, f.startsUntil(start.Add(2*time.Minute)), "starts during the pause")
		term.expect(f.victim, "why j", 0, "does not run (paused)")
		assert.Equal(f.t, 2, f.startsUntil(start.Add(5*time.Minute)), "starts, two firings after the pause")
		term.expect(f.victim, "status", 0)
		f.expectNoMessage()
	})
}

func TestPlannedPauseSurvivesAFailover(t *testing.T) {
	withTerminal(t, "voter lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": plannedCommand})
		sleep(10 * time.Second)
		f.spare.shutDown()
		start, from := halfPast(5)
		term.expect(f.victim, "pause j -for 2m "+from, 0)
		f.victim.crash(false)
		f.spare.start() // It has missed the decision, and the node that made it is gone.
		sleep(time.Until(start.Add(-time.Minute)))
		assert.Equal(f.t, 1, f.startsUntil(start), "starts before the pause")
		assert.Zero(f.t, f.startsUntil(start.Add(2*time.Minute)), "starts during the pause")
		assert.Equal(f.t, 1, f.startsUntil(start.Add(3*time.Minute)), "starts after the pause")
	})
}

func TestPlannedPauseAppliesOnWorkers(t *testing.T) {
	withTerminal(t, "worker confined", func(f *fleet, term *terminal) {
		f.defineOnVictim(object{"schedule": everyMinute, "command": plannedCommand, "clusterPolicy": localPolicy})
		sleep(time.Minute)
		start, from := halfPast(2)
		term.expect(f.spare, "pause j -for 2m "+from, 0)
		assert.Equal(f.t, 2, f.startsUntil(start), "starts before the pause")
		assert.Zero(f.t, f.startsUntil(start.Add(2*time.Minute)), "starts during the pause")
		assert.Equal(f.t, 1, f.startsUntil(start.Add(3*time.Minute)), "starts after the pause")
	})
}

func TestResumeEndsOnlyThePlannedPauseThatHasBegun(t *testing.T) {
	for _, c := range []struct{ places, pause, resume string }{
		{"single voter", "pause j", "resume j"},
		{"single lease", "pause -all", "resume -all"},
		{"single", "job pause j", "job resume j"},
	} {
		t.Run(c.resume, func(t *testing.T) {
			withTerminal(t, c.places, func(f *fleet, term *terminal) {
				f.setOnlyJob(object{"schedule": everyMinute, "command": plannedCommand})
				first, fromFirst := halfPast(1)
				second, fromSecond := halfPast(4)
				term.expect(f.victim, c.pause+" -for 1h "+fromFirst, 0)
				term.expect(f.victim, c.pause+" -for 1h "+fromSecond, 0)
				sleep(time.Until(first))
				assert.Zero(f.t, f.startsUntil(first.Add(time.Minute)), "starts during the first pause")

				asked := f.hosts[len(f.hosts)-1]
				term.expect(asked, c.resume, 0, "Resumed")
				term.expect(asked, c.resume+" "+fromFirst, 1, "is planned from", "yacron2 resume "+fromSecond)
				assert.Equal(f.t, 2, f.startsUntil(second), "starts between the pauses")
				assert.Zero(f.t, f.startsUntil(second.Add(time.Minute)), "starts during the second pause")
			})
		})
	}
}

func TestWithdrawnPauseStaysWithdrawn(t *testing.T) {
	withTerminal(t, "voter lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": plannedCommand})
		start, from := halfPast(4)
		term.expect(f.victim, "pause j "+from, 0)
		f.victim.shutDown()
		sleep(30 * time.Second)
		term.expect(f.spare, "resume j "+from, 0, "Withdrew the pause of j")
		f.victim.start() // It has missed the withdrawal.
		sleep(time.Until(start))
		assert.Equal(f.t, 2, f.startsUntil(start.Add(2*time.Minute)), "starts")
		term.expect(f.victim, "actions", 0, "planned from", "withdraw ", "withdrew the")
	})
}

func TestPlannedSilenceSurvivesAChangeOfTheSender(t *testing.T) {
	withTerminal(t, "single voter lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": failsSoon})
		start, from := halfPast(2)
		_, fromLater := halfPast(30)
		term.expect(f.victim, "silence j "+from, 0, "yacron2 unsilence "+from+" j")
		term.expect(f.victim, "silence j "+fromLater, 0)
		term.expect(f.victim, "unsilence j", 1, "to withdraw a planned silence")
		f.victim.crash(false)
		sleep(20 * time.Second)
		f.victim.start()
		sleep(time.Until(start.Add(time.Second)))

		asked := f.hosts[len(f.hosts)-1]
		asked.mustPost("/jobs/j/start", nil)
		f.expectTitles(2 * time.Minute)
		term.expect(f.victim, "status", 0, "failing (silenced)")
		term.expect(asked, "unsilence j", 0, "yacron2 unsilence "+fromLater+" j withdraws it")
		f.expectTitles(time.Minute, "Job j failed")
		term.expect(f.victim, "status", 1, "silence of j")
	})
}

func TestPlannedSilenceDoesNotApplyEarly(t *testing.T) {
	withTerminal(t, "single", func(f *fleet, term *terminal) {
		_, from := halfPast(30)
		term.expect(f.victim, "silence * "+from, 0)
		f.failOnce()
		f.expectTitles(time.Minute, "Job j failed")
	})
}
