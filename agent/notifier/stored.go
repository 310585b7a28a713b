package notifier

import (
	"os"
	"slices"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Resume sends the reports that a previous agent did not deliver, and those of its lost runs. It uses
// the current job definitions.
func (r Sender) Resume() {
	runs, missed, err := r.History.Unreported()
	if err != nil {
		r.Backlog.Logger.Error("cannot load undelivered reports", "error", err)
	}
	var all []pending
	for _, last := range runs {
		last.Unreported = true
		all = append(all, pending{last.Job, last.ID, last.FinishedAt, last.Outcome == history.Success, func(job *jobspec.Job) {
			e := r.storedEvent(job, &last)
			e.Result = r.storedResult(job, &last)
			if last.Outcome == history.Cancelled {
				r.abandoned(e)
			} else {
				r.finished(e)
			}
		}})
	}
	for _, m := range missed {
		m.Unreported = true
		p := pending{job: m.Job, key: m.ReportKey(), at: m.At}
		p.send = func(job *jobspec.Job) {
			if job.OnMiss == nil {
				r.drop(p)
			} else {
				r.missed(scheduler.Event{Job: job, Missed: &m})
			}
		}
		all = append(all, p)
	}
	r.flush(all...)
}

// storedEvent rebuilds the event of a finished run from its record.
func (r Sender) storedEvent(job *jobspec.Job, of *history.Run) scheduler.Event {
	e := scheduler.Event{Job: job, RunID: of.ID, Trigger: scheduler.Trigger(of.Trigger), Firing: of.Firing, Attempt: of.Attempt, Run: of, RetryAt: r.NextAttempt(of)}
	for _, v := range job.Variables(os.Environ()) {
		e.Environ = append(e.Environ, v.Key+"="+v.Value)
	}
	return e
}

// storedResult rebuilds the output of a run. The history has its last lines, and none of a lost run.
func (r Sender) storedResult(job *jobspec.Job, of *history.Run) *run.Result {
	last, _ := r.History.Output(of.Job, of.ID) // a report without output is better than none
	// A full disk may have cut off the stored output.
	if stored := r.Output.Last(of.Job, of.ID); len(last) > 0 && (len(stored) == 0 || stored[len(stored)-1].Text != last[len(last)-1].Text) {
		return run.Retain(slices.Values(last), job.SaveLimit, job.SaveBytes())
	}
	return run.Retain(r.Output.Lines(of.Job, of.ID), job.SaveLimit, job.SaveBytes())
}

// Lost reports a run whose node can no longer do so.
func (r Sender) Lost(job *jobspec.Job, lost *history.Run) { r.finished(r.storedEvent(job, lost)) }
