package scheduler

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/slots"
)

// instance is one run of a job, from admission until its end is recorded.
type instance struct {
	launch
	job      *Job // as it was started
	started  time.Time
	process  Process       // nil until it was started
	ticket   *slots.Ticket // nil without shared limits
	replaces []*instance   // must end before it starts
	begun    chan struct{} // closed when process is set or will never be
	done     chan struct{} // closed when it is recorded and gone

	// cancel ends the instance early. The first cause is recorded as the reason.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// Causes for cancelling an instance.
var (
	errReplaced = errors.New("replaced by a newer run") // leaves no record
	errShutdown = errors.New("cancelled: the agent was stopped")
)

// event returns an event about the instance.
func (inst *instance) event(kind EventKind, at time.Time) Event {
	return Event{
		Kind: kind, At: at, Job: inst.job, RunID: inst.id, Trigger: inst.trigger,
		Firing: inst.at, Attempt: inst.attempt, By: inst.by,
	}
}

// register counts an instance as running until finish.
func (d *Dispatcher) register(inst *instance) {
	inst.ctx, inst.cancel = context.WithCancelCause(context.Background())
	inst.begun, inst.done = make(chan struct{}), make(chan struct{})
	inst.entry.instances = append(inst.entry.instances, inst)
	d.live.add(inst.entry.name, 1)
	d.hold()
	d.runs.Add(1)
}

// attach sets the process of an instance, which is cancelled together with it. mu is not held.
func (d *Dispatcher) attach(inst *instance, process Process) {
	context.AfterFunc(inst.ctx, process.Cancel)
	d.mu.Lock()
	defer d.mu.Unlock()
	inst.process = process
}

// cancelInstances cancels the job's instances and returns them.
func (e *entry) cancelInstances(cause error) []*instance {
	for _, inst := range e.instances {
		inst.cancel(cause)
	}
	return slices.Clone(e.instances)
}

// CancelJob cancels every instance of the job and its retries, and waits for their end. This includes
// a job that is no longer configured. The history names via as what cancelled them. The error is
// ErrUnknownJob, ErrNotRunning, or that of ctx.
func (d *Dispatcher) CancelJob(ctx context.Context, name, via string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.entries[name]
	switch {
	case e == nil:
		return ErrUnknownJob
	case len(e.instances) == 0:
		return ErrNotRunning
	}
	d.cancelRetry(e)
	instances := e.cancelInstances(errors.New("cancelled via " + via))
	return d.await(ctx, func() bool {
		return !slices.ContainsFunc(e.instances, func(inst *instance) bool { return slices.Contains(instances, inst) })
	})
}

// CancelAll cancels every running instance and returns at once; see Drain. After Quiesce it
// also prevents the start of granted firings, because nothing would cancel them.
func (d *Dispatcher) CancelAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.phase == phaseQuiesced {
		d.phase = phaseStopped
	}
	for _, e := range d.entries {
		if len(e.instances) > 0 {
			d.cancelRetry(e)
			e.cancelInstances(errShutdown)
		}
	}
}

// liveCounts counts instances per job. It has its own lock, because coordinators read it while they answer
// peers.
type liveCounts struct {
	mu      sync.RWMutex
	running map[string]int
}

func (c *liveCounts) add(name string, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running[name] += n; c.running[name] == 0 {
		delete(c.running, name)
	}
}

// Running lists the jobs of which an instance runs here, or is about to start, in no order. It
// is cheap, and safe to be called with any lock held.
func (d *Dispatcher) Running() []string {
	d.live.mu.RLock()
	defer d.live.mu.RUnlock()
	return slices.Collect(maps.Keys(d.live.running))
}

// IsRunning reports whether an instance of the job runs here, or is about to start. It is
// cheap, and safe to be called with any lock held.
func (d *Dispatcher) IsRunning(name string) bool {
	d.live.mu.RLock()
	defer d.live.mu.RUnlock()
	return d.live.running[name] > 0
}

// newRunID returns an id that no other run has, on any node: 12 hex digits of time, so
// that ids sort by start, and 20 random ones.
func newRunID(now time.Time) string {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], uint64(now.UnixMilli())<<16)
	rand.Read(b[6:]) // never fails
	return hex.EncodeToString(b[:])
}
