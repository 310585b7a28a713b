package agent

import (
	"context"
	"encoding/json"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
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
		network = peer.WithNonVoters(b, members, node)
	case *leaseBackend:
		board = b.Manager
	}
	records.Connect(network)
	records.Post(board)
}

// output returns the tail of a run's output. The run may still be in progress on this node.
func (a *Agent) output(job, id string) ([]history.Line, error) {
	if log, of, ok := a.dispatcher.Logs(job); ok && of == id {
		return history.LastLines(log), nil
	}
	return a.history.Output(job, id)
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
func (a *Agent) received(pages []lease.Page) {
	for _, p := range pages {
		if err := a.ledger.Received(p.Data); err != nil {
			a.log.Warn("the records of another node cannot be read", "node", p.NodeName, "error", err)
		}
	}
	a.ledger.PagesRead()
}

func (a *Agent) answerPeer(body json.RawMessage) (json.RawMessage, error) {
	return a.peerServer.Answer(body)
}

// AwaitPage is that of peer.Cluster.
func (c *coordination) AwaitPage(ctx context.Context, matches func(page []byte) bool) bool {
	b, ok := c.running().(*leaseBackend)
	return ok && b.AwaitPage(ctx, matches)
}
