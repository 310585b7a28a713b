package order

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// duringSecondRun is a time at which an order has finished its first run, and has begun its second.
const duringSecondRun = runTime * 3 / 2

func TestRepairStopsAJobAtItsFirstNewFailure(t *testing.T) {
	play(t, func(w *world) {
		w.failing = "a 2"
		w.repair(w.failures("a", 3, 1, 2), w.failures("b", 1))
		assert.ElementsMatch(w.t, []string{"a 1 repaired", "a 2 failed", "a 3 not-tried", "b 1 repaired"}, w.results(), "results")
		assert.ElementsMatch(w.t, []string{"a 1", "a 2", "b 1"}, w.started(), "starts")
	})
}

func TestRepairStartsOnlyTheApprovedFailures(t *testing.T) {
	play(t, func(w *world) {
		work := w.failures("a", 1)
		work.Firings[0].RunIDs = []string{"an earlier failure"}
		w.repair(work)
		assert.Equal(w.t, []string{"a 1 failed"}, w.results(), "results")
		assert.Empty(w.t, w.started(), "starts")
	})
}

func TestRepairWithoutARecordIsNeitherRepairedNorRepeated(t *testing.T) {
	play(t, func(w *world) {
		w.forgets = true
		w.repair(w.failures("a", 1), days("b", 1))
		assert.ElementsMatch(w.t, []string{"a 1 left", "b 1 left"}, w.results(), "results")
		assert.Equal(w.t, []string{"a 1"}, w.started(), "starts")
	})
}

func TestSixteenJobsAreRepairedAtATime(t *testing.T) {
	play(t, func(w *world) {
		var work []api.OrderWork
		for i := range 20 {
			work = append(work, w.failures(fmt.Sprint("j", i), 1))
		}
		w.repair(work...)
		assert.Len(w.t, w.started(), 16, "starts at the beginning")
		assert.Len(w.t, w.results(), 20, "results")
	})
}

func TestEarlierFiringsAreDismissedOnlyAfterARepair(t *testing.T) {
	play(t, func(w *world) {
		w.dismissals = history.Dismissals{{First: day(3), Last: day(3), UpTo: day(4)}}
		earlier := func(job string) api.Dismissal {
			return api.Dismissal{Job: job, First: api.At(day(1)), Last: api.At(day(1))}
		}
		w.accept(api.OrderRequest{
			Kind: api.OrderRepair, Work: []api.OrderWork{w.failures("a", 2), w.failures("b", 3)}, Dismissals: []api.Dismissal{earlier("a"), earlier("b")},
		})
		assert.ElementsMatch(w.t, []string{"a 2 repaired", "a 1 dismissed", "b 3 left", "b 1 not-tried"}, w.results(), "results")
		assert.Equal(w.t, "yacron2 repair b -from 1999-12-01T00:00:00Z -to 1999-12-03T00:00:00Z -latest", w.ask(peer.OrderQuery{}).Command)
	})
}

func TestRightsAreCheckedBeforeEachStart(t *testing.T) {
	play(t, func(w *world) {
		w.repair(w.failures("a", 1, 2, 3))
		synctest.Sleep(runTime / 2)
		w.change(func() { w.denied = errors.New("the token is gone") })
		assert.Contains(w.t, w.results(), "a 3 not-tried", "results")
		assert.Equal(w.t, []string{"a 1"}, w.started(), "starts")
	})
}

func TestStopEndsOnlyTheSelectedJobsForGood(t *testing.T) {
	play(t, func(w *world) {
		w.repair(w.failures("a", 1, 2, 3), w.failures("b", 1, 2, 3))
		synctest.Sleep(duringSecondRun)
		assert.Equal(w.t, api.OrderStopped, w.ask(peer.OrderQuery{Patterns: []string{"a"}, Stop: true, By: author}).State, "state of a")
		w.restartAfter(time.Minute)
		assert.ElementsMatch(w.t, []string{"a 1 repaired", "a 2 left", "a 3 not-tried", "b 1 repaired", "b 2 repaired", "b 3 repaired"}, w.results())
		assert.NotContains(w.t, w.started(), "a 3", "starts")
		synctest.Sleep(time.Minute)
		assert.Empty(w.t, w.book.Problems(), "A person has stopped the work.")
	})
}

