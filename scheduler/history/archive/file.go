package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// file is the database, which can shrink while it is in use.
type file struct {
	path string
	now  func() time.Time
	used atomic.Bool // whether a transaction has run since the last call of release

	writing sync.Mutex
	changed map[bucketKey]bool // the keys written while shrink copies the file; guarded by writing
	// isMigrated is set before openFile returns.
	isMigrated bool

	swap sync.RWMutex // locked to replace db
	db   *boltfile.File
}

// bucketKey is a key in one of the buckets.
type bucketKey struct {
	bucket bucket
	key    string
}

// openFile opens or creates the file, and calls load in its first transaction. The coverage of a new file starts at
// began.
func openFile(path string, began time.Time, now func() time.Time, load func(*txn) error) (*file, error) {
	_ = os.Remove(path + ".shrunk") // from a crash
	db, err := boltfile.OpenOrCreate(path, time.Second)
	if err != nil {
		return nil, err
	}
	f := &file{path: path, now: now, db: db}
	err = f.update(func(t *txn) error {
		switch found := t.get(bucketMeta, keyFormat); {
		case found == nil:
			t.put(bucketMeta, keyFormat, []byte(format))
			t.put(bucketMeta, keyID, []byte(rand.Text()))
			t.setTime(keyBegan, began)
		case string(found) != format:
			return fmt.Errorf("format %q is not supported by this version, which writes %q", found, format)
		}
		// Peers remember the record numbers, so a file that was restored from a backup must not reuse any number.
		log := t.bucket(bucketLog)
		sequence := max(log.Sequence(), nanos(now())/1000)
		return cmp.Or(log.SetSequence(sequence), load(t))
	})
	if err == nil {
		err = f.migrate()
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return f, nil
}

// view runs a read transaction. It should be short, because the file cannot grow meanwhile.
func (f *file) view(do func(*txn) error) error {
	return f.transact((*bolt.DB).View, do)
}

// update runs a write transaction.
func (f *file) update(do func(*txn) error) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	return f.transact((*bolt.DB).Update, func(t *txn) error {
		t.changed = f.changed
		err := do(t)
		t.setTime(keyAlive, f.now())
		if f.isMigrated {
			t.markMigrated()
		}
		return err
	})
}

func (f *file) transact(begin func(*bolt.DB, func(*bolt.Tx) error) error, do func(*txn) error) error {
	f.swap.RLock()
	defer f.swap.RUnlock()
	if f.db == nil {
		return bolterrors.ErrDatabaseNotOpen
	}
	f.used.Store(true)
	return boltfile.Guard(func() error {
		return begin(f.db.DB, func(tx *bolt.Tx) error {
			t := &txn{tx: tx}
			err := do(t)
			return cmp.Or(t.err, err)
		})
	})
}

// usage returns the bytes in pages with data, and in all pages.
func (f *file) usage() (used, size int64) {
	f.swap.RLock()
	defer f.swap.RUnlock()
	if f.db == nil {
		return 0, 0
	}
	return f.db.Usage()
}

// release takes the pages that were read out of the memory of this process. They stay in the kernel's cache.
func (f *file) release() {
	if f.used.Load() {
		_ = f.view(func(t *txn) error {
			unmapPages(t.tx.DB().Info().Data, t.tx.Size())
			return nil
		})
		f.used.Store(false)
	}
}

// shrink replaces the file with a copy that has no free pages. It copies in steps, so that other transactions can run
// meanwhile. At the end, it blocks new transactions and copies the keys that have changed.
func (f *file) shrink(ctx context.Context) error {
	f.writing.Lock()
	f.changed = make(map[bucketKey]bool)
	f.writing.Unlock()
	stop := sync.OnceFunc(func() {
		f.writing.Lock()
		f.swap.Lock()
	})
	next, err := f.db.Replace(func(to *bolt.DB) error {
		for b := range bucket(len(bucketNames)) {
			for from := []byte{}; from != nil; {
				step := func(old, next *txn) { from = copyStep(old, next, b, from) }
				if err := cmp.Or(ctx.Err(), f.copy(to, step)); err != nil {
					return err
				}
			}
		}
		if err := to.Sync(); err != nil { // Sync most of the data before other transactions are blocked.
			return err
		}
		stop()
		return f.copy(to, f.copyChanged)
	})
	stop()
	f.db = next
	f.changed = nil
	f.swap.Unlock()
	f.writing.Unlock()
	return err
}

// copy calls do with a read transaction of this file, and a write transaction of the target database.
func (f *file) copy(to *bolt.DB, do func(old, next *txn)) error {
	return f.db.View(func(from *bolt.Tx) error {
		return to.Update(func(tx *bolt.Tx) error {
			old, next := &txn{tx: from}, &txn{tx: tx}
			do(old, next)
			return cmp.Or(old.err, next.err)
		})
	})
}

// copyStep copies the next keys of a bucket. It returns the key at which to continue, or nil at the end.
func copyStep(old, next *txn, b bucket, from []byte) []byte {
	n := 0
	for key, value := range old.from(b, nil, from) {
		n++
		if n > 10*chunk {
			return bytes.Clone(key)
		}
		next.put(b, key, value)
	}
	return nil
}

func (f *file) copyChanged(old, next *txn) {
	for p := range f.changed {
		if value := old.get(p.bucket, []byte(p.key)); value != nil {
			next.put(p.bucket, []byte(p.key), value)
		} else {
			next.delete(p.bucket, []byte(p.key))
		}
	}
	for b := range bucket(len(bucketNames)) {
		next.fail(next.bucket(b).SetSequence(old.bucket(b).Sequence()))
	}
}

// close updates keyAlive for the next agent, and closes the file.
func (f *file) close() error {
	_ = f.update(func(*txn) error { return nil })
	f.swap.Lock()
	defer f.swap.Unlock()
	db := f.db
	f.db = nil
	if db == nil {
		return nil
	}
	return db.Close()
}
