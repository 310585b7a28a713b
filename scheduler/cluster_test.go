package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// reportsRuns counts the events of a kind on all nodes.
func reportsRuns(c *cluster, kind EventKind, job string) int {
	return c.a.kinds(kind, job) + c.b.kinds(kind, job) + c.c.kinds(kind, job)
}

func TestFailover(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", "* * * * *", leader), testJob(t, "each", "2 * * * *"))
		wait(90 * time.Second)
		writes := c.a.co.writes
		if wait(29 * time.Second); c.a.co.writes != writes || c.c.co.writes > 0 {
			t.Errorf("%d writes of an idle leader, %d of a follower", c.a.co.writes-writes, c.c.co.writes)
		}
		c.a.co.stall(true) // the others notice that 10 seconds after the firing
		wait(11 * time.Second)
		c.cut(c.a)
		c.a.co.stall(false)
		wait(80 * time.Second)
		c.cut()
		wait(time.Minute)
		c.ran("j", "a 00:01/1", "a 00:04/1", "b 00:02/1", "b 00:03/1")
		c.ran("each", "a 00:02/1", "b 00:02/1", "c 00:02/1")
		equal(t, "missed", c.a.history.missedOf("j"), nil)
		equal(t, "why", c.c.verdicts("j"), []string{"skipped not-leader x2", "skipped not-leader x1", "skipped not-leader x1"})
		if late := c.b.history.Runs("j")[0]; late.Trigger != "late" || late.StartedAt.Second() != 10 {
			t.Errorf("the first run of the new leader: %+v", late)
		}
		starts := slices.DeleteFunc(append(c.a.runner.all(), c.b.runner.all()...), func(s start) bool { return s.job != "j" })
		slices.SortFunc(starts, func(a, b start) int { return a.at.Compare(b.at) })
		for i := 1; i < len(starts); i++ {
			if starts[i].token <= starts[i-1].token {
				t.Errorf("token %s follows %s", starts[i].token, starts[i-1].token)
			}
		}
	})
}

func TestFiringsWithoutAMajority(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "skip", "* * * * *", leader), testJob(t, "once", "* * * * *", leader, onMissed(jobspec.MissedRunOnce)),
			testJob(t, "all", "* * * * *", leader, onMissed(jobspec.MissedRunAll)))
		wait(time.Second)
		c.cut(c.nodes()...)
		wait(3*time.Minute + 40*time.Second)
		equal(t, "why", c.a.verdicts("skip"), []string{"skipped no-quorum x3"})
		status, _ := c.a.Job("all")
		require.NotNil(t, status.Owed, "backlog")
		assert.Equal(t, int64(3), status.Owed.Count, "owed firings")
		assert.NotEmpty(t, status.Owed.Waits, "reason for the backlog")
		c.cut()
		wait(5 * time.Second)
		c.ran("skip")
		c.ran("once", "a 00:03/1")
		c.ran("all", "a 00:01/1", "a 00:02/1", "a 00:03/1")
		c.cut(c.a) // the next leader does not report them again
		wait(5 * time.Second)
		equal(t, "missed", c.c.history.missedOf("skip"), []string{"00:03:00 no-quorum x3"})
		equal(t, "reports", []int{reportsRuns(c, FiringMissed, "skip"), reportsRuns(c, FiringMissed, "once")}, []int{1, 0})
	})
}

// Each node runs the job while it is alone. Afterwards nothing runs again or counts as missed.
func TestPreferLeaderWithoutAMajority(t *testing.T) {
	for _, missed := range []jobspec.OnMissed{jobspec.MissedSkip, jobspec.MissedRunAll} {
		inCluster(t, func(t *testing.T, c *cluster) {
			c.cut(c.c)
			c.a.failsOnce()
			c.begin(testJob(t, "j", "2-5 * * * *", prefer, onMissed(missed)), testJob(t, "step", "2-5 * * * *", prefer, after("j")),
				testJob(t, "limited", "3 * * * *", prefer, uses("db", 1)))
			wait(2*time.Minute + 10*time.Second)
			c.cut(c.nodes()...)
			wait(2 * time.Minute)
			c.ran("limited")
			c.cut(c.c)
			wait(2 * time.Minute)
			c.ran("j", "a 00:02/1", "a 00:03/1", "a 00:04/1", "a 00:05/1", "b 00:03/1", "b 00:04/1")
			c.ran("step", "a 00:03/1", "a 00:04/1", "a 00:05/1", "b 00:03/1", "b 00:04/1")
			c.ran("limited", "a 00:03/1")
			equal(t, "missed", c.a.history.missedOf("j"), nil)
		})
	}
}

// Another node has run a later firing, so this one does not go back to the earlier ones while it is alone.
func TestTimeAloneCoversOnlyWhatItDecided(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co, began := newFakeCoordinator(leading()), time.Now()
		h.begin(true, co, testJob(t, "j", "1-5 * * * *", prefer, startsWithin(time.Hour)))
		wait(90 * time.Second)
		co.set(election.NewView(election.State{Backend: "gossip", NodeName: me, ElectLeader: true, ConfiguredSize: 5,
			Peers: []election.Peer{{Host: "a", NodeName: "a", InstanceID: "ia", Status: election.StatusAgreed}}}))
		wait(3 * time.Minute)
		must(t, h.history.AddRun(history.Run{ID: "1", Job: "j", Node: "a", Attempt: 1, Outcome: history.Success, FinishedAt: time.Now(),
			Firing: began.Add(4 * time.Minute), AloneSince: began.Add(210 * time.Second)}))
		co.set(cutOff())
		wait(time.Minute)
		co.set(leading())
		wait(time.Minute)
		equal(t, "starts", slices.Sorted(slices.Values(h.firings("j"))), []string{"00:01/1", "00:02/1", "00:03/1", "00:05/1"})
	})
}

