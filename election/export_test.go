package election

import "slices"

// BridgeCandidates lists nodes out of this node's reach that enough of its mutual
// peers agree with; sorted.
func (v *View) BridgeCandidates() []string { return v.bridges }

// Eligible lists the peers that this node can confirm to be quorate themselves: what
// it vouches for; sorted. Stopping peers are left out.
func (v *View) Eligible() []string { return v.eligible }

// UnconfirmedContenders lists nodes that a mutual peer vouches for and that this node
// can't confirm; sorted.
func (v *View) UnconfirmedContenders() []string { return v.unconfirmed }

// AvailableContenders lists nodes out of this node's reach that a mutual peer agrees
// with; sorted.
func (v *View) AvailableContenders() []string { return v.availableContenders }

// IsJobOwner reports whether this node owns job under spread.
func (v *View) IsJobOwner(job string) bool {
	if v.state.Lease != nil {
		return v.IsLeader()
	}
	return v.isMe(v.JobOwner(job)) && !slices.Contains(v.conflicts.Names, v.NodeName())
}

// IsAvailableOwner is IsAvailableLeader for one job under spread.
func (v *View) IsAvailableOwner(job string) bool {
	return v.isMe(v.AvailableOwner(job)) && v.settled && v.lowerTwin(job) == ""
}

// RanElsewhere reports whether the job's one-shot has run, or was granted, under the current job-set id.
// Records held by instanceID are ignored, so that a claimant does not give up because of its own votes.
func (o *OneShots) RanElsewhere(job, instanceID string) bool {
	record, ok := o.current()[job]
	return ok && record.holder != instanceID
}
