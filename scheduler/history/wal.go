package history

import (
	"os"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// walLimit bounds the write-ahead log, in bytes. Beyond it, a crash can lose the processes
// and the ends of the runs of the last tenth of a second.
const walLimit = 4 << 20

// wal is a write-ahead log beside the database, with the runs that have started or ended since its last
// commit, one JSON object a line. A process keeps running when the agent is killed, so its identity must be
// recorded at once; without fsync that is cheap, and a crash of the machine ends the processes anyway.
// Only its goroutine writes.
type wal struct {
	file *os.File
	wake chan struct{}
	done chan struct{}

	mu     sync.Mutex // guards what follows
	queue  []any      // of *Run and *Starting
	added  uint64     // lines that were ever queued
	clear  bool       // the file must be emptied before the queue is written
	closed bool
	// waiting are closed when the lines before them are in the file or the database.
	waiting []chan struct{}
}

// walPath returns the path of the write-ahead log of a history file.
func walPath(path string) string { return path + ".started" }

func openWAL(path string) (*wal, error) {
	file, err := os.OpenFile(walPath(path), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	l := &wal{file: file, wake: make(chan struct{}, 1), done: make(chan struct{}), clear: true}
	notify.Send(l.wake) // work begins once the database has what replayWAL found
	return l, nil
}

// add queues the start or the end of a run, which must not change any more.
func (l *wal) add(run any) {
	l.mu.Lock()
	l.queue = append(l.queue, run)
	l.added++
	l.mu.Unlock()
	notify.Send(l.wake)
}

// await waits until all lines are written, but at most a second, so that a disk that hangs does not
// stop replication.
func (l *wal) await() {
	written := make(chan struct{})
	l.mu.Lock()
	l.waiting = append(l.waiting, written)
	l.mu.Unlock()
	notify.Send(l.wake)
	select {
	case <-written:
	case <-l.done:
	case <-time.After(time.Second):
	}
}

// position returns the argument for committed.
func (l *wal) position() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.added
}

// committed empties the file if the database holds everything up to position and nothing
// was added since.
func (l *wal) committed(position uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if position == l.added && position > 0 {
		l.queue, l.clear, l.added = nil, true, 0
		notify.Send(l.wake)
	}
}

// work writes until stop.
func (l *wal) work() {
	defer close(l.done)
	size, text := 0, []byte(nil)
	for range l.wake {
		l.mu.Lock()
		queue, waiting, empty, closed := l.queue, l.waiting, l.clear, l.closed
		l.queue, l.waiting, l.clear = nil, nil, false
		l.mu.Unlock()
		if empty && l.file.Truncate(0) == nil {
			size = 0
		}
		if text = text[:0]; empty {
			text = nil // an idle agent keeps no buffer
		}
		for _, run := range queue {
			if longer, err := AppendJSON(text, run); err == nil {
				text = append(longer, '\n')
			}
		}
		if len(text) > 0 && size+len(text) <= walLimit {
			// The database is written soon, and reports errors.
			if _, err := l.file.WriteAt(text, int64(size)); err == nil {
				size += len(text)
			} else {
				_ = l.file.Truncate(int64(size)) // or the next line would continue a partial one
			}
		}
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