// Both sides of a partition have started the firing. The success on one says nothing about the other.
func TestRunWithoutAMajorityKeepsItsOwnOutcome(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.c.lasts("j", time.Hour)
		c.a.lasts("j", 10*time.Second)
		c.begin(testJob(t, "j", "1 0 * * *", prefer))
		wait(time.Second)
		c.cut(c.c)
		wait(time.Minute)
		c.cut()
		wait(time.Minute)
		c.ran("j", "a 00:01/1", "c 00:01/1")
		c.cut(c.a)
		wait(time.Minute)
		if running := c.b.history.Running("j"); len(running) != 1 || len(c.b.history.of("j")) != 1 {
			t.Errorf("running: %+v; ended: %v", running, c.b.history.of("j"))
		}
	})
}

// A node that was cut off may have run a PreferLeader job while the others were down.
func TestMissBesideAnUnreachableNode(t *testing.T) {
	for gone, doubted := range map[string][]string{"c": {"prefer"}, "": nil} {
		synctest.Test(t, func(t *testing.T) {
			shared, db := newSharedStore(), history.NewMemory()
			jobs := []*jobspec.Job{testJob(t, "leader", "5 * * * *", leader), testJob(t, "prefer", "5 * * * *", prefer)}
			for _, view := range []*election.View{viewOf("a"), viewOf("a", gone)} {
				h := newHarness(t, "a", db)
				h.begin(true, shared.connect(view), jobs...)
				wait(time.Minute)
				h.stop()
				wait(10 * time.Minute)
			}
			var got []string
			for _, job := range jobs {
				if missed := db.ClusterMissed(job.Name, 2); len(missed) != 1 {
					t.Errorf("%s has missed %+v", job.Name, missed)
				} else if strings.Contains(missed[0].Reason, "may have run it") {
					got = append(got, job.Name)
				}
			}
			equal(t, "doubts", got, doubted)
		})
	}
}

// What a node began alone ends there, and Forbid sees it after the majority is back.
func TestWorkOutlastsTheTimeAlone(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(job string, n int) behaviour {
			return map[string]behaviour{"long": {lasts: 90 * time.Second}, "flaky": {code: max(0, 2-n)}}[job]
		}
		co := newFakeCoordinator(cutOff())
		h.begin(true, co, testJob(t, "long", "1-3 * * * *", prefer, concurrency(jobspec.Forbid)), testJob(t, "flaky", "1 * * * *", prefer, retries(1, time.Minute, time.Minute)))
		wait(70 * time.Second)
		co.set(leading())
		wait(10 * time.Minute)
		h.started("flaky@00:01:00 long@00:01:00 flaky@00:02:00 long@00:03:00")
	})
}

// The election sees a majority, but writes fail.
func TestStalledStore(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading())
		h.begin(true, co, testJob(t, "leader", "1-3 * * * *", leader), testJob(t, "prefer", "1-3 * * * *", prefer), testJob(t, "manual", "@yearly", leader))
		wait(time.Second)
		co.stall(true)
		wait(69 * time.Second)
		if v := h.lastDecision("leader"); v.Code != CodeUnsettled || v.Reason != "the store does not answer" {
			t.Errorf("why: %+v", v)
		}
		must(t, h.StartJob(t.Context(), "manual"))
		if _, err := h.StartFiring(t.Context(), "leader", oneOClock.Add(-59*time.Minute), false, StartOptions{}); !errors.As(err, new(*NotStartedError)) {
			t.Errorf("a backfill: %v", err)
		}
		wait(time.Minute)
		co.stall(false)
		wait(time.Minute)
		equal(t, "leader", h.firings("leader"), []string{"00:02/1", "00:03/1"})
		equal(t, "prefer", h.runner.of("prefer"), []string{"00:01:10", "00:02:00", "00:03:00"})
		equal(t, "manual", h.runner.of("manual"), []string{"00:01:10"})
		equal(t, "missed", append(h.history.missedOf("leader"), h.history.missedOf("prefer")...), []string{"00:01:00 unsettled"})
		if co.writes > 500 {
			t.Errorf("%d writes in three minutes", co.writes)
		}
	})
}

// contested is a store in which each update loses to other nodes for two seconds.
type contested struct{ *fakeCoordinator }

func (c contested) Update(ctx context.Context, keys []string, change store.Change) []error {
	for range 5 {
		for _, key := range keys {
			_, _ = change(key, store.Read{})
		}
		delay(ctx, 400*time.Millisecond)
	}
	return c.fakeCoordinator.Update(ctx, keys, change)
}

// While the lease has no holder, all nodes write the states of PreferLeader jobs. The one that wins runs them.
func TestContestedStoreIsNotStalled(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(true, contested{newFakeCoordinator(heldBy(""))}, testJob(t, "j", "1 * * * *", prefer))
		wait(2 * time.Minute)
		if runs := h.history.ClusterRuns("j", 10); len(runs) != 1 || !runs[0].AloneSince.IsZero() {
			t.Errorf("runs: %+v", runs)
		}
	})
}

