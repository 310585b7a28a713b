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

// flushDelay is how long lines are buffered in memory, so that several lines can be compressed together.
const flushDelay = 100 * time.Millisecond

// The suffixes of file names.
const (
	suffixOther   = ".gz"
	suffixSuccess = ".ok.gz"
	suffixParts   = ".more"
	suffixTemp    = ".tmp"
)

// Config is what a Store needs. All fields are required.
type Config struct {
	Dir     string       // created with the first output
	Limit   func() int64 // how many bytes of output to keep per run, before compression
	HasRoom func() bool  // output is dropped while HasRoom returns false
	Logger  hclog.Logger
}

// Store keeps the output of one node's runs. It is safe for concurrent use. A nil Store keeps nothing.
type Store struct {
	cfg     Config
	size    atomic.Int64
	scanned sync.Once
	failure atomic.Pointer[failure] // the newest failed write, or nil
	warning rate.Sometimes
	disk    stall.Gate // limits how long a Writer waits, so that a hung disk does not block runs

	replacing sync.RWMutex // write-locked while a daily file is replaced; read-locked by each append

	wake, stop chan struct{}
	flusher    sync.WaitGroup

	mu     sync.Mutex         // guards the fields below; locked after Writer.mu
	active map[string]*Writer // by run ID
	dirty  []*Writer          // the Writers that have buffered lines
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

// validID reports whether id is a run ID: 32 hex digits, of which the first 12 are the start time in Unix
// milliseconds.
func validID(id string) bool {
	return len(id) == idLength && strings.Trim(id, "0123456789abcdef") == ""
}

// startOf returns the time in a valid run ID.
func startOf(id string) time.Time {
	started, _ := strconv.ParseInt(id[:12], 16, 64)
	return time.UnixMilli(started)
}

// runPaths names the files of one run.
type runPaths struct{ folder, id string }

// paths returns where the output of a run is. The hash separates jobs whose names differ only in case, or in
// characters that a file name cannot have.
func (s *Store) paths(job, id string) runPaths {
	name := strings.Map(func(r rune) rune {
		isAlphanumeric := r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		if isAlphanumeric || r == '-' {
			return r
		}
		return '_'
	}, job)
	sum := sha256.Sum256([]byte(job))
	return runPaths{filepath.Join(s.cfg.Dir, fmt.Sprintf("%.48s-%x", name, sum[:8])), id}
}

func (p runPaths) file(suffix string) string { return filepath.Join(p.folder, p.id+suffix) }

// part returns the file of a part of a run in progress. Part 0 is the beginning.
func (p runPaths) part(n int) string {
	if n == 0 {
		return p.file(suffixOther)
	}
	return filepath.Join(p.file(suffixParts), fmt.Sprintf("%09d%s", n, suffixOther))
}

// parts lists the numbers of the parts that may exist, in order.
func (p runPaths) parts() []int {
	numbers := []int{0}
	entries, _ := os.ReadDir(p.file(suffixParts)) // most runs have none
	for _, e := range entries {
		if n, err := strconv.Atoi(strings.TrimSuffix(e.Name(), suffixOther)); err == nil && n > 0 {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// dailyFile returns the path of the daily file, which collects the short outputs of the job's runs that started on the same
// day.
func (p runPaths) dailyFile(suffix string) string {
	return filepath.Join(p.folder, startOf(p.id).UTC().Format(time.DateOnly)+suffix)
}

var errNoRoom = errors.New("the disk is nearly full, or history.maxSize is used up")

// write calls change to modify files, and logs any failure. change must not use the fields of a Writer, because it
// may still be running after write has returned stall.ErrStalled.
func (s *Store) write(change func() error) error {
	err := s.disk.Do(change)
	if err != nil {
		s.warning.Do(func() { s.cfg.Logger.Warn("output of jobs is not stored", "error", err) })
		// A full or slow disk is reported separately, and history.maxSize is the user's choice.
		if !errors.Is(err, errNoRoom) && !errors.Is(err, stall.ErrStalled) {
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

// failureShown is how long Err reports a failure. A successful write does not clear the failure, because a disk
// without free inodes still accepts writes to existing files.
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
			_ = os.Truncate(path, start) // Remove the partial block, so that later blocks stay readable.
		} else {
			s.size.Add(onDisk(end) - onDisk(start))
		}
	}
	return errors.Join(err, f.Close())
}
