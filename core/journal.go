package core

import "slices"

// Holder identifies the journal of a node. It is random, outlasts restarts, and is lost with the node's disk.
// 0 stands for none.
type Holder uint64

// Entry is a run in the journal of its node. The journal has it from just before its process starts until the state
// shows its end. Its field names are stored.
type Entry struct {
	Run
	Asked   Time     // as in Work
	Token   uint64   // fencing token: it never falls from grant to grant of a chain
	Uses    []string // the limits of which it has a slot
	Result  Result   // 0 while its process may exist
	EndedAt Time
	// NoRetry says that it has failed in a way that makes a retry pointless.
	NoRetry bool `json:",omitempty"`
}

// reportOwnRuns compares the work that the state grants to this node with its journal. Each node does this for itself,
// whichever node owns the job.
func (p *planner) reportOwnRuns() {
	for r, w := range p.state.Rounds.all() {
		if !w.isHeldBy(p.in.Agent.Holder) {
			continue
		}
		entry := p.in.Journal[p.chain.run(r, w)]
		switch {
		case entry != nil && entry.Result == 0:
			// The process is still running.
		case entry != nil:
			w.Finish(entry.Result, entry.EndedAt)
			w.NoRetry = w.NoRetry || entry.NoRetry
		case p.mayReturnGrant(r, w):
			p.returnGrant(w)
		default:
			// An earlier agent of this node got the grant, and died. The journal is not synced before a start, so
			// the process may have started. The work must not be granted again.
			w.lose(p.in.Now)
		}
	}
}

// mayReturnGrant reports whether work that is not in the journal can safely wait again. That is so if this very agent
// wrote the grant, and learned of the write's success too late or not at all. It is also so behind a fence, where
// nothing is granted again.
func (p *planner) mayReturnGrant(r *Round, w *Work) bool {
	return p.in.UnusedGrants[p.chain.run(r, w)] || p.state.Fence.covers(r, w)
}

// returnGrant lets work wait again. A manual start ends if its request is gone, because only that has its parameters.
func (p *planner) returnGrant(w *Work) {
	w.returnGrant()
	stillRequested := slices.ContainsFunc(p.in.Requests, func(q Request) bool { return q.ID == w.Request })
	if w.Origin == Manual && !stillRequested {
		w.end(Cancelled, Resolved)
	}
}
