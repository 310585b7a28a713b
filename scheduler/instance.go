package scheduler

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/output"
	"github.com/yacron2/yacron2/scheduler/run"
)

// supervisor starts and tracks the instances of all jobs.
type supervisor struct {
	*self
	*tasks
	cfg      *DispatcherConfig // for the runner, and the environment and output of processes
	history  *history.DB
	events   *eventQueue
	loop     *core.Loop
	plan     *jobTable
	outcomes *recorder

	byRun    map[core.Run]*instance  // the instances in the journal
	asked    map[uint64]*instance    // manual starts that wait for their grant, by request
	unwanted map[string]cancellation // cancellations to apply to each job's next grant

	left map[string]journaled // the runs in the journal that a previous agent started, by ID, until they are adopted

	unsynced  []*instance     // instances waiting to be written to the journal; see sync
	queue     []*instance     // instances waiting for a launcher
	launchers int             // the number of launcher goroutines, which are started on demand
	width     int             // the maximum number of launchers
	patience  time.Duration   // how long a launcher waits for one start
	pending   []*pendingStart // starts that have taken longer than patience
	logs      *finishedLogs

	detach             chan struct{} // closed by HandOver
	incoming, outgoing *Handover     // from the previous agent and for the next agent; may be nil

	leave    chan struct{} // closed by LeaveServices
	services *Services     // set before leave is closed
}

// cancellation is a request to cancel a firing that has not been granted yet.
type cancellation struct {
	firing core.Time
	cause  cancelError
}

// instance is one run of a job, from its request or grant until its end is recorded.
type instance struct {
	tracked     *trackedJob
	job         *jobspec.Job     // the definition at the time of the start
	record      history.Run      // the fields that the records of its start and its end have in common
	bootSum     uint32           // see bootSumOf; for an adopted process, the sum of its original job
	parameters  []jobspec.EnvVar // set by a user
	received    []jobspec.EnvVar // from earlier jobs
	valueError  string           // why the instance fails without starting, or ""
	unreadFile  string           // replaces record.OutputFile if no step reads the values
	startedWith []string         // the environment of an adopted process or of a Trial, used to find secrets to mask

	request *core.Request     // the request of a manual start, until it is answered
	refusal error             // why the request was not accepted
	awaited bool              // its caller waits for the answer, and has not been told the ID yet
	run     core.Run          // zero unless it is in the journal
	noRetry atomic.Bool       // see core.Entry
	limit   core.ContactLimit // see core.Entry
	until   core.Time         // see core.Start

	process Process        // nil until it was started
	output  *output.Writer // set before process; nil: the output is not stored
	begun   chan struct{}  // closed when process is set or will never be
	done    chan struct{}  // closed when it is recorded and gone

	leftRunning  *history.LeftRunning // set for a service that outlives this agent
	cannotBeLeft bool                 // set for a service that has to end with this agent

	// inheritedCancel is set if an earlier agent had begun to end the run, so that some processes may be unknown.
	inheritedCancel bool
	termination     *run.Termination // see journalTermination

	// cancel ends the instance early. The first cause is recorded as the reason.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// cancelError is the cause with which an instance is cancelled.
type cancelError history.Cancellation

func (e cancelError) Error() string { return e.Text }

var (
	errReplaced     = cancelError{Text: history.ReplacedText, Code: history.Replaced}
	errShutdown     = cancelError{Text: history.ShutdownText, Code: history.Shutdown}
	errOutOfContact = cancelError{Text: history.OutOfContactText, Code: history.OutOfContact}
)

// cancelled returns why the instance is being ended, or the zero value.
func (inst *instance) cancelled() history.Cancellation {
	cause := context.Cause(inst.ctx)
	if cause == nil {
		return history.Cancellation{}
	}
	if known, ok := errors.AsType[cancelError](cause); ok {
		return history.Cancellation(known)
	}
	return history.Cancellation{Text: cause.Error(), Code: history.Requested} // A Trial uses the context of its caller.
}

// event returns an event about the instance.
func (inst *instance) event(kind EventKind, at time.Time) Event {
	r := &inst.record
	return Event{Kind: kind, At: at, Job: inst.job, RunID: r.ID, Trigger: Trigger(r.Trigger), Firing: r.Firing, Attempt: r.Attempt, By: r.By}
}

// add returns a new instance, which counts as running until remove.
func (s *supervisor) add(e *trackedJob, job *jobspec.Job, record history.Run) *instance {
	record.Job, record.Node, record.Version = e.name, s.node(), job.Version
	record.HostJob = job.Local
	if record.EntryID == "" { // an adopted run keeps the entry for which it was started
		record.EntryID = job.EntryID
	}
	inst := &instance{tracked: e, job: job, record: record, bootSum: bootSumOf(job), begun: make(chan struct{}), done: make(chan struct{})}
	inst.ctx, inst.cancel = context.WithCancelCause(context.Background())
	e.instances = append(e.instances, inst)
	s.busy++
	return inst
}

// remove ends an instance.
func (s *supervisor) remove(inst *instance) {
	e := inst.tracked
	e.instances = slices.DeleteFunc(e.instances, func(other *instance) bool { return other == inst })
	if e.job == nil && s.plan.byName[e.name] == e {
		s.plan.remove(e)
	}
	if e.chain != nil {
		for _, key := range e.chain.keys() {
			if key != inst.run.Chain { // work in other lanes may be waiting for this run
				s.loop.Touch(key)
			}
		}
	}
	if inst.record.Trigger == string(TriggerManual) {
		s.history.LocalKV.Set(askedPrefix+inst.record.ID, nil)
	}
	delete(s.byRun, inst.run)
	close(inst.done)
	s.busy--
	s.mu.announce()
	s.wakeLoop()
}

// stop cancels an instance.
func (s *supervisor) stop(inst *instance, cause cancelError) {
	inst.cancel(cause)
	s.rewrite(inst, 0, 0) // persist the cancellation, so that exit code 0 is not a success after a crash
	if q := inst.request; q != nil {
		inst.record.Firing, inst.record.Backfill = time.Time{}, false // that firing can still run
		s.loop.Withdraw(*q)
		s.answered(inst)
		close(inst.begun)
		s.workers.Go(func() { s.finish(inst) })
	}
}

// cancelWaiting cancels the manual starts that have no grant yet.
func (s *supervisor) cancelWaiting() {
	for _, inst := range s.asked {
		s.stop(inst, errShutdown)
	}
}

// cancelAll cancels every instance. During shutdown, it also prevents further starts, because nothing would
// cancel those runs.
func (s *supervisor) cancelAll() {
	if s.phase == phaseQuiesced {
		s.phase = phaseStopped
	}
	for _, e := range s.plan.byName {
		for _, inst := range e.instances {
			s.stop(inst, errShutdown)
		}
	}
}

// CancelAll cancels every running instance and returns at once; see Drain.
func (d *Dispatcher) CancelAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.runs.cancelAll()
}

