package reporting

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
	// lossWait is how long a node stands by for the one that is to report a loss. Versions before 0.3 leave no note.
	lossWait = 10 * time.Minute
)

// LostRuns keeps the lost runs of other nodes until some node has reported them. The zero value is ready, and safe for
// concurrent use.
type LostRuns struct {
	mu      sync.Mutex
	waiting []loss
}

type loss struct {
	*history.Run
	left time.Time // to another node; zero: not yet
}

// Take adds runs, and removes and returns those that this node must report now. It notes that in the history. current
// returns the newest view, or nil. Take must be called again after that has changed.
func (l *LostRuns) Take(h *history.DB, current func() *election.View, runs ...*history.Run) (due []*history.Run) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range runs {
		l.waiting = append(l.waiting, loss{Run: r})
	}
	view, now := current(), time.Now()
	if view == nil || view.Lease() == nil && view.State().Barred == "" && !(view.Quorate() && view.Settled()) {
		return nil
	}
	var waiting []loss
	for _, r := range l.waiting {
		note := history.Note{ID: lossKind + r.ID, Kind: lossKind, Job: r.Job, At: now}
		switch r.left = cmp.Or(r.left, now); {
		case now.Sub(r.left) > lossWait,
			slices.ContainsFunc(h.Notes(lossKind, r.Job), func(n history.Note) bool { return n.ID == note.ID }),
			slices.ContainsFunc(h.ClusterRuns(r.Job, history.DefaultLimits().RunsPerJob), func(x history.Run) bool { return x.ID == r.ID && x.Outcome != history.Lost }):
		case reportsFor(view, view.NodeName(), r.Node):
			_ = h.AddNote(note) // without it, another node may repeat the report
			due = append(due, r.Run)
		default:
			waiting = append(waiting, r)
		}
	}
	l.waiting = waiting
	return due
}

// reportsFor reports whether this node sends for the lost node. That is the task of the lease holder. If no other
// node holds a lease, the remaining node with the first name sends.
func reportsFor(view *election.View, me, lost string) bool {
	precedes := func(node string) bool { return node != lost && node < me }
	lease := view.Lease()
	switch {
	case lease == nil:
		return view.State().Barred == "" && lost != me && !slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
			return p.Status.Fresh() && p.Status != election.StatusSelf && precedes(p.NodeName)
		})
	case lease.Leading:
		return lost != me || len(lease.Candidates) <= 1
	}
	nodes := lease.Candidates
	if len(nodes) == 0 { // without a holder, it is not known which of them are alive
		nodes = lease.Others
	}
	return lost != me && !slices.ContainsFunc(nodes, func(c election.Candidate) bool { return c.Leads && c.NodeName != lost || precedes(c.NodeName) })
}
