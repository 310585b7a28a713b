package election

import (
	"cmp"
	"slices"
)

// PeerIsQuorate reports whether a peer has a majority, according to its own report. Peers that use the shared
// member list do not declare a cluster size, so this node's size is used.
func (v *View) PeerIsQuorate(p *Peer) bool {
	return !p.Worker && len(p.MutualAgreeing)+1 >= Quorum(cmp.Or(p.DeclaredSize, v.Size()))
}

// IsHalfConnected reports whether a peer with the same shared jobs answers, but lacks the majority that this node has.
func (v *View) IsHalfConnected(p *Peer) bool {
	if !v.Quorate() || p.Status != StatusAgreed || p.Stopping || p.NoSharedJobs {
		return false
	}
	if p.Worker {
		return len(p.MutualAgreeing) < v.quorum
	}
	return !v.PeerIsQuorate(p)
}

// Outvoted reports whether the cluster is controlled by a node whose job definitions may differ from this
// node's. v may be nil.
func (v *View) Outvoted() bool {
	if v == nil {
		return false
	}
	if l := v.Lease(); l != nil {
		return l.Fresh && l.Holder != "" && !l.Own
	}
	return !v.Quorate() && slices.ContainsFunc(v.Voters(), func(p Peer) bool {
		hasOtherJobs := p.Status.Fresh() && p.JobSetID != v.JobSetID()
		return hasOtherJobs && v.PeerIsQuorate(&p)
	})
}

// HasJobsOfCluster reports whether this node is known to have the same shared jobs as the majority, or as the holder of
// the lease. v may be nil.
func (v *View) HasJobsOfCluster() bool {
	if v == nil {
		return false
	}
	if l := v.Lease(); l != nil {
		knowsLeader := l.Own || len(l.Candidates) > 0
		return l.Fresh && knowsLeader && !slices.Contains(l.Differing, v.NodeName())
	}
	return v.Quorate()
}

// Predates reports whether the view is still based on the jobs that this node had before it loaded the given
// job set. After a reload, this is true until a majority has agreed on the new jobs or every voter has been
// contacted. A lease does not depend on jobs. v may be nil.
func (v *View) Predates(jobSetID string) bool {
	if v == nil || v.Lease() != nil {
		return false
	}
	if v.JobSetID() != jobSetID {
		return true
	}
	current, outdated := 0, 0
	for _, p := range v.Voters() {
		switch {
		case p.Status != StatusAgreed:
		case p.JobSetID == jobSetID:
			current++
		default:
			outdated++
		}
	}
	return outdated > 0 && current < v.VotersNeeded()
}
