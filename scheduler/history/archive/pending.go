package archive

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Each write changes an index page for each job that has run, so writing rarely saves most of the disk traffic. Pending
// records are safe in the history. Only the records of the jobs that run so often that the history will soon evict them are
// written early. If the history evicts a pending record nevertheless, it calls Evicted.
const (
	// writeEvery is how long records are pending at most.
	writeEvery = 5 * time.Minute
	// writeSoon is the interval of early writes, and of attempts after a failed write.
	writeSoon = 10 * time.Second
	// writeGap is the least time between two writes in the background.
	writeGap = 100 * time.Millisecond
	// maxBatch is how many records one transaction adds. No more stay pending, because a query must wait until they are written.
	maxBatch = 10_000
)

// writeInBackground writes the pending records until Close.
func (a *Archive) writeInBackground() {
	written := time.Now()
	for a.wait(writeGap, nil) && a.wait(writeSoon, a.urgent) {
		switch {
		case !a.hasFile():
		case a.mustWriteAll() || time.Since(written) >= writeEvery:
			_ = a.flushWithCursors() // write logs errors, and the cursors stay pending
			written = time.Now()
		default:
			_ = a.write(true) // only the urgent records
		}
		if !a.mustWriteAll() {
			a.wait(writeEvery-writeSoon-time.Since(written), a.queued)
		}
	}
}

// mustWriteAll reports whether all pending changes must be written sooner than writeEvery.
func (a *Archive) mustWriteAll() bool {
	if a.outdated.Load() || a.failure.Load() != nil || a.gaps.isUnsaved() {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.pending) >= maxBatch
}

// splitOffUrgent separates the records that the history has evicted, or will soon evict, from those that can wait. A crash
// would lose a record that is evicted but not yet written.
func (a *Archive) splitOffUrgent(pending []history.Record, evicted map[history.Record]bool) (urgent, rest []history.Record) {
	isCrowded := a.cfg.Recent.Crowded(pending)
	for i, r := range pending {
		if isCrowded[i] || evicted[r] {
			urgent = append(urgent, r)
		} else {
			rest = append(rest, r)
		}
	}
	return urgent, rest
}

// readForPeer is like read, but does not flush as long as peers can get all pending records from the history.
func (a *Archive) readForPeer(do func(*txn) error) error {
	a.mu.Lock()
	hasEvicted := len(a.evicted) > 0
	a.mu.Unlock()
	if hasEvicted || a.mustWriteAll() {
		return a.read(do)
	}
	return a.file.view(do)
}

// unwritten returns the positions of the records that are pending or being written.
func (a *Archive) unwritten() map[position]bool {
	a.mu.Lock()
	records := slices.Concat(a.writing, a.pending)
	a.mu.Unlock()
	positions := make(map[position]bool, len(records))
	for _, r := range records {
		positions[positionOf(r)] = true
	}
	return positions
}

// cursorOf returns how far the log of a node was read.
func (a *Archive) cursorOf(t *txn, node string) cursor {
	a.mu.Lock()
	at, pending := a.cursors[node]
	a.mu.Unlock()
	if !pending {
		t.getJSON(bucketMeta, join(keyPeer, []byte(node)), &at)
	}
	return at
}

// setCursor records that all entries of a node's log up to the cursor are stored or pending.
func (a *Archive) setCursor(node string, at cursor) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cursors[node] = at
}

// flushWithCursors calls flush and then stores the cursors, so that no stored cursor is ahead of the stored records.
func (a *Archive) flushWithCursors() error {
	a.mu.Lock()
	cursors := maps.Clone(a.cursors)
	a.mu.Unlock()
	if err := a.flush(); err != nil || len(cursors) == 0 {
		return err
	}
	err := a.file.update(func(t *txn) error {
		for node, at := range cursors {
			t.putJSON(bucketMeta, join(keyPeer, []byte(node)), at)
		}
		return nil
	})
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.cursors, func(node string, at cursor) bool { return cursors[node] == at })
	return nil
}