// CancelJob cancels every instance of the job and its retries, and waits for their end. This includes a job
// that is no longer configured. The via argument is recorded as the source of the cancellation. The error is
// ErrUnknownJob, ErrNotRunning, or the context's error.
func (d *Dispatcher) CancelJob(ctx context.Context, name, via string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	instances := d.runs.instancesNamed(name)
	switch {
	case len(instances) == 0 && d.plan.byName[name] == nil:
		return ErrUnknownJob
	case len(instances) == 0:
		return ErrNotRunning
	}
	cause := cancelError{Text: "cancelled via " + via, Code: history.Requested}
	for _, inst := range instances {
		if inst.cancelled().Ending() == history.Replaced {
			d.runs.cancelSuccessor(inst, cause)
		}
		if inst.job.Retry.Interrupted {
			d.runs.preventRetry(inst)
		}
		d.runs.stop(inst, cause)
	}
	return d.mu.await(ctx, func() bool {
		return !slices.ContainsFunc(instances, func(inst *instance) bool { return slices.Contains(inst.tracked.instances, inst) })
	})
}

// CancelRetries cancels a job's pending retries and records the cancellation, regardless of which node owns
// the job. The error is ErrUnknownJob, ErrStopping, ErrNoRetry or ErrUnconfirmed.
func (d *Dispatcher) CancelRetries(ctx context.Context, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.plan.startable(name); errors.Is(err, ErrUnknownJob) || errors.Is(err, ErrStopping) { // the job need not be able to run here
		return err
	}
	c, err := d.plan.byName[name].chain, ErrNoRetry
	for _, key := range slices.Backward(c.keys()) { // the chain's current lane comes last; its copy may be outdated
		waits := func(r core.Round) bool { w := r.Of(name); return w != nil && w.IsWaitingRetry() }
		if (key != c.key() || c.inFallback()) && !slices.ContainsFunc(d.loop.Rounds(key), waits) {
			continue
		}
		switch d.requests.await(ctx, core.Request{Action: core.CancelRetries, Chain: key, Job: name}, new(decision)) {
		case core.Accepted:
			err = nil
		case core.Unconfirmed:
			return ErrUnconfirmed
		}
	}
	return err
}

// cancelSuccessor cancels the firing that waits for the end of a replaced instance. That firing has no
// instance yet.
func (s *supervisor) cancelSuccessor(replaced *instance, cause cancelError) {
	for _, r := range s.loop.State(replaced.run.Chain).Rounds {
		if w := r.Of(replaced.tracked.name); w != nil && w.IsWaitingFirstAttempt() && w.Kind != core.CatchUp {
			s.unwanted[w.Job] = cancellation{r.Firing, cause}
		}
	}
}

// IsRunning reports whether an instance of the job runs here, or is about to start.
func (d *Dispatcher) IsRunning(name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.byName[name]
	return e != nil && len(e.instances) > 0
}

// newRunID returns a run ID that is unique across all nodes. It consists of 12 hex digits of time, so that IDs
// sort by start time, and 20 random hex digits.
func newRunID(now time.Time) string {
	var b [runIDSize]byte
	binary.BigEndian.PutUint64(b[:], uint64(now.UnixMilli())<<16)
	rand.Read(b[6:]) // never fails
	return hex.EncodeToString(b[:])
}

// IsRunID reports whether a text has the form of the ID of a run.
func IsRunID(id string) bool {
	b, err := hex.DecodeString(id)
	return err == nil && len(b) == runIDSize
}

// runIDSize is in bytes.
const runIDSize = 16

// answered notes that an instance no longer waits for its request.
func (s *supervisor) answered(inst *instance) {
	delete(s.asked, inst.request.ID)
	inst.request = nil
}

// dismiss ends a manual start that has no grant, without a record.
func (s *supervisor) dismiss(inst *instance, why error) {
	inst.refusal = why
	s.answered(inst)
	close(inst.begun)
	s.remove(inst)
}
