package ledger

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A node that has lost its data can't repeat its last pages. A reader that has missed them asks all other nodes. None
// may have them, so such a request causes only a few writes, and only a node that has some of the changes answers it.

// orphanWait is how long a reader repeats that request. If it has missed the last page, it marks runs as lost only then.
const orphanWait = 2 * time.Minute

// orphan is what this node lacks of a former origin.
type orphan struct {
	origin     string
	lacks      []history.Range
	missedLast bool      // at first, that included the last page
	since      time.Time // of the newest change to lacks
}

// asks reports whether the request is still repeated.
func (o orphan) asks() bool { return len(o.lacks) > 0 && time.Since(o.since) < orphanWait }

// awaits reports whether the ends of the runs of an origin may still arrive.
func (o orphan) awaits(origin string) bool { return o.origin == origin && o.missedLast && o.asks() }

// updateOrphans takes in a page that was merged. It asks for a write if this node lacks other changes than before.
func (w *pageWriter) updateOrphans(page *message) {
	node, own, replica := page.Changes.Node, w.cfg.Node(), w.cfg.Store.Replica
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(page.Former) == 0 || node == own {
		delete(w.orphans, node)
	} else if origin := page.Former[0]; w.orphans[node].origin != origin {
		last := func(r history.Range) bool { return r.Upto == page.FormerUpto }
		w.orphans[node] = orphan{origin: origin, missedLast: slices.ContainsFunc(replica.Lacks(origin), last), since: time.Now()}
	}
	for node, o := range w.orphans {
		if lacks := replica.Lacks(o.origin); time.Since(o.since) > goneAfter {
			delete(w.orphans, node)
		} else if !slices.Equal(lacks, o.lacks) {
			o.lacks, o.since = lacks, time.Now()
			w.orphans[node] = o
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
		if o.asks() {
			notify.Send(w.changed)
		}
	}
}

// relayable returns, for each origin, the newest part that this node has of the changes that a page asks all nodes for.
func (w *pageWriter) relayable(page *message) (parts []wanted) {
	for origin, lacks := range page.Orphans {
		for _, of := range lacks {
			if part, ok := w.cfg.Store.Replica.Relayable(origin, of); ok {
				parts = append(parts, wanted{origin, part})
				break
			}
		}
	}
	return parts
}

// openOrphans returns message.Orphans. Whole pages keep old requests, for a node that returns; mu is held.
func (w *pageWriter) openOrphans(whole bool) map[string][]history.Range {
	lacks := make(map[string][]history.Range)
	for _, o := range w.orphans {
		if (o.asks() || whole && len(o.lacks) > 0) && len(lacks) < formerKept {
			lacks[o.origin] = o.lacks
		}
	}
	return lacks
}
