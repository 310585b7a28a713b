package history

import (
	"cmp"
	"errors"

	bolt "go.etcd.io/bbolt"
)

// open loads the file. If only the commit of the result fails, as on a full disk, loop tries again.
func (w *writer) open() (err error) {
	w.marker, err = openMarker(w.cfg.Path)
	if err != nil {
		return err
	}
	var b *batch
	err = w.update(func(tx *bolt.Tx) (err error) {
		b, err = w.load(tx)
		return err
	})
	if b == nil || errors.Is(err, ErrDamaged) {
		return err
	}
	w.finishCommit(b, err)
	if err == nil {
		clear(w.wal.changes) // The commit includes what load has changed.
		// If its newest commit is damaged, bbolt silently uses the commit before. That commit must refer to this log too.
		_ = w.update(b.header.write)
	} else {
		w.openWithoutCommit()
	}
	return nil
}

// load reads the database and its log into memory, and returns the batch that it has written to the transaction.
func (w *writer) load(tx *bolt.Tx) (_ *batch, err error) {
	if err = prepare(tx); err != nil {
		return nil, err
	}
	w.recovered, err = readWAL(tx, walPath(w.cfg.Path))
	if err != nil {
		return nil, err
	}
	if w.recovered.canContinue() {
		w.wal.continueAfter(w.recovered)
	}
	if err = w.replay(tx); err != nil {
		return nil, err
	}
	if err = w.memory.load(tx); err != nil {
		return nil, err
	}
	w.memory.replayed = w.recovered.records()
	w.fenceLostGrants(w.recovered, readTime(tx, keyAlive))
	w.openWAL()
	w.scaleWAL(tx)
	w.reserveWAL()
	b := w.take()
	// The recovered runs are those of an earlier agent too, so their pending reports are read back.
	if err = cmp.Or(b.write(tx), read(tx, bucketUnreported, w.memory.loadUnreported)); err != nil {
		return nil, err
	}
	return b, nil
}

// replay writes the logs of the previous agent to the database, and runs the migrations. Each transaction
// repeats this until one has been committed.
func (w *writer) replay(tx *bolt.Tx) error {
	if w.recovered == nil {
		return nil
	}
	if err := prepare(tx); err != nil {
		return err
	}
	return cmp.Or(replayCopies(tx, w.cfg.Path), w.recovered.write(tx), migrate(tx, w.cfg.Now()))
}

// openWithoutCommit puts the log into use on a full disk, and locks out older versions. It commits only the header,
// which fits into the pages that earlier commits have freed; see storeLast.
func (w *writer) openWithoutCommit() {
	h := header{format: formatInUse, wal: w.recovered.id, walSequence: w.recovered.committed, walReserved: w.reserved}
	// The next agent would not repeat importProgress if it found entries in the log.
	startsLog := h.wal == "" && w.wal.file != nil && w.memory.LocalKV.Get(UnfinishedValue) == nil
	if startsLog {
		h.wal, h.walSequence = w.wal.id, 0
	}
	if w.update(h.write) == nil && startsLog {
		w.wal.active = true
	}
	if !w.wal.active {
		w.wal.skip()
	}
}
