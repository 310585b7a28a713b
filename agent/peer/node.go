package peer

import (
	"context"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/output"
)

// Node has the parts of this agent that both Client and Server use.
type Node struct {
	Name       func() string
	Config     func() *config.Config // the configuration in effect
	Cluster    Cluster
	Replicator *replication.Replicator
	Dispatcher *scheduler.Dispatcher
	History    *history.DB
	Stored     *output.Store // nil without a data directory
	Archive    *archive.Archive
	Searching  chan struct{} // a semaphore of size 1, which Client and Server share
}

// Cluster is the coordination backend. Its methods return zero values while none runs.
type Cluster interface {
	// View returns the newest view.
	View() *election.View
	// AwaitPage reports whether a lease store accepts a matching page of this node's records before ctx ends.
	AwaitPage(ctx context.Context, matches func(page []byte) bool) bool
}
