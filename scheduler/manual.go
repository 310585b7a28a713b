package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// The errors of manual requests.
var (
	ErrUnknownJob = errors.New("no such job")
	ErrDisabled   = errors.New("the job is disabled")
	ErrNotRunning = errors.New("the job is not running")
	ErrStopping   = errors.New("the agent is stopping")
	ErrNotPaused  = errors.New("the job is not paused")

	// ErrPausedEverywhere is returned by ResumeJob for a job that is paused on all nodes.
	ErrPausedEverywhere = errors.New("the job is paused on all nodes")

	// ErrNoChain is returned by NewRound for a job that is not a first job of a chain.
	ErrNoChain = errors.New("no chain begins with this job")
	// ErrNoFiring is returned by StartFiring for an instant at which the job was not due.
	ErrNoFiring = errors.New("the job was not due at that time")
	// ErrRan is returned by StartFiring for a firing that has run, or that another process holds.
	ErrRan = errors.New("this firing has already run")
)

// originKey is the context key of WithOrigin.
type originKey struct{}

// WithOrigin returns a context for StartJob and StartFiring that identifies the requester, for the run's
// record.
func WithOrigin(ctx context.Context, by string) context.Context {
	return context.WithValue(ctx, originKey{}, by)
}

// Origin returns what WithOrigin has added, "" if there is nothing.
func Origin(ctx context.Context) string {
	by, _ := ctx.Value(originKey{}).(string)
	return by
}

// NotStartedError gives the reason why a manual start failed.
type NotStartedError struct{ Reason string }

func (e *NotStartedError) Error() string { return "the job did not start: " + e.Reason }

// StartJob starts the job now, regardless of schedule and election, and returns the ID of the run. It
// then watches the process for at most watch, because a shell reports a missing program only by its exit
// code. The error is ErrUnknownJob, ErrDisabled, ErrStopping, a *WaitingError or a *NotStartedError.
// With concurrencyPolicy Replace the old instances end first; if ctx ends before that, StartJob returns
// the ID with the error of ctx, and the start continues.
func (d *Dispatcher) StartJob(ctx context.Context, name string, watch time.Duration) (runID string, err error) {
	d.mu.Lock()
	d.takeReboot(ctx, name)
	d.mu.Unlock()
	return d.startManually(ctx, name, nil, false, watch)
}

// StartFiring starts a job for one of its firings in the past, unless that has run; again starts it
// regardless. Beside the errors of StartJob it returns ErrNoFiring and ErrRan. Of a clustered job, the cluster
// must grant the firing, or the run of it that is recorded as missed. In a chain, the steps after the job
// are repeated too.
func (d *Dispatcher) StartFiring(ctx context.Context, name string, at time.Time, again bool, watch time.Duration) (runID string, err error) {
	d.mu.Lock()
	f, err := d.pastFiring(ctx, name, at.UTC(), again)
	d.mu.Unlock()
	if err != nil {
		return "", err
	}
	return d.startManually(ctx, name, f, again, watch)
}

// pastFiring checks and claims the firing that StartFiring asks for. It unlocks mu meanwhile.
func (d *Dispatcher) pastFiring(ctx context.Context, name string, at time.Time, again bool) (*firing, error) {
	if err := d.startable(name); err != nil {
		return nil, err
	}
	e, f := d.entries[name], &firing{at: at}
	if e.chain != nil {
		f.repeat = d.nextRepeat(d.evaluator().step(name, at))
	}
	switch {
	case at.After(d.now()) || !d.wasDue(e, at):
		return nil, ErrNoFiring
	case again:
		return f, nil
	case d.ran(e, at):
		return nil, ErrRan
	}
	// Before the claim, which would keep other nodes from running it.
	if _, err := e.job.parameterValues(ctx); err != nil {
		return nil, err
	}
	if err := d.checkForbid(e); err != nil || !d.needsClaim(e.job) || e.job.Approval {
		return f, err
	}
	return f, d.claimManual(ctx, election.Firing{Job: name, At: at})
}

