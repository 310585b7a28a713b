package scheduler

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

func onMissed(m OnMissed) func(*Job) { return func(j *Job) { j.OnMissed = m } }

// agents runs one agent after the other with one history. down is the time between two of them.
func agents(t *testing.T, down time.Duration, lives ...func(h *harness)) {
	synctest.Test(t, func(t *testing.T) {
		store := history.NewMemory()
		for i, live := range lives {
			if i > 0 {
				wait(down)
			}
			h := newHarness(t)
			h.cfg.History, h.cfg.Durable = store, true
			live(h)
			store.SetWatched(history.Watch{Until: h.Watched()})
			h.stop()
		}
	})
}

// firings returns which firings of a job were started, and at which attempt.
func (h *harness) firings(job string) (texts []string) {
	for _, s := range h.runner.all() {
		if s.job == job {
			texts = append(texts, s.firing[11:16]+"/"+s.attempt)
		}
	}
	return texts
}

func TestDowntime(t *testing.T) {
	hourly := func(t *testing.T, change ...func(*Job)) *Job { return testJob(t, "j", "0 * * * *", change...) }
	for name, c := range map[string]struct {
		change []func(*Job)
		starts []string
		missed string // of the record that the downtime leaves
	}{
		"skip":     {nil, nil, "04:00 down 3"},
		"run-once": {[]func(*Job){onMissed(MissedRunOnce)}, []string{"04:00/1"}, "03:00 covered 2"},
		"run-all":  {[]func(*Job){onMissed(MissedRunAll)}, []string{"02:00/1", "03:00/1", "04:00/1"}, ""},
		"run-all, but not the old ones": {[]func(*Job){onMissed(MissedRunAll), func(j *Job) { j.MissedWithin = time.Hour }},
			[]string{"04:00/1"}, "03:00 late 2"},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 3*time.Hour, func(h *harness) {
				h.begin(false, nil, hourly(t, c.change...))
				wait(90 * time.Minute)
				equal(t, "before", h.firings("j"), []string{"01:00/1"})
			}, func(h *harness) {
				h.begin(false, nil, hourly(t, c.change...))
				wait(time.Minute)
				equal(t, "made up for", h.firings("j"), c.starts)
				missed := ""
				for _, m := range h.cfg.History.(*history.DB).Missed("j", 10) {
					missed += fmt.Sprintf("%s %s %d", m.Firing.Format("15:04"), m.Code, m.Count)
				}
				if missed != c.missed {
					t.Errorf("missed %q, want %q", missed, c.missed)
				}
				wait(29 * time.Minute)
				equal(t, "then", h.firings("j"), append(c.starts, "05:00/1"))
			})
		})
	}
}

// What a job does not owe.
func TestNothingIsOwed(t *testing.T) {
	all := onMissed(MissedRunAll)
	for name, next := range map[string]func(t *testing.T, h *harness) *Job{
		"of a new job":      func(t *testing.T, _ *harness) *Job { return testJob(t, "new", "0 * * * *", all) },
		"of a new schedule": func(t *testing.T, _ *harness) *Job { return testJob(t, "j", "30 * * * *", all) },
		"during a pause": func(t *testing.T, h *harness) *Job {
			if err := h.cfg.History.SetPause(history.Pause{Job: "j", Since: time.Now().Add(-10 * time.Hour), Until: time.Now()}); err != nil {
				t.Fatal(err)
			}
			return testJob(t, "j", "0 * * * *", all)
		},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 3*time.Hour, func(h *harness) {
				h.begin(false, nil, testJob(t, "j", "0 * * * *", all))
				wait(90 * time.Minute)
			}, func(h *harness) {
				job := next(t, h)
				h.begin(false, nil, job)
				wait(10 * time.Second)
				equal(t, "starts", h.firings(job.Name), nil)
			})
		})
	}
}