func TestSlowStoreDoesNotLetAManualStartPassForbid(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", 30*time.Second)
		c.begin(testJob(t, "j", "1 0 * * *", leader, concurrency(jobspec.Forbid)))
		wait(61 * time.Second)
		c.b.co.stall(true)
		time.AfterFunc(3*time.Second, func() { c.b.co.stall(false) })
		if _, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{}); err == nil || !strings.Contains(err.Error(), "still running on a") {
			t.Errorf("manual start: %v", err)
		}
		c.ran("j", "a 00:01/1")
	})
}

func TestManualSuccessWithoutAMajorityEndsRetries(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.failsOnce()
		c.begin(testJob(t, "j", "1 0 * * *", leader, retries(3, 20*time.Second, time.Minute)))
		wait(61 * time.Second)
		c.cut(c.nodes()...)
		wait(time.Second)
		must(t, c.b.StartJob(t.Context(), "j"))
		wait(time.Minute)
		c.cut()
		wait(time.Minute)
		equal(t, "a", c.a.runner.of("j"), []string{"00:01:00"})
		equal(t, "b", c.b.runner.of("j"), []string{"00:01:02"})
	})
}

// The job returns to its owner just after another node has reported a miss, whose record is still on its way.
func TestNewOwnerAwaitsTheRecordOfAMiss(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", "1 0 * * *", leader))
		wait(time.Second)
		c.cut(c.nodes()...)
		wait(2 * time.Minute)
		c.cut(c.a)
		for reportsRuns(c, FiringMissed, "j") == 0 {
			wait(10 * time.Millisecond)
		}
		c.a.co.set(viewOf("a")) // it leads, but has not got any records
		c.a.co.tell()
		wait(time.Second)
		c.cut()
		wait(time.Minute)
		if n := reportsRuns(c, FiringMissed, "j"); n != 1 {
			t.Errorf("%d reports", n)
		}
	})
}

// The job changes its owner twice, and no records arrive. Both new owners wait for that of the first.
func TestFormerOwnerLeavesAnAwaitedRecordToTheNext(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", "1 0 * * *", leader))
		wait(time.Second)
		c.cut(c.nodes()...)
		wait(2 * time.Minute)
		c.a.co.set(viewOf("a"))
		wait(time.Second)
		c.a.co.set(viewOf("a", "b", "c"))
		c.b.co.set(viewOf("b", "a"))
		c.b.co.tell()
		wait(time.Second)
		c.b.co.set(viewOf("b"))
		wait(5 * time.Second)
		if first, second := c.a.kinds(FiringMissed, "j"), c.b.kinds(FiringMissed, "j"); first != 1 || second != 0 {
			t.Errorf("%d reports of the first owner, %d of the second", first, second)
		}
		c.b.co.set(viewOf("b", "a")) // no other has recorded it after all
		wait(5 * time.Second)
		equal(t, "missed", c.b.history.missedOf("j"), []string{"00:01:00 no-quorum"})
	})
}

// The others have a majority with the same jobs when this node reaches them, but have not written a state yet.
func TestNewJobKeepsItsFiringsWhenItsOwnerArrivesLate(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(cutOff())
		h.begin(true, co, testJob(t, "j", "1 * * * *", leader))
		wait(3 * time.Minute)
		arriving := following().State()
		for i, p := range arriving.Peers { // they have yet to see this node
			arriving.Peers[i].Members = slices.DeleteFunc(p.Members, func(m election.Member) bool { return m.NodeName == me })
		}
		co.set(election.NewView(arriving))
		wait(10 * time.Millisecond)
		co.set(leading())
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"00:01:00 no-quorum"})
	})
}

func TestNewOwnerAwaitsTheRecordOfALostRun(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.c.lasts("j", 2*time.Minute)
		c.begin(testJob(t, "j", "0 0 * * *", leader))
		wait(time.Second)
		_, err := c.c.StartFiring(t.Context(), "j", oneOClock.Add(-25*time.Hour), true, StartOptions{})
		must(t, err)
		wait(time.Second)
		c.b.Dispatcher.mu.Lock()
		c.b.roles.presence.GoneAfter = 10_000
		c.b.Dispatcher.mu.Unlock()
		c.cut(c.a, c.c)
		c.b.co.set(viewOf("b", "a"))
		for reportsRuns(c, RunFinished, "j") == 0 {
			wait(10 * time.Millisecond)
		}
		c.a.co.set(viewOf("a")) // it leads, but has not got any records
		c.a.co.tell()
		wait(time.Second)
		c.cut(c.c)
		wait(20 * time.Second)
		if n := reportsRuns(c, RunFinished, "j"); n != 1 {
			t.Errorf("%d reports", n)
		}
	})
}

// The state has the end of a run, but its node lost power before the record was on disk.
func TestOwnerRecordsItsOwnRunAfterAPowerFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		states, job := newSharedStore(), testJob(t, "j", "1 0 * * *", leader)
		empty := history.NewMemory()
		must(t, empty.Close())
		disk, err := empty.Dump()
		must(t, err)
		for range 2 {
			db, err := history.Restore(disk)
			must(t, err)
			h := newHarness(t, me, db)
			h.begin(true, states.connect(leading()), job)
			wait(61 * time.Second)
			h.stop()
			equal(t, "records", h.history.of("j"), []string{"success 1"})
		}
	})
}

