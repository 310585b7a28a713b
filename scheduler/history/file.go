package history

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/yacron2/yacron2/internal/boltfile"
)

var (
	// ErrLocked means that another process has the file open.
	ErrLocked = boltfile.ErrLocked
	// ErrDamaged means that the file is corrupt.
	ErrDamaged = boltfile.ErrDamaged
)

// FileConfig holds the settings of a File.
type FileConfig struct {
	Path   string
	Node   string       // whose records these are; another name makes it another origin
	Logger hclog.Logger // nil: none

	Limits Limits
	Now    func() time.Time // nil: time.Now

	// WriteDelay is how long changes are gathered before they are written together,
	// which is what a crash may lose.
	WriteDelay time.Duration
	// QueueLimit is how many changes may wait to be written. Beyond it, and after a
	// failed write, everything is written anew instead, so nothing is lost but time.
	QueueLimit int
	// AliveEvery is the heartbeat interval while runs are active. The last heartbeat becomes the end time
	// of runs lost in a crash.
	AliveEvery time.Duration
	// LockWait is how long to wait for a process that has the file open.
	LockWait time.Duration
}

// DefaultFileConfig returns the usual configuration for a file at path.
func DefaultFileConfig(path string) FileConfig {
	return FileConfig{
		Path:       path,
		Limits:     DefaultLimits(),
		WriteDelay: 100 * time.Millisecond,
		QueueLimit: 65_536,
		AliveEvery: 30 * time.Second,
		LockWait:   time.Second,
	}
}

// File is a Store in a bbolt file. It reads from memory and writes behind: no method but SetPause,
// ClearPause, Output, Flush and Close waits for the disk. If writes fail, the store continues in memory,
// logs the error and retries.
type File struct {
	*Memory
	db     *bolt.DB
	writer *writer
	log    hclog.Logger
}

// numbersLost is more than the number of changes that a crash can lose.
const numbersLost = 1 << 20

// maxLostLogged is how many lost runs the log names.
const maxLostLogged = 20

// OpenFile opens or creates the file. Runs that were active when the previous agent died are returned by
// Started if their process exists, and recorded as Lost otherwise. A damaged or locked file is an error
// and stays unchanged.
func OpenFile(cfg FileConfig) (*File, error) {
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

// withHint adds a hint for the operator to an error.
func withHint(err error) error {
	switch {
	case errors.Is(err, ErrLocked):
		return fmt.Errorf("%w (stop the other agent, or give each a data directory of its own)", err)
	case errors.Is(err, ErrDamaged), errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum), errors.Is(err, bolterrors.ErrVersionMismatch):
		return fmt.Errorf("%w (move the file away: the agent then begins a new one, without the runs and the pauses of before)", err)
	}
	return err
}

func openFile(cfg FileConfig) (f *File, err error) {
	db, err := openDB(cfg.Path, cfg.LockWait)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			db.Close()
		}
	}()
	f = &File{Memory: NewMemoryWith(cfg.Limits, cfg.Now), db: db, log: cfg.Logger}
	marks, err := openMarks(cfg.Path)
	if err != nil {
		return nil, err
	}
	f.writer = newWriter(cfg, db, f.Memory, marks)
	if err := boltfile.Guard(f.load); err != nil {
		marks.file.Close()
		return nil, err
	}
	f.writer.start()
	return f, nil
}

// load fills the memory from the file and closes lost runs.
func (f *File) load() error {
	m := f.Memory
	m.mu.Lock()
	defer m.mu.Unlock()
	m.journal = f.writer // what does not fit any more is dropped from the file, too
	err := f.db.Update(func(tx *bolt.Tx) error {
		if err := prepare(tx); err != nil {
			return err
		}
		if err := read(tx.Bucket(bucketRuns), func(key []byte, run *Run) {
			k := &record[Run]{number: numberOf(key), value: *run}
			m.next = max(m.next, k.number)
			m.indexRun(k)
		}); err != nil {
			return err
		}
		if err := read(tx.Bucket(bucketMissed), func(key []byte, missed *Missed) {
			k := &record[Missed]{number: numberOf(key), value: *missed}
			m.next = max(m.next, k.number)
			m.indexMissed(k)
		}); err != nil {
			return err
		}
		if err := read(tx.Bucket(bucketPauses), func(_ []byte, pause *Pause) {
			m.pauses[pause.Job] = *pause
		}); err != nil {
			return err
		}
		// A crash may have lost the newest changes, whose numbers other nodes know.
		meta := tx.Bucket(bucketMeta)
		m.next = max(m.next, numberOf(meta.Get(keyNumber))) + numbersLost
		m.recent.before = m.next
		m.watch.Until = instantOf(tx, keyWatched)
		if err := f.loadShared(tx); err != nil {
			return err
		}
		if err := f.writer.marks.restore(tx, m); err != nil {
			return err
		}
		if err := f.closeLost(tx); err != nil {
			return err
		}
		return meta.Put(keyNumber, numberKey(m.next))
	})
	m.sweep()
	return err
}

