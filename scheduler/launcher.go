package scheduler

// launcher is a queue of launches with up to width workers, started on demand. Dispatcher.mu guards it, so
// launches are admitted in queue order: of two firings that must not overlap, the older one starts.
type launcher struct {
	width   int
	queue   []*launch
	head    int // index of the next one in queue
	workers int
}

// add queues l and returns whether one more worker must be started.
func (q *launcher) add(l *launch) (more bool) {
	q.queue = append(q.queue, l)
	if q.workers == q.width {
		return false
	}
	q.workers++
	return true
}

// next takes a launch from the queue; nil: there is none, and the worker must end.
func (q *launcher) next() *launch {
	if q.head == len(q.queue) {
		q.workers--
		if q.workers == 0 {
			q.queue, q.head = nil, 0
		}
		return nil
	}
	l := q.queue[q.head]
	q.queue[q.head] = nil
	q.head++
	return l
}