// Owed firings run one after the other, each with its retries, through another restart. What is due
// meanwhile waits for its turn.
func TestOwedFiringsKeepTheirOrder(t *testing.T) {
	job := func(t *testing.T) *Job {
		return testJob(t, "j", "* * * * *", onMissed(MissedRunAll), concurrency(Forbid), retries(1, time.Second, time.Second))
	}
	slow := func(_ string, n int) behaviour { return behaviour{lasts: 40 * time.Second, code: n % 2} } // each second attempt succeeds
	agents(t, 4*time.Minute+30*time.Second, func(h *harness) {
		h.begin(false, nil, job(t))
		wait(90 * time.Second)
	}, func(h *harness) {
		h.runner.behave = slow
		h.begin(false, nil, job(t))
		wait(2*time.Minute + 30*time.Second)
		equal(t, "starts", h.firings("j"), []string{"00:02/1", "00:02/2", "00:03/1", "00:03/2"})
		if s, _ := h.Job("j"); s.Owed == nil || s.Owed.Count != 5 || s.Owed.Waits == "" {
			t.Errorf("owed %+v", s.Owed)
		}
	}, func(h *harness) {
		h.begin(false, nil, job(t))
		wait(time.Second)
		equal(t, "starts", h.firings("j"), []string{"00:04/1", "00:05/1", "00:06/1", "00:07/1", "00:08/1", "00:09/1", "00:10/1", "00:11/1", "00:12/1", "00:13/1"})
		if s, _ := h.Job("j"); s.Owed != nil {
			t.Errorf("owed %+v", s.Owed)
		}
	})
}

func TestMoreIsOwedThanRuns(t *testing.T) {
	agents(t, 24*time.Hour, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", "* * * * *", onMissed(MissedRunAll)))
		wait(time.Minute)
	}, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", "* * * * *", onMissed(MissedRunAll)))
		wait(time.Second)
		if n := len(h.firings("j")); n != OwedLimit {
			t.Errorf("%d starts", n)
		}
		missed := h.cfg.History.(*history.DB).Missed("j", 10)
		if len(missed) != 1 || missed[0].Count != 440 || missed[0].Code != CodeOwed {
			t.Errorf("missed %+v", missed)
		}
	})
}

// A cluster that loses its majority catches up on what was due when it has one again.
func TestOwedWithoutMajority(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(alone(time.Now()))
		h.begin(true, co, testJob(t, "j", "* * * * *", policy(election.Leader), startsWithin(10*time.Second), onMissed(MissedRunAll)),
			testJob(t, "once", "* * * * *", policy(election.PreferLeader), startsWithin(10*time.Second), onMissed(MissedRunOnce)))
		wait(10*time.Minute + 30*time.Second)
		equal(t, "starts", h.firings("j"), nil)
		co.set(leading(time.Now()))
		wait(5 * time.Second)
		equal(t, "starts", h.firings("j"), []string{"00:01/1", "00:02/1", "00:03/1", "00:04/1", "00:05/1", "00:06/1", "00:07/1", "00:08/1", "00:09/1", "00:10/1"})
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
}

// Another node takes over a retry whose attempt before has ended.
func TestRetriesMove(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(following())
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), retries(5, time.Minute, time.Minute)))
		wait(time.Minute + time.Second)
		at := time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)
		h.OnRemoteRecords([]history.Entry{{Run: &history.Run{ID: "r", Job: "j", Firing: at, Trigger: "schedule", Attempt: 2, Node: "a", Outcome: history.Failure, RetryAt: at.Add(time.Minute)}}})
		wait(30 * time.Second)
		co.set(leading(time.Now()))
		wait(time.Second)
		equal(t, "too early", h.firings("j"), nil)
		wait(time.Minute)
		equal(t, "starts", h.firings("j"), []string{"00:01/3"})
	})
}

