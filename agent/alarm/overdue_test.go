package alarm

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// at returns an instant some minutes after the epoch, which is a firing every ten minutes.
func at(minutes int) time.Time { return epoch.Add(time.Duration(minutes) * time.Minute) }

// The transitions of a record, and which process reports them.
func TestTransition(t *testing.T) {
	wrong := &detectedProblem{id: "x"}
	for _, test := range []struct {
		name   string
		before history.Alarm
		wrong  *detectedProblem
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
		w := New(Config{Process: "me"}).hooks
		w.role.Peers = map[string]bool{"other": true, "differing": false}
		after, notify := w.transition(test.before, test.wrong, epoch)
		assert.Equal(t, test.notify, notify, "%s: whether this node notifies", test.name)
		assert.Equal(t, test.over, after.Resolved, "%s: whether the alarm is resolved", test.name)
		if notify {
			assert.Equal(t, "me", after.By, "%s: sender", test.name)
			assert.False(t, after.Notified, "%s: the alarm should not count as sent yet", test.name)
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
	w.Apply(Settings{Jobs: []*jobspec.Job{newJob(t, jobspec.SLA{MaxRuntime: time.Hour})}, Elect: true})
	w.evaluate(at(15))
	if late := w.Late("backup"); len(late) != 0 {
		t.Errorf("after the reload: late for %q", late)
	}
}

// Without the record, the next agent would send no recovery.
func TestProblemIsStoredBeforeItIsReported(t *testing.T) {
	m, cfg := newWorld(t, 1, 1).nodes[0], history.DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
	cfg.WriteDelay = time.Hour
	db, err := history.OpenFile(cfg)
	testutil.Must(t, err)
	defer db.Close()
	stored := false
	m.watcher.cfg.History, m.watcher.cfg.Report = db, func(_ *jobspec.Job, a report.Alarm, _ string, _ func()) {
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
	w.job = newJob(t, jobspec.SLA{LateAfter: time.Minute})
	w.applyAll(true, w.job)
	testutil.Must(t, w.nodes[2].db.AddStarted(history.Run{ID: "r", Job: w.job.Name, Node: "c", Attempt: 1, StartedAt: w.now}))
	w.idle(22 * time.Minute)
	w.nodes[2].kill()
	w.idle(5 * time.Minute) // no firing has been due since
	w.unwanted()
	w.idle(10 * time.Minute)
	w.applyAll(true, newJob(t, jobspec.SLA{LateAfter: 24 * time.Hour}))
	w.idle(time.Minute)
	require.Len(t, w.sent, 2, "messages")
	assert.Contains(t, w.sent[0].reason, "has not started", "reason in the first message")
	assert.Contains(t, w.sent[1].reason, "were changed", "reason in the second message")
}

func TestPauseEndsWhileNoAgentRuns(t *testing.T) {
	w := newWorld(t, 1, 1)
	w.job = newJob(t, jobspec.SLA{MaxTimeSinceSuccess: time.Hour})
	w.applyAll(true, w.job)
	m := w.nodes[0]
	testutil.Must(t, m.succeed(w.now))
	testutil.Must(t, m.db.Pauses.Set(history.Pause{Job: w.job.Name, Since: w.now, Until: w.now.Add(2 * time.Minute)}))
	w.idle(time.Minute)
	m.kill()
	w.now = w.now.Add(2 * time.Hour)
	m.start()
	if w.idle(time.Minute); len(w.sent) != 1 {
		t.Errorf("messages %+v", w.sent)
	}
}
