package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// Gap is a period in which records may be missing on this node.
type Gap struct {
	ID   string    `json:"id"`
	Node string    `json:"node,omitempty"` // whose records they are; "": any node's
	From time.Time `json:"from"`           // zero: since this node has kept records
	To   time.Time `json:"to"`
}

// gapsKept is how many gaps of one origin a watermark has. That covers the time until the sink has stored them.
const gapsKept = 4

// noteGap tells the sink which records lie between what is known of an origin and its page. A later page that has
// them removes the gap, because the watermark and therefore the ID stay the same until then. It returns the
// watermark's time and gaps for the end of the page; mu is held.
func (r *Replica) noteGap(page *Batch, known watermark) (at time.Time, gaps []Gap) {
	at, gaps = known.At, known.Gaps
	if r.sink == nil || page.Upto <= known.Upto {
		return at, gaps
	}
	gap, absent := Gap{ID: fmt.Sprint(page.Origin, " ", known.Upto), Node: page.Node, From: known.At}, max(page.After, page.Floor)
	var next time.Time // of the first record after the absent ones
	for _, e := range page.Entries {
		if at = timing.Later(at, e.recorded()); e.Number > absent && next.IsZero() {
			next = e.recorded()
		}
	}
	if known.Upto < absent {
		if gap.To = next; !next.After(gap.From) {
			gap.To = r.now()
		}
		for _, k := range r.book.activeRuns(page.Origin) {
			gap.From = timing.Earlier(gap.From, k.value.StartedAt)
		}
		gaps = slices.Concat(gaps[max(0, len(gaps)-gapsKept+1):], []Gap{gap})
	}
	r.sink.SetGap(gap)
	return timing.Earlier(at, r.now()), gaps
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
