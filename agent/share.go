package agent

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
)

// share replicates this node's records through the current backend.
func share(records *replication.Ledger, c scheduler.Coordinator, members *roster.Node, node func() string) {
	var network replication.Network
	var board replication.Board
	switch b := c.(type) {
	case *gossipBackend:
		network = withOutsiders{b, members, node}
	case *leaseBackend:
		board = b.Manager
	}
	records.Connect(network)
	records.Post(board)
}

func (r *peers) Output(ctx context.Context, run history.Run) ([]history.Line, error) {
	lines, err := r.ledger.Output(ctx, run)
	return lines, r.explain(run.Node, err)
}

// Pause pauses or resumes jobs on all nodes. With a lease backend, nodes read the pause from the
// store, so unreached is empty once that has it.
func (r *peers) Pause(ctx context.Context, pause history.Pause, over bool) (unreached []string, err error) {
	reached, err := r.ledger.Pause(ctx, pause, over)
	if err != nil {
		return nil, err
	}
	if view := r.view(); view != nil {
		for _, p := range view.Peers() {
			if p.Status != election.StatusSelf && !slices.Contains(reached, p.InstanceID) {
				unreached = append(unreached, cmp.Or(p.NodeName, p.Host))
			}
		}
		if l := view.Lease(); l != nil && (!l.Fresh || l.Full || len(l.Others) > 0 && !r.posted(ctx, pause)) {
			for _, other := range l.Others {
				unreached = append(unreached, other.NodeName)
			}
		}
	} else if c := r.config().Cluster; c != nil && c.Gossip != nil {
		unreached = slices.Clone(c.Gossip.Peers)
	}
	for _, m := range r.members.Status().Members {
		if r.members.Outside(m.Name) && !slices.Contains(reached, outsider+m.Name) && !slices.Contains(unreached, m.Name) {
			unreached = append(unreached, m.Name)
		}
	}
	return unreached, nil
}

// output returns the tail of a run's output. The run may still be in progress on this node.
func (r *peers) output(job, id string) ([]history.Line, error) {
	if log, of, ok := r.dispatcher.Logs(job); ok && of == id {
		return history.LastLines(log), nil
	}
	return r.history.Output(job, id)
}

// reportLost reports the runs that the ledger has declared lost, unless the cluster's states have them. Their
// entries have no number, unlike those that another node has sent. It is also called when the view has changed.
func (a *Agent) reportLost(news []history.Entry) {
	var runs []*history.Run
	for _, e := range news {
		if e.Number != 0 || e.Run == nil || e.Run.Outcome != history.Lost {
			continue
		}
		cluster := a.config.Load().Cluster
		status, ok := a.dispatcher.Job(e.Run.Job)
		if ok && cluster != nil && (e.Run.Firing.IsZero() || !cluster.ElectLeader || status.Job.ClusterPolicy == election.EveryNode) {
			runs = append(runs, e.Run)
		}
	}
	due, again := a.lost.Take(a.history, a.coordination.View, runs...)
	if again > 0 {
		time.AfterFunc(again, func() {
			if !a.quiescing.Load() {
				a.reportLost(nil)
			}
		})
	}
	for _, run := range due {
		if status, ok := a.dispatcher.Job(run.Job); ok {
			a.reports.Lost(status.Job, run)
			a.ledger.Hurry()
		}
	}
}

// received imports the pages that other nodes wrote to the lease store.
func (r *peers) received(pages []lease.Page) {
	for _, p := range pages {
		if err := r.ledger.Received(p.Data); err != nil {
			r.log.Named("agent").Warn("the records of another node cannot be read", "node", p.NodeName, "error", err)
		}
	}
	r.ledger.PagesRead()
}

// posted reports whether the lease store accepts a pause or its end within two seconds.
func (r *peers) posted(ctx context.Context, pause history.Pause) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	b, ok := r.backend().(*leaseBackend)
	return ok && b.AwaitPage(ctx, func(page []byte) bool { return r.ledger.Shows(page, pause) })
}
