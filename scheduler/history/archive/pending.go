package archive

import (
	"maps"
	"slices"
	"time"
)

// Each write changes an index page for each job that has run, so writing rarely saves most of the disk traffic. Pending
// records are safe in the history, which calls Evicted when it drops a record.
const (
	// writeEvery is how long records are pending at most.
	writeEvery = 5 * time.Minute
	// writeSoon is the interval if many records are pending, if a gap has changed, or after a failed write.
	writeSoon = 10 * time.Second
	// writeGap is the least time between two writes in the background.
	writeGap = 100 * time.Millisecond
)

// writeInBackground writes the pending records until Close.
func (a *Archive) writeInBackground() {
	written := time.Now()
	for a.wait(writeGap, nil) && a.wait(writeSoon, a.urgent) {
		due := a.mustWrite() || time.Since(written) >= writeEvery
		if due && a.hasFile() {
			_ = a.flushWithCursors() // flush logs errors, and the cursors stay pending
			written = time.Now()
		}
		if !a.mustWrite() {
			a.wait(writeEvery-writeSoon-time.Since(written), a.queued)
		}
	}
}

// mustWrite reports whether the pending changes must be written sooner than writeEvery.
func (a *Archive) mustWrite() bool {
	if a.outdated.Load() || a.failure.Load() != nil || a.gaps.isUnsaved() {
		return true
	}
	// A crash would lose a record that is evicted but not yet written, so records are written well before their
	// eviction.
	maxPerJob := a.cfg.Recent.AssuredPerJob() / 2
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.evicted || len(a.pending) >= chunk {
		return true
	}
	perJob := make(map[string]int)
	for _, r := range a.pending {
		perJob[r.Job()]++
		if perJob[r.Job()] >= maxPerJob {
			return true
		}
	}
	return false
}

// readForPeer is like read, but flushes only if mustWrite is true. Peers get the pending records from the history.
func (a *Archive) readForPeer(do func(*txn) error) error {
	if a.mustWrite() {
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
