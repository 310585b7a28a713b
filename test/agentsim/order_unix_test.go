//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// playOrder lets the firings of minutes 3 to 8 fail, and orders their repair through the victim. Each repair takes 20 seconds.
// The script begins during the second of them.
func playOrder(t *testing.T, where string, script func(*repairShop)) {
	term := newTerminal(t)
	playRepairShop(t, where, func(s *repairShop) {
		s.policy, s.term = leader, term
		s.behave = func(a attempt) (milliseconds, failsOneIn uint32) {
			if time.Since(a.firing) < time.Minute {
				return 0, 1
			}
			return 20_000, 0
		}
		s.define(scheduledJob("j", fmt.Sprintf("3-8 %d * * *", s.began.UTC().Hour())))
		s.sleepUntil(12 * time.Minute)
		term.expect(s.victim, "repair -detach", 0, "The agent is carrying out the repair of 6 firings of j")
		sleep(30 * time.Second)
		script(s)
	})
}

// repairedMinutes returns the firings that the order has started.
func (s *repairShop) repairedMinutes() string { return fmt.Sprint(s.firingsStarted()[6:]) }

func (s *repairShop) alertsAboutOrders() (causes []string) {
	for _, r := range s.received("onProblem") {
		if i := slices.IndexFunc(r.Problems, func(p problem) bool { return p.Code == api.CodeOrderUnfinished }); i >= 0 {
			causes = append(causes, r.Problems[i].Cause)
		}
	}
	return causes
}

func TestOrderContinuesAfterARestart(t *testing.T) {
	testutil.Costly(t)
	for _, where := range []string{"single", "voter", "lease"} {
		t.Run(where, func(t *testing.T) {
			playOrder(t, where, func(s *repairShop) {
				s.victim.shutDown()
				sleep(10 * time.Minute)
				s.victim.start()
				sleep(5 * time.Minute)
				assert.Equal(s.t, "[j@3 j@4 j@5 j@6 j@7 j@8]", s.repairedMinutes(), "repairs")
				s.term.expect(s.victim, "repair -follow", 0, "finished  6")
				s.expectProblemOfJ("after the repair", false)
				assert.Empty(s.t, s.alertsAboutOrders(), "alerts about the order")
			})
		})
	}
}

// The power failure ends the second run, which the order must not start again.
func TestOrderReportsARunThatACrashHasLost(t *testing.T) {
	testutil.Costly(t)
	playOrder(t, "single", func(s *repairShop) {
		s.victim.losePower()
		s.victim.start()
		sleep(10 * time.Minute)
		assert.Equal(s.t, "[j@3 j@4]", s.repairedMinutes(), "repairs")
		assert.Len(s.t, s.alertsAboutOrders(), 1, "alerts about the order")
	})
}

func TestOrderIsGivenUpAndReportedOnceAfterALongAbsence(t *testing.T) {
	testutil.Costly(t)
	for _, where := range []string{"single", "voter"} {
		t.Run(where, func(t *testing.T) {
			playOrder(t, where, func(s *repairShop) {
				s.victim.shutDown()
				sleep(70 * time.Minute)
				s.victim.start()
				sleep(10 * time.Minute)
				s.victim.shutDown()
				s.victim.start()
				sleep(10 * time.Minute)
				assert.Equal(s.t, "[j@3 j@4]", s.repairedMinutes(), "repairs")
				if causes := s.alertsAboutOrders(); assert.Len(s.t, causes, 1, "alerts about the order") {
					assert.Contains(s.t, causes[0], "away for more than an hour")
				}

				command := "repair j -from " + s.minute(4) + " -to " + s.minute(8)
				s.term.expect(s.reader(), "status", 1, "given-up", command)
				s.term.expect(s.reader(), command, 0, "Repaired 4 of 4")
			})
		})
	}
}

func TestOrderIsFollowedAndStoppedThroughADifferentNode(t *testing.T) {
	testutil.Costly(t)
	playOrder(t, "voter", func(s *repairShop) {
		s.term.expect(s.reader(), "status", 1, "repair of 6 firings of j  running")
		s.term.expect(s.reader(), "repair -stop", 0, "Stopped the repair of 6 firings of j, of which 1 are done")
		s.victim.shutDown()
		sleep(time.Minute)
		s.term.expect(s.reader(), "repair -stop", 1, "could not ask", s.victim.name)
		s.victim.start()
		sleep(5 * time.Minute)
		assert.Equal(s.t, "[j@3 j@4]", s.repairedMinutes(), "repairs after the stop")

		s.term.expect(s.victim, "repair -detach", 0, "4 firings")
		s.term.expect(s.reader(), "repair -follow", 0, "Repaired 4 of 4")
	})
}

func TestBackfillFollowsTheOwnerOfItsJob(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	playRepairShop(t, "voter", func(s *repairShop) {
		s.behave = func(attempt) (milliseconds, failsOneIn uint32) { return 20_000, 0 }
		s.loadOnAll(object{"jobs": []object{{"name": "j", "schedule": "0 0 * 1 * 1999", "command": "0"}}})
		sleep(time.Minute)
		owner := s.leader()
		connected := s.others(owner)[0]
		term.expect(connected, "run j -from 1999-01-01 -to 1999-01-06 -detach", 0)
		sleep(30 * time.Second)
		owner.shutDown()
		sleep(5 * time.Minute)
		term.expect(connected, "repair -follow", 1, "finished  6")
		assert.Len(s.t, s.processesOf("j"), 6, "runs")
	})
}
