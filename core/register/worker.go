package register

import "slices"

func (n *Node) isWorker(node string) bool { return n.cfg.Worker != nil && n.cfg.Worker(node) }

// isReserved reports whether workers may only read a key.
func (n *Node) isReserved(key string) bool {
	return key == MembersKey || slices.Contains(n.cfg.Reserved, key)
}

// fromWorker returns the part of a worker's message that counts: its requests, and which copies it wants. Its own
// copies and its list of members are left out, because this node would build on them.
func (n *Node) fromWorker(m Message) Message {
	refused := func(r Request) bool {
		onlyReads := r.reading() && r.Value == nil
		return r.List > n.members.Version || n.isReserved(r.Key) && !onlyReads
	}
	m.Requests = slices.DeleteFunc(slices.Clone(m.Requests), refused)
	m.Replies = nil
	if m.Beat != nil {
		m.Beat = new(*m.Beat)
		m.Beat.Copies, m.Beat.Upto = nil, 0 // Unconfirmed copies are sent again once it has a vote.
	}
	return m
}
