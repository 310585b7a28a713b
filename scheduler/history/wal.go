package history

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// The limits of the write-ahead log, in bytes and lines. Beyond them, a crash can lose the processes and the ends of
// the runs since the last commit.
const walLimit, walLines = 4 << 20, 1 << 15

// wal is a write-ahead log beside the database, with the runs that have started or ended since its last
// commit, one JSON object a line. A process keeps running when the agent is killed, so its identity must be
// recorded at once; without fsync that is cheap, and a crash of the machine ends the processes anyway.
// Only its goroutine writes.
type wal struct {
	file walFile
	size int // of the file before work
	wake chan struct{}
	done chan struct{}

	mu      sync.Mutex // guards what follows
	lines   []walLine  // since the last commit
	written int        // how many of them work has taken
	clear   bool       // the file has older lines, which these replace
	closed  bool
	stalled bool // an await has timed out, and work has finished no write since
	// waiting are closed when the lines before them are in the file or the database.
	waiting []chan struct{}
}

// walLine is the start or the end of a run.
type walLine struct {
	Starting
	// Change is the number of the change with which the database has the run; 0: not known.
	Change uint64 `json:"change"`
}

// walFile is what a wal needs of an *os.File.
type walFile interface {
	io.ReadCloser
	io.WriterAt
	Truncate(size int64) error
}

// walPath returns the path of the write-ahead log of a history file.
func walPath(path string) string { return path + ".started" }

func openWAL(path string) (*wal, error) {
	file, err := os.OpenFile(walPath(path), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	return &wal{file: file, wake: make(chan struct{}, 1), done: make(chan struct{})}, nil
}

// discardOld removes the lines of the previous agent, which the database has now. It is called before work.
func (l *wal) discardOld() {
	l.clear = true
	notify.Send(l.wake)
}

// add queues the start or the end of a run, which must not change any more.
func (l *wal) add(line walLine) {
	l.mu.Lock()
	if len(l.lines) < walLines {
		l.lines = append(l.lines, line)
	}
	l.mu.Unlock()
	notify.Send(l.wake)
}

// await waits until all lines are written, but at most a second, so that a disk that hangs does not
// stop jobs. After that, no call waits until a write has returned.
func (l *wal) await() {
	written := make(chan struct{})
	l.mu.Lock()
	if l.stalled {
		l.mu.Unlock()
		return
	}
	l.waiting = append(l.waiting, written)
	l.mu.Unlock()
	notify.Send(l.wake)
	select {
	case <-written:
	case <-l.done:
	case <-time.After(time.Second):
		l.mu.Lock()
		l.stalled = true
		l.mu.Unlock()
		notify.Send(l.wake) // work may have finished just now
	}
}

// position returns the argument for committed.
func (l *wal) position() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.lines)
}

// committed removes the lines up to a position, which the database has now.
func (l *wal) committed(position int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if position > 0 {
		l.lines, l.written, l.clear = append([]walLine(nil), l.lines[position:]...), 0, true
		notify.Send(l.wake)
	}
}

// work writes until stop.
func (l *wal) work() {
	defer close(l.done)
	size := l.size
	for range l.wake {
		l.mu.Lock()
		lines, waiting, anew, closed := l.lines[l.written:], l.waiting, l.clear, l.closed
		l.written, l.waiting, l.clear = len(l.lines), nil, false
		l.mu.Unlock()
		at := size
		if anew {
			at = 0
		}
		var text []byte
		for _, line := range lines {
			if data, err := json.Marshal(line); err == nil && at+len(text)+len(data) < walLimit {
				text = append(append(text, data...), '\n')
			}
		}
		// The file is cut only afterwards, so that it always has the lines that the database lacks. Until then, no
		// older line may follow the new ones.
		end := at + len(text)
		if len(text) > 0 && end < size {
			text = append(text, bytes.Repeat([]byte{'\n'}, size-end)...)
		}
		_, err := l.file.WriteAt(text, int64(at)) // the database is written soon, and reports errors
		if err == nil {
			size = end
		}
		if anew || err != nil {
			_ = l.file.Truncate(int64(size))
		}
		l.mu.Lock()
		l.stalled = false
		l.mu.Unlock()
		for _, written := range waiting {
			close(written)
		}
		if closed {
			return
		}
	}
}

// stop ends work and closes the file.
func (l *wal) stop() error {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	notify.Send(l.wake)
	<-l.done
	return l.file.Close()
}
