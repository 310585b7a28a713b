//go:build unix

package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These parts succeed, unless a repairShop has broken them.
const plainCondition, plainCleanup = ifPart + " 0", finallyPart + " 0"

// expectAlerts waits for the end of a minute, and compares the messages about the job j so far; see alertsOf.
func (f *fleet) expectAlerts(minute time.Duration, want string) {
	f.t.Helper()
	f.sleepUntil(minute, 55)
	assert.Equal(f.t, want, f.alertsOf("j"), "messages until minute %d: %v", minute, summaries(f.sentProblems()))
}

func TestAlertAfterSendsNothingIfTheJobRecovers(t *testing.T) {
	term := newTerminal(t)
	playRepairShop(t, "single", func(s *repairShop) {
		s.policy = leader
		s.setFile("heartbeat.yaml", object{"heartbeat": object{"url": object{"value": "http://" + webhook}, "requireDelivery": true}})
		s.define(object{"name": "j", "schedule": everyMinute, "alertAfter": "25m", "onFailure": hook()})
		s.broken.Store("j", true)
		s.expectAlerts(3, "")
		term.expect(s.victim, "status", 1, "it is reported at")
		assert.Len(s.t, s.received("onFailure"), 1, "reports of the job's own hook")

		s.expectAlerts(22, "") // The job would be overdue without alertAfter.
		beats := len(s.received("heartbeat"))
		s.expectAlerts(25, "")
		assert.Greater(s.t, len(s.received("heartbeat")), beats, "heartbeats while the problem waits")

		s.broken.Clear()
		s.expectAlerts(30, "")
		s.expectNoMessage()
		term.expect(s.victim, "status", 0, "All is well.")
	})
}

func TestAlertAfterSurvivesARestartAndAFailover(t *testing.T) {
	job := object{"name": "j", "schedule": everyMinute, "command": failsSoon, "alertAfter": "6m"}
	for _, s := range []setup{{name: "single", size: 1}, {name: "gossip", size: 3}, {name: "lease", size: 4, leases: true}} {
		t.Run(s.name, func(t *testing.T) {
			if s.size > 1 {
				testutil.Long(t, "a cluster takes seconds")
			}
			playJobs(t, place{setup: s}, []object{job}, func(f *fleet) {
				f.sleepUntil(2, 20) // The firing of minute 1 is the first.
				for _, n := range f.hosts {
					n.losePower()
				}
				for _, n := range f.hosts {
					n.start()
				}
				if f.sleepUntil(4, 20); f.spare != nil {
					f.leader().crash(false)
				}
				f.expectAlerts(6, "")
				f.expectAlerts(8, "+7")
			})
		})
	}
}

func TestAlertAfterDoesNotDelayAHangingRun(t *testing.T) {
	job := object{"name": "j", "schedule": everyMinute, "command": "0", "concurrencyPolicy": "Forbid", "alertAfter": "1d"}
	playJobs(t, places[0], []object{job}, func(f *fleet) {
		f.sleepUntil(1, 30)
		f.setJobsOfAll(edited(job, object{"command": hangs}))
		f.expectAlerts(18, "+17")
		f.victim.crash(false) // A stopping agent would wait for the run.
	})
}

func TestAlertAfterSendsAnUndoneFiringDespiteLaterSuccesses(t *testing.T) {
	playRepairShop(t, "single", func(s *repairShop) {
		s.policy = leader
		s.define(object{"name": "j", "schedule": everyMinute, "onMissed": "run-all", "alertAfter": "10m"})
		s.broken.Store("j", true)
		s.expectAlerts(3, "")
		s.broken.Clear()
		s.expectAlerts(12, "")
		s.expectAlerts(14, "+13")
	})
}

func TestJobThatIsOnlySkippedIsReportedAfterItsOwnAlertAfter(t *testing.T) {
	playRepairShop(t, "single", func(s *repairShop) {
		s.broken.Store("j"+ifPart, true)
		s.broken.Store("inherits"+ifPart, true)
		job := object{"schedule": everyMinute, "command": "0", "if": plainCondition}
		s.setFile("jobs.yaml", object{
			"defaults": object{"alertAfter": "5m"},
			"jobs":     []object{edited(job, object{"name": "j", "alertAfter": "10m"}), edited(job, object{"name": "inherits"})},
		})
		s.expectAlerts(12, "")
		s.expectAlerts(22, "+13")
		assert.Empty(s.t, s.startsSince(0), "commands")

		s.broken.Delete("j" + ifPart)
		s.expectAlerts(24, "+13 -23")
		assert.Empty(s.t, s.alertsOf("inherits"), "messages about the job that has alertAfter from defaults")
	})
}

