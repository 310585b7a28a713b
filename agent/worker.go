package agent

import (
	"context"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/election"
)

// storedAsWorker reports whether a data directory is that of a worker.
func storedAsWorker(dataDir string) bool {
	id, err := roster.Load(dataDir)
	return err == nil && id.IsWorker()
}

// workerIn returns config.Sources.Worker for a running agent. A member need not read its disk, which may hang.
func workerIn(members *roster.Node) func(dataDir string) bool {
	return func(dataDir string) bool {
		if members.ID() == "" {
			return storedAsWorker(dataDir)
		}
		return members.Seat().AsWorker
	}
}

// followRoster puts a change of the roster into effect. A new role needs a reload, because a worker does not look up
// the accounts and files of the jobs that it never gets. The periodic check repeats a reload that has failed.
func (a *Agent) followRoster(ctx context.Context) {
	if !a.membership.outdated() {
		return
	}
	a.applyMembership(ctx)
	seat := a.membership.voting.seat.Load()
	if seat.Key != "" && seat.AsWorker != a.config.Load().Worker {
		_ = a.reloadFor(ctx, TriggerCheck) // it logs its errors
	}
}

// peerOf returns the peer with an instance ID in a view, which may be nil. The result is nil if there is none.
func peerOf(view *election.View, instance string) *election.Peer {
	if view == nil {
		return nil
	}
	for i := range view.Peers() {
		if view.Peers()[i].InstanceID == instance {
			return &view.Peers()[i]
		}
	}
	return nil
}
