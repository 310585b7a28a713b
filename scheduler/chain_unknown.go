package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A node can win a claim and be cut off before it publishes the start of the run. The chain must then
// wait for that node, just as it does if the start is known.

// unreachableLimit is how long a chain waits for such a node. The ledger waits equally long for a known run.
const unreachableLimit = 24 * time.Hour

// mayHaveRun ends the reason of a missed firing that was recorded without a claim.
const mayHaveRun = "; whether another node ran it is not known"

// unreachable reports whether a node may have started a run, by the given time, whose record has not arrived. node
// is a name or an instance ID; "" stands for any gossip peer. mu is held.
func (d *Dispatcher) unreachable(node string, since time.Time) bool {
	switch {
	case node == d.node() || d.now().Sub(since) > unreachableLimit:
		return false
	case d.view == nil:
		return true
	case d.view.Lease() != nil:
		return node != "" && d.cfg.Published != nil && !d.cfg.Published(node).After(since)
	}
	return len(d.owing) > 0 && !d.synced || slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool {
		return !p.Status.Fresh() && (node == "" || p.NodeName == "" || node == p.NodeName || node == p.InstanceID)
	})
}

func mayRunOn(node string) string {
	return "it may have started on " + cmp.Or(node, "another node") + ", which does not answer"
}

// stateOfMissed returns the state of a job that counts as missed in a round for the given reason. mu is held.
func (d *Dispatcher) stateOfMissed(e *entry, at time.Time, reason string) (StepState, string) {
	missed := d.cfg.History.ClusterMissed(e.name, history.DefaultLimits().MissedPerJob)
	if e.missed != nil {
		missed = append(missed, *e.missed) // it may not be written yet
	}
	for _, m := range missed {
		if d.needsClaim(e.job) && m.Covers(at) && (m.Holder != "" || strings.HasSuffix(m.Reason, mayHaveRun)) && d.unreachable(m.Holder, at) {
			return StepUnknown, mayRunOn(m.Holder)
		}
	}
	return StepMissed, reason
}

// absentHolder returns the node that has won the claim on the next attempt of a job in a round and is
// away, "" if there is none. Only the owner of the job knows that. mu is held.
func (d *Dispatcher) absentHolder(e *entry, at time.Time) (node string) {
	var since time.Time
	if r := e.retry; r != nil && r.denied && r.at.Equal(at) {
		node, since = r.holder, r.failure.RetryAt.Add(propagationDelay)
	} else if o := e.owed; o != nil && o.round.denial != nil && o.round.at.Equal(at) {
		node, since = o.round.denial.Holder, o.round.answered
	}
	if node == "" || !d.unreachable(node, since) {
		return ""
	}
	return node
}

// lostLease reports whether another node started a run as the holder of a lease, and no longer holds it.
// The store shows no other sign of life. mu is held.
func (d *Dispatcher) lostLease(run *history.Run) bool {
	return run.Node != d.node() && run.Trigger != string(TriggerManual) && d.usesLease() && d.view.Leader() != run.Node
}
