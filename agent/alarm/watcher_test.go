package alarm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func (w *world) applyAll(elect bool, jobs ...*jobspec.Job) {
	for _, m := range w.nodes {
		m.watcher.Apply(Settings{Jobs: jobs, Elect: elect})
	}
}

func (w *world) idle(d time.Duration) {
	for range int(d / time.Second) {
		w.step()
	}
}

func (m *member) succeed(at time.Time) error {
	return m.db.AddRun(history.Run{ID: fmt.Sprint(m.name(), at.Unix()), Job: "backup", Firing: at, Node: m.name(), Outcome: history.Success, StartedAt: at, FinishedAt: at})
}

func (w *world) unwanted() {
	for _, s := range w.sent {
		w.t.Errorf("%s from %s, over=%v: %s", instant(s.at), s.node, s.Resolved, s.reason)
	}
}

func TestAlarmOfAnEveryNodeJobNamesItsNode(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.job.ClusterPolicy = election.EveryNode
	w.applyAll(true, w.job)
	w.idle(12 * time.Minute)
	if len(w.sent) != 2 {
		t.Fatalf("sent %+v", w.sent)
	}
	id := func(s sentMessage) string {
		return (&report.Report{Hook: report.OnLate, Job: "backup", Node: s.node, Alarm: &s.Alarm}).ID()
	}
	if a, b := w.sent[0], w.sent[1]; id(a) == id(b) || a.Node == b.Node {
		t.Errorf("nodes %s and %s: Alarm.Node %q and %q, IDs %s and %s", a.node, b.node, a.Node, b.Node, id(a), id(b))
	}
}

func TestRunsOfOtherNodesDoNotHideALocalSuccess(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.job = newJob(t, jobspec.SLA{MaxTimeSinceSuccess: time.Hour})
	w.job.ClusterPolicy = election.EveryNode
	w.applyAll(true, w.job)
	for minute := range 150 { // a has no success in the last 30 minutes, as in one long run
		w.idle(time.Minute)
		for i, m := range w.nodes {
			if i > 0 || minute < 120 {
				if err := m.succeed(w.now); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	w.unwanted()
}

func TestJobThatIsAddedAgainIsNotLate(t *testing.T) {
	w := newWorld(t, 1, 1)
	w.job = newJob(t, jobspec.SLA{LateAfter: time.Minute})
	w.applyAll(true, w.job)
	w.pass(25*time.Minute, never, calm)
	w.applyAll(true)
	w.idle(2 * time.Hour)
	w.applyAll(true, w.job)
	w.pass(2*time.Minute, never, calm)
	w.unwanted()
}

func TestRunInTheFutureDoesNotDisableChecks(t *testing.T) {
	for _, ahead := range []time.Duration{0, 24 * time.Hour} {
		w := newWorld(t, 1, 1)
		w.job = newJob(t, jobspec.SLA{LateAfter: time.Minute, MaxTimeSinceSuccess: 30 * time.Minute})
		w.applyAll(false, w.job)
		w.pass(25*time.Minute, never, calm)
		if err := w.nodes[0].succeed(w.now.Add(ahead)); err != nil {
			t.Fatal(err)
		}
		w.pass(time.Hour, never, calm)
		w.idle(3 * time.Hour) // nothing runs
		if len(w.sent) != 2 {
			t.Errorf("ahead by %s: %d messages, want 2", ahead, len(w.sent))
		}
	}
}

func TestSlowReceiverDoesNotDelayLaterMessages(t *testing.T) {
	w := newWorld(t, 1, 1)
	m := w.nodes[0]
	w.job, m.slow = newJob(t, jobspec.SLA{MaxTimeSinceSuccess: time.Minute}), true
	w.applyAll(true, w.job)
	w.idle(3 * time.Minute)
	if err := m.succeed(w.now); err != nil {
		t.Fatal(err)
	}
	if w.idle(3 * time.Minute); len(m.pending) != 3 || !m.pending[1].message.Resolved {
		t.Fatalf("on their way: %+v", m.pending)
	}
	m.slow = false
	w.idle(time.Minute)
	m.kill()
	m.start()
	if w.idle(3 * time.Minute); len(w.sent) != 3 {
		w.unwanted()
	}
}

// Three messages wait for a receiver, which takes some of them before their sender dies. So does its successor.
func TestWaitingMessagesSurviveTheirSender(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, taken  int
		cluster, ends bool
	}{
		"restart": {nodes: 1}, "failover": {nodes: 5}, "one was delivered": {nodes: 1, taken: 1},
		"onTrouble": {nodes: 1, cluster: true}, "it ends meanwhile": {nodes: 1, taken: 2, ends: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, c.nodes)
			w.job, w.cluster = newJob(t, jobspec.SLA{MaxTimeSinceSuccess: 10 * time.Minute}), c.cluster
			for _, m := range w.nodes {
				m.slow = true
				m.start()
			}
			m, problem := w.nodes[0], []health.ClusterProblem{{Check: health.CodeNoDataDir, Reason: "one\ntwo"}}
			m.problems = problem
			w.idle(11 * time.Minute)
			m.problems = nil
			testutil.Must(t, m.succeed(w.now))
			w.idle(time.Minute)
			m.problems = problem
			if w.idle(10 * time.Minute); len(m.pending) != 3 {
				t.Fatalf("on their way: %+v", m.pending)
			}
			for _, d := range m.pending[:c.taken] {
				d.done()
			}
			var want, got []string
			for _, d := range m.pending[c.taken:] {
				want = append(want, d.message.id()+d.message.reason)
			}
			if c.ends {
				want = append(want, m.pending[2].message.Problem+" true"+"a run has succeeded")
				testutil.Must(t, m.succeed(w.now))
			}
			for i := range 3 {
				m.pending = nil
				if m.kill(); c.nodes == 1 || i == 2 {
					m.start()
				} else {
					m = w.nodes[i+1]
				}
				m.slow = i == 0
				w.idle(2 * time.Minute)
			}
			for _, s := range w.sent {
				got = append(got, s.id()+s.reason)
			}
			if !slices.Equal(got, want) {
				t.Errorf("sent %q, want %q", got, want)
			}
		})
	}
}