// Retries continue after a restart, and a newer firing ends them with a record.
func TestRetriesOutliveTheAgent(t *testing.T) {
	job := func(t *testing.T) *Job {
		return testJob(t, "j", "0 * * * *", retries(9, 50*time.Minute, time.Hour))
	}
	agents(t, time.Minute, func(h *harness) {
		h.runner.behave = fails
		h.begin(false, nil, job(t))
		wait(time.Hour + time.Minute)
	}, func(h *harness) {
		h.runner.behave = fails
		h.begin(false, nil, job(t))
		if s, _ := h.Job("j"); s.Retry == nil || s.Retry.Attempt != 2 {
			t.Errorf("retry %+v", s.Retry)
		}
		wait(time.Hour)
		equal(t, "starts", h.firings("j"), []string{"01:00/2", "02:00/1"})
		if n := h.kinds(RunAbandoned, "j"); n != 1 {
			t.Errorf("%d times abandoned", n)
		}
	})
}

// A firingSet is a set of firings, whatever is put in and taken out.
func TestBacklog(t *testing.T) {
	s, err := schedule.Parse("*/7 * * * *", schedule.DayMatchAnd)
	if err != nil {
		t.Fatal(err)
	}
	job := &Job{Schedule: s, Location: time.UTC}
	var all []time.Time
	for at := job.following(time.Unix(0, 0)); len(all) < 40; at = job.following(at) {
		all = append(all, at)
	}
	rapid.Check(t, func(t *rapid.T) {
		var b firingSet
		want := map[int]bool{}
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			from := rapid.IntRange(0, len(all)-1).Draw(t, "from")
			to := rapid.IntRange(from, min(from+8, len(all)-1)).Draw(t, "to")
			in := rapid.Bool().Draw(t, "in")
			if in {
				b = b.with(job, all[from], all[to])
			} else {
				b = b.without(job, all[from], all[to])
			}
			for i := from; i <= to; i++ {
				want[i] = in
			}
		}
		var have []int
		for i, at := range all {
			if b.has(at) {
				have = append(have, i)
			}
			if want[i] != slices.Contains(have, i) {
				t.Fatalf("firing %d: %v", i, b)
			}
		}
		if int(b.count(job)) != len(have) {
			t.Fatalf("%d firings in %v", b.count(job), b)
		}
		if n := rapid.IntRange(1, 5).Draw(t, "newest"); len(have) >= n && !b.newest(job, n).Equal(all[have[len(have)-n]]) {
			t.Fatalf("the newest %d of %v begin at %v", n, b, b.newest(job, n))
		}
	})
}

// Voters refuse what was due before their store was created. Unless a node has a record of such a
// firing, it was missed.
func TestOwedFiringThatIsTooOldForTheVotersIsRecorded(t *testing.T) {
	agents(t, 0, func(h *harness) {
		c := newFakeCoordinator(alone(time.Now()))
		c.answers(func(election.Firing) election.Verdict {
			return election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTooOld)}
		})
		h.begin(true, c, testJob(t, "j", "1 0 * * *", policy(election.Leader), onMissed(MissedRunAll)))
		wait(10 * time.Minute)
		c.set(leading(time.Now()))
		wait(time.Minute)
		if missed := h.cfg.History.(*history.DB).Missed("j", 10); len(missed) != 1 || missed[0].Code != "too-old" {
			t.Errorf("missed: %+v", missed)
		}
	})
}

func TestUnansweredClaimIsRepeatedAfterTheJobHasMoved(t *testing.T) {
	agents(t, 0, func(h *harness) {
		c := newFakeCoordinator(leading(time.Now()))
		c.answers(func(election.Firing) election.Verdict { return election.Verdict{} })
		h.begin(true, c, testJob(t, "j", "1,2 0 * * *", policy(election.Leader), onMissed(MissedRunAll)))
		wait(10 * time.Minute)
		c.set(following())
		h.OnRemoteRecords([]history.Entry{{Run: &history.Run{Job: "j", Firing: time.Now().Add(-8 * time.Minute), Owed: true}}})
		c.answers(func(election.Firing) election.Verdict { return election.Verdict{Outcome: election.Granted} })
		wait(time.Minute)
		equal(t, "firings", h.firings("j"), []string{"00:01/1"})
	})
}

