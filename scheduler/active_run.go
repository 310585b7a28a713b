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
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/output"
	"github.com/yacron2/yacron2/scheduler/run"
)

// supervisor starts and tracks the active runs of all jobs.
type supervisor struct {
	*self
	*tasks
	cfg      *DispatcherConfig // cfg provides the runner, and the environment and output of processes.
	history  *history.DB
	events   *eventQueue
	loop     *core.Loop
	plan     *jobTable
	outcomes *recorder

	containers *container.Runs

	byRun    map[core.Run]*activeRun     // byRun holds the runs in the journal.
	asked    map[uint64]*activeRun       // These manual starts wait for their grants. The key is the request's ID.
	unwanted map[core.JobID]cancellation // Each cancellation applies to the next grant of its job.

	// left holds the runs in the journal that a previous agent started, by ID, until they are adopted.
	left map[string]journaled

	unsynced  []*activeRun    // These runs wait to be written to the journal; see sync.
	queue     []*activeRun    // These runs wait for a launcher.
	launchers int             // launchers counts the launcher goroutines, which are started on demand.
	width     int             // width is the maximum number of launchers.
	patience  time.Duration   // patience is how long a launcher waits for one start.
	pending   []*pendingStart // These starts have taken longer than patience.
	postponed <-chan struct{} // postponed is closed when the newest postponed run is recorded; see awaitBurst.
	logs      *finishedLogs

	detach chan struct{} // HandOver closes this channel.
	cron   cronCheck
	// incoming comes from the previous agent, and outgoing is for the next agent. Either may be nil.
	incoming, outgoing *Handover

	leave    chan struct{} // LeaveServices closes this channel.
	services *Services     // services is set before leave is closed.
}

// cancellation is a request to cancel a firing that has not been granted yet.
type cancellation struct {
	firing core.Time
	cause  cancelError
}

