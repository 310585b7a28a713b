package scheduler

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The state of a chain is named after its lowest first job. These reloads give jobs another state.

const everyMinute = "* * * * *"

func TestRegroupingRepeatsNoFiring(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "dump", everyMinute, leader))
		wait(50 * time.Second)
		next := Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "prepare", everyMinute, leader), testJob(t, "dump", everyMinute, leader, after("prepare"))}}
		c.cut(c.a)
		c.a.Apply(next)
		wait(20 * time.Second)
		c.b.Apply(next)
		c.c.Apply(next)
		c.cut()
		wait(time.Minute)
		c.ran("dump", "a 00:02/1", "b 00:01/1")
	})
}

// Node a gets no records, and still takes itself for the leader of the old jobs while its writes succeed.
func TestRegroupingBehindAnOutdatedLeader(t *testing.T) {
	for name, parents := range map[string][2][]string{"into a chain": {nil, {"q"}}, "out of one": {{"p"}, nil}, "between two": {{"p"}, {"q"}}} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				jobs := func(before []string) (list []*jobspec.Job) {
					for _, name := range before {
						list = append(list, testJob(t, name, everyMinute, leader))
					}
					return append(list, testJob(t, "j", everyMinute, leader, after(before...)))
				}
				c.begin(jobs(parents[0])...)
				wait(90 * time.Second)
				c.locked(func() { c.apart = []*harness{c.a} })
				c.b.co.set(leading())
				c.b.Apply(Plan{Elect: true, Jobs: jobs(parents[1])})
				wait(20 * time.Minute) // each may end the other's state before it grants, and record a miss
				c.reload(jobs(parents[1])...)
				c.cut()
				wait(2 * time.Minute)
				starts := slices.Sorted(slices.Values(append(c.a.firings("j"), c.b.firings("j")...)))
				if !slices.Contains(starts, "00:23/1") || len(slices.Compact(slices.Clone(starts))) != len(starts) {
					t.Errorf("j started for %v", starts)
				}
			})
		})
	}
}

func TestRegroupingClosesOpenRounds(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("dump", 10*time.Minute)
		h.begin(false, nil, testJob(t, "dump", everyHour), testJob(t, "upload", everyHour, after("dump")))
		wait(65 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "dump", everyHour), testJob(t, "assets", everyHour), testJob(t, "upload", everyHour, after("dump", "assets"))}})
		wait(20 * time.Minute)
		equal(t, "hours of dump without a record", unaccounted(h, "dump", 1), nil)
		equal(t, "missed", h.history.missedOf("upload"), []string{"01:00:00 removed"})

		_, err := h.StartFiring(t.Context(), "upload", oneOClock, true, StartOptions{}) // as chain retry does
		must(t, err)
		equal(t, "upload", h.firings("upload"), []string{"01:00/1"})
	})
}

// The removed step still runs for the open round, but it no longer ties b to the schedule of a.
func TestRemovedStepSplitsItsChain(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("a", 10*time.Minute)
		h.begin(false, nil, testJob(t, "a", everyHour), testJob(t, "b", everyHour), testJob(t, "step", everyHour, after("a", "b")))
		wait(65 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "a", everyHour), testJob(t, "b", "30 2 * * *")}})
		wait(4 * time.Hour)
		equal(t, "b", h.runner.of("b"), []string{"01:00:00", "02:30:00"})
		equal(t, "step", h.runner.of("step"), []string{"01:10:00"})
	})
}

// The state of b begins with the second agent, and that of a no longer has b.
func TestSplitChainRecordsTheDowntimeOfAllItsJobs(t *testing.T) {
	a, b := testJob(t, "a", everyHour), testJob(t, "b", everyHour)
	for _, next := range [][]*jobspec.Job{{a, b}, {b}} {
		agents(t, 150*time.Minute, func(h *harness) {
			h.begin(false, nil, a, b, testJob(t, "step", everyHour, after("a", "b")))
			wait(time.Minute)
		}, func(h *harness) {
			h.begin(false, nil, next...)
			wait(30 * time.Minute)
			equal(t, "starts", h.firings("b"), []string{"03:00/1"})
			missed := h.history.ClusterMissed("b", 9)
			require.Len(h.t, missed, 1, "records of missed firings")
			assert.True(h.t, missed[0].Covers(oneOClock), "the record should cover 01:00: %+v", missed[0])
			assert.True(h.t, missed[0].Covers(oneOClock.Add(time.Hour)), "the record should cover 02:00: %+v", missed[0])
		})
	}
}

