package history

import (
	"cmp"
	"os"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/diskspace"
)

// reserveShare limits the log's reserve to a quarter of the available space, so that the reserve does not fill a small disk.
const reserveShare = 4

// walSpare is how far the log may grow beyond commitSize while commits are slow or fail, as a multiple of FileConfig.WALSize.
const walSpare = 7

// scaleWAL sets commitSize to half the size of the database. If the records come from many nodes or jobs, even a small commit
// rewrites much of the database, so a large database must be committed less often.
func (w *writer) scaleWAL(tx *bolt.Tx) {
	w.walScale.Store(min(max(1, tx.Size()/2/w.cfg.WALSize), w.cfg.MaxWALScale))
}

// commitSize returns the size of the log, in bytes, at which its changes are committed to the database.
func (w *writer) commitSize() int64 { return w.walScale.Load() * w.cfg.WALSize }

// walLimit returns the maximum size of the log, in bytes.
func (w *writer) walLimit() int64 { return w.commitSize() + walSpare*w.cfg.WALSize }

// reserveWAL allocates the log's space in advance, so that entries can still be synced when the disk is full. The log
// also works without the reserve, and each commit tries again to get it.
func (w *writer) reserveWAL() {
	if w.wal.file == nil || w.reserved >= w.walLimit() {
		return
	}
	file, err := os.OpenFile(walPath(w.cfg.Path), os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return
	}
	available := info.Size() + diskspace.Of(file.Name()).Free
	size := min(w.walLimit(), max(info.Size(), available/reserveShare))
	if size <= w.reserved || allocate(file, size) != nil {
		return
	}
	// Each entry begins with a line break too, so a reserved log never begins with a different byte.
	_, err = file.WriteAt([]byte("\n"), 0)
	if cmp.Or(err, file.Sync()) == nil {
		w.reserved = size
	}
}

// appendZeros extends a file to the given size. It cannot overwrite an entry that is written at the same time.
func appendZeros(path string, size int64) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil {
		_, err = file.Write(make([]byte, max(0, size-info.Size())))
	}
	return cmp.Or(err, file.Close())
}
