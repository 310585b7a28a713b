package replication

import (
	"errors"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// ErrSilent is returned by Network.Ask if the node runs version 0.1, which shares no records.
var ErrSilent = errors.New("the node does not share its records")

// Legacy returns the newest progress of a version before 0.3 that any node knows of, or nil.
func (r *Replicator) Legacy() *history.Legacy {
	var newest *history.Legacy
	var ends []time.Time
	add := func(old *history.Legacy) {
		if old == nil {
			return
		}
		ends = append(ends, old.End)
		if newest == nil || old.Until.After(newest.Until) {
			newest = new(*old)
		}
		newest.Ends = ends
	}
	add(r.cfg.Seen().Legacy)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, seen := range r.seen {
		add(seen.Old())
	}
	return newest
}

// shortened returns a copy of seen whose lists take at most limit bytes. Only Seen.Legacy has lists.
func shortened(seen *history.Seen, limit int) *history.Seen {
	short := *seen
	if old := seen.Legacy; old != nil {
		short.Legacy = &history.Legacy{Until: old.Until, Owed: truncate(old.Owed, limit)}
	}
	return &short
}

// forLegacyReaders makes the changes of a whole page begin at 0, as version 0.2 expects. Floor tells later versions
// where the changes really begin.
func forLegacyReaders(whole history.Batch) history.Batch {
	whole.Floor = max(whole.After, whole.Floor)
	whole.After = 0
	return whole
}