// withAndWithoutElection runs a test for a single agent and for a leader. begin and reload give it jobs.
func withAndWithoutElection(t *testing.T, test func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job))) {
	for _, elect := range []bool{false, true} {
		t.Run(fmt.Sprint("election ", elect), func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				test(t, h, func(jobs ...*jobspec.Job) {
					if elect {
						h.begin(true, newFakeCoordinator(leading()), jobs...)
					} else {
						h.begin(false, nil, jobs...)
					}
				}, func(jobs ...*jobspec.Job) { h.Apply(Plan{Elect: elect, Jobs: jobs}) })
			})
		})
	}
}

// One job has run at 02:00, and the other one still waits for its turn, when they become first jobs of one chain.
func TestJoinedChainRecordsTheBacklogOfEachJob(t *testing.T) {
	for _, names := range [][2]string{{"a", "b"}, {"b", "a"}} {
		withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
			ran, behind := testJob(t, names[0], everyHour, leader), testJob(t, names[1], everyHour, leader, uses("db", 1))
			hog := testJob(t, "hog", "30 0 * * *", leader, uses("db", 1))
			ran.OnMissed = jobspec.MissedRunAll
			h.lasts("hog", 2*time.Hour)
			begin(hog, ran, behind)
			wait(125 * time.Minute)
			reload(hog, ran, behind, testJob(t, "step", everyHour, leader, after("a", "b")))
			wait(50 * time.Minute)
			equal(t, "starts", h.firings(ran.Name), []string{"01:00/1", "02:00/1"})
			equal(t, "missed", h.history.missedOf(ran.Name), nil)
			if starts, missed := h.firings(behind.Name), h.history.missedOf(behind.Name); len(starts)+len(missed) != 2 {
				t.Errorf("%s: starts %v, missed %v", behind.Name, starts, missed)
			}
		})
	}
}

// Chain b still owes 02:00 when it gets the step. In chain a, the step has run for that firing, or waits for it.
func TestMovedStepRunsOncePerFiring(t *testing.T) {
	for lasts, want := range map[time.Duration][]string{time.Minute: {"01:00/1", "02:00/1", "03:00/1"}, 45 * time.Minute: {"01:00/1", "03:00/1"}} {
		withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
			hog, a, b := testJob(t, "hog", "30 0 * * *", leader, uses("db", 1)), testJob(t, "a", everyHour, leader), testJob(t, "b", everyHour, leader, uses("db", 1))
			h.runner.behave = func(job string, _ int) behaviour {
				return behaviour{lasts: map[string]time.Duration{"hog": 2 * time.Hour, "a": lasts}[job]}
			}
			begin(hog, a, b, testJob(t, "step", everyHour, leader, after("a")))
			wait(125 * time.Minute)
			reload(hog, a, b, testJob(t, "step", everyHour, leader, after("b")))
			wait(time.Hour)
			equal(t, "b", h.firings("b"), []string{"01:00/1", "02:00/1", "03:00/1"})
			equal(t, "step", h.firings("step"), want)
			equal(t, "hours without a record", unaccounted(h, "step", 1, 2, 3), nil)
		})
	}
}

