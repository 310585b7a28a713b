package votes

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// closeAfter closes the file unless err is a panic of bbolt. Close could then block forever, so
// the file stays open and locked until the process exits.
func closeAfter(db *boltfile.File, err error) error {
	if errors.Is(err, boltfile.ErrPanicked) {
		return nil
	}
	return db.Close()
}

// createFile durably creates the file and its directory, unless the file exists.
func createFile(path string, h head, votes []election.Vote) (made bool, err error) {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return false, err
	}
	made, err = boltfile.Create(path, func(tx *bolt.Tx) error { return fill(tx, h, election.Memory{Votes: votes}) })
	if !made {
		return false, err
	}
	return true, syncDir(path)
}

// syncDir makes the directory entry of path durable.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory
	}
	d, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// openFile opens an existing file and locks it.
func openFile(path string, lockWait time.Duration) (*boltfile.File, health, error) {
	until := time.Now().Add(lockWait)
	for {
		db, health, err := openOnce(path, time.Until(until))
		if !errors.Is(err, errReplaced) {
			return db, health, err
		}
	}
}

// errReplaced means that the file was replaced while this process waited for its lock.
var errReplaced = errors.New("the file was replaced")

func openOnce(path string, lockWait time.Duration) (db *boltfile.File, h health, err error) {
	switch info, err := os.Stat(path); {
	case err != nil:
		return nil, 0, err
	case !info.Mode().IsRegular():
		return nil, 0, errors.New("it is not a regular file")
	case info.Size() == 0:
		return nil, 0, fmt.Errorf("%w: it is empty", ErrDamaged) // bbolt would initialise it
	}
	db, err = boltfile.Open(path, 0, lockWait)
	var system syscall.Errno
	switch {
	case errors.As(err, &system), errors.Is(err, ErrLocked), errors.Is(err, ErrDamaged):
		return nil, 0, err
	case err != nil: // bbolt's validation errors have no common type
		return nil, 0, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	named, err := os.Stat(path)
	if err == nil {
		var locked fs.FileInfo
		if locked, err = db.Handle.Stat(); err == nil && !os.SameFile(named, locked) {
			err = errReplaced
		}
	}
	if err == nil {
		h, err = examine(db.Handle)
	}
	if err != nil {
		return nil, 0, errors.Join(err, db.Close())
	}
	return db, h, nil
}

// health is the state of a file's two meta pages.
type health int

const (
	intact      health = iota
	metaDamaged        // one of the two is damaged: the newest transaction may be missing
)

// Layout of bbolt's meta pages. Pages 0 and 1 describe the last even and the last odd transaction,
// each with a checksum. If the newer page is damaged, bbolt silently uses the older one.
const (
	metaAt      = 16 // after the page header
	metaLen     = 64
	metaMagic   = 0xED0CDAED
	pageSizeAt  = 8
	pagesAt     = 40 // the number of pages in use
	txAt        = 48
	sumAt       = 56
	maxPageSize = 64 << 10
)

// examine checks the meta pages and the size of the file.
func examine(f *os.File) (health, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	var metas [][]byte
	first, err := readMeta(f, 0, 0)
	if err != nil {
		return 0, err
	}
	if first != nil {
		metas = append(metas, first)
	}
	for size := int64(1 << 10); size <= maxPageSize; size *= 2 {
		second, err := readMeta(f, size, 1)
		if err != nil {
			return 0, err
		}
		if second != nil && int64(binary.NativeEndian.Uint32(second[pageSizeAt:])) == size {
			metas = append(metas, second)
			break
		}
	}
	var size uint64 // according to the newest meta page
	var newest uint64
	for _, m := range metas {
		if tx := binary.NativeEndian.Uint64(m[txAt:]); tx >= newest {
			newest = tx
			size = binary.NativeEndian.Uint64(m[pagesAt:]) * uint64(binary.NativeEndian.Uint32(m[pageSizeAt:]))
		}
	}
	switch {
	case len(metas) == 0:
		return 0, fmt.Errorf("%w: both meta pages are corrupt", ErrDamaged)
	case uint64(info.Size()) < size: //nolint:gosec // a size is never negative
		return 0, fmt.Errorf("%w: it has %d bytes and should have %d", ErrDamaged, info.Size(), size)
	case len(metas) == 1:
		return metaDamaged, nil
	}
	return intact, nil
}

// readMeta returns the meta page at an offset, or nil if it is damaged or not the expected page.
func readMeta(f *os.File, at int64, page uint64) ([]byte, error) {
	m := make([]byte, metaLen)
	if _, err := f.ReadAt(m, at+metaAt); errors.Is(err, io.EOF) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	h := fnv.New64a()
	h.Write(m[:sumAt])
	if binary.NativeEndian.Uint32(m) != metaMagic || binary.NativeEndian.Uint64(m[sumAt:]) != h.Sum64() ||
		binary.NativeEndian.Uint64(m[txAt:])%2 != page {
		return nil, nil
	}
	return m, nil
}