func TestLimitedTokenSeesAndStopsOnlyItsJobs(t *testing.T) {
	play(t, func(w *world) {
		w.repair(w.failures("a", 1, 2), w.failures("b", 1, 2))
		synctest.Sleep(runTime / 2)
		seen := w.ask(peer.OrderQuery{Only: "a", Stop: true, By: "a token"})
		assert.Equal(w.t, []string{"a"}, seen.Jobs, "jobs")
		assert.Equal(w.t, []api.OrderResult{
			{Job: "a", Firing: api.At(day(1)), Result: api.ResultLeft}, {Job: "a", Firing: api.At(day(2)), Result: api.ResultNotTried},
		}, seen.Results, "results without details")
		assert.Contains(w.t, w.results(), "b 2 repaired", "results")
		assert.Empty(w.t, w.book.Answer(w.t.Context(), peer.OrderQuery{Only: "c"}), "orders for a token with different jobs")
	})
}

func TestRestartContinuesOrGivesUp(t *testing.T) {
	const (
		finish   = "To finish the work: yacron2 run a -from 1999-12-02T00:00:00Z -to 1999-12-03T00:00:00Z"
		afterRun = "To finish the work: yacron2 run a -from 1999-12-03T00:00:00Z -to 1999-12-03T00:00:00Z"
		repair   = "; yacron2 repair a -from 1999-12-02T00:00:00Z -to 1999-12-02T00:00:00Z"
	)
	for name, c := range map[string]struct {
		absence time.Duration
		again   bool
		secrets []string
		advice  string // "" if the order continues
	}{
		"during the run":  {absence: time.Second},
		"within the hour": {absence: 59 * time.Minute},
		"after the hour":  {absence: 61 * time.Minute, advice: finish + " -set KEY=hunter2"},
		"with again":      {again: true, advice: afterRun + " -again -set KEY=hunter2" + repair},
		"with a secret":   {secrets: []string{"KEY"}, advice: afterRun + " -set KEY=<value>" + repair},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(w *world) {
				work := days("a", 1, 2, 3)
				work.Parameters = map[string]string{"KEY": "hunter2"}
				w.accept(api.OrderRequest{Kind: api.OrderBackfill, Again: c.again, Work: []api.OrderWork{work}}, c.secrets...)
				synctest.Sleep(duringSecondRun)
				w.restartAfter(c.absence)
				if c.advice == "" {
					assert.Equal(w.t, []string{"a 1 succeeded", "a 2 succeeded", "a 3 succeeded"}, w.results(), "results")
					assert.Equal(w.t, []string{"a 1", "a 2", "a 3"}, w.started(), "starts")
					return
				}
				assert.Equal(w.t, api.OrderGivenUp, w.ask(peer.OrderQuery{By: author}).State, "state")
				assert.Equal(w.t, []string{"a 1", "a 2"}, w.started(), "starts")
				w.restartAfter(time.Minute)
				require.Len(w.t, w.book.Problems(), 1, "problems")
				assert.Equal(w.t, c.advice, w.book.Problems()[0].Repair)

				_, err := w.book.Accept(w.t.Context(), api.OrderRequest{Kind: api.OrderBackfill, Work: []api.OrderWork{days("a", 3)}}, Author{}, nil)
				require.NoError(w.t, err)
				assert.Empty(w.t, w.book.Problems(), "problems once somebody is finishing the work")
			})
		})
	}
}

// Other nodes ask as soon as the agent has joined its cluster.
func TestStoredOrderIsShownBeforeItContinues(t *testing.T) {
	play(t, func(w *world) {
		w.repair(w.failures("a", 1))
		w.book.Stop()
		w.book = New(w.book.cfg)
		assert.Equal(w.t, api.OrderRunning, w.ask(peer.OrderQuery{}).State, "state")
	})
}

func TestLongOrderContinuesAfterAShortAbsence(t *testing.T) {
	play(t, func(w *world) {
		w.isLocked = true
		w.repair(w.failures("a", 1))
		synctest.Sleep(50 * time.Minute)
		w.restartAfter(30 * time.Minute)
		w.change(func() { w.isLocked = false })
		assert.Equal(w.t, []string{"a 1 repaired"}, w.results(), "results")
	})
}