// manualClaim is the claim number for manually starting a missed firing. A separate number is needed
// because the node that recorded the miss has already claimed the firing.
const manualClaim = 500

// claimManual claims a firing for a manual start. It unlocks mu meanwhile.
func (d *Dispatcher) claimManual(ctx context.Context, f election.Firing) error {
	if d.coordinator == nil {
		return &NotStartedError{"the cluster backend is not running, so it is not known whether another node has run this firing"}
	}
	if d.cfg.History.Settled(f.Job, f.At) {
		f = f.Claim(manualClaim)
	}
	switch v := d.request(ctx, []election.Firing{f}, claimTimeout)[0]; {
	case v.Outcome == election.Granted, v.Outcome == election.Denied && v.Code == string(election.RefusedTooOld):
		return nil // for a firing this old, only the records show whether it ran
	case v.Outcome == election.Denied && v.Holder != "":
		return ErrRan
	default:
		return &NotStartedError{"the cluster did not grant it: " + cmp.Or(v.Reason, "no majority answered")}
	}
}

// startManually starts a job, for a firing unless f is nil, and waits as StartJob describes. mu is not held.
func (d *Dispatcher) startManually(ctx context.Context, name string, f *firing, again bool, watch time.Duration) (runID string, err error) {
	d.mu.Lock()
	inst, err := d.admitManual(ctx, name, f, again)
	d.mu.Unlock()
	if err != nil {
		return "", err
	}
	go d.startAdmitted(inst)
	if inst.ticket != nil {
		select {
		case <-inst.ticket.Ready():
		case <-inst.begun:
		case <-time.After(manualSlotWait):
			d.mu.Lock()
			defer d.mu.Unlock()
			return inst.id, &WaitingError{d.slotWaitReason(inst.job)}
		}
	}
	select {
	case <-inst.begun:
	case <-ctx.Done():
		return inst.id, ctx.Err()
	}
	if inst.process != nil && watch > 0 {
		select {
		case <-inst.done:
		case <-time.After(watch):
		case <-ctx.Done():
		}
	}
	return inst.id, inst.notStarted()
}

// admitManual is admit and newInstance for a manual start.
func (d *Dispatcher) admitManual(ctx context.Context, name string, f *firing, again bool) (*instance, error) {
	e := d.entries[name]
	switch err := d.startable(name); {
	case err != nil:
		return nil, err
	case e.job.Approval:
		return nil, &NotStartedError{"it is an approval step and has no command"}
	case f != nil && !again && d.ran(e, f.at):
		return nil, ErrRan
	}
	if err := d.checkForbid(e); err != nil {
		return nil, err
	}
	parameters, err := e.job.parameterValues(ctx)
	if err != nil {
		return nil, err
	}
	l := &launch{firing: cmp.Or(f, new(firing)), id: newRunID(d.now()), adHoc: f == nil, attempt: 1, by: Origin(ctx), parameters: parameters}
	l.entry, l.trigger = e, TriggerManual
	l.decision = Decided{Outcome: DecidedRun, Code: CodeManual, Owner: d.node(), Reason: "it was started manually"}
	return d.newInstance(l), nil
}

// checkForbid returns an error if concurrencyPolicy Forbid prevents a manual start, and stores that refusal.
// It emits no event, so that metrics and alerts do not count it as a missed firing. It unlocks mu only to
// store a refusal.
func (d *Dispatcher) checkForbid(e *entry) error {
	job, now, reason := e.job, d.now(), RunningText
	switch node := d.runsElsewhere(job); {
	case job.ConcurrencyPolicy != Forbid:
		return nil
	case len(e.instances) > 0:
	case d.needsClaim(job) && node != "":
		reason = runningElsewhere(node, job).Reason
	default:
		return nil
	}
	d.log.Warn("manual start refused", "job", job.Name, "reason", reason)
	d.unlocked(func() {
		d.logHistoryError(job, d.cfg.History.AddMissed(history.Missed{
			Job: job.Name, Firing: now, At: now, Code: CodeRunning, Reason: "manual start: " + reason,
		}))
	})
	return &NotStartedError{reason}
}

