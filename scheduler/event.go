package scheduler

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// EventKind is the type of an Event.
type EventKind string

// The kinds of events.
const (
	RunStarted    EventKind = "run-started"    // a process runs
	StartFailed   EventKind = "start-failed"   // no process was created; RunFinished follows
	RunFinished   EventKind = "run-finished"   // Run, Result, Permanent and RetryAt are set
	RunReplaced   EventKind = "run-replaced"   // a newer run took its place; there is no record of it
	RunAbandoned  EventKind = "run-abandoned"  // a retry was given up; Run is set
	FiringMissed  EventKind = "firing-missed"  // Missed is set
	FiringDecided EventKind = "firing-decided" // Decision is set
	RebootRetired EventKind = "reboot-retired" // a pending one-shot will not run here; Decision is set
	ViewChanged   EventKind = "view-changed"   // the coordinator has a new view
	ClaimsAsked   EventKind = "claims-asked"   // the cluster is asked for Asked firings, new or once more
	ClockStepped  EventKind = "clock-stepped"  // the wall clock was set
)

// Event is a notification from the Dispatcher. The values that it points to must not be changed.
type Event struct {
	Kind EventKind
	At   time.Time
	Job  *Job // as it was run or decided about; nil for events of the whole agent

	RunID   string
	Trigger Trigger
	Firing  time.Time // zero for manual and @reboot runs
	Attempt int       // from 1
	By      string    // who asked for a manual start
	PID     int

	Run       *history.Run // finished or abandoned
	Result    *run.Result  // finished: with the output, for reports
	Environ   []string     // its whole environment, if it is reported and the job sets variables
	Failed    *history.Run // abandoned: the newest attempt, nil if it is not known
	Chained   bool         // RunFinished: the run is part of a round of a chain
	Permanent bool         // failed, and no retry follows
	RetryAt   time.Time    // when the next attempt is due; zero: none

	Missed   *history.Missed
	Decision *Decided
	Asked    int
}

// emit queues an event for DispatcherConfig.Events.
func (d *Dispatcher) emit(e Event) {
	if d.cfg.Events != nil {
		d.recorder.add(func() { d.cfg.Events(e) })
	}
}

// store queues a write to a job's history, ahead of the events that are emitted later.
func (d *Dispatcher) store(job *Job, write func() error) (queued bool) {
	return d.recorder.add(func() {
		d.logHistoryError(job, write())
		d.jobsChanged(job.Name) // a step may wait for the record
	})
}

// recorderLimit bounds the queue for a slow disk or receiver. It fits several ticks of 10,000 jobs each.
const recorderLimit = 65536

// recorder calls functions in order, from one goroutine, so that no tick waits for a disk or for a receiver.
// It is no channel, because the buffer would take memory even while it is empty.
type recorder struct {
	wake chan struct{}
	done chan struct{}

	mu      sync.Mutex
	queue   []func()
	dropped int
	ended   bool
}

func newRecorder() *recorder {
	return &recorder{wake: make(chan struct{}, 1), done: make(chan struct{})}
}

func (r *recorder) add(f func()) (queued bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if queued = len(r.queue) < recorderLimit; queued {
		r.queue = append(r.queue, f)
	} else {
		r.dropped++
	}
	notify.Send(r.wake)
	return queued
}

// run works off the queue until stop.
func (r *recorder) run(log hclog.Logger) {
	defer close(r.done)
	for range r.wake {
		r.mu.Lock()
		batch, dropped, ended := r.queue, r.dropped, r.ended
		r.queue, r.dropped = nil, 0
		r.mu.Unlock()
		if dropped > 0 {
			log.Warn("history or event receivers are too slow, records were dropped", "dropped", dropped)
		}
		for _, f := range batch {
			f()
		}
		if ended {
			return
		}
	}
}

// stop waits for what is queued, and ends run.
func (r *recorder) stop() {
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	notify.Send(r.wake)
	<-r.done
}
