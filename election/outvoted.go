package election

import (
	"cmp"
	"slices"
)

// PeerIsQuorate reports whether a peer has a majority, according to its own report. Peers that follow one list of
// members declare no size of their own.
func (v *View) PeerIsQuorate(p *Peer) bool {
	return !p.Worker && len(p.MutualAgreeing)+1 >= Quorum(cmp.Or(p.DeclaredSize, v.Size()))
}

// Outvoted reports whether a node that may have other jobs decides for the cluster. v may be nil.
func (v *View) Outvoted() bool {
	if v == nil {
		return false
	}
	if l := v.Lease(); l != nil {
		return l.Fresh && l.Holder != "" && !l.Own
	}
	return !v.Quorate() && slices.ContainsFunc(v.Voters(), func(p Peer) bool {
		hasOtherJobs := p.Status.Fresh() && !p.Older && p.JobSetID != v.JobSetID()
		return hasOtherJobs && v.PeerIsQuorate(&p)
	})
}

// Predates reports whether the view still relies on the agreement about the jobs that this node had before a job set.
// That lasts from a reload until a majority has agreed again, or each voter has been asked. A lease does not depend on
// jobs. v may be nil.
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
