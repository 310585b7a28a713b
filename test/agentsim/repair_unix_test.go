//go:build unix

package agentsim

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// recordsLag is how long the records of a repair are held back. It outlasts the time for which a state keeps an outcome.
const recordsLag = 5 * scheduler.RecordsSettle

// The second node does not receive the records of a repair, so it keeps seeing only the failure. The job is due so often
// that the result of the repair soon leaves its state, which then knows only that the firing was requested.
func TestStateRefusesARepairWhoseNodeLacksTheRecords(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	for name, holdsBack := range map[string]func(first, second *machine) *atomic.Bool{
		"records are not written": func(first, _ *machine) *atomic.Bool { return &first.pageless },
		"records are not read":    func(_, second *machine) *atomic.Bool { return &second.unread },
	} {
		t.Run(name, func(t *testing.T) {
			play(t, setup{name: "store", size: 2, leases: true, scripted: true}, 1, func(w *world) {
				f := &fleet{world: w}
				w.editions[0] = edition{"j": {"schedule": every(10)}}
				w.behave = func(attempt) (milliseconds, failsOneIn uint32) {
					return 0, map[bool]uint32{true: 1}[time.Since(w.began).Round(10*time.Second) == time.Minute]
				}
				first, second := w.nodes[0], w.nodes[1]
				for _, n := range w.nodes {
					n.load()
					n.start()
					sleep(5 * time.Second)
				}
				sleep(85 * time.Second)

				isHeldBack, firing := holdsBack(first.running, second.running), f.minute(1)
				isHeldBack.Store(true)
				term.expect(first, "repair -from "+firing, 0, "Repaired 1 of 1")
				refusals := 0
				for began := time.Now(); time.Since(began) < recordsLag; sleep(5 * time.Second) {
					for _, work := range get[api.RepairPlan](second, "/repair?from="+firing+"&to="+firing).Work {
						for _, planned := range work.Firings {
							err := second.running.call(http.MethodPost, "/jobs/j/firings/"+firing+"/repair?if_unchanged="+planned.Fingerprint, nil, nil)
							require.ErrorContains(t, err, "may have been started since", "the second start after %v", time.Since(began))
							refusals++
						}
					}
				}
				assert.Positive(t, refusals, "starts that the plan has allowed")

				isHeldBack.Store(false)
				sleep(time.Minute)
				term.expect(second, "repair -from "+firing+" -to "+firing, 0, "Nothing is left to repair")
				isOther := func(p *process) bool { return p.firing.Sub(w.began) != time.Minute }
				assert.Len(t, slices.DeleteFunc(f.startsSince(0), isOther), 2, "the failed run and its repair")
			})
		})
	}
}

// refusedForGap is the reason for which a node with a gap leaves a firing alone.
const refusedForGap = "it may have been repaired during a gap in this node's records"

// playRepairInGap lets the twelve firings of minute 1 fail on a lease store. The first node repairs the oldest of them, and the
// second node never receives the record of that repair.
func playRepairInGap(t *testing.T, then func(f *fleet, term *terminal, first, second *node)) {
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	play(t, setup{name: "store", size: 2, leases: true, page: 8 << 10, scripted: true}, 1, func(w *world) {
		f := &fleet{world: w}
		w.editions[0] = edition{"j": {"schedule": every(5)}}
		w.behave = func(attempt) (milliseconds, failsOneIn uint32) {
			return 0, map[bool]uint32{true: 1}[time.Since(w.began).Truncate(time.Minute) == time.Minute]
		}
		first, second := w.nodes[0], w.nodes[1]
		for _, n := range w.nodes {
			n.load()
			n.start()
			sleep(5 * time.Second)
		}
		sleep(2 * time.Minute)

		firing := f.minute(1)
		second.running.pageless.Store(true)
		second.running.unread.Store(true)
		sleep(time.Minute) // A read that has already begun still returns its page.
		term.expect(first, "repair -from "+firing+" -to "+firing, 0, "Repaired 1 of 1")
		sleep(recordsLag)
		second.running.unread.Store(false)
		then(f, term, first, second)
	})
}

// startsOfFiring returns the processes of the firing that was due at the given time after the start of the simulation.
func (f *fleet) startsOfFiring(due time.Duration) []*process {
	return slices.DeleteFunc(f.startsSince(0), func(p *process) bool { return p.firing.Sub(f.began) != due })
}

// A state combines the oldest of many requests. The second node has the record of the newest request among them, but has
// missed the others and cannot ask for them. It must not repeat them, even with -lost.
func TestNodeWithAGapDoesNotRepeatARepair(t *testing.T) {
	testutil.Costly(t)
	playRepairInGap(t, func(f *fleet, term *terminal, first, second *node) {
		firing := f.minute(1)
		term.expect(first, "repair -from "+firing, 0, "Repaired 11 of 11")
		sleep(2 * scheduler.RecordsSettle)

		term.expect(second, "repair -lost -from "+firing+" -to "+firing, 1, refusedForGap)
		assert.Len(t, f.startsOfFiring(time.Minute), 2, "the failed run and its repair")
	})
}

