package core

// This file cancels runs for "concurrencyPolicy: Replace". A cancellation is stored by setting Work.Cause on
// the old run while it is still in the Granted phase. The holder therefore cancels the run even after a crash
// or a change of owner. The cause also distinguishes a replaced run from a run that a user cancelled.

// isBeingReplaced reports whether the holder of the work has to cancel its run.
func (w *Work) isBeingReplaced() bool { return w.Phase == Granted && w.Cause == Superseded }

// replaceOwnRuns marks the runs of a job on this node as being replaced, and returns their work.
func (p *planner) replaceOwnRuns(job JobID) (replaced []*Work) {
	for r, w := range p.state.Rounds.all() {
		if w.Job == job && w.isHeldBy(p.in.Agent.Holder) {
			w.Cause = Superseded
			if j := p.chain.jobOf(r, w); j != nil && j.Retry.Interrupted {
				w.NoRetry = true // The run could be lost before it has ended.
			}
			replaced = append(replaced, w)
		}
	}
	return replaced
}

// cancelReplacedRuns is the only source of Decision.Cancels.
func (p *planner) cancelReplacedRuns() {
	for r, w := range p.state.Rounds.all() {
		if w.isBeingReplaced() && w.isHeldBy(p.in.Agent.Holder) {
			p.out.Cancels = append(p.out.Cancels, p.chain.run(r, w))
		}
	}
}
