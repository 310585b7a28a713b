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

// awayLimit is how long a chain waits for such a node. The ledger waits equally long for a known run.
const awayLimit = 24 * time.Hour

// mayHaveRun ends the reason of a missed firing that was recorded without a claim.
const mayHaveRun = "; whether another node ran it is not known"

// away reports whether a node may have started a run, by the given time, whose record has not arrived. node
// is a name or an instance ID; "" stands for any gossip peer. mu is held.
func (d *Dispatcher) away(node string, since time.Time) bool {
	switch {
	case node == d.node() || d.now().Sub(since) > awayLimit:
		return false
	case d.view == nil:
		return true
	case d.view.Lease() != nil:
		return node != "" && d.cfg.Published != nil && !d.cfg.Published(node).After(since)
	}
	return len(d.owing) > 0 && !d.informed || slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool {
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
		if d.needsClaim(e.job) && m.Covers(at) && (m.Holder != "" || strings.HasSuffix(m.Reason, mayHaveRun)) && d.away(m.Holder, at) {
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
		node, since = r.holder, r.promised.RetryAt.Add(noticeWithin)
	} else if o := e.owed; o != nil && o.turn.denial != nil && o.turn.at.Equal(at) {
		node, since = o.turn.denial.Holder, o.turn.answered
	}
	if node == "" || !d.away(node, since) {
		return ""
	}
	return node
}

// reaches reports whether a node answers. Under a lease backend that is not known, and assumed. mu is held.
func (d *Dispatcher) reaches(node string) bool {
	return node == d.node() || d.view != nil && (d.view.Lease() != nil ||
		slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool { return p.NodeName == node && p.Status.Fresh() }))
}

// lostLease reports whether another node started a run as the holder of a lease, and no longer holds it.
// The store shows no other sign of life. mu is held.
func (d *Dispatcher) lostLease(run *history.Run) bool {
	return run.Node != d.node() && run.Trigger != string(TriggerManual) && d.view != nil && d.view.Lease() != nil && d.view.Leader() != run.Node
}
