package notifier

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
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
		all = append(all, pending{last.Job, last.ID, last.FinishedAt, last.Outcome == history.Success, func(job *scheduler.Job) {
			e := r.storedEvent(job, &last)
			if e.Result = r.storedResult(job, &last); last.Outcome == history.Cancelled {
				r.abandoned(e)
			} else {
				r.finished(e)
			}
		}})
	}
	for _, m := range missed {
		m.Unreported = true
		p := pending{job: m.Job, key: m.ReportKey(), at: m.At}
		p.send = func(job *scheduler.Job) {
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
func (r Sender) storedEvent(job *scheduler.Job, of *history.Run) scheduler.Event {
	e := scheduler.Event{Job: job, RunID: of.ID, Trigger: scheduler.Trigger(of.Trigger), Firing: of.Firing, Attempt: of.Attempt, Run: of, RetryAt: r.NextAttempt(of)}
	for _, v := range job.Environment {
		e.Environ = append(e.Environ, v.Key+"="+v.Value)
	}
	return e
}

// storedResult rebuilds the output of a run. The history has its last lines, and none of a lost run.
func (r Sender) storedResult(job *scheduler.Job, of *history.Run) *run.Result {
	last, _ := r.History.Output(of.Job, of.ID) // a report without output is better than none
	// A full disk may have cut off the stored output.
	if stored := r.Output.Last(of.Job, of.ID); len(last) > 0 && (len(stored) == 0 || stored[len(stored)-1].Text != last[len(last)-1].Text) {
		return run.Retain(slices.Values(last), job.SaveLimit)
	}
	return run.Retain(r.Output.Lines(of.Job, of.ID), job.SaveLimit)
}

// Lost reports a run whose node can no longer do so.
func (r Sender) Lost(job *scheduler.Job, lost *history.Run) { r.finished(r.storedEvent(job, lost)) }

const (
	// lossKind is the history.Note.Kind which says that a node has reported a lost run.
	lossKind = "loss"
	// lossTurn is how long each node has to report a loss before the next one does. It may lack the start of the run, or fail.
	lossTurn = 10 * time.Second
)

// LostRuns keeps the lost runs of other nodes until some node has reported them. The zero value is ready, and safe for
// concurrent use.
type LostRuns struct {
	mu      sync.Mutex
	waiting []loss
}

type loss struct {
	*history.Run
	left time.Time // since when it is left to other nodes that this one hears; zero: it is not
}

// Take adds runs, and removes and returns those that this node must report now. It notes that in the history. current
// returns the newest view, or nil. Take must be called again when that has changed, and after again unless that is 0.
func (l *LostRuns) Take(h *history.DB, current func() *election.View, runs ...*history.Run) (due []*history.Run, again time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range runs {
		l.waiting = append(l.waiting, loss{Run: r})
	}
	view, now := current(), time.Now()
	var waiting []loss
	for _, r := range l.waiting {
		note := history.Note{ID: lossKind + r.ID, Kind: lossKind, Job: r.Job, At: now}
		switch {
		case slices.ContainsFunc(h.Notes(lossKind, r.Job), func(n history.Note) bool { return n.ID == note.ID }),
			slices.ContainsFunc(h.ClusterRuns(r.Job, history.DefaultLimits().RunsPerJob), func(x history.Run) bool { return x.ID == r.ID && x.Outcome != history.Lost }),
			view != nil && view.Lease() == nil && view.State().Barred != "":
			continue
		case view == nil, view.Lease() == nil && !(view.Quorate() && view.Settled()), view.Lease() != nil && !view.Lease().Fresh:
			waiting = append(waiting, loss{Run: r.Run})
			continue
		}
		r.left = cmp.Or(r.left, now)
		if wait := time.Duration(reportersBefore(view, r.Node))*lossTurn - now.Sub(r.left); wait > 0 {
			waiting, again = append(waiting, r), min(cmp.Or(again, wait), wait)
		} else {
			_ = h.AddNote(note) // without it, another node repeats the report
			due = append(due, r.Run)
		}
	}
	l.waiting = waiting
	return due, again
}

// reportersBefore counts the nodes whose turn it is to send for the lost node before this one. The lease holder is first,
// then the others follow by name, and the lost node is last.
func reportersBefore(view *election.View, lost string) (n int) {
	me, lease := view.NodeName(), view.Lease()
	count := func(node string, leads bool) {
		if node != me && node != lost && (me == lost || (lease == nil || !lease.Leading) && (leads || node < me)) {
			n++
		}
	}
	if lease == nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() {
				count(p.NodeName, false)
			}
		}
		return n
	}
	nodes := lease.Candidates
	if len(nodes) == 0 { // without a holder, it is not known which of them are alive
		nodes = lease.Others
	}
	for _, c := range nodes {
		count(c.NodeName, c.Leads)
	}
	return n
}
