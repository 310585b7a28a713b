package notifier

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// LossConfig holds the dependencies of a LossReporter.
type LossConfig struct {
	Sender Sender
	Job    func(name string) (scheduler.JobStatus, bool)
	View   func() *election.View // the newest, or nil
	// Reported is called after each report. The other nodes must get its annotation soon, or they repeat it.
	Reported func()
}

// LossReporter reports the runs that were lost with another node. Its methods are safe for concurrent use.
type LossReporter struct {
	cfg  LossConfig
	runs LostRuns

	mu     sync.Mutex // keeps a timer from being added during Stop
	ctx    context.Context
	cancel context.CancelFunc
	timers sync.WaitGroup
}

// NewLossReporter returns a reporter without runs. Stop must be called.
func NewLossReporter(cfg LossConfig) *LossReporter {
	ctx, cancel := context.WithCancel(context.Background())
	return &LossReporter{cfg: cfg, ctx: ctx, cancel: cancel}
}

// Stop ends the timers of the runs that wait for their report, and waits for them.
func (l *LossReporter) Stop() {
	l.mu.Lock()
	l.cancel()
	l.mu.Unlock()
	l.timers.Wait()
}

// OnRemoteRecords reports the runs that the replication on this node has declared lost. Their entries have no number,
// unlike those that another node has sent.
func (l *LossReporter) OnRemoteRecords(news []history.Entry) {
	var runs []*history.Run
	for _, e := range news {
		declaredLost := e.Number == 0 && e.Run != nil && e.Run.Outcome == history.Lost
		if declaredLost && l.needsReport(e.Run) {
			runs = append(runs, e.Run)
		}
	}
	l.report(runs)
}

// ViewChanged reports the runs for which this node has become responsible.
func (l *LossReporter) ViewChanged() { l.report(nil) }

// jobOf returns the job of a run, which may have been renamed since.
func (l *LossReporter) jobOf(r *history.Run) (scheduler.JobStatus, bool) {
	return l.cfg.Job(l.cfg.Sender.History.JobOf(history.Record{Run: r}))
}

// needsReport is false for a run that is in the cluster's states, because the scheduler reports those.
func (l *LossReporter) needsReport(r *history.Run) bool {
	cluster := l.cfg.Sender.Config().Cluster
	status, configured := l.jobOf(r)
	if !configured || cluster == nil {
		return false
	}
	if r.HostJob || status.Job.PolicyName() == jobspec.PolicyLocal {
		return r.Node == l.cfg.Sender.Node() // otherwise the job of that name here has other receivers
	}
	return r.Firing.IsZero() || !cluster.ElectLeader || status.Job.ClusterPolicy == election.EveryNode
}

// report adds runs to those that wait, and reports all that are due.
func (l *LossReporter) report(runs []*history.Run) {
	due, again := l.runs.Take(l.cfg.Sender.History, l.cfg.View, runs...)
	if again > 0 {
		l.reportAfter(again)
	}
	for _, r := range due {
		if status, ok := l.jobOf(r); ok {
			l.cfg.Sender.Lost(status.Job, r)
			l.cfg.Reported()
		}
	}
}

func (l *LossReporter) reportAfter(delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		return
	}
	l.timers.Go(func() {
		select {
		case <-l.ctx.Done():
		case <-time.After(delay):
			l.report(nil)
		}
	})
}

const (
	// lossKind is the history.Annotation.Kind which says that a node has reported a lost run.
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

// Take adds runs, and removes and returns those that this node must report now. It records that in the history. current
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
		annotation := history.Annotation{ID: lossKind + r.ID, Kind: lossKind, Job: r.Job, At: now}
		switch {
		case slices.ContainsFunc(h.Annotations(lossKind, r.Job), func(n history.Annotation) bool { return n.ID == annotation.ID }),
			slices.ContainsFunc(h.ClusterRuns(r.Job, history.DefaultLimits().RunsPerJob), func(x history.Run) bool { return x.ID == r.ID && x.Outcome != history.Lost }):
			continue
		case r.HostJob: // Only its host has the job's receivers, so that needs no vote, quorum or turn.
			due = append(due, r.Run)
			continue
		case lacksVote(view):
			continue
		case !knowsCluster(view):
			waiting = append(waiting, loss{Run: r.Run})
			continue
		}
		r.left = cmp.Or(r.left, now)
		if wait := time.Duration(reportersBefore(view, r.Node))*lossTurn - now.Sub(r.left); wait > 0 {
			waiting, again = append(waiting, r), min(cmp.Or(again, wait), wait)
		} else {
			_ = h.AddAnnotation(annotation) // without it, another node repeats the report
			due = append(due, r.Run)
		}
	}
	l.waiting = waiting
	return due, again
}

// lacksVote reports whether this node is in a gossip cluster without being a voter. The view may be nil.
func lacksVote(view *election.View) bool {
	onGossip := view != nil && view.Lease() == nil
	return onGossip && (view.State().Barred != "" || view.Worker())
}

// knowsCluster reports whether a view, which may be nil, is current enough to tell whose turn it is.
func knowsCluster(view *election.View) bool {
	switch {
	case view == nil:
		return false
	case view.Lease() != nil:
		return view.Lease().Fresh
	}
	return view.Quorate() && view.Settled()
}

// reportersBefore counts the nodes whose turn it is to send for the lost node before this one. The lease holder is first,
// then the others follow by name, and the lost node is last.
func reportersBefore(view *election.View, lost string) (n int) {
	me, lease := view.NodeName(), view.Lease()
	holdsLease := lease != nil && lease.Leading
	count := func(node string, leads bool) {
		if node == me || node == lost {
			return
		}
		ranksHigher := !holdsLease && (leads || node < me)
		if ranksHigher || me == lost {
			n++
		}
	}
	if lease == nil {
		for _, p := range view.Voters() {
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