// activeRun is one run of a job, from its request or grant until its end is recorded.
type activeRun struct {
	tracked     *trackedJob
	job         *jobspec.Job     // job is the definition at the time of the start.
	record      history.Run      // record holds the fields that the records of the start and the end share.
	bootSum     uint32           // See bootSumOf. An adopted process keeps the sum of its original job.
	parameters  []jobspec.EnvVar // A user has set these values.
	received    []jobspec.EnvVar // These values come from earlier jobs.
	valueError  string           // valueError says why the run fails without starting, or is "".
	unreadFile  string           // unreadFile replaces record.OutputFile if no step reads the values.
	files       *jobfiles.Copy   // files is nil if the job has none, and for an adopted run.
	releaseCopy func()           // See releaseFiles.
	container   *container.Run   // container is nil unless the run is in a container. It is set before process.
	parts       *runParts        // parts is nil if the run has only a command.
	isAdopted   bool             // An earlier agent has started the run.
	// startedWith is the environment of an adopted process or of a Trial. It is searched for secrets to mask.
	startedWith []string

	request *core.Request     // request is set for a manual start until the request is answered.
	refusal error             // refusal says why the request was not accepted.
	awaited bool              // The caller waits for the answer, and has not been told the run's ID yet.
	run     core.Run          // run is zero unless the run is in the journal.
	noRetry atomic.Bool       // See core.Entry.NoRetry.
	limit   core.ContactLimit // See core.Entry.ContactLimit.
	until   core.Time         // See core.Start.NotAfter.

	process Process        // process is nil until the first part has been started, and changes with each part.
	output  *output.Writer // output is set before process. It is nil if the output is not stored.
	begun   chan struct{}  // begun is closed when process is set, or when it is certain to stay nil.
	done    chan struct{}  // done is closed when the run has been recorded and removed.

	leftRunning  *history.LeftRunning // leftRunning is set for a service that outlives this agent.
	cannotBeLeft bool                 // The run is a service that has to end with this agent.

	// inheritedCancel is set if an earlier agent had begun to end the run, so that some processes may be unknown.
	inheritedCancel bool
	termination     *run.Termination // See journalTermination.

	// cancel ends the run early. The first cause is recorded as the reason.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// cancelError is the cause with which a run is cancelled.
type cancelError history.Cancellation

func (e cancelError) Error() string { return e.Text }

var (
	errReplaced     = cancelError{Text: history.ReplacedText, Code: history.Replaced}
	errShutdown     = cancelError{Text: history.ShutdownText, Code: history.Shutdown}
	errOutOfContact = cancelError{Text: history.OutOfContactText, Code: history.OutOfContact}
)

// cancelled returns why the run is being ended, or the zero value.
func (active *activeRun) cancelled() history.Cancellation {
	cause := context.Cause(active.ctx)
	if cause == nil {
		return history.Cancellation{}
	}
	if known, ok := errors.AsType[cancelError](cause); ok {
		return history.Cancellation(known)
	}
	return history.Cancellation{Text: cause.Error(), Code: history.Requested} // A Trial uses the context of its caller.
}

// event returns an event about the run.
func (active *activeRun) event(kind EventKind, at time.Time) Event {
	r := &active.record
	return Event{Kind: kind, At: at, Job: active.job, RunID: r.ID, Trigger: Trigger(r.Trigger), Firing: r.Firing, Attempt: r.Attempt, By: r.By, IsTrial: r.Trial}
}

// add returns a new active run, which counts as running until remove.
func (s *supervisor) add(e *trackedJob, job *jobspec.Job, record history.Run) *activeRun {
	record.Job, record.Node, record.Version = e.name, s.node(), job.Version
	record.HostJob = job.Local
	if record.EntryID == "" { // An adopted run keeps the entry for which it was started.
		record.EntryID = job.EntryID
	}
	active := &activeRun{tracked: e, job: job, record: record, bootSum: bootSumOf(job), begun: make(chan struct{}), done: make(chan struct{})}
	active.ctx, active.cancel = context.WithCancelCause(context.Background())
	e.activeRuns = append(e.activeRuns, active)
	s.busy++
	return active
}

// remove ends an active run.
func (s *supervisor) remove(active *activeRun) {
	e := active.tracked
	e.activeRuns = slices.DeleteFunc(e.activeRuns, func(other *activeRun) bool { return other == active })
	if e.job == nil && s.plan.byID[e.id] == e {
		s.plan.remove(e)
	}
	if e.chain != nil {
		for _, key := range e.chain.keys() {
			if key != active.run.Chain { // Work in other lanes may be waiting for this run.
				s.loop.Touch(key)
			}
		}
	}
	if active.record.Trigger == string(TriggerManual) {
		s.history.LocalKV.Set(askedPrefix+active.record.ID, nil)
	}
	delete(s.byRun, active.run)
	close(active.done)
	s.busy--
	s.mu.announce()
	s.wakeLoop()
}

// stop cancels a run.
func (s *supervisor) stop(active *activeRun, cause cancelError) {
	active.cancel(cause)
	// Persist the cancellation, so that exit code 0 does not count as a success after a crash.
	s.rewrite(active, 0, 0)
	if q := active.request; q != nil {
		// The record must not name the firing, because that firing can still run.
		active.record.Firing, active.record.Backfill = time.Time{}, false
		s.loop.Withdraw(*q)
		s.answered(active)
		close(active.begun)
		s.workers.Go(func() { s.finish(active) })
	}
}

// cancelWaiting cancels the manual starts that have no grant yet.
func (s *supervisor) cancelWaiting() {
	for _, active := range s.asked {
		s.stop(active, errShutdown)
	}
}

// cancelAll cancels every active run. During shutdown, it also prevents further starts, because nothing would
// cancel those runs.
func (s *supervisor) cancelAll() {
	if s.phase == phaseQuiesced {
		s.phase = phaseStopped
	}
	for _, e := range s.plan.byID {
		for _, active := range e.activeRuns {
			s.stop(active, errShutdown)
		}
	}
}

// CancelAll cancels every active run and returns at once; see Drain.
func (d *Dispatcher) CancelAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.runs.cancelAll()
}

// CancelJob cancels every active run of the job and its retries, and waits for their end. This includes a job
// that is no longer configured. The via argument is recorded as the source of the cancellation. The error is
// ErrUnknownJob, ErrNotRunning, or the context's error.
func (d *Dispatcher) CancelJob(ctx context.Context, name, via string) error {
	return d.CancelRun(ctx, name, "", via)
}

