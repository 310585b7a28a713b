package history

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/yacron2/yacron2/internal/boltfile"
)

var (
	// ErrLocked means that another process has the file open.
	ErrLocked = boltfile.ErrLocked
	// ErrDamaged means that the file is corrupt.
	ErrDamaged = boltfile.ErrDamaged
)

// FileConfig holds the settings of OpenFile.
type FileConfig struct {
	Path   string
	Node   string       // the name of this node; if the name changes, the DB gets a new replica ID
	Logger hclog.Logger // nil: none

	Limits Limits
	Now    func() time.Time // nil: time.Now

	// WriteDelay is how long changes are collected before they are written together. A crash may lose these changes.
	WriteDelay time.Duration
	// QueueLimit is how many changes may wait to be written. If there are more, the whole content is rewritten from
	// memory, which is slower but loses nothing.
	QueueLimit int
	// AliveEvery is the heartbeat interval while runs are active. The last heartbeat becomes the end time
	// of runs lost in a crash.
	AliveEvery time.Duration
	// WALSize is the size in bytes of the write-ahead log at which its changes are committed to a small database.
	WALSize int64
	// MaxWALScale is how many times larger that size may be for a large database. It bounds the time that recovery takes.
	MaxWALScale int64
	// WrapWAL lets a simulation intercept the writes to that log. It may be nil.
	WrapWAL func(WALFile) WALFile
	// LockWait is how long to wait for a process that has the file open.
	LockWait time.Duration

	// HandedOver has the IDs of the runs that the previous agent handed over, or left in containers. They are in progress, even
	// if their process has ended since.
	HandedOver map[string]bool
	// Boot identifies the current boot of the machine; see LeftRunning.
	Boot string
	// Outdated says that an agent has started jobs without this file since its last use; see LocalKV.Fence.
	Outdated bool
}

// DefaultFileConfig returns the usual configuration for a file at path.
func DefaultFileConfig(path string) FileConfig {
	return FileConfig{
		Path:        path,
		Limits:      DefaultLimits(),
		WriteDelay:  100 * time.Millisecond,
		QueueLimit:  65_536,
		AliveEvery:  30 * time.Second,
		WALSize:     1 << 20,
		MaxWALScale: 16,
		LockWait:    time.Second,
	}
}

// OpenFile opens or creates the file. Runs that were active when the previous agent died are returned by
// Started if their process exists, and recorded as Lost otherwise. A damaged or locked file is an error
// and stays unchanged.
func OpenFile(cfg FileConfig) (*DB, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	f, err := openFile(cfg)
	if err != nil {
		return nil, fmt.Errorf("history file %s: %w", cfg.Path, withHint(err))
	}
	return f, nil
}

// IsLocked reports whether an agent has a file open.
func IsLocked(path string) bool { return boltfile.IsLocked(path) }

// CheckPath returns an error if the path of the file no longer leads to the open file. Writes still succeed then, but the
// next agent does not find them.
func (h *DB) CheckPath() error {
	w := h.writer
	if w == nil {
		return nil
	}
	current, err := os.Stat(w.cfg.Path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(current, w.opened) {
		return fmt.Errorf("%s was deleted or replaced while the agent was using it, so a restart loses the history and the pauses", w.cfg.Path)
	}
	return nil
}

// withHint adds a hint for the operator to an error.
func withHint(err error) error {
	switch {
	case errors.Is(err, ErrLocked):
		return fmt.Errorf("%w (%s)", err, boltfile.LockedHint)
	case errors.Is(err, ErrDamaged), errors.Is(err, bolterrors.ErrVersionMismatch):
		return fmt.Errorf("%w (move the file away: the agent then creates a new one, without the earlier runs and pauses)", err)
	}
	return err
}

func openFile(cfg FileConfig) (*DB, error) {
	file, err := boltfile.OpenOrCreate(cfg.Path, cfg.LockWait)
	if err != nil {
		return nil, err
	}
	if used, size := file.Usage(); size-used > max(used, 1<<20) {
		file, err = file.Shrunk()
		if err != nil {
			return nil, err
		}
	}
	opened, err := os.Stat(cfg.Path)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	h := NewMemoryWith(cfg.Limits, cfg.Now)
	h.self = cfg.Node
	h.writer = &writer{
		cfg: cfg, db: file.DB, opened: opened, memory: h, wal: newWAL(), uncommitted: newBatch(), pending: new(request),
		wake: make(chan struct{}, 1), flushNow: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
	}
	if err := h.writer.open(); err != nil {
		return nil, errors.Join(err, h.writer.closeFiles())
	}
	go h.writer.appendEntries() // Close waits for both
	go h.writer.loop()
	return h, nil
}

// Close writes the pending changes and closes the file. It is idempotent.
func (h *DB) Close() error {
	first := h.change(func() { h.closed = true }) == nil
	w := h.writer
	if w == nil {
		return nil
	}
	if !first {
		<-w.done
		return nil
	}
	close(w.quit)
	<-w.done
	return cmp.Or(w.closeErr, w.closeFiles())
}

func (w *writer) closeFiles() (err error) {
	if w.wal.file != nil {
		err = w.wal.file.Close()
	}
	return cmp.Or(err, w.db.Close())
}
