package scheduler

import (
	"container/heap"
	"time"
)

// timeQueue is a heap of elements, the earliest first. An element is in at most one queue.
type timeQueue[T interface{ item() *queueItem }] []T

// queueItem is embedded in the elements of a timeQueue.
type queueItem struct {
	due   time.Time
	place int // index in the queue plus one; 0: not queued
}

func (i *queueItem) item() *queueItem { return i }

// set adds x, or changes when it is due.
func (q *timeQueue[T]) set(x T, due time.Time) {
	i := x.item()
	if i.due = due; i.place == 0 {
		heap.Push(q, x)
	} else {
		heap.Fix(q, i.place-1)
	}
}

// remove removes x if it is queued.
func (q *timeQueue[T]) remove(x T) {
	if place := x.item().place; place > 0 {
		heap.Remove(q, place-1)
	}
}

// hasDue reports whether the earliest element is due.
func (q timeQueue[T]) hasDue(now time.Time) bool { return len(q) > 0 && !q[0].item().due.After(now) }

// take removes and returns the earliest element.
func (q *timeQueue[T]) take() T { return heap.Pop(q).(T) }

func (q timeQueue[T]) Len() int           { return len(q) }
func (q timeQueue[T]) Less(i, j int) bool { return q[i].item().due.Before(q[j].item().due) }

func (q timeQueue[T]) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].item().place, q[j].item().place = i+1, j+1
}

func (q *timeQueue[T]) Push(x any) {
	*q = append(*q, x.(T))
	x.(T).item().place = len(*q)
}

func (q *timeQueue[T]) Pop() any {
	last := len(*q) - 1
	x := (*q)[last]
	clear((*q)[last:])
	*q, x.item().place = (*q)[:last], 0
	return x
}