// The history keeps 50 runs of a job, and the backlog has 80 firings.
func TestJobMovedIntoALongBacklogRepeatsNoFiring(t *testing.T) {
	testutil.Costly(t)
	for name, change := range map[string]struct{ before, after []string }{
		"step": {[]string{"a"}, []string{"b"}}, "first job becomes a step": {nil, []string{"b"}}, "first job": {},
	} {
		t.Run(name, func(t *testing.T) {
			withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
				hog, a := testJob(t, "hog", "1 0 * * *", leader, uses("db", 1)), testJob(t, "a", everyMinute, leader)
				b, own := testJob(t, "b", everyMinute, leader, uses("db", 1)), testJob(t, "own", everyMinute, leader, after("b"))
				h.runner.behave = func(job string, _ int) behaviour {
					return behaviour{lasts: map[string]time.Duration{"hog": 90 * time.Minute, "b": 10 * time.Second}[job]}
				}
				begin(hog, a, b, own, testJob(t, "moved", everyMinute, leader, after(change.before...)))
				wait(80*time.Minute + time.Second)
				reload(hog, a, b, own, testJob(t, "moved", everyMinute, leader, after(change.after...)),
					testJob(t, "new", everyMinute, leader, after("b")), testJob(t, "last", everyMinute, leader, after("b", "moved")))
				wait(time.Second)
				_, err := h.StartFiring(t.Context(), "moved", oneOClock.Add(-50*time.Minute), false, StartOptions{})
				wantError(t, err, ErrRan)
				wait(40 * time.Minute)
				for _, job := range []string{"moved", "own", "new"} {
					starts := h.firings(job)
					distinct := slices.Compact(slices.Sorted(slices.Values(starts)))
					assert.ElementsMatch(t, distinct, starts, "job %q should start each firing once", job)
					assert.Subset(t, starts, []string{"00:10/1", "01:21/1"}, "starts of job %q", job)
				}
			})
		})
	}
}

// The round has nothing else to do, because a is paused.
func TestFirstJobThatBecomesAStepRecordsItsWaitingFiring(t *testing.T) {
	hog, a := testJob(t, "hog", "30 0 * * *", uses("db", 1)), testJob(t, "a", everyHour)
	agents(t, time.Minute, func(h *harness) {
		h.lasts("hog", 2*time.Hour)
		h.begin(false, nil, hog, a, testJob(t, "b", everyHour, uses("db", 1)), testJob(t, "step", everyHour, after("a", "b")))
		must(t, h.PauseJob(history.Pause{Job: "a", Since: h.now()}))
		wait(70 * time.Minute)
	}, func(h *harness) {
		h.begin(false, nil, a, testJob(t, "b", everyHour, after("a")))
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("b"), []string{"01:00:00 removed"})
	})
}

// Neither has a record for a round that has begun, but only the new step has certainly not run.
func TestBackfillOfJobsWithoutARecordInTheirRound(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		slow, other := testJob(t, "slow", everyHour, concurrency(jobspec.Replace)), testJob(t, "other", everyHour)
		step := testJob(t, "step", everyHour, after("slow", "other"))
		h.lasts("slow", 70*time.Minute)
		h.begin(false, nil, slow, other, step)
		wait(130 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{slow, other, step, testJob(t, "new", everyHour, after("other"))}})
		_, err := h.StartFiring(t.Context(), "slow", oneOClock, false, StartOptions{})
		wantError(t, err, ErrRan)
		_, err = h.StartFiring(t.Context(), "new", oneOClock, false, StartOptions{})
		must(t, err)
	})
}

func TestRegroupingAllowsNoSecondBackfill(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "j", everyMinute))
		wait(70 * time.Minute) // the history no longer has the first runs
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "j", everyMinute), testJob(t, "a", everyMinute), testJob(t, "step", everyMinute, after("a", "j"))}})
		wait(time.Second)
		_, err := h.StartFiring(t.Context(), "j", oneOClock.Add(-55*time.Minute), false, StartOptions{})
		wantError(t, err, ErrRan)
	})
}

func TestNewPolicyAllowsNoSecondBackfill(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", everyHour, leader))
		wait(61 * time.Minute)
		for _, h := range c.nodes() {
			h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "j", everyHour)}})
		}
		wait(time.Hour)
		_, err := c.b.StartFiring(t.Context(), "j", oneOClock, false, StartOptions{})
		wantError(t, err, ErrRan)
		c.ran("j", "a 01:00/1", "a 02:00/1", "b 02:00/1", "c 02:00/1")
	})
}

func waitsForASlot(t *testing.T, h *harness, job string) {
	t.Helper()
	var waiting *WaitingError
	if _, err := h.Dispatcher.StartJob(t.Context(), job, StartOptions{}); !errors.As(err, &waiting) {
		t.Fatalf("manual start of %s: %v", job, err)
	}
}