// A new backend would grant what other nodes ran under the old one while this node was down.
func TestLeaderJobsDoNotCatchUpAcrossAChangeOfBackend(t *testing.T) {
	life := func(backend string, want ...string) func(*harness) {
		return func(h *harness) {
			h.Apply(Plan{Elect: true, Backend: backend, Jobs: []*Job{testJob(t, "j", "30 * * * *", policy(election.Leader), onMissed(MissedRunAll))}})
			h.SetCoordinator(newFakeCoordinator(leading(time.Now())))
			if err := h.Start(h.t.Context()); err != nil {
				h.t.Fatal(err)
			}
			wait(time.Minute)
			equal(t, backend, h.firings("j"), want)
			if missed := h.cfg.History.(*history.DB).Missed("j", 10); (len(missed) == 1) != (backend == "etcd") {
				t.Errorf("%s: missed %+v", backend, missed)
			}
		}
	}
	agents(t, time.Hour, life("gossip"), life("gossip", "00:30/1"), life("etcd"), life("etcd", "02:30/1"))
}

// A run that fails while its agent drains is retried by the next agent.
func TestFailureWhileStoppingIsRetried(t *testing.T) {
	job := testJob(t, "j", "1 0 * * *", retries(2, 10*time.Second, 10*time.Second))
	failWhileStopping := func(want string) func(*harness) {
		return func(h *harness) {
			h.runner.behave = func(string, int) behaviour { return behaviour{code: 1, lasts: 2 * time.Minute} }
			h.begin(false, nil, job)
			wait(90 * time.Second)
			h.Quiesce()
			wait(5 * time.Minute)
			equal(h.t, "starts", h.firings("j"), []string{want})
		}
	}
	agents(t, time.Second, failWhileStopping("00:01/1"), failWhileStopping("00:01/2"), failWhileStopping("00:01/3"))
}

// A firing from the downtime that a peer reminds of still starts within its deadline. Only the older ones
// are missed.
func TestReminderDuringDowntime(t *testing.T) {
	job := testJob(t, "j", "* * * * *", policy(election.Leader))
	agents(t, 3*time.Minute, func(h *harness) {
		h.begin(true, newFakeCoordinator(leading(time.Now())), job)
		wait(time.Second)
	}, func(h *harness) {
		co := newFakeCoordinator(alone(time.Now()))
		h.begin(true, co, job)
		h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due.Add(2 * time.Minute)}}})
		wait(time.Second)
		co.set(leading(time.Now()))
		wait(30 * time.Second)
		equal(h.t, "starts", h.firings("j"), []string{"00:03/1"})
		if missed := h.cfg.History.(*history.DB).Missed("j", 10); len(missed) != 1 || missed[0].Count != 2 {
			h.t.Errorf("missed %+v", missed)
		}
	})
}

// The downtime begins before an open firing, and leaves out the later ones that ran. No reminder is sent
// while the newest could still start, because a peer would run it despite onMissed: skip.
func TestDowntimeRecordOfACluster(t *testing.T) {
	job := testJob(t, "j", "* * * * *", policy(election.Leader))
	agents(t, 4*time.Minute, func(h *harness) {
		h.begin(true, newFakeCoordinator(leading(time.Now())), job)
		wait(time.Second)
	}, func(h *harness) {
		db := h.cfg.History.(*history.DB)
		db.OnChange(func() {})
		origin, before := db.Origin()
		if err := db.AddRun(history.Run{ID: "1", Job: "j", Firing: due.Add(time.Minute), Outcome: history.Success, FinishedAt: time.Now()}); err != nil {
			h.t.Fatal(err)
		}
		h.begin(true, newFakeCoordinator(leading(time.Now())), job)
		wait(20 * time.Second)
		if missed := db.Missed("j", 10); len(missed) != 1 || missed[0].Count != 3 || !missed[0].First.Equal(due) {
			h.t.Errorf("missed %+v", missed)
		}
		for _, e := range db.Batch(origin, before, 1<<20).Entries {
			if e.Open != nil {
				h.t.Errorf("a reminder of %s", e.Open.Firing)
			}
		}
	})
}
