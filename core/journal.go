package core

import "slices"

// Holder identifies the journal of a node. The ID is random, persists across restarts, and is lost with the
// node's disk. 0 means no holder.
type Holder uint64

// Entry is a run in the journal of its node. The entry exists from just before the process starts until the
// end of the run is stored in the state. The JSON field names are part of the stored format.
type Entry struct {
	Run
	RequestedAt Time     `json:"Asked"` // See Work.RequestedAt.
	Token       uint64   // The fencing token increases within a chain.
	Uses        []string // The run holds a slot in each of these limits.
	Result      Result   // Result is 0 while the run's process may exist.
	EndedAt     Time
	// NoRetry is set if the run failed in a way that makes a retry pointless, or if a person has cancelled the run.
	NoRetry bool `json:",omitempty"`
	// Unmet is set if the job's condition has skipped the run.
	Unmet bool `json:",omitempty"`
	// ContactLimit comes from the job definition with which the run started.
	ContactLimit ContactLimit `json:",omitzero"`

	released bool // The Loop has published a Release with the result.
}

// reportOwnRuns copies the results of this node's runs from its journal into the state. Each node does this
// for itself, whichever node owns the job.
func (p *planner) reportOwnRuns() {
	for r, w := range p.state.Rounds.all() {
		if !w.isHeldBy(p.in.Agent.Holder) {
			continue
		}
		entry := p.in.Journal[p.chain.run(r, w)]
		switch {
		case entry != nil && entry.Result == 0:
			w.NoRetry = w.NoRetry || entry.NoRetry // The process is still running.
		case entry != nil:
			w.Finish(entry.Result, entry.EndedAt)
			w.NoRetry = w.NoRetry || entry.NoRetry
			if entry.Unmet {
				p.markUnmet(r, w)
			}
		case p.mayReturnGrant(r, w):
			p.returnGrant(r, w)
		default:
			// An earlier agent process on this node received the grant and then died. The journal is not
			// synced before a start, so the process may have started. The work must not be granted again.
			w.lose(p.in.Now)
		}
		if w.Phase == Ended {
			p.cancelSupersededPoll(r, w) // The owner may not have the poll's record yet.
		}
	}
}

// mayReturnGrant reports whether granted work that is missing from the journal can safely return to the
// Waiting phase. This is safe if the current agent process wrote the grant but never used it, because the
// write was confirmed too late or not at all. It is also safe if the fence covers the work, because fenced
// work is never granted again.
func (p *planner) mayReturnGrant(r *Round, w *Work) bool {
	return p.in.UnusedGrants[p.chain.run(r, w)] || p.state.Fence.covers(r, w)
}

// returnGrant moves granted work back to the Waiting phase. A manual start is cancelled if its request no
// longer exists, because only the request contains the parameter values.
func (p *planner) returnGrant(r *Round, w *Work) {
	w.returnGrant()
	if p.chain.jobOf(r, w).contactLimit().isSet() {
		w.NotBefore = p.in.Now // The other nodes must notice a new grant; see foreignGrant.
	}
	stillRequested := slices.ContainsFunc(p.in.Requests, func(q Request) bool { return q.ID == w.Request })
	if w.Kind == Manual && !stillRequested {
		w.end(Cancelled, Resolved)
	}
}

// AdoptGrants makes h the holder of all grants in a state of the local lane, and reports whether that has changed the state.
// Such a state is stored together with its journal, so a different holder is this node under an earlier name.
func (s *State) AdoptGrants(h Holder) (changed bool) {
	adopt := func(holder *Holder) {
		if *holder != 0 && *holder != h {
			*holder = h
			changed = true
		}
	}
	for _, w := range s.Rounds.all() {
		adopt(&w.Holder)
	}
	for i := range s.Outbox {
		adopt(&s.Outbox[i].Holder)
	}
	return changed
}
