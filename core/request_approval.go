package core

// decideApproval applies a user's decision to approve or reject a step. The first decision that is stored
// wins.
func (p *planner) decideApproval(q Request, j *Job) (*Work, Reply) {
	w, reply := p.approvalToDecide(q, j)
	if reply != Accepted {
		return nil, reply
	}
	w.NoRetry = true
	switch {
	case q.Action == Approve:
		w.end(Succeeded, 0)
	case j.SkipOnReject:
		w.end(Skipped, Rejected)
	default:
		w.end(Failed, Rejected)
	}
	return w, Accepted
}

// approvalToDecide returns the work that a decision is about. With Request.Again, it reopens an approval that
// was rejected or never decided.
func (p *planner) approvalToDecide(q Request, j *Job) (*Work, Reply) {
	r := p.state.Rounds.At(q.Firing)
	if r == nil && q.Firing > max(p.in.Now, p.state.Progress.Decided) {
		return nil, NotWaiting // A new round would take the place of that future firing.
	}
	if q.IfRevision != 0 && q.IfRevision != r.Revision() {
		return nil, RoundChanged
	}
	if q.Again && p.waitsForFence() {
		return nil, stillWaiting
	}

	w := r.Of(j.ID)
	if w != nil && w.Phase == Waiting && !p.state.Fence.covers(r, w) {
		if !p.chain.upstreamOf(r, w, j).allowsStart() {
			return nil, NotWaiting
		}
		return w, Accepted
	}

	decisionStands := w != nil && (w.Result == Succeeded || w.RequestedAt > q.Replaces)
	if !q.Again || decisionStands {
		return nil, NotWaiting
	}
	if reopened := p.addRequestedWork(q).Of(j.ID); reopened != nil {
		return reopened, Accepted
	}
	return nil, StillRunning
}