// closeLost records the previous agent's active runs as lost, unless their process exists.
func (f *File) closeLost(tx *bolt.Tx) error {
	m := f.Memory
	var lost []*record[Run]
	alive := instantOf(tx, keyAlive)
	if err := read(tx.Bucket(bucketStarted), func(_ []byte, run *Run) {
		if run.Process != nil && run.Process.Alive() {
			m.started.add(&record[Run]{number: m.number(), value: *run})
			return
		}
		run.Process, run.Token = nil, 0
		run.Outcome = Lost
		run.FinishedAt = run.StartedAt
		if alive.After(run.StartedAt) {
			run.FinishedAt = alive
		}
		run.FailReason = "the agent ended while the job was running"
		lost = append(lost, &record[Run]{number: m.number(), value: *run})
	}); err != nil {
		return err
	}
	for i, k := range lost {
		if i < maxLostLogged {
			f.log.Warn("a run is lost: it went on when the agent ended", "job", k.value.Job, "run", k.value.ID, "started", k.value.StartedAt)
		} else if i == maxLostLogged {
			f.log.Warn("more runs are lost", "more", len(lost)-maxLostLogged)
		}
		if err := putJSON(tx.Bucket(bucketRuns), numberKey(k.number), &k.value); err != nil {
			return err
		}
		if err := putJSON(tx.Bucket(bucketUnreported), []byte(k.value.ID), &k.value); err != nil {
			return err
		}
		if err := tx.Bucket(bucketStarted).Delete([]byte(k.value.ID)); err != nil {
			return err
		}
		m.indexRun(k)
	}
	return nil
}

// SetPause implements Store. After an error the pause is in force, but may not last
// through a restart.
func (f *File) SetPause(pause Pause) error {
	if err := f.Memory.SetPause(pause); err != nil {
		return err
	}
	return f.Flush(context.Background())
}

// ClearPause implements Store. After an error the pause is over, but may come back
// with a restart.
func (f *File) ClearPause(job string) (bool, error) {
	found, err := f.Memory.ClearPause(job)
	if err != nil || !found {
		return found, err
	}
	return true, f.Flush(context.Background())
}

// Output implements Store.
func (f *File) Output(job, id string) ([]Line, error) {
	if lines, err := f.Memory.Output(job, id); len(lines) > 0 || err != nil {
		return lines, err
	}
	lines, err := f.readOutput(id)
	if len(lines) > 0 || err != nil || !f.keeps(job, id) {
		return lines, err
	}
	// Perhaps it is not written yet.
	if err := f.Flush(context.Background()); err != nil {
		return nil, err
	}
	return f.readOutput(id)
}

func (f *File) readOutput(id string) (lines []Line, err error) {
	err = boltfile.Guard(func() error {
		return f.db.View(func(tx *bolt.Tx) error {
			data := tx.Bucket(bucketOutput).Get([]byte(id))
			if data == nil {
				return nil
			}
			return json.Unmarshal(data, &lines)
		})
	})
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		err = ErrClosed
	}
	return lines, err
}

// keeps reports whether the run is among the retained ones.
func (f *File) keeps(job, id string) bool {
	return slices.ContainsFunc(f.Runs(job), func(r Run) bool { return r.ID == id })
}

// Flush returns when everything that was added before is on the disk, or with the
// error that kept it from there.
func (f *File) Flush(ctx context.Context) error { return f.writer.flush(ctx) }

// Close implements Store. Runs in progress will be recorded as Lost.
func (f *File) Close() error {
	f.Memory.Close()
	if !f.writer.stop() {
		return nil // closed before
	}
	return cmp.Or(f.writer.lastErr(), f.writer.marks.stop(), f.db.Close())
}
