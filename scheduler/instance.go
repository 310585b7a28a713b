package scheduler

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// instance is one run of a job, from admission until its end is recorded.
type instance struct {
	launch
	job      *Job // as it was started
	id       string
	started  time.Time
	process  Process       // nil until it was started
	ticket   *slots.Ticket // nil without shared limits
	replaces []*instance   // must end before it starts
	ending   ending
	via      string        // what cancelled it
	begun    chan struct{} // closed when process is set or will never be
	done     chan struct{} // closed when it is recorded and gone
}

// ending is the reason why an instance ended.
type ending int

const (
	endNormal ending = iota
	endReplaced
	endCancelled
	endShutdown
)

// event returns an event about the instance.
func (inst *instance) event(kind EventKind, at time.Time) Event {
	return Event{
		Kind: kind, At: at, Job: inst.job, RunID: inst.id, Trigger: inst.trigger,
		Firing: inst.at, Attempt: inst.attempt, By: inst.by,
	}
}

// record returns the fields that the records of the start and the end have in common.
func (inst *instance) record(node string) history.Run {
	return history.Run{
		ID: inst.id, Job: inst.job.Name, Firing: inst.at, Trigger: string(inst.trigger),
		Attempt: inst.attempt, Repeat: inst.repeat, By: inst.by, Node: node, Owed: inst.owed && !inst.ahead,
	}
}

// register counts an instance as running until finish. mu is held.
func (d *Dispatcher) register(inst *instance) {
	inst.begun, inst.done = make(chan struct{}), make(chan struct{})
	inst.entry.instances = append(inst.entry.instances, inst)
	d.live.add(inst.entry.name, 1)
	d.hold()
	d.runs.Add(1)
}

// attach sets the process of an instance, and cancels it if the instance was ended meanwhile.
func (d *Dispatcher) attach(inst *instance, process Process) {
	d.mu.Lock()
	inst.process = process
	ended := inst.ending != endNormal
	d.mu.Unlock()
	if ended {
		process.Cancel()
	}
}

// markEnding sets the reason for the end of the job's instances, and returns them. mu is held.
func (e *entry) markEnding(how ending) []*instance {
	for _, inst := range e.instances {
		if inst.ending == endNormal {
			inst.ending = how
		}
	}
	return slices.Clone(e.instances)
}

// end cancels the processes of instances. If one has no process yet, start handles the cancellation.
func (d *Dispatcher) end(instances ...*instance) {
	for _, inst := range instances {
		d.mu.Lock()
		process := inst.process
		if !inst.ticket.Granted() {
			d.announceChange() // wakes awaitSlots
		}
		d.mu.Unlock()
		if process != nil {
			process.Cancel()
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
