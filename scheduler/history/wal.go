package history

import (
	"context"
	"crypto/rand"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/yacron2/yacron2/internal/boltfile"
	"github.com/yacron2/yacron2/internal/notify"
)

// A bbolt commit writes tens of kilobytes, which is too much for each start and end of a run. So all changes go to a
// write-ahead log first, and the database is committed only occasionally.
//
// Each entry of the log has a sequence number, and the database stores the number of the last entry that it includes.
// Recovery applies the following entries for as long as none is missing (wal_recovery.go). If an entry cannot be written,
// nothing counts as durable until the next commit. Once the database includes all entries, the file is overwritten from
// its beginning, so that most syncs have no metadata to store.
//
// On a full disk, commits fail first. The log keeps working in its reserved space (wal_reserve.go). When the reserve is
// used up, only the marker protects new grants (marker.go).
//
// Appending has its own goroutine, which waits neither for a sync nor for a commit. A process keeps running when the
// agent is killed, so its identity must reach the file at once.

// WALFile is what the write-ahead log needs of its file. Sync can be called during another method.
type WALFile interface {
	io.WriterAt
	io.Closer
	Sync() error
}

// walPath returns the path of the write-ahead log of a history file.
func walPath(path string) string { return path + ".wal" }

// appendWait is how long a start waits for its entry, so that a disk that hangs does not stop jobs.
const appendWait = time.Second

// wal is the state of the write-ahead log. The DB's mu guards the fields after done.
type wal struct {
	id   string // distinguishes the entries from older content of the file
	wake chan struct{}
	quit chan struct{}
	done chan struct{}

	file   WALFile // nil if it could not be created
	active bool    // the database refers to this log, so the entries of an earlier log may be overwritten
	size   int64   // where the next entry goes

	changes map[key]any     // for the next entry
	waiting []chan struct{} // closed when the next entry has been written
	stalled bool            // a wait has timed out, and no write has finished since

	last      uint64 // the sequence number of the newest entry
	written   uint64 // that of the newest entry in the file
	synced    uint64 // that of the newest entry up to which all entries are durable
	lost      uint64 // that of the newest entry that is not safely in the file
	committed uint64 // that of the newest entry that the database includes
}

func newWAL() *wal {
	return &wal{
		id: rand.Text()[:16], changes: make(map[key]any),
		wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
	}
}

// continueAfter appends to the log of the previous agent. Unlike a new log, this works without a commit.
func (l *wal) continueAfter(previous *recoveredWAL) {
	l.id = previous.id
	l.active = true
	l.size = previous.end
	l.last, l.written = previous.last(), previous.last()
	l.synced, l.committed = previous.committed, previous.committed
}

// hasGap reports whether recovery would stop before the newest entry.
func (l *wal) hasGap() bool { return l.lost > l.committed }

// skip gives up the changes that wait for an entry. They reach the disk with the next commit.
func (l *wal) skip() {
	l.last++
	l.lost = l.last
	l.changes = make(map[key]any)
}

// openWAL creates the file of the log, unless it is open. If that fails, for example for lack of inodes, each change is
// committed to the database instead.
func (w *writer) openWAL() {
	if w.wal.file != nil {
		return
	}
	file, err := os.OpenFile(walPath(w.cfg.Path), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return
	}
	disableCopyOnWrite(file)
	if boltfile.SyncDir(filepath.Dir(w.cfg.Path)) != nil {
		file.Close()
		return
	}
	var opened WALFile = dataFile{file}
	if w.cfg.WrapWAL != nil {
		opened = w.cfg.WrapWAL(opened)
	}
	w.locked(func() { w.wal.file = opened })
}

// appendSoon makes the changes so far survive a crash of this process, without waiting for that.
func (w *writer) appendSoon() {
	if w != nil {
		notify.Send(w.wal.wake)
	}
}

// appended is like appendSoon, and returns a channel that is closed after the write.
func (w *writer) appended() <-chan struct{} {
	written := make(chan struct{})
	w.locked(func() { w.wal.waiting = append(w.wal.waiting, written) })
	w.appendSoon()
	return written
}

// awaitWAL waits until the changes so far would survive a crash of this process, but at most appendWait. After a
// timeout, no call waits until a write has returned.
func (w *writer) awaitWAL() {
	var stalled, needsCommit bool
	w.locked(func() { stalled = w.wal.stalled })
	if stalled {
		w.appendSoon()
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), appendWait)
	defer cancel()
	select {
	case <-w.appended():
		w.locked(func() { needsCommit = w.wal.hasGap() && w.err == nil })
	case <-w.wal.done:
	case <-ctx.Done():
		w.locked(func() { w.wal.stalled = true })
		w.appendSoon() // The write may have finished just now.
	}
	if needsCommit {
		_ = w.memory.flush(ctx) // The writer logs a failure.
	}
}

// appendEntries writes an entry whenever one is requested, until Close.
func (w *writer) appendEntries() {
	defer close(w.wal.done)
	for {
		select {
		case <-w.wal.wake:
			w.appendEntry()
		case <-w.wal.quit:
			return
		}
	}
}

func (w *writer) appendEntry() {
	l, now := w.wal, w.memory.now()
	w.memory.mu.Lock()
	changes, waiting := l.changes, l.waiting
	l.changes, l.waiting = make(map[key]any), nil
	defer func() {
		for _, done := range waiting {
			close(done)
		}
	}()
	if len(changes) == 0 && w.err != nil { // Retries must not use up the reserve.
		l.stalled = false
		w.memory.mu.Unlock()
		return
	}
	if l.written <= l.committed {
		l.size = 0
	}
	l.last++
	entry := walEntry{Log: l.id, Sequence: l.last, Synced: new(l.synced), progress: w.progress(now)}
	file, at := l.file, l.size
	isUsable := l.active && file != nil
	w.memory.mu.Unlock()

	line, err := entry.encode(changes)
	end := at + int64(len(line))
	written := false
	if err == nil && isUsable && end <= w.walLimit() {
		_, err = file.WriteAt(line, at)
		written = err == nil
	}

	w.locked(func() {
		l.stalled = false
		if written {
			l.size, l.written = end, entry.Sequence
		} else {
			l.lost = max(l.lost, entry.Sequence) // The commit that follows reports a failing disk.
		}
	})
}

// syncWAL reports whether it has made all entries so far durable.
func (w *writer) syncWAL() bool {
	l := w.wal
	var written uint64
	var hasGap bool
	w.locked(func() { written, hasGap = l.written, l.hasGap() })
	if hasGap || l.file == nil {
		return false
	}
	err := l.file.Sync()
	w.locked(func() {
		if err == nil {
			l.synced = max(l.synced, written)
		} else { // After a failed sync, the kernel may drop the pages, so a later sync proves nothing.
			l.lost = l.last
		}
	})
	return err == nil
}
