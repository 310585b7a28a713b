package agent

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/retry"
)

// leaveWait is how long a request to leave the cluster waits for running jobs. The client repeats the request
// until the jobs have finished.
const leaveWait = 2 * time.Second

// storedRole reads this node's role from the data directory.
func storedRole(dataDir string) config.Role {
	id, _ := roster.Load(dataDir) // a node without an identity has no role
	return config.Role(id.Role())
}

// roleIn returns config.Sources.Role for a running agent. It uses the role in memory if possible, because the
// disk may hang.
func roleIn(members *roster.Node) func(dataDir string) config.Role {
	return func(dataDir string) config.Role {
		if role, known := members.Role(); known {
			return config.Role(role)
		}
		return storedRole(dataDir)
	}
}

// followRoster puts a change of the roster into effect. A new role needs a reload, because a node does not
// look up the accounts and files of the jobs that its role does not let it run. The periodic check repeats a
// reload that has failed.
func (a *Agent) followRoster(ctx context.Context) {
	if !a.membership.outdated() {
		return
	}
	a.applyMembership(ctx)
	role, known := a.membership.roster.Role()
	if !known || a.config.Load().Role.Equal(config.Role(role)) {
		return
	}
	if err := a.reloadFor(ctx, TriggerCheck); err != nil && role.Left { // it logs its errors
		a.stopSharedJobs(ctx)
	}
}

// stopSharedJobs disables the shared jobs on a worker that has left its cluster but cannot reload its
// configuration files.
func (a *Agent) stopSharedJobs(ctx context.Context) {
	a.change.Lock()
	defer a.change.Unlock()
	if a.stopped {
		return
	}
	if err := a.activate(ctx, a.config.Load().AfterLeaving()); err != nil {
		a.log.Error("cannot stop the cluster's EveryNode jobs", "error", err)
	}
}

// leave removes this worker from its cluster, provided that the shared jobs running on it finish within leaveWait.
// The worker stops starting shared jobs even if the wait times out.
func (a *Agent) leave(ctx context.Context) (result api.Departure, err error) {
	if err := a.membership.roster.BeginLeave(); err != nil {
		return result, err
	}
	waiting, cancel := context.WithTimeout(ctx, leaveWait)
	defer cancel()
	idle := retry.Until(waiting, func() bool {
		a.change.Lock() // Wait for a reload in progress to reach the scheduler.
		cfg := a.config.Load()
		a.change.Unlock()
		a.dispatcher.AwaitClaims(waiting)
		result.Running = a.runningSharedJobs(cfg)
		return cfg.Role.Left && len(result.Running) == 0 && waiting.Err() == nil
	})
	if !idle {
		return result, nil
	}

	flushing, cancel := context.WithTimeout(ctx, leaveWait)
	defer cancel()
	a.replicator.Flush(flushing) // The voters take no records after the removal.
	return api.Departure{Left: true}, a.membership.roster.Leave(ctx)
}

func (a *Agent) runningSharedJobs(cfg *config.Config) (names []string) {
	for _, job := range cfg.Jobs {
		if !job.Local && a.dispatcher.IsRunning(job.Name) {
			names = append(names, job.Name)
		}
	}
	return names
}

// peerOf looks up a peer by instance ID. The view may be nil. The result is nil if there is none.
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