func TestForbidAndRetriesAcrossNodes(t *testing.T) {
	for code, retried := range map[int][]string{0: nil, 1: {"b 01:00/2"}} {
		inCluster(t, func(t *testing.T, c *cluster) {
			c.a.failsOnce()
			c.c.runner.behave = func(string, int) behaviour { return behaviour{code: code, lasts: 20 * time.Minute} }
			c.begin(testJob(t, "j", "0 1 * * *", leader, concurrency(jobspec.Forbid), retries(3, 10*time.Minute, time.Hour)))
			wait(65 * time.Minute)
			must(t, c.c.StartJob(t.Context(), "j"))
			c.cut(c.a)
			wait(10 * time.Minute)
			if _, err := c.b.Dispatcher.StartJob(t.Context(), "j", StartOptions{}); err == nil || !strings.Contains(err.Error(), "still running on c") {
				t.Errorf("a second manual start: %v", err)
			}
			if s, _ := c.b.Job("j"); s.Retry == nil || s.Retry.Deferred != "the job is still running on c" {
				t.Errorf("retry: %+v", s.Retry)
			}
			wait(time.Hour)
			c.ran("j", slices.Concat([]string{"a 01:00/1"}, retried, []string{"c none/1"})...)
		})
	}
}

func TestSilentNodeKeepsItsSlotsAndBlocksForbid(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour} }
		c.begin(testJob(t, "forbid", "1,3 0 * * *", leader, concurrency(jobspec.Forbid)), testJob(t, "limited", "1,3 0 * * *", leader, uses("db", 1)))
		wait(2 * time.Minute)
		c.cut(c.a)
		wait(time.Hour)
		c.ran("forbid", "a 00:01/1")
		if s, _ := c.b.Job("limited"); s.Waiting != "waiting for a slot of limit db, in use by limited on a (unreachable)" || !slices.Equal(s.WaitsFor, []string{"a"}) {
			t.Errorf("waiting: %q", s.Waiting)
		}
		c.b.co.set(viewOf("b")) // Node b stops leading before it learns that the slot is free.
		wait(time.Second)
		c.cut()
		wait(time.Second)
		c.ran("limited", "a 00:01/1", "a 00:03/1")
	})
}

func TestForbidCountsOwnRunThatOthersTookForLost(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("forbid", 10*time.Minute)
		c.begin(testJob(t, "forbid", "1,8,15 0 * * *", leader, concurrency(jobspec.Forbid)))
		c.b.Dispatcher.mu.Lock()
		c.b.roles.presence.GoneAfter = 60_000
		c.b.Dispatcher.mu.Unlock()
		wait(2 * time.Minute)
		c.cut(c.a)
		wait(3 * time.Minute)
		c.cut()
		wait(15 * time.Minute)
		c.ran("forbid", "a 00:01/1", "a 00:15/1")
	})
}

func TestStepOnANodeThatIsGone(t *testing.T) {
	testutil.Costly(t)
	for name, test := range map[string]struct {
		retries       int
		then          func(*cluster)
		check, upload []string // after the start on a
		lost          int
	}{
		"it returns":            {1, func(c *cluster) { c.cut() }, []string{"a 02:00/1"}, []string{"a 01:00/1", "a 02:00/1"}, 0},
		"wiped, and retried":    {1, (*cluster).wipe, []string{"a 01:00/2", "a 02:00/1"}, []string{"a 01:00/1", "a 02:00/1"}, 1},
		"wiped, the round ends": {0, (*cluster).wipe, []string{"a 02:00/1"}, []string{"a 02:00/1"}, 1},
		"away for too long": {0, func(c *cluster) {
			c.b.Dispatcher.mu.Lock()
			c.b.roles.presence.GoneAfter = 62 * 60_000 // a day takes too long to count
			c.b.Dispatcher.mu.Unlock()
		}, []string{"b 02:00/1"}, []string{"b 02:00/1"}, 1},
		"a user repeats it": {0, func(c *cluster) {
			_, err := c.c.StartFiring(c.t.Context(), "check", oneOClock, true, StartOptions{})
			must(c.t, err)
		}, []string{"b 02:00/1", "c 01:00/1"}, []string{"b 01:00/1", "b 02:00/1"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.a.lasts("check", time.Minute)
				jobs := chain(t, leader, retries(test.retries, time.Second, time.Second))
				jobs[0].Schedule = testJob(t, jobs[0].Name, "0 1,2 1 * *").Schedule
				c.begin(jobs...)
				wait(time.Hour + time.Second)
				c.cut(c.a)
				wait(time.Minute)
				equal(t, "states", []string{c.c.steps(t)}, []string{"dump succeeded, check unknown, upload waiting, tidy waiting, "})
				wait(time.Hour)
				c.ran("check", "a 01:00/1")
				if at, cause := c.b.Chains.Unfinished("dump"); !at.Equal(oneOClock) || cause != "check: node a does not answer" {
					t.Errorf("unfinished: %v, %s", at, cause)
				}
				test.then(c)
				wait(5 * time.Minute)
				c.ran("check", append([]string{"a 01:00/1"}, test.check...)...)
				c.ran("upload", test.upload...)
				lost := slices.DeleteFunc(c.c.history.ClusterRuns("check", 9), func(r history.Run) bool { return r.Outcome != history.Lost })
				assert.Len(t, lost, test.lost, "lost runs")
				assert.Empty(t, c.c.history.Running("check"), "runs in progress")
				at, cause := c.c.Chains.Unfinished("dump")
				assert.Zero(t, at, "a round is unfinished: %s", cause)
			})
		})
	}
}

