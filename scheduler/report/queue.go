package report

import (
	"sync"
	"sync/atomic"
)

const (
	// queueConcurrency is the number of concurrent deliveries per destination.
	queueConcurrency = 4

	// queueLength is the queue length that each destination can use.
	queueLength = 256
	// burstLength replaces queueLength as long as a quarter of maxBytes remains free for other destinations. It is
	// large enough for the start and the end of 10,000 runs.
	burstLength = 20_000
)

// queueSet holds one queue for each destination, so that a slow server delays only its own reports. A queue has
// goroutines only while it has work.
type queueSet struct {
	maxBytes int          // of queued and active work
	pending  atomic.Int64 // queued and active items

	mu      sync.Mutex // guards the fields below
	byKey   map[string]*queue
	bytes   int
	closed  bool
	workers sync.WaitGroup
}

type queue struct {
	items  []work
	active int
}

type work struct {
	size int
	do   func()
}

func newQueueSet(maxBytes int) *queueSet {
	return &queueSet{maxBytes: maxBytes, byKey: make(map[string]*queue)}
}

// add appends work to the queue named key. The queue starts its items in order, and runs up to concurrency items at a
// time. add returns false if the queue is full or closed.
func (s *queueSet) add(key string, concurrency int, w work) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	q, length := s.byKey[key], queueLength
	if s.bytes+w.size <= s.maxBytes*3/4 {
		length = burstLength
	}
	isFull := q != nil && len(q.items) >= length
	if s.closed || s.bytes+w.size > s.maxBytes || isFull {
		return false
	}
	if q == nil {
		q = new(queue)
		s.byKey[key] = q
	}
	s.bytes += w.size
	s.pending.Add(1)
	q.items = append(q.items, w)
	if q.active < concurrency {
		q.active++
		s.workers.Go(func() { s.serve(key, q) })
	}
	return true
}

// start runs a function in a goroutine that belongs to no queue, but is included in wait. It returns false if the
// queues are closed.
func (s *queueSet) start(do func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.workers.Go(do)
	}
	return !s.closed
}

// serve works until the queue is empty.
func (s *queueSet) serve(key string, q *queue) {
	for {
		s.mu.Lock()
		if len(q.items) == 0 {
			q.active--
			if q.active == 0 {
				delete(s.byKey, key)
			}
			s.mu.Unlock()
			return
		}
		w := q.items[0]
		q.items[0] = work{}
		q.items = q.items[1:]
		s.mu.Unlock()
		w.do()
		s.mu.Lock()
		s.bytes -= w.size
		s.pending.Add(-1)
		s.mu.Unlock()
	}
}

// close rejects further work. Use wait to block until the accepted work is done.
func (s *queueSet) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
}

func (s *queueSet) wait() { s.workers.Wait() }
