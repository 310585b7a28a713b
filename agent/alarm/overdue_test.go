package alarm

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/testutil"
)

// at returns an instant some minutes after the epoch, which is a firing every ten minutes.
func at(minutes int) time.Time { return epoch.Add(time.Duration(minutes) * time.Minute) }

// evaluate runs a check every minute from one instant to another, and returns the minutes at which a problem
// began and ended, and the last record.
func evaluate(t *testing.T, name string, s state, r history.Alarm, from, to int, change func(minute int, s *state)) (began, ended []int, last history.Alarm) {
	t.Helper()
	s.job = newJob(t, scheduler.SLA{MaxTimeSinceSuccess: 30 * time.Minute, LateAfter: 5 * time.Minute, MaxRuntime: 20 * time.Minute})
	s.sum = s.job.ScheduleSum()
	s.clock = wallclock.New(nil)
	wrong := false
	for minute := from; minute <= to; minute++ {
		if change != nil {
			change(minute, &s)
		}
		for _, c := range checks {
			if c.name != name {
				continue
			}
			var p *problem
			r, p = c.evaluate(&s, c.limit(s.job), r, at(minute))
			switch {
			case p != nil && !wrong:
				began = append(began, minute)
			case p == nil && wrong:
				ended = append(ended, minute)
			}
			wrong = p != nil
		}
	}
	return began, ended, r
}

func expect(t *testing.T, what string, got []int, want ...int) {
	t.Helper()
	if len(got) != len(want) || len(want) > 0 && got[0] != want[0] {
		t.Errorf("%s at minute %v, want %v", what, got, want)
	}
}

func TestTimeSinceSuccess(t *testing.T) {
	// A job that never succeeds counts from when it is first seen, also if the history is lost later.
	began, _, r := evaluate(t, "maxTimeSinceSuccess", state{}, history.Alarm{}, 3, 20, nil)
	expect(t, "early", began)
	began, _, _ = evaluate(t, "maxTimeSinceSuccess", state{}, r, 21, 60, nil)
	expect(t, "never succeeded", began, 33)

	// The last success counts, also once the history has forgotten it.
	began, ended, _ := evaluate(t, "maxTimeSinceSuccess", state{success: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		switch minute {
		case 5:
			s.success = at(5)
		case 6:
			s.failed = true
		case 10:
			s.success = time.Time{}
		case 50:
			s.success, s.failed = at(50), false
		}
	})
	expect(t, "began", began, 35)
	expect(t, "ended", ended, 50)

	// A pause of 100 minutes does not count, and nothing is reported during it.
	began, _, _ = evaluate(t, "maxTimeSinceSuccess", state{success: at(0)}, history.Alarm{}, 1, 200, func(minute int, s *state) {
		if s.held = (time.Time{}); minute >= 20 && minute < 120 {
			s.held = at(20)
		}
	})
	expect(t, "after a pause", began, 130)
}

func TestFiringThatRanBeforeTheClockWasSetBackIsNotLate(t *testing.T) {
	began, _, _ := evaluate(t, "lateAfter", state{firing: at(10)}, history.Alarm{}, 1, 60, nil)
	expect(t, "began", began, 25)
}

func TestLate(t *testing.T) {
	// The job ran at minute 0. It is due at 10, and late at 15, until a run starts.
	began, ended, _ := evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{Since: at(-60), Schedule: newJob(t, scheduler.SLA{}).ScheduleSum()}, 1, 60, func(minute int, s *state) {
		if minute >= 33 {
			s.active = at(minute)
		}
	})
	expect(t, "began", began, 15)
	expect(t, "ended", ended, 33)

	// A job is not late while it runs. Firings due meanwhile do not count.
	began, _, _ = evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		if s.running = nil; minute < 42 {
			s.running = &history.Run{StartedAt: at(0)}
		} else {
			s.active = at(42)
		}
	})
	expect(t, "after a long run", began, 55)

	// A replaced run leaves no record, and the next one may have to wait.
	began, _, _ = evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		if s.job.ConcurrencyPolicy, s.running = scheduler.Replace, nil; minute >= 10 && minute < 20 {
			s.running = &history.Run{StartedAt: at(10)}
		}
	})
	expect(t, "after a replaced run", began, 25)

	// What was due before the job had this schedule, or while it was paused, does not count.
	began, _, _ = evaluate(t, "lateAfter", state{active: at(-1000)}, history.Alarm{Since: at(-2000), Schedule: 1}, 11, 60, nil)
	expect(t, "with a new schedule", began, 25)
	began, _, _ = evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		if s.held = (time.Time{}); minute >= 8 && minute < 32 {
			s.held = at(8)
		}
	})
	expect(t, "after a pause", began, 45)
}

func TestOverlongRun(t *testing.T) {
	began, ended, _ := evaluate(t, "maxRuntime", state{}, history.Alarm{}, 0, 60, func(minute int, s *state) {
		if s.running = nil; minute >= 5 && minute < 40 {
			s.running = &history.Run{ID: "r", StartedAt: at(5), Node: "a"}
		}
	})
	expect(t, "began", began, 25)
	expect(t, "ended", ended, 40)
}

