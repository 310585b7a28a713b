package archive

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// addLegacyGap records a gap since the last write if a version before 0.3 has used the data directory meanwhile. Those
// versions have no archive.
func (a *Archive) addLegacyGap(t *txn) {
	old, alive := a.cfg.Recent.LocalKV.Legacy(), t.time(keyAlive)
	if old == nil || alive.IsZero() {
		return
	}
	if old.End.After(alive) || old.Until.After(alive) {
		a.SetGap(history.Gap{ID: "downgrade " + alive.String(), From: alive, To: a.created})
		t.putJSON(bucketMeta, keyGaps, a.gaps.after(time.Time{}))
	}
}