// Another node starts the firing that the leader was about to, or one that the leader has missed.
func TestBackfillRunsOnceInTheCluster(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", everyHour, leader))
		wait(time.Second)
		c.a.co.stall(true)
		wait(2 * time.Hour)
		backfill := func(h *harness, at time.Time) error {
			_, err := h.StartFiring(t.Context(), "j", at, false, StartOptions{})
			return err
		}
		c.cut(c.a)
		wait(time.Second)
		must(t, backfill(c.c, oneOClock))
		wantError(t, backfill(c.b, oneOClock), ErrRan)
		wantError(t, backfill(c.c, oneOClock.Add(time.Hour)), ErrRan)
		wantError(t, backfill(c.c, oneOClock.Add(time.Minute)), ErrNoFiring)
		wantError(t, backfill(c.c, oneOClock.Add(2*time.Hour)), ErrNoFiring)
		wait(time.Minute)
		c.ran("j", "b 02:00/1", "c 01:00/1")
		for _, r := range c.b.history.ClusterRuns("j", 9) {
			if r.Backfill != (r.Node == "c") {
				t.Errorf("the audit must be able to tell the backfill: %+v", r)
			}
		}
		equal(t, "missed", c.b.history.missedOf("j"), nil)
	})
}

// Node c has the record of the first job of a round, but not those of its steps.
func TestBackfillOfAStepNeedsARecordThatItHasNotRun(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"check": {lasts: time.Minute}, "upload": {lasts: time.Minute, code: 1}}[job]
		}
		jobs := chain(t, leader)
		jobs[3].TriggerRule = jobspec.AllSuccess
		c.begin(jobs...)
		wait(time.Hour + time.Second)
		c.locked(func() { c.apart = []*harness{c.c} }) // it still reaches the store
		wait(5 * time.Minute)
		c.c.co.tell()
		backfill := func(h *harness, job string) error {
			_, err := h.StartFiring(t.Context(), job, oneOClock, false, StartOptions{})
			return err
		}
		wantError(t, backfill(c.c, "upload"), ErrRan)
		c.cut()
		wait(time.Second)
		c.locked(func() { c.apart = []*harness{c.c} })
		must(t, backfill(c.b, "tidy"))
		wait(time.Second)
		wantError(t, backfill(c.c, "tidy"), ErrRan)
		c.ran("upload", "a 01:00/1")
		c.ran("tidy", "b 01:00/1")
	})
}

// The majority may have the job in another chain, and grant the same backfill there.
func TestBackfillNeedsTheJobsOfTheMajority(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(cutOff())
		c.differs = true
		h.begin(true, c, testJob(t, "j", "0 * * * *", leader))
		wait(time.Minute)
		if _, err := h.StartFiring(t.Context(), "j", oneOClock.Add(-2*time.Hour), false, StartOptions{}); !strings.Contains(fmt.Sprint(err), "no majority has the jobs") {
			t.Errorf("the answer is %v", err)
		}
	})
}

// Reloads add and remove the cluster section. No firing is lost or repeated. A round that began alone goes on in
// the cluster, but the cluster keeps its own.
func TestJoinAndLeaveACluster(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("long", 150*time.Second)
		jobs := []*jobspec.Job{testJob(t, "j", "* * * * *", leader, onMissed(jobspec.MissedRunAll)), testJob(t, "long", "* * * * *", leader, concurrency(jobspec.Forbid)),
			testJob(t, "step", "* * * * *", leader, after("long"))}
		h.begin(false, nil, jobs...)
		wait(70 * time.Second)
		for range 2 {
			h.Apply(Plan{Jobs: jobs, Elect: true, Backend: "gossip"})
			h.SetCoordinator(newFakeCoordinator(leading()))
			wait(3 * time.Minute)
			h.Apply(Plan{Jobs: jobs})
			h.SetCoordinator(nil)
			wait(3 * time.Minute)
		}
		var want []string
		for minute := 1; minute <= 13; minute++ {
			want = append(want, fmt.Sprintf("00:%02d/1", minute))
		}
		equal(t, "j", h.firings("j"), want)
		equal(t, "long", h.firings("long"), []string{"00:01/1", "00:04/1", "00:07/1", "00:10/1", "00:13/1"})
		equal(t, "step", h.firings("step"), []string{"00:01/1", "00:07/1"})
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
}

// The firings that wait for a majority get a record when their node leaves the cluster.
func TestLeavingAClusterRecordsWhatIsPending(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co, jobs := newFakeCoordinator(leading()), []*jobspec.Job{testJob(t, "j", everyMinute, leader)}
		must(t, h.Start(t.Context()))
		h.Apply(Plan{Jobs: jobs, Elect: true, Backend: "gossip"})
		h.SetCoordinator(co)
		wait(70 * time.Second)
		co.set(cutOff())
		wait(time.Minute)
		h.Apply(Plan{Jobs: jobs})
		h.SetCoordinator(nil)
		wait(time.Minute)
		equal(t, "starts", h.firings("j"), []string{"00:01/1", "00:03/1"})
		equal(t, "missed", h.history.missedOf("j"), []string{"00:02:00 " + CodeFenced})
	})
}

