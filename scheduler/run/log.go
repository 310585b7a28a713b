package run

import (
	"context"
	"errors"
	"io"
	"sync"
)

const (
	// LogLines is how many of the last lines of a run are kept for viewers.
	LogLines = 1000

	// followedLines replaces LogLines while someone follows the run: it is the
	// queue that all followers share, and how far one may fall behind.
	followedLines = 8192

	// logBytes bounds the live log whatever the length of its lines.
	logBytes = 4 << 20

	// nextLines bounds how many lines one call of Next returns.
	nextLines = 256
)

// ErrSubscriptionClosed is what Next returns after Close.
var ErrSubscriptionClosed = errors.New("subscription closed")

// Log holds the last lines of a run, both streams in the order of their arrival, and
// lets viewers follow it. It is independent of what is retained for the Result and
// may be kept when the Process is gone. All methods are safe for concurrent use.
type Log struct {
	mu     sync.Mutex
	queue  lineQueue
	next   uint64 // number of the next line; the queue ends before it
	wake   chan struct{}
	ended  bool
	follow int // open subscriptions
}

// NewLog returns an empty log for Spec.Log.
func NewLog() *Log { return &Log{queue: lineQueue{maxLines: LogLines, maxBytes: logBytes}} }

// Last returns the last n lines, at most LogLines.
func (l *Log) Last(n int) []Line {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.queue.lines(min(n, LogLines), LogLines)
}

// Lines returns how many lines the run has had. l may be nil.
func (l *Log) Lines() uint64 {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next
}

// Size returns the memory that the lines take, in bytes.
func (l *Log) Size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.queue.memory()
}

// push adds a line; l.mu is held by the caller, which calls signal afterwards.
func (l *Log) push(line Line) {
	l.queue.push([]byte(line.Text), span{stderr: line.Stream == StderrName, at: line.At, shortened: line.Shortened})
	l.next++
}

// pushBatch is like push, but adds several lines.
func (l *Log) pushBatch(b Batch) {
	l.next += uint64(l.queue.push(b.Text, span{stderr: b.Stream == StderrName, at: b.At})) //nolint:gosec // a count of lines
}

// oldest returns the number of the oldest line that the log holds; l.mu is held by the caller.
func (l *Log) oldest() uint64 {
	return l.next - uint64(l.queue.trim()) //nolint:gosec // a count of lines
}

// signal wakes subscriptions that wait for lines; l.mu is held by the caller.
func (l *Log) signal() {
	if l.wake != nil {
		close(l.wake)
		l.wake = nil
	}
}

// End marks the log complete and gives back the memory it does not need.
func (l *Log) End() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	l.trim()
	l.signal()
}

// trim shrinks a log that nobody follows; l.mu is held by the caller.
func (l *Log) trim() {
	if l.follow > 0 {
		return
	}
	l.queue.maxLines = LogLines
	if l.ended {
		l.queue.compact()
	}
}

// Subscription follows one Log: first the lines that it holds, then those that come,
// without a gap and without a duplicate. It never blocks the run: a reader that falls
// behind by more than some thousands of lines loses the oldest and is told how many.
type Subscription struct {
	log    *Log
	cursor uint64 // number of the next line to hand out; guarded by log.mu
	closed bool
}

// Subscribe starts at the last LogLines lines. The subscription must be closed.
func (l *Log) Subscribe() *Subscription {
	l.mu.Lock()
	defer l.mu.Unlock()
	cursor := l.next - min(l.next-l.oldest(), LogLines)
	l.follow++
	l.queue.maxLines = followedLines
	return &Subscription{log: l, cursor: cursor}
}

// SubscribeAfter resumes where another subscription to the same log was: after its
// position. Lines that are no longer held since count as lost. The subscription must be
// closed.
func (l *Log) SubscribeAfter(position uint64) *Subscription {
	s := l.Subscribe()
	l.mu.Lock()
	defer l.mu.Unlock()
	s.cursor = min(position, l.next)
	return s
}

// Position returns the number of lines up to the last one returned by Next, including lost lines.
func (s *Subscription) Position() uint64 {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	return s.cursor
}

// Next waits for lines and returns some of them, and how many were lost before them
// because the reader was too slow. After the last line of the run the error is
// io.EOF, after Close ErrSubscriptionClosed, after ctx its error.
func (s *Subscription) Next(ctx context.Context) (lines []Line, lost int, err error) {
	for {
		lines, lost, wake, err := s.take()
		if len(lines) > 0 || err != nil {
			return lines, lost, err
		}
		select {
		case <-wake:
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
}

func (s *Subscription) take() (lines []Line, lost int, wake <-chan struct{}, err error) {
	l := s.log
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.closed {
		return nil, 0, nil, ErrSubscriptionClosed
	}
	if oldest := l.oldest(); s.cursor < oldest {
		lost = int(oldest - s.cursor) //nolint:gosec // a count of lines
		s.cursor = oldest
	}
	if s.cursor == l.next {
		if l.ended {
			return nil, 0, nil, io.EOF
		}
		if l.wake == nil {
			l.wake = make(chan struct{})
		}
		return nil, 0, l.wake, nil
	}
	lines = l.queue.lines(int(l.next-s.cursor), nextLines) //nolint:gosec // a count of lines
	s.cursor += uint64(len(lines))
	return lines, lost, nil, nil
}

// Close ends the subscription and wakes a pending Next. It may be called again.
func (s *Subscription) Close() {
	l := s.log
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.closed {
		return
	}
	s.closed = true
	l.follow--
	l.trim()
	l.signal()
}
