package history

import (
	"fmt"
	"time"
)

// Gap is a period in which records may be missing on this node.
type Gap struct {
	ID   string    `json:"id"`
	Node string    `json:"node,omitempty"` // whose records they are; "": any node's
	From time.Time `json:"from"`           // zero: since this node has kept records
	To   time.Time `json:"to"`
}

// noteGap tells the sink which records lie between what is known of an origin and its page. A later page that has
// them removes the gap, because the watermark and therefore the ID stay the same until then; mu is held.
func (r *Replica) noteGap(page *Batch, known watermark) {
	if r.sink == nil || page.Upto <= known.Upto {
		return
	}
	gap := Gap{ID: fmt.Sprint(page.Origin, " ", known.Upto), Node: page.Node, From: known.At}
	if absent := max(page.After, page.Floor); known.Upto < absent {
		gap.To = r.now()
		for _, e := range page.Entries {
			if at := e.recorded(); e.Number > absent && !at.IsZero() {
				gap.To = at
				break
			}
		}
		for _, k := range r.book.activeRuns(page.Origin) {
			if k.value.StartedAt.Before(gap.From) {
				gap.From = k.value.StartedAt
			}
		}
		if !gap.From.IsZero() && !gap.To.After(gap.From) { // the clocks differ
			gap.From, gap.To = gap.To, r.now()
		}
	}
	r.sink.SetGap(gap)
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