// Each kind of reload arrives while the grant of a step is being written.
func TestReloadDuringAGrant(t *testing.T) {
	for name, next := range map[string]func(jobs []*jobspec.Job) []*jobspec.Job{
		"nothing is left":  func([]*jobspec.Job) []*jobspec.Job { return nil },
		"the step is gone": func(jobs []*jobspec.Job) []*jobspec.Job { return jobs[:1] },
		"another first job": func([]*jobspec.Job) []*jobspec.Job {
			return []*jobspec.Job{testJob(t, "other", everyHour, leader), testJob(t, "check", everyHour, leader, after("other"))}
		},
		"it is a first job": func([]*jobspec.Job) []*jobspec.Job { return []*jobspec.Job{testJob(t, "check", everyHour, leader)} },
		"on every node":     func([]*jobspec.Job) []*jobspec.Job { return chain(t) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co, jobs := newFakeCoordinator(leading()), chain(t, leader)
				co.wait = 400 * time.Millisecond
				h.lasts("dump", time.Second)
				h.begin(true, co, jobs...)
				wait(time.Hour + 1600*time.Millisecond)
				jobs = next(jobs)
				h.Apply(Plan{Jobs: jobs, Elect: true})
				wait(time.Minute)
				if starts, missed := h.firings("check"), h.history.missedOf("check"); len(starts)+len(missed) != 1 {
					t.Errorf("starts %v, missed %v", starts, missed)
				}
				assert.Len(t, h.Jobs(), len(jobs), "listed jobs")
				assert.Len(t, h.plan.byID, len(jobs), "entries of the plan")
				assert.Empty(t, h.plan.kept, "entries kept from the previous plan")
			})
		})
	}
}

func TestWithoutABackend(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.durable = true
		h.begin(true, nil, testJob(t, "j", "0,30 * * * *", leader), testJob(t, "prefer", "0,30 * * * *", prefer))
		wait(time.Hour + 10*time.Second)
		equal(t, "why", h.verdicts("j"), []string{"skipped " + election.CodeNoManager + " x2"})
		h.SetCoordinator(newFakeCoordinator(leading()))
		wait(time.Second)
		h.started("prefer@00:30:00 prefer@01:00:00 j@01:00:10")
		equal(t, "missed", append(h.history.missedOf("j"), h.history.missedOf("prefer")...), []string{"00:30:00 no-manager"})
	})
}

// The cluster's state has stood still while its only node ran alone, for longer than the history reaches back.
func TestReturnToAClusterRepeatsNothing(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		states, jobs := newSharedStore(), []*jobspec.Job{testJob(t, "j", "* * * * *", leader, onMissed(jobspec.MissedRunAll))}
		must(t, h.Start(t.Context()))
		for range 2 {
			h.Apply(Plan{Jobs: jobs, Elect: true, Backend: "etcd"})
			h.SetCoordinator(states.connect(leading()))
			wait(70 * time.Second)
			h.Apply(Plan{Jobs: jobs})
			h.SetCoordinator(nil)
			wait(time.Hour)
		}
		if starts := h.firings("j"); len(starts) != 122 || !slices.IsSorted(starts) {
			t.Errorf("%d starts in 122 minutes: %v", len(starts), starts)
		}
	})
}

// A state that is older than a change of backend does not show what ran under the other one.
func TestNoCatchUpAcrossAChangeOfBackend(t *testing.T) {
	stores := map[string]*sharedStore{"gossip": newSharedStore(), "etcd": newSharedStore()}
	life := func(backend string, want ...string) func(*harness) {
		return func(h *harness) {
			h.Apply(Plan{Elect: true, Backend: backend, Jobs: []*jobspec.Job{testJob(t, "j", "30 * * * *", leader, onMissed(jobspec.MissedRunAll))}})
			h.SetCoordinator(stores[backend].connect(leading()))
			must(t, h.Start(h.t.Context()))
			wait(time.Minute)
			equal(t, backend, h.firings("j"), want)
		}
	}
	agents(t, time.Hour, life("gossip"), life("gossip", "00:30/1"), life("etcd"), life("etcd", "02:30/1"), life("gossip"), func(h *harness) {
		equal(t, "missed", h.history.missedOf("j"), []string{"01:30:00 fenced", "03:30:00 fenced"})
	})
}

func TestRestartBeforeTheNewBackendAnswers(t *testing.T) {
	life := func(backend string, view *election.View) func(*harness) {
		return func(h *harness) {
			h.Apply(Plan{Elect: true, Backend: backend, Jobs: []*jobspec.Job{testJob(t, "j", "1 * * * *", leader)}})
			h.SetCoordinator(newFakeCoordinator(view))
			must(t, h.Start(h.t.Context()))
			wait(2 * time.Minute)
		}
	}
	agents(t, time.Hour, life("gossip", leading()), life("etcd", cutOff()), life("etcd", leading()), func(h *harness) {
		equal(t, "missed", h.history.missedOf("j"), []string{"02:01:00 fenced x2"})
	})
}

// A node that regains a majority waits for the pauses of the others.
func TestReturningMajorityHoldsNoJobBeyondItsDeadline(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.cfg.Synced = func() bool { return false }
		h.create(h.cfg)
		co := newFakeCoordinator(cutOff())
		h.begin(true, co, testJob(t, "j", "1 * * * *", policy(election.EveryNode), startsWithin(4*time.Second)))
		for range 50 {
			co.set(leading())
			wait(time.Second)
			co.set(cutOff())
			wait(time.Second / 2)
		}
		equal(t, "starts", h.firings("j"), []string{"00:01/1"})
	})
}

