package scheduler

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// record adds a verdict to the job's recent decisions. It also stores a miss, and sends a final skip to
// the other nodes. mu is held.
func (d *Dispatcher) record(f *firing, v verdict) {
	row := Decided{
		Firing: f.at, At: d.now(), Trigger: f.trigger,
		Outcome: v.outcome, Code: v.code, Reason: v.reason, Owner: v.owner,
	}
	if f.count > 0 {
		row.First, row.Count = f.first, int(f.count)
	}
	f.entry.decided.add(row)
	switch {
	case v.outcome == DecidedMissed:
		m := d.missedOf(f, v, row.At)
		m.Unreported = f.entry.lastJob.OnMiss != nil
		f.entry.missed = m
		d.log.Warn("firing missed", "job", m.Job, "firing", m.Firing.Format(time.RFC3339), "firings", max(1, m.Count), "reason", m.Reason)
		d.recorder.store(Event{Kind: FiringMissed, At: row.At, Job: f.entry.lastJob, Trigger: f.trigger, Firing: f.at, Missed: m})
	case v.settles() && !f.at.IsZero() && d.needsClaim(f.entry.lastJob):
		d.opened.closed.add(f.key(), true, row.At)
		d.cfg.History.Skip(f.entry.name, f.at)
	}
	if d.cfg.Events != nil {
		d.recorder.event(Event{
			Kind: FiringDecided, At: row.At, Job: f.entry.lastJob, Trigger: f.trigger, Firing: f.at, Decision: new(row),
		})
	}
}

// missedOf returns the record of a firing that did not run. mu is held.
func (d *Dispatcher) missedOf(f *firing, v verdict, at time.Time) *history.Missed {
	m := &history.Missed{
		Job: f.entry.name, Firing: f.at, At: at, Code: v.code, Reason: v.reason, Node: d.node(),
		Once: d.needsClaim(f.entry.lastJob), First: f.first, Count: f.count,
	}
	if v.code == CodeUntold {
		m.Holder = v.owner
	}
	return m
}

func (d *Dispatcher) logHistoryError(job *Job, err error) {
	if err != nil {
		d.log.Error("failed to write history", "job", job.Name, "error", err)
	}
}

// recorderLimit bounds the queue for a slow disk or receiver. It fits several ticks of 10,000 jobs each.
const recorderLimit = 65536

// recorder stores missed firings and delivers events, in order, from one goroutine, so that no tick
// waits for a disk or for a receiver.
type recorder struct {
	history History
	receive func(Event)
	log     hclog.Logger
	wrote   func(jobs ...string) // called after a run or a missed firing was written

	mu      sync.Mutex
	queue   []queuedEvent
	dropped int
	ended   bool

	wake chan struct{}
	done chan struct{}
}

// queuedEvent is a queued event.
type queuedEvent struct {
	Event
	store  bool // its Missed or Run is written to the history first
	silent bool // it is not delivered
}

func newRecorder(h History, receive func(Event), log hclog.Logger) *recorder {
	return &recorder{
		history: h,
		receive: receive,
		log:     log,
		wake:    make(chan struct{}, 1),
		done:    make(chan struct{}),
	}
}

func (r *recorder) start() { go r.work() }

// stop writes what is queued and ends the goroutine.
func (r *recorder) stop() {
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	notify.Send(r.wake)
	<-r.done
}

// event queues an event that leaves no record.
func (r *recorder) event(e Event) {
	if r.receive != nil {
		r.add(queuedEvent{Event: e})
	}
}

// store queues an event whose Missed or Run must be written to the history.
func (r *recorder) store(e Event) { r.add(queuedEvent{Event: e, store: true}) }

func (r *recorder) add(rec queuedEvent) {
	r.mu.Lock()
	if len(r.queue) >= recorderLimit {
		r.dropped++
	} else {
		r.queue = append(r.queue, rec)
	}
	r.mu.Unlock()
	notify.Send(r.wake)
}

func (r *recorder) work() {
	defer close(r.done)
	var batch []queuedEvent
	for {
		r.mu.Lock()
		batch, r.queue = r.queue, batch[:0]
		dropped, ended := r.dropped, r.ended
		r.dropped = 0
		r.mu.Unlock()
		if dropped > 0 {
			r.log.Warn("history or event receivers are too slow, records were dropped", "dropped", dropped)
		}
		for i := range batch {
			r.write(&batch[i])
			batch[i] = queuedEvent{}
		}
		if len(batch) > 0 {
			continue
		}
		if ended {
			return
		}
		if cap(batch) > 1024 {
			batch = nil // free the memory after a burst
		}
		<-r.wake
	}
}

func (r *recorder) write(rec *queuedEvent) {
	if rec.store {
		var err error
		if rec.Missed != nil {
			err = r.history.AddMissed(*rec.Missed)
		} else {
			err = r.history.AddRun(*rec.Run)
		}
		if err != nil {
			r.log.Error("failed to write history", "job", rec.Job.Name, "error", err)
		}
		r.wrote(rec.Job.Name)
	}
	if r.receive != nil && !rec.silent {
		r.receive(rec.Event)
	}
}
