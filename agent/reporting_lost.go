package agent

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// resume sends the reports that a previous agent did not deliver, and those of its lost runs. It uses
// the current job definitions.
func (r reporting) resume(store history.Store, jobs []*scheduler.Job, nextAttempt func(*history.Run) time.Time, log hclog.Logger) {
	file, ok := store.(*history.File)
	if !ok {
		return // without a data directory nothing is known of earlier agents
	}
	runs, missed, err := file.Unreported()
	if err != nil {
		log.Error("reports of an earlier agent cannot be sent", "error", err)
	}
	byName := make(map[string]*scheduler.Job, len(jobs))
	for _, job := range jobs {
		byName[job.Name] = job
	}
	for _, last := range runs {
		job := byName[last.Job]
		if job == nil {
			r.reported(last.ID)
			continue
		}
		last.Unreported = true
		e := scheduler.Event{
			Job: job, RunID: last.ID, Trigger: scheduler.Trigger(last.Trigger), Firing: last.Firing, Attempt: last.Attempt, Run: &last,
			RetryAt: nextAttempt(&last), Result: output(store, &last),
		}
		if last.Outcome == history.Cancelled {
			r.abandoned(e)
		} else {
			r.finished(e)
		}
	}
	for _, m := range missed {
		if job := byName[m.Job]; job != nil && job.OnMiss != nil {
			m.Unreported = true
			r.missed(scheduler.Event{Job: job, Missed: &m})
		} else {
			r.reported(m.ReportKey())
		}
	}
}

// output rebuilds the output of a run from the history.
func output(store history.Store, last *history.Run) *run.Result {
	lines, _ := store.Output(last.Job, last.ID) // a report without output is better than none
	if len(lines) == 0 {
		return nil
	}
	result := &run.Result{}
	for _, line := range lines {
		stream := &result.Stdout
		if line.Stream == "stderr" {
			stream = &result.Stderr
		}
		stream.Captured = true
		stream.Text += line.Text + "\n"
	}
	return result
}