// The owner has lost its disk, so the record of the start comes from a peer, after the state.
func TestWipedOwnerAwaitsTheStartOfALostRun(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", time.Hour)
		c.begin(testJob(t, "j", "1 0 * * *", leader))
		wait(61 * time.Second)
		started := c.b.history.Running("j")[0].ID
		c.cut(c.a)
		wiped := c.node("a", history.NewMemory())
		wiped.roles.presence.GoneAfter = 10_000
		c.locked(func() { c.a, c.apart = wiped, []*harness{wiped} }) // it reaches the store, but gets no records
		wiped.begin(true, wiped.co, c.jobs...)
		wait(11500 * time.Millisecond)
		c.cut()
		wait(time.Minute)
		runs := wiped.history.ClusterRuns("j", 10)
		require.Len(t, runs, 1, "runs on the wiped node")
		assert.Equal(t, started, runs[0].ID, "run ID")
		assert.Equal(t, history.Lost, runs[0].Outcome, "outcome")
	})
}

// It has no majority for a moment, and another node has run the firing.
func TestNodeThatWakesRepeatsNoPreferLeaderFiring(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", everyHour, policy(election.PreferLeader)))
		wait(time.Until(oneOClock) - time.Millisecond)
		c.c.Dispatcher.mu.Lock()
		c.c.roles.woke()
		c.c.Dispatcher.mu.Unlock()
		c.cut(c.c)
		wait(200 * time.Millisecond)
		c.cut()
		wait(time.Minute)
		c.ran("j", "a 01:00/1")
	})
}

// Each agent is a new pod, which has the store but no history.
func TestFailureBlocksAJobOnANodeWithoutItsRecord(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		for i, want := range [][]string{{"01:00/1"}, nil, {"05:00/1", "06:00/1"}} {
			h := newHarness(t, me, history.NewMemory())
			if i == 0 {
				h.runner.behave = fails
			}
			h.begin(true, c.connect(heldBy(me)), testJob(t, "j", everyHour, leader, func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
			wait(2*time.Hour + time.Minute)
			equal(t, "firings", h.firings("j"), want)
			if s, _ := h.Job("j"); s.Blocked != (i < 2) {
				t.Errorf("agent %d: blocked is %t", i, s.Blocked)
			}
			if i == 1 {
				must(t, h.StartJob(t.Context(), "j"))
				wait(time.Minute)
			}
			h.stop()
		}
	})
}

func TestNextHolderRecordsTheBacklogOfALostState(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		h := c.b
		h.co.set(heldBy("a"))
		h.begin(true, h.co, testJob(t, "j", everyHour, leader, onMissed(jobspec.MissedRunAll)))
		wait(3*time.Hour + time.Minute)
		must(t, h.history.AddRun(history.Run{ID: "1", Job: "j", Node: "a", Firing: oneOClock, Attempt: 1, Outcome: history.Success, FinishedAt: time.Now()}))
		c.locked(func() { c.fence = millis(time.Now()) + 2000 })
		h.co.set(heldBy(me))
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"03:00:00 fenced x2"})
	})
}

func TestFiringsThatTheHolderLackedAreRecorded(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		j := testJob(t, "j", everyHour, leader, onMissed(jobspec.MissedRunAll))
		h.begin(true, newFakeCoordinator(heldBy(me)), j)
		wait(61 * time.Minute)
		h.Apply(Plan{Elect: true})
		wait(2 * time.Hour)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{j}})
		wait(time.Hour)
		equal(t, "firings", h.firings("j"), []string{"01:00/1", "04:00/1"})
		equal(t, "hours without a record", unaccounted(h, "j", 2, 3), nil)
		equal(t, "missed", h.history.missedOf("j"), nil) // the removal may have been on purpose
	})
}

// Node a shares the record of its failure, but the state learns of it only when that node counts as gone.
func TestOldFailureOfAGoneNodeBlocksNothing(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = func(string, int) behaviour { return behaviour{code: 1, lasts: 10 * time.Second} }
		c.begin(testJob(t, "j", "* * * * *", leader, func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
		c.b.Dispatcher.mu.Lock()
		c.b.roles.presence.GoneAfter = 120_000
		c.b.Dispatcher.mu.Unlock()
		wait(65 * time.Second)
		c.a.co.stall(true)
		wait(10 * time.Second)
		c.cut(c.a)
		wait(10 * time.Second)
		must(t, c.b.StartJob(t.Context(), "j"))
		wait(4 * time.Minute)
		equal(t, "firings", c.b.firings("j")[1:], []string{"00:02/1", "00:03/1", "00:04/1", "00:05/1"})
	})
}

func TestSuccessWithoutARecordIsNotDatedNow(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		for range 2 {
			h := newHarness(t, me, history.NewMemory())
			h.begin(true, c.connect(heldBy(me)), testJob(t, "j", atOne, leader))
			wait(2 * time.Hour)
			runs := h.history.Runs("j")
			require.Len(t, runs, 1, "runs")
			assert.WithinDuration(t, oneOClock, runs[0].FinishedAt, 0, "end of the run")
			h.stop()
		}
	})
}