// CancelRun is like CancelJob, but cancels only the run with the given ID, unless the ID is empty.
func (d *Dispatcher) CancelRun(ctx context.Context, name, id, via string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	isOther := func(active *activeRun) bool { return id != "" && active.record.ID != id }
	activeRuns := slices.DeleteFunc(slices.Clone(d.runs.activeRunsNamed(name)), isOther)
	switch {
	case len(activeRuns) == 0 && d.plan.tracked(name) == nil:
		return ErrUnknownJob
	case len(activeRuns) == 0:
		return ErrNotRunning
	}
	cause := cancelError{Text: "cancelled via " + via, Code: history.Requested}
	for _, active := range activeRuns {
		if active.cancelled().Code == history.Replaced {
			d.runs.cancelSuccessor(active, cause)
		}
		if active.job.Retry.Interrupted {
			d.runs.preventRetry(active)
		}
		d.runs.stop(active, cause)
	}
	return d.mu.await(ctx, func() bool {
		return !slices.ContainsFunc(activeRuns, func(active *activeRun) bool { return slices.Contains(active.tracked.activeRuns, active) })
	})
}

// CancelRetries cancels a job's pending retries and records the cancellation, regardless of which node owns
// the job. The error is ErrUnknownJob, ErrStopping, ErrNoRetry or ErrUnconfirmed.
func (d *Dispatcher) CancelRetries(ctx context.Context, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	// Other errors are ignored, because the job does not have to be able to run here.
	if err := d.plan.startable(name); errors.Is(err, ErrUnknownJob) || errors.Is(err, ErrStopping) {
		return err
	}
	e := d.plan.tracked(name)
	c, err := e.chain, ErrNoRetry
	// The chain's current lane comes last. It gets the request even if its copy shows no retry,
	// because the copy may be outdated.
	for _, key := range slices.Backward(c.keys()) {
		waits := func(r core.Round) bool { w := r.Of(e.id); return w != nil && w.IsWaitingRetry() }
		if (key != c.key() || c.inFallback()) && !slices.ContainsFunc(d.loop.Rounds(key), waits) {
			continue
		}
		switch d.requests.await(ctx, core.Request{Action: core.CancelRetries, Chain: key, Job: e.id}, new(decision)) {
		case core.Accepted:
			err = nil
		case core.Unconfirmed:
			return ErrUnconfirmed
		}
	}
	return err
}

// cancelSuccessor cancels the firing that waits for the end of a replaced run. That firing has no
// active run yet.
func (s *supervisor) cancelSuccessor(replaced *activeRun, cause cancelError) {
	for _, r := range s.loop.State(replaced.run.Chain).Rounds {
		if w := r.Of(replaced.tracked.id); w != nil && w.IsWaitingFirstAttempt() && w.Kind != core.CatchUp {
			s.unwanted[w.Job] = cancellation{r.Firing, cause}
		}
	}
}

// IsRunning reports whether the job is running here, or is about to start.
func (d *Dispatcher) IsRunning(name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.tracked(name)
	return e != nil && len(e.activeRuns) > 0
}

// newRunID returns a run ID that is unique across all nodes. It consists of 12 hex digits of time, so that IDs
// sort by start time, and 20 random hex digits.
func newRunID(now time.Time) string {
	var b [runIDSize]byte
	binary.BigEndian.PutUint64(b[:], uint64(now.UnixMilli())<<16)
	rand.Read(b[6:]) // Read never fails.
	return hex.EncodeToString(b[:])
}

// IsRunID reports whether a text has the form of the ID of a run.
func IsRunID(id string) bool {
	b, err := hex.DecodeString(id)
	return err == nil && len(b) == runIDSize
}

// runIDSize is in bytes.
const runIDSize = 16

// answered notes that a run no longer waits for its request.
func (s *supervisor) answered(active *activeRun) {
	delete(s.asked, active.request.ID)
	active.request = nil
}

// dismiss ends a manual start that has no grant, without a record.
func (s *supervisor) dismiss(active *activeRun, why error) {
	active.refusal = why
	s.answered(active)
	close(active.begun)
	s.remove(active)
}