func TestChainIsRemovedWhileARequestWaits(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("dump", 10*time.Minute)
		h.begin(false, nil, testJob(t, "dump", everyHour, uses("db", 1)), testJob(t, "upload", everyHour, after("dump"), uses("db", 1)))
		wait(65 * time.Minute)
		waitsForASlot(t, h, "upload")
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "other", everyHour)}})
		wait(20 * time.Minute)
		equal(t, "upload", h.runner.of("upload"), nil)
	})
}

// A failure holds the job in whichever state its next firing is decided.
func TestOnlyIfLastSucceededAcrossStates(t *testing.T) {
	guarded := func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }
	t.Run("the key is added", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.failsOnce()
			h.begin(false, nil, testJob(t, "j", everyMinute))
			wait(70 * time.Second)
			h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "j", everyMinute, guarded)}})
			wait(2 * time.Minute)
			equal(t, "starts", h.firings("j"), []string{"00:01/1"})
		})
	})
	for name, change := range map[string]func(c *cluster){
		"no majority": func(c *cluster) { c.cut(c.nodes()...) },
		"regrouped": func(c *cluster) {
			for _, h := range c.nodes() {
				h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{c.jobs[0], testJob(c.t, "a", everyMinute, prefer), testJob(c.t, "step", everyMinute, prefer, after("a", "j"))}})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.a.failsOnce()
				c.begin(testJob(t, "j", everyMinute, prefer, guarded))
				wait(130 * time.Second)
				change(c)
				wait(2 * time.Minute)
				c.ran("j", "a 00:01/1")
			})
		})
	}
}

// The retry is a new attempt: it has the new definition, and waits for the slot that this names.
func TestRetryAfterAReloadTakesItsNewSlot(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"long": {lasts: 50 * time.Minute}, "j": {lasts: 2 * time.Minute, code: 1}}[job]
		}
		long, again := testJob(t, "long", everyHour, uses("db", 1)), retries(1, time.Minute, time.Minute)
		h.begin(false, nil, long, testJob(t, "j", everyHour, again))
		wait(61 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{long, testJob(t, "j", everyHour, again, uses("db", 1))}})
		wait(55 * time.Minute)
		equal(t, "j", h.runner.of("j"), []string{"01:00:00", "01:50:00"})
	})
}

// A store that has no value for a chain reports the same fence at every read.
func TestOldFenceHidesNoMiss(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.fence = millis(time.Now().Add(-5 * time.Second))
		c.begin(testJob(t, "j", everyMinute, leader))
		wait(time.Second)
		c.cut(c.nodes()...)
		wait(160 * time.Second)
		c.cut()
		wait(5 * time.Second)
		_, err := c.a.StartFiring(t.Context(), "j", oneOClock.Add(-59*time.Minute), false, StartOptions{})
		must(t, err)
	})
}

func TestWaitingRequestOutlastsAFailedWrite(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("long", 5*time.Minute)
		c.begin(testJob(t, "long", "1 0 * * *", leader, uses("db", 1)), testJob(t, "j", "3 0 * * *", leader, uses("db", 1)))
		wait(70 * time.Second)
		waitsForASlot(t, c.a, "j")
		wait(108 * time.Second)
		c.a.co.stall(true)
		wait(3 * time.Second)
		c.a.co.stall(false)
		wait(30 * time.Minute)
		if starts := c.a.runner.of("j"); len(starts) != 2 {
			t.Errorf("the request and the firing started at %v", starts)
		}
	})
}

func TestMissInAnotherChainHidesNoEarlierOne(t *testing.T) {
	life := func(h *harness) {
		h.history.AddMissed(history.Missed{Job: "j", Firing: oneOClock.Add(2 * time.Hour), At: time.Now(), Code: CodeLate, Node: me})
		h.begin(false, nil, testJob(t, "j", everyHour))
		wait(time.Minute)
	}
	agents(t, 3*time.Hour, life, life, func(h *harness) {
		equal(t, "missed", h.history.missedOf("j"), []string{"03:00:00 down x3"})
	})
}