// The job succeeds at 01:00, and manually at 01:30. Then a record is written in place of another node.
func TestRecordThatIsWrittenLateBlocksOnlyIfItsRunIsTheNewest(t *testing.T) {
	at := func(minutes time.Duration) time.Time { return oneOClock.Add(minutes * time.Minute) }
	for _, c := range []struct {
		history.Run
		blocks bool
	}{
		{history.Run{Outcome: history.Lost, StartedAt: at(10), FinishedAt: at(40)}, false},
		{history.Run{Outcome: history.Lost, StartedAt: at(35), FinishedAt: at(40)}, true},
		{history.Run{Outcome: history.Lost, Firing: at(-60), FinishedAt: at(40)}, false},
		{history.Run{Outcome: history.Lost, Firing: at(10), FinishedAt: at(40)}, true}, // it may have waited
		{history.Run{Outcome: history.Failure, Firing: at(-60), FinishedAt: at(-60)}, false},
	} {
		bubble(t, func(t *testing.T, h *harness) {
			h.begin(false, nil, testJob(t, "j", everyHour, func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
			wait(90 * time.Minute)
			must(t, h.StartJob(t.Context(), "j"))
			wait(10 * time.Minute)
			c.ID, c.Job, c.Inferred = "late", "j", true
			must(t, h.history.AddRun(c.Run))
			if s, _ := h.Job("j"); s.Blocked != c.blocks {
				t.Errorf("%+v: blocked is %t", c.Run, s.Blocked)
			}
		})
	}
}

// Node b has a retry and a run of its own when their jobs become those of the cluster, which a leads.
func TestWorkFromBeforeAJobWasShared(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		jobs := func(p election.Policy) []*jobspec.Job {
			return []*jobspec.Job{testJob(t, "flaky", atOne, policy(p), retries(1, time.Hour, time.Hour)), testJob(t, "long", everyHour, policy(p), concurrency(jobspec.Forbid))}
		}
		c.b.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"flaky": {code: 1}, "long": {lasts: 90 * time.Minute}}[job]
		}
		c.begin(jobs(election.EveryNode)...)
		wait(61 * time.Minute)
		c.reload(jobs(election.Leader)...)
		wait(time.Minute)
		must(t, c.a.StartJob(t.Context(), "flaky"))
		wait(2 * time.Hour)
		equal(t, "flaky", c.b.firings("flaky"), []string{"01:00/1"})
		equal(t, "long", c.a.firings("long"), []string{"01:00/1", "03:00/1"})
	})
}

// The job has records from before its removal, and the outage outlasts core.Retention.
func TestJobThatReturnsInALongOutageGetsRecords(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		job := testJob(t, "j", "0 1 * * *", leader)
		for _, h := range c.nodes() {
			h.co.woken = make(chan struct{})
		}
		c.begin(job)
		wait(oneDay)
		c.reload()
		wait(8 * oneDay)
		c.cut(c.a, c.b)
		c.reload(job)
		wait(9 * oneDay)
		c.cut()
		wait(time.Minute)
		equal(t, "missed", c.a.history.missedOf("j"), []string{"01:00:00 fenced x2", "01:00:00 no-quorum x7"})
	})
}

func TestJobThatHasOnlyRunAloneGetsRecordsOfADowntime(t *testing.T) {
	s, job := newSharedStore(), testJob(t, "j", everyHour, prefer)
	agents(t, 2*time.Hour, func(h *harness) {
		h.begin(true, s.connect(cutOff()), job)
		wait(90 * time.Minute)
	}, func(h *harness) {
		co := s.connect(cutOff())
		h.cfg.ClockSet = make(chan struct{})
		h.begin(true, co, job)
		wait(60 * time.Hour) // the history drops the first run
		co.set(leading())
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"03:00:00 down x2"})
	})
}

func TestStateOfAJobThatWasRemovedInARunExpires(t *testing.T) {
	s := newSharedStore()
	agents(t, 0, func(h *harness) {
		h.cfg.ClockSet = make(chan struct{})
		h.lasts("j", time.Hour)
		h.boot(0, s, testJob(t, "j", "1 0 * * *", leader))
		h.Apply(Plan{Elect: true})
		wait(8 * oneDay)
		s.locked(func() { equal(t, "state", s.values[sharedLane.Key("j")], nil) })
	})
}

// The step of the round from the partition becomes ready while that of the next firing runs.
func TestRoundFromAPartitionContinuesAfterARunOfTheCluster(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(_ string, n int) behaviour { return map[int]behaviour{1: {lasts: 70 * time.Minute}}[n] }
		co := newFakeCoordinator(cutOff())
		h.begin(true, co, testJob(t, "first", "0 1,2 * * *", prefer), testJob(t, "step", "0 1,2 * * *", prefer, after("first")))
		wait(90 * time.Minute)
		co.set(leading())
		wait(3 * time.Hour)
		equal(t, "starts", h.firings("step"), []string{"02:00/1", "01:00/1"})
	})
}

// The second agent has not read the job's state when the job is removed, nor at the reload after that.
func TestJobThatIsRemovedInAnOutageGetsRecords(t *testing.T) {
	s, job := newSharedStore(), testJob(t, "j", everyHour, leader)
	agents(t, 0, func(h *harness) { h.boot(0, s, job) }, func(h *harness) {
		co := s.connect(cutOff())
		h.begin(true, co, job)
		for range 2 {
			wait(2 * time.Hour)
			h.Apply(Plan{Elect: true})
		}
		co.set(leading())
		co.tell()
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"02:00:00 removed x2"})
	})
}
