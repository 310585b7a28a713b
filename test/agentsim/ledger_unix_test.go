//go:build unix

package agentsim

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// inLedgerPlaces plays a script on a single agent, and in the clusters in which a different node must know the answer.
func inLedgerPlaces(t *testing.T, script func(*repairShop)) {
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	for _, where := range [][2]string{{"single", leader}, {"voter", leader}, {"lease", leader}, {"voter", localPolicy}, {"confined", everyNode}} {
		t.Run(fmt.Sprint(where[0], "-", where[1]), func(t *testing.T) {
			playRepairShop(t, where[0], func(s *repairShop) {
				s.term, s.policy = term, where[1]
				script(s)
			})
		})
	}
}

func (s *repairShop) problemCodes() []string {
	return lists.Map(s.openProblems(), func(p api.OpenProblem) string { return p.Code })
}

// The recent history has only 50 runs of a job, and the job succeeds more often than that.
func TestUndoneFiringOfRunAllOutlastsTheRecentHistory(t *testing.T) {
	inLedgerPlaces(t, func(s *repairShop) {
		job := edited(scheduledJob("j", "0,10,20,30,40,50 3-14 * * * * *"), object{"onMissed": "run-all"})
		s.define(job)
		s.broken.Store("j", true)
		s.sleepUntil(3*time.Minute + 5*time.Second)
		s.broken.Clear()
		s.sleepUntil(15 * time.Minute)
		assert.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems after 71 successes")

		s.victim.shutDown()
		s.victim.start()
		s.define(edited(job, object{"name": "renamed", "renamedFrom": "j"}))
		sleep(2 * time.Minute)
		require.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems after a restart and a rename")

		before := len(s.firingsStarted())
		s.followAllAdvice()
		assert.Equal(s.t, []string{"renamed@3"}, s.firingsStarted()[before:], "runs that the advice has started")
		assert.Empty(s.t, s.problemCodes(), "problems after the repair")
	})
}

func TestUndoneFiringOutlastsAnUnreadableArchive(t *testing.T) {
	playRepairShop(t, "single", func(s *repairShop) {
		s.policy = leader
		s.define(edited(scheduledJob("j", "0,10,20,30,40,50 3-14 * * * * *"), object{"onMissed": "run-all"}))
		s.broken.Store("j", true)
		s.sleepUntil(3*time.Minute + 5*time.Second)
		s.broken.Clear()
		s.sleepUntil(15 * time.Minute)

		archive := filepath.Join(s.victim.dataDir(), "archive.db")
		s.victim.shutDown()
		require.NoError(s.t, cmp.Or(os.Rename(archive, archive+".away"), os.Mkdir(archive, 0o700)))
		s.victim.start()
		sleep(3 * time.Minute)
		s.victim.shutDown()
		require.NoError(s.t, cmp.Or(os.Remove(archive), os.Rename(archive+".away", archive)))
		s.victim.start()
		sleep(2 * time.Minute)
		assert.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems once the archive is back")
	})
}

func TestLongOutageStaysAProblemUntilItsLastFiringIsSettled(t *testing.T) {
	inLedgerPlaces(t, func(s *repairShop) {
		s.define(scheduledJob("j", "0,10,20,30,40,50 3-22 * * * * *"))
		s.broken.Store("j", true)
		s.sleepUntil(24 * time.Minute)
		s.broken.Clear()
		require.Len(s.t, s.openProblems(), 1, "problems")
		assert.Contains(s.t, s.openProblems()[0].Repair, "-from "+s.minute(3), "advice")

		s.term.expect(s.victim, "repair j -from "+s.minute(13), 0, "Repaired 60 of 60")
		sleep(time.Minute)
		assert.Equal(s.t, []string{api.OutcomeFailure}, s.problemCodes(), "problems after the newer half is repaired")

		s.term.expect(s.victim, "repair -latest", 0, "Dismissed the earlier firings of j")
		sleep(time.Minute)
		assert.Empty(s.t, s.problemCodes(), "problems after repair -latest")
		assert.Len(s.t, s.firingsStarted(), 120+60+1, "runs")
	})
}

func TestRecoveryNamesTheFiringsThatStayUndone(t *testing.T) {
	inLedgerPlaces(t, func(s *repairShop) {
		s.define(scheduledJob("j", "*/2 3-5 * * * * *"))
		s.broken.Store("j", true)
		s.sleepUntil(5*time.Minute + time.Second)
		s.broken.Clear()
		s.sleepUntil(9 * time.Minute)
		sent := s.received("onProblem")
		require.Len(s.t, sent, 2, "messages")
		assert.Contains(s.t, sent[1].Text, "Still undone: 61 firings", "recovery")
		assert.Contains(s.t, sent[1].Text, "yacron2 repair j -from "+s.minute(3)+" -to "+s.minute(5), "recovery")
	})
}

