package replication

import "time"

// ProblemSenders returns history.Seen.SendsProblems of the other nodes that have onProblem configured, by name. With a
// Board, the result may include nodes that have stopped.
func (r *Replicator) ProblemSenders() map[string]time.Time {
	nodeOf := make(map[string]string)
	for _, p := range r.trusted() {
		nodeOf[p.Process] = p.Node
	}
	board, _ := r.page.target()

	r.mu.Lock()
	defer r.mu.Unlock()
	senders := make(map[string]time.Time)
	for from, seen := range r.seen {
		node := nodeOf[from]
		if board != nil {
			node = from
		}
		if node != "" && !seen.SendsProblems.IsZero() {
			senders[node] = seen.SendsProblems
		}
	}
	return senders
}

// SeenChanged sends the result of Config.Seen to the other nodes without the usual delay.
func (r *Replicator) SeenChanged() {
	for _, p := range r.trusted() {
		r.Met(p.Process)
	}
	r.page.hurry()
}
