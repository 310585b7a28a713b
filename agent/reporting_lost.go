package agent

import (
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// resume sends the reports that a previous agent did not deliver, and those of its lost runs. It uses
// the current job definitions.
func (r reporting) resume(store *history.DB, jobs []*scheduler.Job, nextAttempt func(*history.Run) time.Time, log hclog.Logger) {
	runs, missed, err := store.Unreported()
	if err != nil {
		log.Error("cannot load undelivered reports", "error", err)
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
		e := storedEvent(job, &last, nextAttempt(&last))
		e.Result = output(store, &last)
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

// storedEvent rebuilds the event of a finished run from its record.
func storedEvent(job *scheduler.Job, r *history.Run, retryAt time.Time) scheduler.Event {
	return scheduler.Event{Job: job, RunID: r.ID, Trigger: scheduler.Trigger(r.Trigger), Firing: r.Firing, Attempt: r.Attempt, Run: r, RetryAt: retryAt}
}

// output rebuilds the output of a run from the history.
func output(store *history.DB, last *history.Run) *run.Result {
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

// reportLost reports the runs that the ledger has declared lost, because their node can't do so any more.
// These entries have no number, unlike those that another node has sent.
func (a *Agent) reportLost(news []history.Entry) {
	for _, e := range news {
		run := e.Run
		if e.Number != 0 || run == nil || run.Outcome != history.Lost || !a.reportsFor(run.Node) {
			continue
		}
		if status, ok := a.dispatcher.Job(run.Job); ok {
			a.reports.finished(storedEvent(status.Job, run, a.dispatcher.NextAttempt(run)))
		}
	}
}

// reportsFor reports whether this node sends the reports of a lost node: it holds the lease, or has the
// first name among the remaining nodes.
func (a *Agent) reportsFor(lost string) bool {
	view := a.coordination.View()
	if view != nil && view.Lease() != nil {
		return view.Lease().Leading
	}
	return view != nil && view.Quorate() && lost != a.node() && !slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
		return p.Status.Fresh() && p.Status != election.StatusSelf && p.NodeName != lost && p.NodeName < a.node()
	})
}