// The combined requests also span a firing that nobody has repaired. The second node refuses that firing only until the
// state has forgotten the requests.
func TestRepairWorksAnHourAfterAGap(t *testing.T) {
	testutil.Costly(t)
	playRepairInGap(t, func(f *fleet, term *terminal, first, second *node) {
		const leftOut = 65 * time.Second
		at := func(due time.Duration) string { return f.began.Add(due).UTC().Format(time.RFC3339) }
		term.expect(first, "repair -from "+at(leftOut+5*time.Second), 0, "Repaired 10 of 10")
		sleep(2 * scheduler.RecordsSettle)

		repair := "repair -lost -from " + at(leftOut) + " -to " + at(leftOut)
		term.expect(second, repair, 1, refusedForGap)
		assert.Len(t, f.startsOfFiring(leftOut), 1, "runs after the refusal")

		second.running.pageless.Store(false)
		sleep(time.Hour)
		term.expect(second, repair, 0, "Repaired 1 of 1")
		assert.Len(t, f.startsOfFiring(leftOut), 2, "the failed run and its repair")
	})
}

func TestDismissalEndsAProblemUntilTheNextFailure(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	causes := map[string]func(*repairShop){"failure": func(s *repairShop) { s.failAtMinute3("j") }, "miss": (*repairShop).stayDown}
	for _, where := range [][2]string{{"single", leader}, {"voter", leader}, {"lease", leader}, {"confined", everyNode}} {
		for name, cause := range causes {
			t.Run(fmt.Sprint(where[0], "-", name), func(t *testing.T) {
				playRepairShop(t, where[0], func(s *repairShop) {
					s.policy = where[1]
					s.define(scheduledJob("j", "3,20 * * * *"))
					cause(s)
					s.sleepUntil(11 * time.Minute)
					s.expectProblemOfJ("before the dismissal", true)
					alerts := s.alertsOfJ()
					require.NotEmpty(s.t, alerts, "alerts before the dismissal")
					runs := s.firingsStarted()

					term.expect(s.reader(), "repair -dismiss -note obsolete", 0, "Dismissed the failures of j")
					sleep(2 * time.Minute)
					s.expectProblemOfJ("after the dismissal", false)
					alerts = append(alerts, "resolved")
					assert.Equal(s.t, alerts, s.alertsOfJ(), "messages after the dismissal")

					for _, n := range s.hosts {
						n.losePower()
					}
					for _, n := range s.hosts {
						n.start()
					}
					s.sleepUntil(19 * time.Minute)
					s.expectProblemOfJ("after the restart", false)
					term.expect(s.reader(), "repair -from "+s.minute(3), 0, "apart from what was dismissed")
					assert.Equal(s.t, runs, s.firingsStarted(), "runs after the restart")
					assert.Equal(s.t, alerts, s.alertsOfJ(), "messages after the restart")

					s.broken.Store("j", true)
					s.sleepUntil(23 * time.Minute)
					s.expectProblemOfJ("after the next failure", true)
					assert.Equal(s.t, append(alerts, "open"), s.alertsOfJ(), "messages after the next failure")
				})
			})
		}
	}
}

// A host that has lost the record of its success gets it back from the other nodes, but only into its archive. A repair
// then finds nothing to run or to dismiss, so the problem must end too.
func TestSuccessThatOnlyOtherNodesHaveKeptIsNoProblem(t *testing.T) {
	playRepairShop(t, "voter", func(s *repairShop) {
		s.policy = everyNode
		s.define(object{"name": "j", "schedule": "3,5 * * * *", "onMissed": "run-all"})
		n, beforeRun := s.victim, s.t.TempDir()
		synctest.Wait()
		testutil.Must(s.t, os.CopyFS(beforeRun, os.DirFS(n.dataDir())))
		s.sleepUntil(4 * time.Minute)

		// This is what remains of a crash on a disk that took no more writes.
		n.crash(true)
		testutil.Must(s.t, os.CopyFS(n.dataDir(), os.DirFS(beforeRun)))
		marker := filepath.Join(n.dataDir(), "history.db.marker-")
		testutil.Must(s.t, os.Rename(marker+"0", fmt.Sprint(marker, time.Now().UnixMilli())))
		n.start()
		s.sleepUntil(12 * time.Minute)

		require.True(s.t, s.hasLogged("it may have run"), "whether the host has recorded the firing as unknown")
		assert.Empty(s.t, get[api.RepairPlan](n, "/repair?lost=true").Work, "the work of a repair")
		s.expectProblemOfJ("at the end", false)
	})
}

func (s *repairShop) expectProblemOfJ(when string, want bool) {
	s.t.Helper()
	for _, n := range s.hosts {
		problems := get[[]api.OpenProblem](n, "/problems")
		isOpen := slices.ContainsFunc(problems, func(p api.OpenProblem) bool { return p.Job == "j" })
		assert.Equal(s.t, want, isOpen, "whether %s shows a problem of j %s: %+v", n, when, problems)
	}
}

// alertsOfJ returns "open" or "resolved" for each message of onProblem about the job j.
func (s *repairShop) alertsOfJ() (list []string) {
	for _, r := range s.received("onProblem") {
		if slices.ContainsFunc(r.Problems, func(p problem) bool { return p.Job == "j" }) {
			list = append(list, map[bool]string{false: "open", true: "resolved"}[r.Recovered])
		}
	}
	return list
}
