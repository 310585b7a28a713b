package replication

import "github.com/yacron2/yacron2/scheduler/history"

// ProblemSenders returns the history.Seen of the other nodes that offer to send problems, by name. With a Board, the
// result may include nodes that have stopped.
func (r *Replicator) ProblemSenders() map[string]history.Seen {
	nodeOf := make(map[string]string)
	for _, p := range r.trusted() {
		nodeOf[p.Process] = p.Node
	}
	board, _ := r.page.target()

	r.mu.Lock()
	defer r.mu.Unlock()
	senders := make(map[string]history.Seen)
	for from, seen := range r.seen {
		node := nodeOf[from]
		if board != nil {
			node = from
		}
		hasOffer := !seen.SendsProblems.IsZero() || !seen.MailsProblems.IsZero()
		if node != "" && hasOffer {
			senders[node] = seen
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
