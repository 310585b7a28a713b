package alarm

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// failOn records a run of which all attempts fail, and gives the nodes time to report.
func (w *world) failOn(m *member, attempts int) {
	firing := w.now
	for attempt := 1; attempt <= attempts; attempt++ {
		run := history.Run{ID: fmt.Sprint(m.name(), w.now.Unix()), Job: "backup", Node: m.name(), Firing: firing, Attempt: attempt,
			Outcome: history.Failure, StartedAt: w.now, FinishedAt: w.now}
		if attempt < attempts {
			run.RetryAt = w.now.Add(time.Second)
		}
		testutil.Must(w.t, m.db.AddRun(run))
		w.step()
	}
	w.idle(time.Minute)
}

func TestThirdFailedRunInARowIsReportedOnce(t *testing.T) {
	for _, attempts := range []int{1, 40} { // the history drops the first of 120 attempts
		w := newWorld(t, 1, 3)
		w.job = newJob(t, jobspec.SLA{MaxConsecutiveFailures: 2})
		w.applyAll(true, w.job)
		for streak := range 2 {
			for i, want := range []int{0, 0, 1, 1} {
				w.failOn(w.nodes[i%3], attempts)
				if len(w.sent) != 2*streak+want {
					t.Fatalf("after %d runs of %d attempts: %+v", i+1, attempts, w.sent)
				}
				w.nodes[0].kill()
				w.nodes[0].start()
			}
			testutil.Must(t, w.nodes[1].succeed(w.now))
			w.idle(time.Minute)
			if len(w.sent) != 2*streak+2 || !w.sent[2*streak+1].Resolved {
				t.Fatalf("after the recovery: %+v", w.sent)
			}
		}
	}
}

func TestFailuresOfAnEveryNodeJobCountPerNode(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.job = newJob(t, jobspec.SLA{MaxConsecutiveFailures: 1})
	w.job.ClusterPolicy = election.EveryNode
	w.applyAll(true, w.job)
	a, b := w.nodes[0], w.nodes[1]
	w.failOn(a, 1)
	w.failOn(b, 1)
	w.unwanted()
	testutil.Must(t, a.succeed(w.now))
	w.failOn(b, 1)
	if len(w.sent) != 1 || w.sent[0].Node != b.name() {
		t.Errorf("sent %+v", w.sent)
	}
}
