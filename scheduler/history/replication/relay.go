package replication

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A node that has lost its data cannot repeat its last pages. A reader that has missed those pages asks all other nodes
// instead. Some nodes may be down for a long time, so the request is repeated only a few times after the last answer.

// orphanWait is how long a reader repeats the request. A reader that has missed the last page waits up to this long
// before it marks runs as lost.
const orphanWait = 2 * time.Minute

// orphan is this node's request for the missing changes of a former replica.
type orphan struct {
	history.Request
	missedLast bool      // the missing changes include the replica's last page
	since      time.Time // when the request last changed
}

// isActive reports whether the request is still repeated.
func (o orphan) isActive() bool { return len(o.Missing) > 0 && time.Since(o.since) < orphanWait }

// awaits reports whether the ends of the runs of a replica may still arrive.
func (o orphan) awaits(replicaID string) bool {
	lacksEnds := o.missedLast && !o.Settled
	return o.ReplicaID == replicaID && lacksEnds && o.isActive()
}

// updateOrphans updates the requests after a page was merged. It asks for a write if a request has changed.
func (w *pageWriter) updateOrphans(page *message) {
	node := page.Changes.Node
	own := w.cfg.Node()
	replica := w.cfg.History.Replica
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(page.Former) == 0 || node == own {
		delete(w.orphans, node)
	} else if replicaID := page.Former[0]; w.orphans[node].ReplicaID != replicaID {
		last := func(r history.Range) bool { return r.Upto == page.FormerUpto }
		missedLast := slices.ContainsFunc(replica.Missing(replicaID), last)
		w.orphans[node] = orphan{history.Request{ReplicaID: replicaID}, missedLast, time.Now()}
	}
	for node, o := range w.orphans {
		if q := replica.Request(o.ReplicaID); time.Since(o.since) > goneAfter {
			delete(w.orphans, node)
		} else if !slices.Equal(q.Missing, o.Missing) || !maps.Equal(q.Relayed, o.Relayed) {
			w.orphans[node] = orphan{q, o.missedLast, time.Now()}
			w.hurry()
		}
	}
}

func (w *pageWriter) orphansByNode() map[string]orphan {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.orphans)
}

// repeatRequests asks for a write, in case an answer had no room or this node has missed it.
func (w *pageWriter) repeatRequests() {
	for _, o := range w.orphansByNode() {
		if o.isActive() {
			notify.Send(w.changed)
		}
	}
}

// relayable returns the next range that this node can relay for each request in page.Orphans.
func (w *pageWriter) relayable(page *message) (parts []wanted) {
	for _, q := range page.Orphans {
		if part, ok := w.cfg.History.Replica.Relayable(q); ok {
			parts = append(parts, wanted{q.ReplicaID, part})
		}
	}
	return parts
}

// openOrphans returns message.Orphans in at most limit bytes, the newest first. Whole pages keep old requests, for a node
// that returns.
func (w *pageWriter) openOrphans(whole bool, limit int) (requests []history.Request) {
	all := slices.Collect(maps.Values(w.orphansByNode()))
	all = slices.DeleteFunc(all, func(o orphan) bool { return len(o.Missing) == 0 || (!whole && !o.isActive()) })
	slices.SortFunc(all, func(a, b orphan) int { return b.since.Compare(a.since) })
	for _, o := range all {
		// These ranges never close, so a range that is cut off would never be requested. Merge the older ranges
		// instead.
		if n := max(1, limit/2/rangeSize/len(all)); n < len(o.Missing) {
			rest := history.Range{After: o.Missing[len(o.Missing)-1].After, Upto: o.Missing[n-1].Upto}
			o.Missing = append(o.Missing[:n-1:n-1], rest)
		}
		requests = append(requests, o.Request)
	}
	return truncate(requests, limit)
}
