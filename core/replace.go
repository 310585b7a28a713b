package core

// This file implements the cancel of "concurrencyPolicy: Replace". The cancel is stored on the old run, as the cause of
// work that is still granted. So the holder carries it out also after a crash or a change of the owner, and the outcome
// tells a replaced run from one that a person has cancelled. Version 0.4 keeps that cause, and ignores it.

// isBeingReplaced reports whether the holder of the work has to cancel its run.
func (w *Work) isBeingReplaced() bool { return w.Phase == Granted && w.Cause == Superseded }

// replaceOwnRuns marks the runs of a job on this node as being replaced, and returns their work.
func (p *planner) replaceOwnRuns(job string) (replaced []*Work) {
	for _, w := range p.state.Rounds.all() {
		if w.Job == job && w.isHeldBy(p.in.Agent.Holder) {
			w.Cause = Superseded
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
