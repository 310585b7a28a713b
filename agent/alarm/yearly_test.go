package alarm

import (
	"strconv"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The history drops the last success after a year.
func TestYearlyJobIsReportedWhenItIsOverdue(t *testing.T) {
	const day = 24 * time.Hour
	w := newWorld(t, 1, 1)
	w.job = newJob(t, jobspec.SLA{MaxTimeSinceSuccess: 370 * day})
	w.applyAll(false, w.job)
	w.idle(time.Minute)
	w.now = w.now.Add(100 * day)
	w.nodes[0].succeed(w.now)
	success := w.now
	for i := range 800 {
		w.now = w.now.Add(day)
		testutil.Must(t, w.nodes[0].db.AddRun(history.Run{ID: strconv.Itoa(i), Job: "other", Outcome: history.Success, FinishedAt: w.now}))
		w.idle(6 * time.Second)
	}
	if len(w.sent) != 1 || w.sent[0].at.Sub(success)/day != 370 {
		t.Errorf("sent %+v", w.sent)
	}
}
