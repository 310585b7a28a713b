package history

import (
	"maps"
	"slices"
)

// Request asks all nodes for changes of an origin that is gone. Any of them may have missed or dropped records that
// another one has. So no answer closes a hole, and each node sends all that it has, newest first.
type Request struct {
	Origin string  `json:"origin"`
	Lacks  []Range `json:"lacks"` // newest first
	// Relayed has, by the origin of a relay, the number above which it has answered. It must not be changed.
	Relayed map[string]uint64 `json:"relayed,omitempty"`
	// Settled: a relay that has read all changes has answered in full, so the runs that remain in progress are lost.
	Settled bool `json:"-"`
}

// next returns the newest range that a relay has yet to answer.
func (q Request) next(relay string) (Range, bool) {
	for _, of := range q.Lacks {
		if done, ok := q.Relayed[relay]; ok {
			of.Upto = min(of.Upto, done)
		}
		if of.After < of.Upto {
			return of, true
		}
	}
	return Range{}, false
}

// Request returns what this store has to ask for if an origin is gone.
func (r *Replica) Request(origin string) Request {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.marks[origin].request(origin)
}

func (w watermark) request(origin string) Request {
	q := Request{Origin: origin, Relayed: w.Relayed, Settled: w.Settled}
	for _, h := range slices.Backward(w.Holes) {
		if h.open() {
			q.Lacks = append(q.Lacks, h.Range)
		}
	}
	return q
}

// Relayable returns the range that this store has to answer next. It reports false if there is none, if this store has
// read no page of the origin, or if it has yet to learn of the last one.
func (r *Replica) Relayable(q Request) (Range, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	of, ok := q.next(r.origin)
	return of, ok && r.marks[q.Origin].Paged && of.Upto <= r.marks[q.Origin].Upto
}

// afterRelay returns the watermark once a relayed batch is merged, which may be the answer to another node. settles
// reports whether its Running applies. Before that, the record of an end may yet arrive.
func (w watermark) afterRelay(b *Batch) (_ watermark, settles bool) {
	of, ok := w.request(b.Origin).next(b.Relay)
	done, begun := w.Relayed[b.Relay]
	alreadyAnswered := begun && done <= b.After
	if !ok || b.Upto < of.Upto || alreadyAnswered {
		return w, false
	}
	relayed := make(map[string]uint64)
	maps.Copy(relayed, w.Relayed)
	relayed[b.Relay] = b.After
	w.Relayed = relayed
	_, more := w.request(b.Origin).next(b.Relay)
	settles = b.Whole && !more
	w.Settled = w.Settled || settles
	return w, settles
}