// The transitions of a record, and which process reports them.
func TestTransition(t *testing.T) {
	wrong := &problem{id: "x"}
	for _, test := range []struct {
		name   string
		before history.Alarm
		wrong  *problem
		notify bool
		over   bool
	}{
		{"all is well", history.Alarm{}, nil, false, false},
		{"a new problem", history.Alarm{}, wrong, true, false},
		{"another node reports it", history.Alarm{Problem: "x", By: "other"}, wrong, false, false},
		{"its sender has died", history.Alarm{Problem: "x", By: "dead"}, wrong, true, false},
		{"it lasts", history.Alarm{Problem: "x", By: "dead", Notified: true}, wrong, false, false},
		{"it is over", history.Alarm{Problem: "x", By: "other", Notified: true}, nil, true, true},
		{"it is over before it was notified", history.Alarm{Problem: "x", By: "other"}, nil, false, false},
		{"its sender sees things differently", history.Alarm{Problem: "x", By: "differing", Notified: true}, nil, false, false},
		{"its end was notified", history.Alarm{Problem: "x", By: "other", Notified: true, Resolved: true}, nil, false, true},
		{"who notified its end has died", history.Alarm{Problem: "x", By: "dead", Resolved: true}, nil, true, true},
		{"the next problem", history.Alarm{Problem: "w", By: "other", Notified: true, Resolved: true}, wrong, true, false},
	} {
		w := New(Config{Process: "me"})
		w.role.Peers = map[string]bool{"other": true, "differing": false}
		after, notify := w.transition(test.before, test.wrong, epoch)
		if notify != test.notify || after.Resolved != test.over || notify && (after.By != "me" || after.Notified) {
			t.Errorf("%s: tells %v, record %+v", test.name, notify, after)
		}
	}
}

// A job is no longer late for a limit that a reload has removed.
func TestRemovedLimit(t *testing.T) {
	m := newWorld(t, 1, 1).nodes[0]
	w := m.watcher
	for minute := range 15 {
		m.now = at(minute)
		w.evaluate(m.now)
	}
	if late := w.Late("backup"); len(late) != 1 {
		t.Fatalf("before the reload: late for %q", late)
	}
	w.Apply(Settings{Jobs: []*scheduler.Job{newJob(t, scheduler.SLA{MaxRuntime: time.Hour})}, Elect: true})
	w.evaluate(at(15))
	if late := w.Late("backup"); len(late) != 0 {
		t.Errorf("after the reload: late for %q", late)
	}
}

// Without the record, the next agent would send no recovery.
func TestProblemIsStoredBeforeItIsReported(t *testing.T) {
	m, cfg := newWorld(t, 1, 1).nodes[0], history.DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
	cfg.WriteDelay = time.Hour
	store, err := history.OpenFile(cfg)
	testutil.Must(t, err)
	defer store.Close()
	stored := false
	m.watcher.cfg.Store, m.watcher.cfg.Report = store, func(_ *scheduler.Job, a report.Alarm, _ string, _ func()) {
		file, err := os.ReadFile(cfg.Path + ".wal")
		stored = err == nil && bytes.Contains(file, []byte(`"problem":"`+a.Problem))
	}
	for minute := range 15 {
		m.now = at(minute)
		m.watcher.evaluate(m.now)
	}
	if !stored {
		t.Error("the file lacked the problem")
	}
}

func TestRunOnADeadNodeDoesNotHideALateFiring(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.job = newJob(t, scheduler.SLA{LateAfter: time.Minute})
	w.applyAll(true, w.job)
	testutil.Must(t, w.nodes[2].store.AddStarted(history.Run{ID: "r", Job: w.job.Name, Node: "c", Attempt: 1, StartedAt: w.now}))
	w.idle(22 * time.Minute)
	w.nodes[2].kill()
	w.idle(5 * time.Minute) // no firing has been due since
	w.unwanted()
	w.idle(10 * time.Minute)
	w.applyAll(true, newJob(t, scheduler.SLA{LateAfter: 24 * time.Hour}))
	if w.idle(time.Minute); len(w.sent) != 2 || !strings.Contains(w.sent[0].reason, "has not started") || !strings.Contains(w.sent[1].reason, "were changed") {
		t.Errorf("messages %+v", w.sent)
	}
}

func TestPauseEndsWhileNoAgentRuns(t *testing.T) {
	w := newWorld(t, 1, 1)
	w.job = newJob(t, scheduler.SLA{MaxTimeSinceSuccess: time.Hour})
	w.applyAll(true, w.job)
	m := w.nodes[0]
	testutil.Must(t, m.succeed(w.now))
	testutil.Must(t, m.store.Pauses.Set(history.Pause{Job: w.job.Name, Since: w.now, Until: w.now.Add(2 * time.Minute)}))
	w.idle(time.Minute)
	m.kill()
	w.now = w.now.Add(2 * time.Hour)
	m.start()
	if w.idle(time.Minute); len(w.sent) != 1 {
		t.Errorf("messages %+v", w.sent)
	}
}

func TestLateCountsFromTheEndOfTheSplay(t *testing.T) {
	began, _, _ := evaluate(t, "lateAfter", state{active: at(7), delay: 7 * time.Minute}, history.Alarm{}, 8, 60, nil)
	expect(t, "began", began, 22)
}