func TestRecoveryOfRunAllDoesNotNameAnEarlierOutage(t *testing.T) {
	playRepairShop(t, "single", func(s *repairShop) {
		s.policy = leader
		failAround := func(minute time.Duration) {
			s.sleepUntil(minute - 5*time.Second)
			s.broken.Store("j", true)
			s.sleepUntil(minute + 5*time.Second)
			s.broken.Clear()
			s.sleepUntil(minute + 4*time.Minute)
		}
		job := scheduledJob("j", "* * * * *")
		s.define(job)
		failAround(3 * time.Minute)
		earlier := len(s.received("onProblem"))
		s.define(edited(job, object{"onMissed": "run-all"}))
		failAround(10 * time.Minute)
		s.sleepUntil(45 * time.Minute) // The recovery of a problem that has returned is held back.

		sent := s.received("onProblem")[earlier:]
		require.NotEmpty(s.t, sent, "messages about the second outage")
		for _, message := range sent {
			assert.NotContains(s.t, message.Text, s.minute(3), "a message about the second outage")
		}
	})
}

func TestUndoneFiringOutlastsItsRecord(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	playRepairShop(t, "single", func(s *repairShop) {
		s.policy = leader
		s.victim.write("retention.yaml", object{"history": object{"maxAge": "1h"}})
		s.define(edited(scheduledJob("j", "* * * * *"), object{"onMissed": "run-all"}))
		s.broken.Store("j", true)
		s.sleepUntil(3*time.Minute + 5*time.Second)
		s.broken.Clear()
		s.sleepUntil(30 * time.Minute)
		before := len(s.received("onProblem"))
		s.sleepUntil(3 * time.Hour)
		assert.Empty(s.t, s.received("onProblem")[before:], "messages after the record has expired")
		require.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems")

		term.expect(s.victim, "repair -dismiss -note gone", 0)
		sleep(time.Minute)
		assert.Empty(s.t, s.problemCodes(), "problems after the dismissal")
	})
}

func TestBlockedStepNamesTheRoundThatIsStillStopped(t *testing.T) {
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	playRepairShop(t, "single", func(s *repairShop) {
		s.policy = leader
		s.define(scheduledJob("j", "3,4 * * * *"), stepAfter("last", "j"))
		s.broken.Store("j", true)
		s.sleepUntil(5 * time.Minute)
		s.broken.Clear()
		term.expect(s.victim, "repair -from "+s.minute(4), 0, "Repaired 1 of 1")
		term.expect(s.victim, "why last", 0, "yacron2 chain show last -at "+s.minute(3))
	})
}

// leaveUndone defines a job with onMissed: run-all, whose firing of minute 3 fails. It returns the job.
func (s *repairShop) leaveUndone() object {
	job := edited(scheduledJob("j", "* * * * *"), object{"onMissed": "run-all"})
	s.define(job)
	s.broken.Store("j", true)
	s.sleepUntil(3*time.Minute + 5*time.Second)
	s.broken.Clear()
	s.sleepUntil(7 * time.Minute)
	require.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems")
	return job
}

func TestEditsHideNoUndoneFiring(t *testing.T) {
	inLedgerPlaces(t, func(s *repairShop) {
		job := s.leaveUndone()
		s.define(edited(job, object{"name": "prepare"}), stepAfter("j", "prepare"))
		sleep(2 * time.Minute)
		assert.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems with a new first step")

		if s.policy == leader {
			s.policy = everyNode
		}
		s.define(job)
		sleep(2 * time.Minute)
		assert.Equal(s.t, []string{api.CodeUndone}, s.problemCodes(), "problems without that step, and with a different policy")
	})
}

func TestUndoneFiringStaysOpenWhileItsHostIsAway(t *testing.T) {
	term := newTerminal(t)
	for _, where := range []string{"voter", "lease"} {
		t.Run(where, func(t *testing.T) {
			playRepairShop(t, where, func(s *repairShop) {
				s.policy = everyNode
				s.leaveUndone()
				s.victim.shutDown()
				s.absent = s.victim
				sleep(10 * time.Minute)
				require.Contains(s.t, s.problemCodes(), api.CodeUndone, "problems while the host is away")

				term.expect(s.spare, "repair j -dismiss -note gone", 0, "Dismissed")
				sleep(time.Minute)
				assert.NotContains(s.t, s.problemCodes(), api.CodeUndone, "problems after the dismissal")
				s.victim.start()
				s.absent = nil
				sleep(5 * time.Minute)
				assert.Empty(s.t, s.problemCodes(), "problems after the host has returned")
			})
		})
	}
}

func TestAdviceWorksWhileARenameIsRolledOut(t *testing.T) {
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	for _, where := range []string{"on the failing host", "on the other hosts"} {
		t.Run(where, func(t *testing.T) {
			playRepairShop(t, "voter", func(s *repairShop) {
				s.term, s.policy = term, everyNode
				job := scheduledJob("j", atMinute3)
				s.define(job)
				for _, n := range s.hosts {
					if (n == s.victim) == (where == "on the failing host") {
						n.write("jobs.yaml", object{"jobs": []object{edited(job, object{"name": "renamed", "renamedFrom": "j"})}})
						require.NoError(s.t, n.reload())
					}
				}
				s.broken.Store("renamed", true)
				s.failAtMinute3("j")
				before, problems := len(s.firingsStarted()), s.openProblems()

				failure := problems[slices.IndexFunc(problems, func(p api.OpenProblem) bool { return p.Job != "" })]
				term.expect(s.spare, strings.TrimPrefix(suggestion.FindStringSubmatch(failure.Repair)[2], "yacron2 "), 0, "Repaired 1 of 1")
				assert.Len(s.t, s.firingsStarted()[before:], 1, "runs of the repair")
			})
		})
	}
}