func TestFailedCleanupIsSentAtOnceAndResolved(t *testing.T) {
	term := newTerminal(t)
	for _, where := range [][2]string{{"single", leader}, {"voter", everyNode}, {"confined", everyNode}} {
		t.Run(where[0], func(t *testing.T) {
			playRepairShop(t, where[0], func(s *repairShop) {
				s.policy = where[1]
				keys := object{"finally": plainCleanup, "alertAfter": "1d", "onFailure": retries(1, 1)}
				s.define(edited(scheduledJob("j", "3,5 * * * *"), keys), edited(scheduledJob("dismissed", atMinute3), keys))
				s.broken.Store("j"+finallyPart, true)
				s.broken.Store("dismissed"+finallyPart, true)
				s.expectAlerts(4, "+3")
				term.expect(s.reader(), "status", 1, "the cleanup (finally) failed")
				term.expect(s.reader(), "repair -from "+s.minute(3), 0, "not repeated: only its cleanup has failed")

				s.broken.Clear()
				s.expectAlerts(6, "+3 -5")
				s.expectProblemOfJ("after a successful cleanup", false)

				s.sleepUntil(7 * time.Minute)
				term.expect(s.reader(), "repair -dismiss -note cleaned", 0, "Dismissed")
				sleep(time.Minute)
				assert.Equal(s.t, "+3 -7", s.alertsOf("dismissed"), "messages about the dismissed cleanup")
				assert.Empty(s.t, s.openProblems(), "problems after the dismissal")
				assert.ElementsMatch(s.t, []string{"j@3", "dismissed@3", "j@5"}, s.firingsStarted(), "commands")
			})
		})
	}
}

// inShops runs a script for a Leader job of a single agent and of a cluster.
func inShops(t *testing.T, script func(*repairShop)) {
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	for _, name := range []string{"single", "voter"} {
		t.Run(name, func(t *testing.T) {
			playRepairShop(t, name, func(s *repairShop) {
				s.term, s.policy = term, leader
				script(s)
			})
		})
	}
}

func TestSkippedRepairLeavesTheFiringUndone(t *testing.T) {
	inShops(t, func(s *repairShop) {
		s.define(edited(scheduledJob("j", atMinute3), object{"if": plainCondition}), stepAfter("last", "j"))
		s.stayDown()
		sleep(time.Minute)

		s.broken.Store("j"+ifPart, true)
		s.term.expect(s.reader(), "repair j", 1, "condition")
		sleep(time.Minute)
		assert.Len(s.t, s.unmetConditions("j", s.began.Add(3*time.Minute)), 1, "conditions that have skipped the repair")
		s.expectUndoneUntilRepaired()
		assert.Equal(s.t, []string{"j@3", "last@3"}, s.firingsStarted(), "commands")
	})
}

func TestSkippedRetryLeavesTheFiringUndone(t *testing.T) {
	inShops(t, func(s *repairShop) {
		s.define(edited(scheduledJob("j", atMinute3), object{"if": plainCondition, "onFailure": retries(3, 70)}), stepAfter("last", "j"))
		s.failAtMinute3("j")
		s.broken.Store("j"+ifPart, true)
		s.sleepUntil(7 * time.Minute)
		assert.Len(s.t, s.unmetConditions("j", s.began.Add(3*time.Minute)), 1, "conditions that have skipped a retry")
		s.expectUndoneUntilRepaired()
		assert.Equal(s.t, []string{"j@3", "j@3", "last@3"}, s.firingsStarted(), "commands")
	})
}

// expectUndoneUntilRepaired checks that the job j has been reported and blocks its step, and then repairs both.
func (s *repairShop) expectUndoneUntilRepaired() {
	s.t.Helper()
	s.expectProblemOfJ("after the skip", true)
	assert.True(s.t, slices.ContainsFunc(s.sentProblems(), func(p problem) bool { return p.Job == "j" }), "whether the receiver has a problem of j")
	assert.Empty(s.t, s.processesOf("last"), "commands of the step")
	assert.Len(s.t, get[api.RepairPlan](s.reader(), "/repair").Work, 1, "the work of a repair")

	s.broken.Clear()
	s.term.expect(s.reader(), "repair j", 0, "Repaired 1 of 1")
	sleep(2 * time.Minute)
	s.expectProblemOfJ("after the repair", false)
	assert.Empty(s.t, s.sentProblems(), "open problems of the receiver")
}
