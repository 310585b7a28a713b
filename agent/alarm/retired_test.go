package alarm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func always() bool { return true }

// rollOut reloads one node after the other, the reporting one first or last. Meanwhile their job sets differ.
func (w *world) rollOut(leaderFirst bool, jobs ...*jobspec.Job) {
	nodes := slices.Clone(w.nodes)
	if !leaderFirst {
		slices.Reverse(nodes)
	}
	for _, m := range nodes {
		m.jobSet += "+"
		m.watcher.Apply(Settings{Jobs: jobs, Elect: true})
		w.pass(time.Minute, always, calm)
	}
}

// recoveries says of each message about a node, or about all for "", whether it is a recovery.
func (w *world) recoveries(node string) (over []bool) {
	for _, m := range w.sent {
		if m.Node == node {
			over = append(over, m.Resolved)
		}
	}
	return over
}

func TestReloadEndsTheProblemOfARemovedCheck(t *testing.T) {
	everywhere := newJob(t, jobspec.SLA{LateAfter: lateAfter})
	everywhere.ClusterPolicy = election.EveryNode
	for name, jobs := range map[string][]*jobspec.Job{
		"no job":        nil,
		"no limit":      {newJob(t, jobspec.SLA{})},
		"another limit": {newJob(t, jobspec.SLA{MaxRuntime: time.Hour})},
		"EveryNode":     {everywhere},
	} {
		for _, leaderFirst := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", leader first: ", leaderFirst), func(t *testing.T) {
				w := newWorld(t, 1, 3)
				w.pass(15*time.Minute, always, calm)
				w.rollOut(leaderFirst, jobs...)
				if got := w.recoveries(""); !slices.Equal(got, []bool{false, true}) {
					t.Errorf("messages: %+v", w.sent)
				}
				w.pass(retiredFor, always, calm)
				if got := w.recoveries(""); len(got) != 2 || len(w.nodes[0].watcher.hooks.retired) > 0 {
					t.Errorf("later: messages %+v, retired checks %v", w.sent, w.nodes[0].watcher.hooks.retired)
				}
			})
		}
	}
}

func TestEachNodeEndsItsOwnProblem(t *testing.T) {
	w := newWorld(t, 1, 3)
	everywhere := *w.job
	everywhere.ClusterPolicy = election.EveryNode
	w.rollOut(true, &everywhere)
	w.pass(15*time.Minute, always, calm)
	w.rollOut(true, w.job)
	for _, m := range w.nodes {
		if got := w.recoveries(m.name()); !slices.Equal(got, []bool{false, true}) {
			t.Errorf("node %s: messages %+v", m.name(), w.sent)
		}
	}
}

func TestCheckThatIsBackInTimeKeepsItsProblem(t *testing.T) {
	w := newWorld(t, 1, 1)
	w.pass(15*time.Minute, always, calm)
	w.nodes[0].watcher.Apply(Settings{Elect: true})
	w.rollOut(true, w.job)
	if got := w.recoveries(""); !slices.Equal(got, []bool{false}) {
		t.Errorf("messages: %+v", w.sent)
	}
}