func TestSecretValueIsNeitherStoredNorShown(t *testing.T) {
	play(t, func(w *world) {
		work := days("a", 1)
		w.failing, work.Parameters = "a 1", map[string]string{"KEY": "hunter2"}
		w.accept(api.OrderRequest{Kind: api.OrderBackfill, Work: []api.OrderWork{work}}, "KEY")
		require.Equal(w.t, []string{"a 1 failed"}, w.results(), "results")
		assert.NotContains(w.t, fmt.Sprintf("%s %+v", w.db.LocalKV.All(), w.ask(peer.OrderQuery{})), "hunter2")
	})
}

func TestLeftWorkIsReportedUnlessItsAuthorHasSeenIt(t *testing.T) {
	for reader, problems := range map[string]int{author: 0, "web UI": 1} {
		play(t, func(w *world) {
			w.failing = "a 1"
			w.repair(w.failures("a", 1))
			w.ask(peer.OrderQuery{By: reader, Wait: time.Minute})
			assert.Empty(w.t, w.book.Problems(), "problems while the author may still ask")
			synctest.Sleep(reportDelay)
			assert.Len(w.t, w.book.Problems(), problems, "problems after the %s has seen the end", reader)

			synctest.Sleep(keptFor + time.Minute)
			assert.Empty(w.t, w.book.Problems(), "problems after an hour")
			assert.Len(w.t, w.db.LocalKV.All(), 1, "stored values, of which one is the time of presence")
		})
	}
}

func TestBackfillFindsItsRunAfterALostAnswer(t *testing.T) {
	for _, again := range []bool{false, true} {
		for forgets, want := range map[bool]string{false: "a 1 failed", true: "a 1 left"} {
			if forgets && !again {
				continue // The scheduler would refuse the second start.
			}
			play(t, func(w *world) {
				w.losesOne, w.forgets, w.failing = true, forgets, "a 1"
				w.accept(api.OrderRequest{Kind: api.OrderBackfill, Again: again, Work: []api.OrderWork{days("a", 1)}})
				assert.Equal(w.t, []string{want}, w.results(), "results with again=%t", again)
				assert.Equal(w.t, []string{"a 1"}, w.started(), "starts with again=%t", again)
			})
		}
	}
}

func TestBackfillContinuesAfterFailuresAndPassesOverOldOnes(t *testing.T) {
	play(t, func(w *world) {
		w.failures("a", 2)
		w.failing = "a 1"
		w.accept(api.OrderRequest{Kind: api.OrderBackfill, Work: []api.OrderWork{days("a", 1, 2, 3), days("b", 1)}})
		assert.Equal(w.t, []string{"a 1 failed", "a 2 passed-over", "a 3 succeeded", "b 1 succeeded"}, w.results(), "results")
		assert.Equal(w.t, "yacron2 repair a -from 1999-12-01T00:00:00Z -to 1999-12-02T00:00:00Z", w.ask(peer.OrderQuery{}).Command)
	})
}

func TestWaitBehindAStuckRunIsLimited(t *testing.T) {
	for kind, limit := range map[string]time.Duration{api.OrderRepair: turnPatience, api.OrderBackfill: forbidWait} {
		play(t, func(w *world) {
			began, work := time.Now(), days("a", 1, 2)
			if w.isLocked = true; kind == api.OrderRepair {
				work = w.failures("a", 1, 2)
			}
			w.accept(api.OrderRequest{Kind: kind, Work: []api.OrderWork{work}})
			synctest.Sleep(2 * quietWait)
			assert.Len(w.t, w.ask(peer.OrderQuery{}).Waiting, 1, "waiting jobs of a %s", kind)
			assert.Contains(w.t, w.results(), "a 1 left", "results of a %s", kind)
			assert.WithinDuration(w.t, began.Add(limit), time.Now(), 2*time.Second, "end of a %s", kind)
		})
	}
}

func TestOrdersInProgressAreLimited(t *testing.T) {
	play(t, func(w *world) {
		w.isLocked = true
		request := api.OrderRequest{Kind: api.OrderBackfill, Work: []api.OrderWork{days("a", 1)}}
		for range maxRunning {
			_, err := w.book.Accept(w.t.Context(), request, Author{}, nil)
			require.NoError(w.t, err)
		}
		_, err := w.book.Accept(w.t.Context(), request, Author{}, nil)
		assert.ErrorIs(w.t, err, ErrTooMany)
	})
}
