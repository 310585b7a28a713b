package output

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/run/stall"
)

// flushDelay is how long lines wait in memory for more to be compressed with them.
const flushDelay = 100 * time.Millisecond

// The ends of file names.
const (
	suffixOther   = ".gz"
	suffixSuccess = ".ok.gz"
	suffixParts   = ".more"
	suffixTemp    = ".tmp"
)

// Config is what a Store needs. All fields are required.
type Config struct {
	Dir     string       // created with the first output
	Limit   func() int64 // bytes of output to keep of a run, before compression
	HasRoom func() bool  // if not, output is dropped
	Logger  hclog.Logger
}

// Store has the output of the runs of one node. It is safe for concurrent use. A nil Store keeps nothing.
type Store struct {
	cfg     Config
	size    atomic.Int64
	scanned sync.Once
	failure atomic.Pointer[failure] // the newest one; may be nil
	warning rate.Sometimes
	disk    stall.Gate // for all that a Writer does, so that a disk that hangs holds up no run

	replacing sync.RWMutex // locked while the file of a day is replaced, and for reading by each append

	wake, stop chan struct{}
	flusher    sync.WaitGroup

	mu     sync.Mutex         // taken after that of a Writer; guards what follows
	active map[string]*Writer // by run
	dirty  []*Writer          // have lines in memory
}

// Open returns a Store that works until Close. It does not touch the disk.
func Open(cfg Config) *Store {
	s := &Store{
		cfg: cfg, warning: rate.Sometimes{Interval: time.Minute}, active: map[string]*Writer{},
		wake: make(chan struct{}, 1), stop: make(chan struct{}),
	}
	s.flusher.Go(s.flushLoop)
	return s
}

// Close writes the lines that are still in memory.
func (s *Store) Close() {
	close(s.stop)
	s.flusher.Wait()
	s.flush()
}

// flushLoop writes for all runs in turn, so that a thousand runs do not occupy a thousand threads.
func (s *Store) flushLoop() {
	for {
		select {
		case <-s.wake:
		case <-s.stop:
			return
		}
		select {
		case <-time.After(flushDelay):
			s.flush()
		case <-s.stop:
			return
		}
	}
}

func (s *Store) flush() {
	s.mu.Lock()
	dirty := s.dirty
	s.dirty = nil
	s.mu.Unlock()
	for _, w := range dirty {
		w.flushIdle()
	}
}

// flushSoon queues a Writer for the next flush.
func (s *Store) flushSoon(w *Writer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active[w.id] = w
	s.dirty = append(s.dirty, w)
	notify.Send(s.wake)
}

// writer returns the Writer of a run in progress that has printed something, or nil.
func (s *Store) writer(id string) *Writer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.active[id]
}

// validID reports whether a text is a run ID: 32 hex digits, of which 12 are the milliseconds of its start.
func validID(id string) bool {
	return len(id) == idLength && strings.Trim(id, "0123456789abcdef") == ""
}

// startOf returns the time in a valid run ID.
func startOf(id string) time.Time {
	started, _ := strconv.ParseInt(id[:12], 16, 64)
	return time.UnixMilli(started)
}

// place names the files of one run.
type place struct{ folder, id string }

// place returns where the output of a run is. The hash separates jobs whose names differ only in case, or in
// characters that a file name cannot have.
func (s *Store) place(job, id string) place {
	name := strings.Map(func(r rune) rune {
		isAlphanumeric := r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		if isAlphanumeric || r == '-' {
			return r
		}
		return '_'
	}, job)
	sum := sha256.Sum256([]byte(job))
	return place{filepath.Join(s.cfg.Dir, fmt.Sprintf("%.48s-%x", name, sum[:8])), id}
}

func (p place) file(suffix string) string { return filepath.Join(p.folder, p.id+suffix) }

// part returns the file of a part of a run in progress. Part 0 is the beginning.
func (p place) part(n int) string {
	if n == 0 {
		return p.file(suffixOther)
	}
	return filepath.Join(p.file(suffixParts), fmt.Sprintf("%09d%s", n, suffixOther))
}

// parts lists the numbers of the parts that may exist, in order.
func (p place) parts() []int {
	numbers := []int{0}
	entries, _ := os.ReadDir(p.file(suffixParts)) // most runs have none
	for _, e := range entries {
		if n, err := strconv.Atoi(strings.TrimSuffix(e.Name(), suffixOther)); err == nil && n > 0 {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// day returns the file that has the output if it is short.
func (p place) day(suffix string) string {
	return filepath.Join(p.folder, startOf(p.id).UTC().Format(time.DateOnly)+suffix)
}

var errNoRoom = errors.New("the disk is nearly full, or history.maxSize is used up")

// write changes files, and logs a failure. After stall.ErrStalled, change may still be running, so it must not
// use the fields of a Writer.
func (s *Store) write(change func() error) error {
	err := s.disk.Do(change)
	if err != nil {
		s.warning.Do(func() { s.cfg.Logger.Warn("output of jobs is not stored", "error", err) })
		if !errors.Is(err, errNoRoom) && !errors.Is(err, stall.ErrStalled) { // A full or slow disk is reported separately, and history.maxSize is the user's choice.
			s.failure.Store(&failure{err, time.Now()})
		}
	}
	return err
}

// failure is a write that has failed.
type failure struct {
	err error
	at  time.Time
}

// failureShown is how long Err reports a failure. A later write does not end it, because a disk without free inodes
// still accepts writes to existing files.
const failureShown = 10 * time.Minute

// Err returns why output could not be stored recently, or nil. s may be nil.
func (s *Store) Err() error {
	if s == nil {
		return nil
	}
	if f := s.failure.Load(); f != nil && time.Since(f.at) < failureShown {
		return f.err
	}
	return nil
}

// append adds a block to a file.
func (s *Store) append(path string, data []byte) error {
	if !s.cfg.HasRoom() {
		return errNoRoom
	}
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	const flags = os.O_WRONLY | os.O_CREATE | os.O_APPEND
	f, err := os.OpenFile(path, flags, 0o600)
	for tries := 0; errors.Is(err, fs.ErrNotExist) && tries < 2; tries++ { // Remove deletes empty folders
		err = os.MkdirAll(filepath.Dir(path), 0o700)
		if err == nil {
			f, err = os.OpenFile(path, flags, 0o600)
		}
	}
	if err != nil {
		return err
	}
	n, err := f.Write(data)
	if end, errSeek := f.Seek(0, io.SeekCurrent); errSeek == nil && n > 0 {
		start := end - int64(n)
		if err != nil {
			_ = os.Truncate(path, start) // the next block must follow a whole one
		} else {
			s.size.Add(onDisk(end) - onDisk(start))
		}
	}
	return errors.Join(err, f.Close())
}
