package scheduler

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// EventKind is the type of an Event.
type EventKind string

// The kinds of events.
const (
	RunStarted    EventKind = "run-started"    // A process is running.
	StartFailed   EventKind = "start-failed"   // No process was created. RunFinished follows.
	RunFinished   EventKind = "run-finished"   // Run, Result, Permanent and RetryAt are set.
	RunReplaced   EventKind = "run-replaced"   // A newer run replaced the run, which gets no record.
	RunAbandoned  EventKind = "run-abandoned"  // A retry was given up. Run is set.
	FiringMissed  EventKind = "firing-missed"  // Missed is set.
	FiringDecided EventKind = "firing-decided" // Decision is set.
	RebootRetired EventKind = "reboot-retired" // A pending @reboot job will not run here. Decision is set.
	ViewChanged   EventKind = "view-changed"   // The coordinator has a new view.
	ClaimsAsked   EventKind = "claims-asked"   // A request went to the cluster. Asked counts its states or @reboot jobs.
	ClockStepped  EventKind = "clock-stepped"  // The wall clock was set.
)

// Event is a notification from the Dispatcher. The values that it points to must not be changed.
type Event struct {
	Kind EventKind
	At   time.Time
	Job  *jobspec.Job // Job is the definition in effect at the time, or nil for agent-wide events.

	RunID   string
	Trigger Trigger
	Firing  time.Time // Firing is zero for manual and @reboot runs.
	Attempt int       // The first attempt has the number 1.
	By      string    // By is the user who asked for a manual start.
	PID     int
	IsTrial bool // See history.Run.Trial. It is set for the events of an active run.

	Run       *history.Run // Run is the run that finished or was abandoned.
	Result    *run.Result  // Result is set for RunFinished, and includes the output for reports.
	Environ   []string     // Environ is the run's environment, if the job has reports and sets variables.
	Failed    *history.Run // Failed is the last attempt before a RunAbandoned event, if known.
	Chained   bool         // The finished run is part of a round of a chain.
	Permanent bool         // The run has failed, and no retry follows.
	RetryAt   time.Time    // RetryAt is when the next attempt is due, or zero if there is none.

	Missed   *history.Missed
	Decision *Decided
	Asked    int
}

// eventLimit bounds the queue for a slow receiver. It fits several firings of 10,000 jobs each.
const eventLimit = 65536

// eventQueue passes events on in order, from one goroutine, so that no firing waits for a receiver. It uses a
// slice, because a channel's buffer would take up memory even when empty.
type eventQueue struct {
	receive func(Event) // If receive is nil, events are dropped.
	wake    chan struct{}
	done    chan struct{}

	mu      sync.Mutex
	queue   []*Event
	dropped int
	ended   bool
}

func newEventQueue(receive func(Event)) *eventQueue {
	return &eventQueue{receive: receive, wake: make(chan struct{}, 1), done: make(chan struct{})}
}

func (q *eventQueue) add(e Event) {
	if q.receive == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.queue) < eventLimit {
		q.queue = append(q.queue, &e)
	} else {
		q.dropped++
	}
	notify.Send(q.wake)
}

// run delivers queued events until stop is called.
func (q *eventQueue) run(log hclog.Logger) {
	defer close(q.done)
	for range q.wake {
		q.mu.Lock()
		batch, dropped, ended := q.queue, q.dropped, q.ended
		q.queue, q.dropped = nil, 0
		q.mu.Unlock()
		if dropped > 0 {
			log.Warn("event receivers are too slow, events were dropped", "dropped", dropped)
		}
		for _, e := range batch {
			q.receive(*e)
		}
		if ended {
			return
		}
	}
}

// stop waits until the queued events are delivered and run has returned.
func (q *eventQueue) stop() {
	q.mu.Lock()
	q.ended = true
	q.mu.Unlock()
	notify.Send(q.wake)
	<-q.done
}
