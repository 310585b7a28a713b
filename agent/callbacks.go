package agent

import (
	"context"
	"encoding/json"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/history/replication"
)

// Some parts need each other: the dispatcher asks the replicator whether the records are complete, and the
// replicator passes new records to the dispatcher. This file contains the callbacks that let a part use
// another part that is built after it. These callbacks must not be called until all parts have been built.

func (a *Agent) laterReplicator() *replication.Replicator { return a.replicator }
func (a *Agent) laterAlarms() *alarm.Watcher              { return a.alarms }
func (a *Agent) laterDiagnosis() *diagnosis               { return a.diagnosis }
func (a *Agent) laterInspector() *inspect.Inspector       { return a.inspector }
func (a *Agent) laterWeb() *httpapi.Server                { return a.web }

func (a *Agent) askArchive(ctx context.Context, node string, q archive.Request) (archive.Reply, error) {
	return a.peers.Archive(ctx, node, q)
}

func (a *Agent) answerPeer(from string, request json.RawMessage) (json.RawMessage, error) {
	return a.peerServer.Answer(from, request)
}

func (a *Agent) confirmDrain(ctx context.Context, since time.Time) error {
	return a.peers.ConfirmDrain(ctx, since)
}

func (a *Agent) showRound(ctx context.Context, q peer.RoundQuery) (api.Chain, error) {
	return a.inspector.Round(ctx, q)
}

func (a *Agent) answerOrders(ctx context.Context, q peer.OrderQuery) []api.Order {
	return a.orders.Answer(ctx, q)
}

func (a *Agent) leftOrders() []health.Problem { return a.orders.Problems() }

func (a *Agent) isOrdered(job string) bool { return a.orders.IsWorkingOn(job) }

func (a *Agent) olderMembers() []string { return a.inspector.MembersBefore(version.Source) }

func (a *Agent) signers() (file []byte, cluster string, err error) { return a.applied.Signers() }

func (a *Agent) awaitClaims(ctx context.Context) { a.dispatcher.AwaitClaims(ctx) }

// useBackend connects the parts to a backend that has started, or disconnects them if b is nil.
func (a *Agent) useBackend(b backend) {
	var (
		network     replication.Network
		board       replication.Board
		coordinator scheduler.Coordinator
	)
	if b != nil {
		network, board = b.Replication()
		coordinator = switching{b, a.applied}
	}
	a.replicator.Connect(network)
	a.replicator.Post(board)
	a.dispatcher.SetCoordinator(coordinator)
	a.events.ViewChanged()
}

// observe distributes an event of the dispatcher.
func (a *Agent) observe(e scheduler.Event) {
	if e.Chained {
		a.replicator.Hurry()
	}
	if e.Kind == scheduler.ViewChanged {
		a.inspector.ViewChanged()
		a.losses.ViewChanged()
		a.schedules.ViewChanged(a.coordination.View())
	}
	if e.Kind == scheduler.ClockStepped {
		if b := a.coordination.running(); b != nil {
			b.CompareClocks()
		}
	}
	a.reports.Observe(e)
	a.metrics.Observe(e)
	a.statsd.Observe(e)
	a.events.Observe(e)
}
