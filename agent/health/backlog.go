package health

import (
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// lastingBacklog implements "a job is overdue if its backlog has existed for a grace period, and is no shorter than it was
// then". Such a job keeps succeeding, but is slower than its schedule. It returns nil for all other jobs.
func (e *evaluator) lastingBacklog() *Outstanding {
	if e.Status.Owed == nil || len(e.Definition.After) > 0 || e.Status.Pause != nil {
		return nil
	}
	runs := e.runsBehindSchedule()
	if len(runs) < 2 || !e.hasDetails() {
		return nil
	}
	oldest, newest := runs[0], runs[len(runs)-1]
	suspensions := e.suspensions()

	// After a restart or a new schedule, the job gets a full grace period to catch up.
	began := e.latest(e.nextFiring(oldest.Firing), e.Firings.AgentStarted, e.watchedSince())
	waited := timeOutside(suspensions, began, e.now) - e.excusedWait(suspensions, began, e.now)
	o := e.beyondGrace(e.Status.Owed.First, waited)
	if !o.IsOverdue(e.MinGrace) {
		return nil
	}
	then := oldest
	for _, run := range runs {
		if run != newest && e.since(run.FinishedAt) >= max(o.Grace, e.MinGrace) {
			then = run
		}
	}
	if e.backlogAfter(newest) < e.backlogAfter(then) {
		return nil
	}
	o.Cause, o.IsBacklog = fmt.Sprintf("%d firings are waiting, and the job is not catching up", e.Status.Owed.Count), true
	return o
}

// runsBehindSchedule returns the latest series of scheduled runs that each ended after the next firing was due, oldest first.
// The firings must be consecutive, so a skipped firing ends the series.
func (e *evaluator) runsBehindSchedule() (runs []*history.Run) {
	for _, run := range slices.Backward(e.Firings.Ended) {
		if run.Firing.IsZero() || run.IsBackfill() {
			continue
		}
		isConsecutive := len(runs) == 0 || !e.nextFiring(run.Firing).Before(runs[len(runs)-1].Firing)
		if !isConsecutive || e.backlogAfter(run) == 0 {
			break
		}
		runs = append(runs, run)
	}
	slices.Reverse(runs)
	return runs
}

// backlogAfter returns how many later firings were due when a run ended.
func (e *evaluator) backlogAfter(run *history.Run) int64 {
	return e.Definition.Schedule.Count(run.Firing, timing.Later(run.Firing, run.FinishedAt), e.Definition.Location)
}
