package register

import "slices"

// This file clears data that cannot influence a grant, so that the exhaustive check does not visit states that differ only
// in such data. Each rule is a claim about the code of this package. Scenarios with the flag unreduced do not rely on them.

// reduceMessage clears the fields that the receiver does not use.
func reduceMessage(m Message) {
	for i := range m.Requests {
		if r := &m.Requests[i]; r.Value != nil {
			r.Has = Ballot{} // It only affects the copy in the reply.
		}
	}
	for i := range m.Replies {
		r := &m.Replies[i]
		if isPromise := r.OK && r.To.Write == 0; !isPromise {
			r.Copy, r.Horizon = Copy{Key: r.Key}, 0
		}
		if r.To.Write > 0 {
			r.Now = 0
		}
		if r.OK {
			r.Promised = Ballot{} // It is not above the receiver's own ballot.
		}
		r.Promised.Write = 0 // The next ballot has a higher round in any case.
	}
}

// reduce clears the fields that the machine will not use again.
func (m *machine) reduce(hasBeats bool) {
	n := m.node
	for _, k := range n.ordered {
		if !hasBeats {
			n.changes, k.change = 0, 0
		}
		k.see(k.ballot)
		k.seen.Write = 0
		if a := k.asking; a != nil && a.Value != nil {
			a.had, a.Has = Copy{}, Ballot{}
		}
		if m.mayUpdate(k) {
			continue
		}
		k.seen, k.chosen = Ballot{}, nil
		if m.left != (budget{}) || k.cell.Key != jobKey {
			continue
		}
		if a := k.asking; a != nil && a.Value != nil && !m.claiming {
			k.asking = nil // Nothing depends on whether its last write succeeds.
		}
		if k.asking == nil {
			k.ballot = Ballot{}
		}
	}
	n.asking = slices.DeleteFunc(n.asking, func(a *attempt) bool { return m.attempt(a.Key) != a })
	if len(n.asking) == 0 {
		n.asking = nil
	}
}

// mayUpdate reports whether the machine may begin another update of a key.
func (m *machine) mayUpdate(k *register) bool {
	if k.cell.Key == jobKey {
		return m.left.updates > 0
	}
	return m.left.listUpdates > 0
}

// needsReply reports whether a reply belongs to an open attempt and can matter. A refusal can only make the attempt fail,
// as a timeout does, raise its fence, or raise the ballot of the next update.
func (m *machine) needsReply(r *Reply) bool {
	for _, k := range m.node.ordered {
		if a := k.asking; a != nil && a.Ballot == r.To && a.Key == r.Key {
			return r.OK || m.mayUpdate(k)
		}
	}
	return false
}
