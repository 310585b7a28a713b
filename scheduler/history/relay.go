package history

import (
	"maps"
	"slices"
)

// Request asks all nodes for the missing changes of a replica that is gone, and so can no longer send them itself. A
// node that answers is called a relay. Each relay sends all the requested records that it has, newest first. Any
// relay may lack records that a different relay has, so the ranges still count as missing after an answer.
type Request struct {
	ReplicaID string  `json:"origin"`
	Missing   []Range `json:"lacks"` // newest first
	// Relayed maps the replica ID of each relay to the number above which the relay has answered. It must not be changed.
	Relayed map[string]uint64 `json:"relayed,omitempty"`
	// Settled is set once a relay that had read all changes has answered in full. Runs still in progress are then lost.
	Settled bool `json:"-"`
}

// next returns the newest range that a relay has yet to answer.
func (q Request) next(relay string) (Range, bool) {
	for _, of := range q.Missing {
		if done, ok := q.Relayed[relay]; ok {
			of.Upto = min(of.Upto, done)
		}
		if of.After < of.Upto {
			return of, true
		}
	}
	return Range{}, false
}

// Request returns what this replica has to ask for if another replica is gone.
func (r *Replica) Request(replicaID string) Request {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.marks[replicaID].request(replicaID)
}

func (w watermark) request(replicaID string) Request {
	q := Request{ReplicaID: replicaID, Relayed: w.Relayed, Settled: w.Settled}
	for _, h := range slices.Backward(w.Holes) {
		if h.open() {
			q.Missing = append(q.Missing, h.Range)
		}
	}
	return q
}

// Relayable returns the range that this replica has to relay next. It returns false if no range is left, if this
// replica has not read any page of the requested replica, or if it does not know of that replica's last page yet.
func (r *Replica) Relayable(q Request) (Range, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	of, ok := q.next(r.replicaID)
	return of, ok && r.marks[q.ReplicaID].Paged && of.Upto <= r.marks[q.ReplicaID].Upto
}

// afterRelay returns the watermark after a relayed batch is merged. The batch may answer a different node's request.
// settles reports whether Batch.Running is final. Until then, the end of a run may still arrive.
func (w watermark) afterRelay(b *Batch) (_ watermark, settles bool) {
	of, ok := w.request(b.ReplicaID).next(b.Relay)
	done, begun := w.Relayed[b.Relay]
	alreadyAnswered := begun && done <= b.After
	if !ok || b.Upto < of.Upto || alreadyAnswered {
		return w, false
	}
	relayed := make(map[string]uint64)
	maps.Copy(relayed, w.Relayed)
	relayed[b.Relay] = b.After
	w.Relayed = relayed
	_, more := w.request(b.ReplicaID).next(b.Relay)
	settles = b.Whole && !more
	w.Settled = w.Settled || settles
	return w, settles
}