// notStarted returns a *NotStartedError if the instance's command is known not to have started.
func (inst *instance) notStarted() error {
	if inst.process == nil {
		return &NotStartedError{"it was cancelled or replaced before it started"}
	}
	select {
	case <-inst.process.Done():
	default:
		return nil
	}
	result := inst.process.Result()
	switch code := result.ExitCode; {
	case result.StartError != "":
		return &NotStartedError{result.StartError}
	case inst.job.Command.Argv == nil && (code == run.ExitNotExecutable || code == run.ExitNotFound):
		reason := fmt.Sprintf("the shell could not run its command (exit code %d)", code)
		if lines := history.LastLines(inst.process.Log()); len(lines) > 0 {
			reason += ": " + lines[len(lines)-1].Text
		}
		return &NotStartedError{reason}
	}
	return nil
}

// startable returns the error that prevents any manual start of the job.
func (d *Dispatcher) startable(name string) error {
	e := d.configured(name)
	switch {
	case e == nil:
		return ErrUnknownJob
	case d.phase != phaseRunning:
		return ErrStopping
	case !e.job.Enabled:
		return ErrDisabled
	case e.job.Excluded && !e.job.Approval:
		return &NotStartedError{fmt.Sprintf("node %s does not match %s: start it on a node that does, for example with -node owner", d.node(), e.job.Nodes)}
	}
	return nil
}

// roundSearch is how far in the past NewRound looks for a second that identifies no other round.
const roundSearch = 10 * time.Second

// NewRound prepares a manual round of the chain that begins with a job, or of a DAG. It returns the instant
// of the round, and the jobs for which to call StartRound, on any node. The error is ErrUnknownJob,
// ErrStopping, ErrDisabled, ErrNoChain or a *NotStartedError.
func (d *Dispatcher) NewRound(name string) (at time.Time, firsts []*Job, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.jobOrDAG(name)
	switch {
	case e == nil:
		return at, nil, ErrUnknownJob
	case d.phase != phaseRunning:
		return at, nil, ErrStopping
	case e.chain == nil || len(e.chain.firsts) == 0 || e.name == name && e.job.step():
		return at, nil, ErrNoChain
	}
	for _, first := range e.chain.firsts {
		if !first.job.switchedOff() {
			firsts = append(firsts, first.job)
		}
	}
	if len(firsts) == 0 {
		return at, nil, ErrDisabled
	}
	now := d.now()
	for at = now.Truncate(time.Second); now.Sub(at) < roundSearch; at = at.Add(-time.Second) {
		if !d.wasDue(e.chain.firsts[0], at) {
			return at, firsts, nil
		}
	}
	return at, nil, &NotStartedError{"too many rounds: a chain can start at most one per second"}
}

// StartRound starts a first job of a chain in a round from NewRound. It waits and returns errors like
// StartJob, and ErrRan if a concurrent request got the same round.
func (d *Dispatcher) StartRound(ctx context.Context, name string, at time.Time, watch time.Duration) (runID string, err error) {
	return d.startManually(ctx, name, &firing{at: at.UTC()}, false, watch)
}

// wasDue reports whether a job has a firing at an instant, by its schedule or in a manual round.
func (d *Dispatcher) wasDue(e *entry, at time.Time) bool {
	ran := func(e *entry) bool { return d.ran(e, at) }
	return e.job.firesAt(at) || ran(e) || e.chain != nil && slices.ContainsFunc(e.chain.members, ran)
}

// nextRepeat returns history.Run.Repeat for a run that repeats a round from a step on.
func (d *Dispatcher) nextRepeat(step *Step) time.Time {
	return later(d.now(), step.repeat.Add(time.Millisecond))
}
