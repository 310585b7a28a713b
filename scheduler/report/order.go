package report

import (
	"sync"
	"time"
)

// maxBacklog is how many messages of one alarm wait for one receiver. Older ones are dropped.
const maxBacklog = 16

// alarmBacklog holds the alarm messages that wait for an earlier message to the same receiver, so that a recovery
// cannot overtake its problem. A key exists as long as one of its messages is being delivered.
type alarmBacklog struct {
	mu    sync.Mutex
	byKey map[string][]alarmMessage
}

type alarmMessage struct {
	delivery
	every  time.Duration // Hooks.Group
	report *Report
}

// sendInOrder groups or queues the message of an alarm once the earlier ones are grouped, delivered or given up.
func (r *Reporter) sendInOrder(f alarmMessage) {
	key := f.receiver() + "\x00" + f.report.subject()
	f.report.Receipt.hold()
	r.alarmBacklog.mu.Lock()
	waiting, busy := r.alarmBacklog.byKey[key]
	surplus := max(0, len(waiting)+1-maxBacklog)
	r.alarmBacklog.byKey[key] = append(waiting[surplus:], f)
	r.alarmBacklog.mu.Unlock()
	for _, old := range waiting[:surplus] {
		r.drop(old.kind, old.report.Job)
		old.report.Receipt.Release()
	}
	if !busy {
		r.sendNext(key, r.queue)
	}
}

// sendNext passes on the oldest message that waits under a key.
func (r *Reporter) sendNext(key string, send func(delivery, *Report)) {
	f, ok := r.alarmBacklog.take(key)
	if !ok {
		return
	}
	own := *f.report
	own.Receipt = NewReceipt(func() {
		f.report.Receipt.Release()
		if r.running.Err() != nil { // the queues are closed, but Stop waits for this goroutine
			r.sendNext(key, r.deliver)
		} else {
			r.sendNext(key, r.queue)
		}
	})
	defer own.Receipt.Release()
	if !r.addToGroup(f.delivery, f.every, f.report) {
		send(f.delivery, &own)
	}
}

func (f *alarmBacklog) take(key string) (next alarmMessage, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	waiting := f.byKey[key]
	if len(waiting) == 0 {
		delete(f.byKey, key)
		return next, false
	}
	f.byKey[key] = waiting[1:]
	return waiting[0], true
}
