package report

import (
	"sync"
	"sync/atomic"
)

const (
	// laneWidth is the number of concurrent deliveries per destination.
	laneWidth = 4

	// laneLength is the queue length that each destination can use.
	laneLength = 256
	// burstLength replaces it while a quarter of the bytes stays free for other destinations. It holds
	// the start and the end of 10,000 runs.
	burstLength = 20_000
)

// lanes queue work by destination, so that a slow server delays only its own reports. A lane has
// goroutines only while it has work.
type lanes struct {
	maxBytes int          // of queued and active work
	pending  atomic.Int64 // queued and active items

	mu      sync.Mutex // guards the fields below
	byKey   map[string]*lane
	bytes   int
	closed  bool
	workers sync.WaitGroup
}

type lane struct {
	queue  []work
	active int
}

type work struct {
	size int
	do   func()
}

func newLanes(maxBytes int) *lanes {
	return &lanes{maxBytes: maxBytes, byKey: make(map[string]*lane)}
}

// add queues work on the lane called key, which runs up to width items concurrently, in order. It
// returns false if the queue is full or closed.
func (l *lanes) add(key string, width int, w work) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, length := l.byKey[key], laneLength
	if l.bytes+w.size <= l.maxBytes*3/4 {
		length = burstLength
	}
	isFull := n != nil && len(n.queue) >= length
	if l.closed || l.bytes+w.size > l.maxBytes || isFull {
		return false
	}
	if n == nil {
		n = new(lane)
		l.byKey[key] = n
	}
	l.bytes += w.size
	l.pending.Add(1)
	n.queue = append(n.queue, w)
	if n.active < width {
		n.active++
		l.workers.Go(func() { l.serve(key, n) })
	}
	return true
}

// start runs a function outside the lanes, which wait also waits for. It returns false if the lanes are closed.
func (l *lanes) start(do func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.workers.Go(do)
	}
	return !l.closed
}

// serve works until the lane is empty.
func (l *lanes) serve(key string, n *lane) {
	for {
		l.mu.Lock()
		if len(n.queue) == 0 {
			n.active--
			if n.active == 0 {
				delete(l.byKey, key)
			}
			l.mu.Unlock()
			return
		}
		w := n.queue[0]
		n.queue[0] = work{}
		n.queue = n.queue[1:]
		l.mu.Unlock()
		w.do()
		l.mu.Lock()
		l.bytes -= w.size
		l.pending.Add(-1)
		l.mu.Unlock()
	}
}

// close rejects further work. Use wait to block until the accepted work is done.
func (l *lanes) close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
}

func (l *lanes) wait() { l.workers.Wait() }
