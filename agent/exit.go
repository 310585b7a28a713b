package agent

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A node of a lease backend is often a pod, which never returns once it has stopped. A result that the pod has
// not stored would block its chain and keep its slots, so a stopping agent waits out a short outage of the store.

const (
	// storeWait is how long after the end of its last job an agent keeps trying to write to a lease store.
	storeWait = 20 * time.Second
	// releaseWait is how long the release of a lease may delay the other steps of a shutdown.
	releaseWait = time.Second
)

// resign hands leadership over at the beginning of a shutdown.
func (a *Agent) resign(ctx context.Context) {
	if a.runningLease() != nil {
		_ = limited(releaseWait, a.coordination.Resign)(ctx) // the release continues in the background
		return
	}
	if err := a.coordination.Resign(ctx); err != nil {
		a.log.Warn("leadership was not handed over cleanly", "error", err)
	}
}

// storeResults waits until the jobs have ended and a lease store has their results. It leaves the rest of
// storeWait to the backend for its last writes, and returns that time. The end of ctx or a call of CancelRunning
// ends both waits. The caller must call release after the backend has stopped.
func (a *Agent) storeResults(ctx context.Context) (left time.Duration, release func()) {
	b := a.runningLease()
	if b == nil {
		return 0, func() {}
	}
	_ = a.dispatcher.Drain(context.WithoutCancel(ctx)) // cancelled jobs have their killTimeout

	deadline := time.Now().Add(storeWait)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	go func() {
		select {
		case <-a.hurry:
			cancel()
		case <-ctx.Done():
		}
	}()
	if a.dispatcher.AwaitResultsStored(ctx) != nil {
		a.log.Warn("no longer waiting for the lease store to accept the results of this node's runs")
	}
	b.PrepareExit(ctx)
	shared := a.replicator.Shared(0) // not available once the backend is stopping
	exit := func() error { return b.Exit(ctx, a.hasResultsAfter(shared)) }
	b.exit.Store(&exit)
	return time.Until(deadline), cancel
}

// hasResultsAfter reports whether this node has recorded a run or a missed firing after the change with the number.
func (a *Agent) hasResultsAfter(number uint64) bool {
	const examined = 64 << 10 // bytes of the newest changes
	replicaID, _ := a.history.ReplicaID()
	changes := a.history.Replica.Page(replicaID, history.Range{After: number, Upto: math.MaxUint64}, examined, examined)
	return slices.ContainsFunc(changes.Entries, func(e history.Entry) bool { return e.Run != nil || e.Missed != nil })
}
