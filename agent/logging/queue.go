package logging

import (
	"bytes"
	"io"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/run/stdio"
)

const (
	// queueLimit is how many bytes of lines may wait. The lines of 10,000 runs fit.
	queueLimit = 4 << 20
	// blockedAfter is how long a write may take until the log counts as blocked.
	blockedAfter = 4 * time.Second
	// drainWait is how long the queue may delay the end of a reload or of the agent.
	drainWait = 2 * time.Second
)

// queue writes lines in the background and in order, because the scheduler logs while it holds its lock. A pipe that nobody
// reads or a disk that hangs would otherwise stop all jobs.
type queue struct {
	lost func(lines int) // called when the lines before the dropped ones are written

	mu      sync.Mutex // guards what follows
	waiting []entry
	size    int           // bytes that are not written yet
	dropped int           // lines; once there is one, all are dropped until the queue is empty
	began   time.Time     // of the write in progress
	idle    chan struct{} // closed when work ends; nil: it is not running
}

// entry is a line for a writer.
type entry struct {
	to   io.Writer
	text []byte
}

// queued is a writer behind a queue.
type queued struct {
	queue *queue
	to    io.Writer
}

// Write queues or drops one line.
func (w queued) Write(line []byte) (int, error) {
	q := w.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.dropped > 0 || q.size > queueLimit {
		q.dropped++
		return len(line), nil
	}
	q.add(w.to, line)
	return len(line), nil
}

// closer closes a file when it is written to.
type closer struct{ *logFile }

func (c closer) Write([]byte) (int, error) { return 0, c.Close() }

// close closes the file of a target, which may be nil, after its lines are written.
func (q *queue) close(t *Target) {
	if t == nil || t.file == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(closer{t.file}, nil)
}

// add appends a line; mu is held.
func (q *queue) add(to io.Writer, line []byte) {
	q.waiting = append(q.waiting, entry{to, bytes.Clone(line)})
	q.size += len(line)
	if q.idle == nil {
		q.idle, q.began = make(chan struct{}), time.Now()
		go q.work() // drain waits for it
	}
}

// work writes until the queue is empty.
func (q *queue) work() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.waiting) > 0 {
		e := q.waiting[0]
		q.waiting[0], q.waiting, q.began = entry{}, q.waiting[1:], time.Now()
		q.mu.Unlock()
		_ = stdio.Write(e.to, e.text) // there is no other place for an error
		q.mu.Lock()
		q.size -= len(e.text)
		if len(q.waiting) == 0 && q.dropped > 0 {
			lines := q.dropped
			q.dropped = 0
			q.mu.Unlock()
			q.lost(lines)
			q.mu.Lock()
		}
	}
	close(q.idle)
	q.waiting, q.idle = nil, nil
}

// blocked reports whether a write hangs, or lines are being dropped.
func (q *queue) blocked() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped > 0 || q.idle != nil && time.Since(q.began) >= blockedAfter
}

// drain waits until the queue is empty, but at most drainWait.
func (q *queue) drain() {
	q.mu.Lock()
	idle := q.idle
	q.mu.Unlock()
	if idle != nil && !q.blocked() {
		select {
		case <-idle:
		case <-time.After(drainWait):
		}
	}
}
