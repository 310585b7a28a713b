package history

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// Gap is a period in which records may be missing on this node.
type Gap struct {
	ID   string    `json:"id"`
	Node string    `json:"node,omitempty"` // the node whose records are missing; "" for any node
	From time.Time `json:"from"`           // zero if the gap reaches back to this node's first records
	To   time.Time `json:"to"`
}

// Range selects the changes of a replica whose numbers are in (After, Upto].
type Range struct {
	After uint64 `json:"after"`
	Upto  uint64 `json:"upto"`
}

func (r Range) has(number uint64) bool { return r.After < number && number <= r.Upto }

// hole is a gap that was left by pages which this node has not read.
type hole struct {
	Gap
	Range // the missing changes that the writer of the pages may still have
	// Lossy is set if the writer can no longer supply some of the changes, so that the gap is permanent.
	Lossy bool `json:"lossy,omitempty"`
}

// open reports whether the changes may still arrive.
func (h hole) open() bool { return h.After < h.Upto }

// holesKept is the maximum number of open holes in a watermark. Older holes become permanent gaps.
const holesKept = 16

// Missing returns the changes of another replica that were not in the pages that this replica has merged, newest first.
func (r *Replica) Missing(replicaID string) []Range { return r.Request(replicaID).Missing }

// HasGapAfter reports whether this replica is known to lack records that other nodes have written after an instant.
func (r *Replica) HasGapAfter(at time.Time) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for _, mark := range r.marks {
		for _, h := range mark.Holes {
			if h.To.After(at) {
				return true
			}
		}
	}
	return false
}

// holesAfter returns the holes that a replica has after a page is merged, and reports them to the sink. A page creates
// a hole if it begins after the watermark, and shrinks the holes that end within the page; mu is held.
func (r *Replica) holesAfter(page *Batch, known watermark) (holes []hole) {
	absent := max(page.After, page.Floor)
	var next time.Time // the time of the first record after the absent changes
	for i := 0; i < len(page.Entries) && next.IsZero(); i++ {
		if e := &page.Entries[i]; e.Number > absent {
			next = e.recorded()
		}
	}
	for _, h := range known.Holes {
		switch {
		case !h.open() || h.Upto > page.Upto:
		case page.Asked && h.Upto == page.Upto && page.Floor >= h.Upto:
			h.Lossy = true
			h.Upto = max(h.After, page.After)
		case h.Lossy:
			h.Upto = min(h.Upto, max(h.After, absent))
		case absent <= h.After:
			h.To = time.Time{}
		case absent < h.Upto:
			h.Upto = absent
			if next.After(h.From) && next.Before(h.To) {
				h.To = next
			}
		}
		r.setGap(h.Gap)
		if !h.To.IsZero() {
			holes = append(holes, h)
		}
	}
	if known.Upto < min(absent, page.Upto) {
		h := hole{
			Gap:   Gap{ID: fmt.Sprint(page.ReplicaID, " ", known.Upto), Node: page.Node, From: known.At, To: next},
			Range: Range{known.Upto, min(absent, page.Upto)},
		}
		if !next.After(h.From) {
			h.To = r.now()
		}
		for _, k := range r.records.activeRuns(page.ReplicaID) {
			h.From = timing.Earlier(h.From, k.value.StartedAt)
		}
		r.setGap(h.Gap)
		holes = append(holes, h)
		if len(holes) > holesKept {
			holes = tail(holes, holesKept+1)
			holes[0].Upto = holes[0].After // The hole stays as a closed hole, so that Page does not claim to have all changes.
		}
	}
	return holes
}

func (r *Replica) setGap(gap Gap) {
	if r.sink != nil {
		r.sink.SetGap(gap)
	}
}

// recorded returns when an ended run or a missed firing was recorded; zero for other entries.
func (e *Entry) recorded() time.Time {
	switch {
	case e.Run != nil:
		return e.Run.FinishedAt
	case e.Missed != nil:
		return e.Missed.At
	}
	return time.Time{}
}
