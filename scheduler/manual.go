package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// The errors of manual requests.
var (
	ErrUnknownJob = errors.New("no such job")
	ErrDisabled   = errors.New("the job is disabled")
	ErrNotRunning = errors.New("the job is not running")
	ErrNoRetry    = errors.New("no retry of the job is pending")
	ErrStopping   = errors.New("the agent is stopping")
	ErrNotPaused  = errors.New("the job is not paused")

	// ErrPausedEverywhere is returned by ResumeJob for a job that is paused on all nodes.
	ErrPausedEverywhere = errors.New("the job is paused on all nodes")

	// ErrNoChain is returned by NewRound for a job that is not a first job of a chain.
	ErrNoChain = errors.New("no chain begins with this job")
	// ErrNoFiring is returned by StartFiring for an instant at which the job was not due.
	ErrNoFiring = errors.New("the job was not due at that time")
	// ErrRan is returned by StartFiring for a firing that has run.
	ErrRan = errors.New("this firing has already run")
	// ErrMayHaveRun is returned in its place if no record of the firing is kept. It wraps ErrRan.
	ErrMayHaveRun = fmt.Errorf("%w, or it is too old to tell", ErrRan)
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
type NotStartedError struct {
	Reason string
	// Code is CodeRunning if concurrencyPolicy Forbid prevents it, and CodeUnsettled if the request may have been
	// stored without a confirmation; else "".
	Code string
}

func (e *NotStartedError) Error() string { return "the job did not start: " + e.Reason }

// WaitingError says that a manual start waits for a shared limit, or for the next agent. The job starts later.
type WaitingError struct{ Reason string }

func (e *WaitingError) Error() string { return e.Reason }

// manualSlotWait is how long a manual start waits for its slots before it returns a *WaitingError.
const manualSlotWait = time.Second

// StartJob starts the job now, regardless of schedule and election, and returns the ID of the run. It
// then watches the process for at most watch, because a shell reports a missing program only by its exit
// code. The error is ErrUnknownJob, ErrDisabled, ErrStopping, a *WaitingError or a *NotStartedError.
// With concurrencyPolicy Replace the old instances end first; if ctx ends before that, StartJob returns
// the ID with the error of ctx, and the start continues.
func (d *Dispatcher) StartJob(ctx context.Context, name string, watch time.Duration) (runID string, err error) {
	d.mu.Lock()
	d.reboots.take(ctx, name)
	d.mu.Unlock()
	return d.runs.startManually(ctx, core.Request{Action: core.StartJob, Job: name}, watch)
}

// StartFiring starts a job for one of its firings in the past, unless that may have run; again starts it
// regardless. Beside the errors of StartJob it returns ErrNoFiring and ErrRan. In a chain, the steps after the
// job are repeated too. With again, the owners also repeat the jobs in with that are enabled commands of that chain,
// if a runID or a *WaitingError is returned.
func (d *Dispatcher) StartFiring(ctx context.Context, name string, at time.Time, again bool, watch time.Duration, with ...string) (runID string, err error) {
	if at.Unix() <= 0 || !at.Truncate(time.Second).Equal(at) {
		return "", ErrNoFiring
	}
	return d.runs.startManually(ctx, core.Request{Action: core.Backfill, Job: name, Firing: millis(at), Again: again, With: with}, watch)
}

// StartRound starts a first job of a chain in a round from NewRound. It waits and returns errors like
// StartJob, and ErrRan if a concurrent request got the same round.
func (cs Chains) StartRound(ctx context.Context, name string, at time.Time, watch time.Duration) (runID string, err error) {
	return cs.d.runs.startManually(ctx, core.Request{Action: core.StartRound, Job: name, Firing: millis(at)}, watch)
}

// startManually submits a request, and waits as StartJob describes. mu is not held.
func (s *supervisor) startManually(ctx context.Context, q core.Request, watch time.Duration) (runID string, err error) {
	d := s.d
	d.mu.Lock()
	inst, err := s.admit(ctx, q)
	if err == nil {
		runID, inst.awaited = inst.record.ID, true
	}
	d.mu.Unlock()
	if err != nil {
		return "", err
	}
	var impatient <-chan time.Time
	if inst.job.limited() {
		impatient = time.After(manualSlotWait)
	}
	for begun := false; !begun; {
		select {
		case <-inst.begun:
			begun = true
		case <-ctx.Done():
			d.mu.Lock()
			defer d.mu.Unlock()
			s.promise(inst)
			return runID, ctx.Err()
		case <-impatient:
			d.mu.Lock()
			reason := s.slotWait(inst.entry)
			leaves := reason != "" && inst.refusal == nil
			if leaves {
				s.promise(inst)
			}
			d.mu.Unlock()
			impatient = time.After(manualSlotWait)
			if leaves {
				return runID, &WaitingError{reason}
			}
		}
	}
	if _, waits := errors.AsType[*WaitingError](inst.refusal); waits && !errors.Is(inst.refusal, errLeftToOwner) {
		return runID, inst.refusal
	} else if inst.refusal != nil {
		return "", inst.refusal
	}
	if inst.process != nil && watch > 0 {
		select {
		case <-inst.done:
		case <-time.After(watch):
		case <-ctx.Done():
		}
	}
	return runID, inst.notStarted()
}

// admit checks a manual start, and submits it.
func (s *supervisor) admit(ctx context.Context, q core.Request) (*instance, error) {
	d := s.d
	if err := s.startable(q.Job); err != nil {
		return nil, err
	}
	e, at := d.plan.entries[q.Job], timeOf(q.Firing)
	rounds := d.plan.rounds(e.chain)
	switch {
	case q.Action == core.Backfill && (at.After(d.now()) || !e.job.firesAt(at) && !rounds.began(at)):
		return nil, ErrNoFiring
	case e.job.Approval:
		return nil, &NotStartedError{Reason: "it is an approval step and has no command"}
	case q.Firing != 0 && !q.Again && rounds.ran(e, at):
		return nil, ErrRan
	case q.Again && rounds.queued(e.name, at):
		return nil, &NotStartedError{Reason: "a start for this firing is waiting already"}
	case e.job.ConcurrencyPolicy == Forbid && (len(e.instances) > 0 || d.roles.runsUnseenOn(e.name, shared) != ""):
		return nil, s.forbidden(e)
	}
	parameters, err := e.job.parameterValues(ctx)
	if err != nil {
		return nil, err
	}
	q.NoRetry = len(parameters) > 0
	if q.NoRetry && len(q.With) > 0 {
		return nil, &NotStartedError{Reason: "parameters cannot be set when several jobs are repeated"}
	}
	if len(q.With) > 0 && (e.job.limited() || e.job.ConcurrencyPolicy == Replace) { // the others must not wait unseen
		q.With = append(slices.Clip(q.With), q.Job)
	}
	record := history.Run{ID: newRunID(d.now()), By: Origin(ctx), Backfill: q.Action == core.Backfill && !q.Again}
	if q.Action == core.Backfill && e.chained() {
		// The state knows only that the round has begun, once that is over. An absent record proves little: in a
		// cluster it may be on its way, old ones are dropped, and a first job that was replaced has none.
		complete := rounds.began(at) && d.history.RunsSince(e.name).Before(at) && (e.job.step() || e.job.ConcurrencyPolicy != Replace)
		q.PassedOver, q.Ended = complete && (e.chain.lane != shared && e.job.step() || rounds.step(e.name, at).passed), rounds.results(at)
	}
	if err := s.route(&q, e); err != nil {
		return nil, err
	}
	return s.ask(e, q, record, parameters), nil
}

// route chooses the lane of a manual start. Without a majority it is the alone lane, unless the start depends on
// what only the cluster knows.
func (s *supervisor) route(q *core.Request, e *entry) error {
	d, c := s.d, e.chain
	q.Chain = c.key()
	switch {
	case c.lane == shared && q.Action == core.Backfill && !q.Again && d.roles.reachable && d.roles.view != nil && !d.roles.view.Quorate():
		return &NotStartedError{Reason: "no majority has the jobs of this node, so another state may have run this firing; -again runs it anyway"}
	case c.lane != shared, e.job.limited():
	case d.roles.reachable && (!d.stores.stalled || e.job.ConcurrencyPolicy == Forbid): // a slow store still knows what runs
	case q.Action == core.StartJob && e.job.ConcurrencyPolicy == Forbid && time.Since(d.roles.lost) < silentAfter: // and so does one that is back soon
	case q.Action == core.Backfill && !q.Again:
		return &NotStartedError{Reason: "it is not known whether another node has run this firing: " + d.stores.trouble() + "; -again runs it anyway"}
	case q.Firing != 0 && len(c.members) > 1 && !c.mayBeAlone():
		return &NotStartedError{Reason: "the steps of its chain need the cluster: " + d.stores.trouble()}
	default:
		q.Chain = d.plan.openAlone(c)
	}
	return nil
}

// ask returns the instance of a manual start, and submits its request.
func (s *supervisor) ask(e *entry, q core.Request, record history.Run, parameters []EnvVar) *instance {
	record.Trigger, record.Attempt, record.Firing = string(TriggerManual), 1, timeOf(q.Firing)
	inst := s.add(e, e.job, record)
	inst.parameters = parameters
	s.submit(inst, q)
	return inst
}

func (s *supervisor) submit(inst *instance, q core.Request) {
	q = s.d.plan.submit(q)
	inst.request, s.asked[q.ID] = &q, inst
}

// submit completes a request and passes it to the loop.
func (p *planned) submit(q core.Request) core.Request {
	d := p.d
	q.ID, q.At = rand.Uint64()|1, cmp.Or(q.At, millis(d.now())) //nolint:gosec // it only has to be unique
	d.loop.Submit(q)
	d.wakeLoop()
	return q
}

// answered notes that an instance no longer waits for its request.
func (s *supervisor) answered(inst *instance) {
	delete(s.asked, inst.request.ID)
	inst.request = nil
}

// connectWait is how long an agent that has taken over manual starts may need to reach the shared store.
const connectWait = 5 * time.Second

// reroute moves the manual starts that wait for the shared store to the alone lane if that does not answer. It
// ends those that rely on the history.
func (s *supervisor) reroute() {
	for _, inst := range slices.Collect(maps.Values(s.asked)) {
		q, e := *inst.request, inst.entry
		contested := q.PassedOver && !q.Again || q.Action == core.StartRound && e.chain != nil && len(e.chain.firsts) > 1
		cutOff := !s.d.roles.reachable && s.d.now().Sub(s.d.started).Abs() > connectWait
		if contested && core.LaneOf(q.Chain) == shared && cutOff { // another node may run it unseen
			s.d.loop.Withdraw(q)
			s.answer(core.Answer{ID: q.ID, Reply: core.Unconfirmed})
		}
		if e.job != nil && q.Action == core.StartJob && s.route(&q, e) == nil && q.Chain != inst.request.Chain && core.LaneOf(inst.request.Chain) != alone {
			s.d.loop.Withdraw(*inst.request)
			s.answered(inst)
			s.submit(inst, q)
		}
	}
}

// answer passes on the answer to a request, unless that has become a grant.
func (s *supervisor) answer(a core.Answer) {
	d := s.d
	d.outcomes.answer(a)
	delete(d.reboots.fired, a.ID)
	inst := s.asked[a.ID]
	if inst == nil {
		return
	}
	if a.Reply == core.Accepted && slices.Contains(inst.request.With, inst.entry.name) {
		s.dismiss(inst, errLeftToOwner)
		return
	}
	switch a.Reply {
	case core.HasRun:
		inst.refusal = ErrRan
	case core.MayHaveRun:
		inst.refusal = ErrMayHaveRun
	case core.NotReached:
		inst.refusal = &NotStartedError{Reason: "a job before it has not ended, or an approval before it was not given; -again runs it anyway"}
	case core.StillRunning:
		inst.refusal = s.forbidden(inst.entry)
	case core.Unconfirmed:
		inst.refusal = &NotStartedError{Reason: "the cluster did not grant it: " + d.stores.trouble(), Code: CodeUnsettled}
	default:
		inst.refusal = &NotStartedError{Reason: removedText}
	}
	d.log.Info("manual start refused", "job", inst.entry.name, "run", inst.record.ID, "reason", inst.refusal)
	if !inst.awaited { // only a record can tell the caller
		s.stop(inst, inst.refusal)
		return
	}
	s.dismiss(inst, inst.refusal)
}

var errLeftToOwner = &WaitingError{"its owner starts it as soon as it may run"}

// dismiss ends a manual start that has no grant, without a record.
func (s *supervisor) dismiss(inst *instance, why error) {
	inst.refusal = why
	s.answered(inst)
	close(inst.begun)
	s.remove(inst)
}

// forbidden returns the error for a manual start of a job that is still running, and stores that refusal. It
// emits no event, so that metrics and alerts do not count it as a missed firing.
func (s *supervisor) forbidden(e *entry) error {
	d, now, reason := s.d, s.d.now(), s.stillRunning(e).Reason
	if e.lastJob.ConcurrencyPolicy != Forbid {
		return &NotStartedError{Reason: "the job or a step after it is still running for this firing"}
	}
	d.log.Warn("manual start refused", "job", e.name, "reason", reason)
	d.history.AddMissed(history.Missed{Job: e.name, Firing: now, At: now, Code: CodeRunning, Reason: "manual start: " + reason, Node: d.node(), HostJob: e.lastJob.Local})
	return &NotStartedError{Reason: reason, Code: CodeRunning}
}

// stillRunning says where a job is running whose concurrency policy prevents a start.
func (s *supervisor) stillRunning(e *entry) election.Decision {
	node := cmp.Or(s.d.roles.runsUnseenOn(e.name, shared), s.d.roles.runsUnseenOn(e.name, alone))
	if e.chain != nil {
		for _, r := range s.d.loop.State(e.chain.key()).Rounds {
			if w := r.Of(e.name); w != nil && w.Phase == core.Granted && w.Holder != s.d.me {
				node = cmp.Or(s.d.roles.nodeOf(w.Holder), "another node")
			}
		}
	}
	if node != "" {
		return election.Decision{Code: CodeRunningElsewhere, Owner: node,
			Reason: fmt.Sprintf("the job is still running on %s, and concurrencyPolicy is %s", node, e.lastJob.ConcurrencyPolicy)}
	}
	return election.Decision{Code: CodeRunning, Reason: RunningText}
}

// notStarted returns a *NotStartedError if the instance's command is known not to have started.
func (inst *instance) notStarted() error {
	if inst.process == nil {
		return &NotStartedError{Reason: cmp.Or(context.Cause(inst.ctx), errReplaced).Error()}
	}
	select {
	case <-inst.process.Done():
	default:
		return nil
	}
	result := inst.process.Result()
	line := strings.ReplaceAll(strings.TrimSpace(inst.job.Command.Line), ">&", "")
	switch code := result.ExitCode; {
	case result.StartError != "":
		return &NotStartedError{Reason: result.StartError}
	case strings.ContainsAny(line, ";&|\n(`"): // its other commands may have done their work
	case inst.job.Command.Argv == nil && (code == run.ExitNotExecutable || code == run.ExitNotFound):
		reason := fmt.Sprintf("the shell could not run its command (exit code %d)", code)
		if lines := history.LastLines(inst.process.Log()); len(lines) > 0 {
			reason += ": " + lines[len(lines)-1].Text
		}
		return &NotStartedError{Reason: reason}
	}
	return nil
}

// startable returns the error that prevents any manual start of the job.
func (s *supervisor) startable(name string) error {
	d := s.d
	e := d.plan.configured(name)
	switch {
	case e == nil || e.chain == nil:
		return ErrUnknownJob
	case d.phase != phaseRunning:
		return ErrStopping
	case !e.job.Enabled:
		return ErrDisabled
	case e.job.Excluded && !e.job.Approval:
		return &NotStartedError{Reason: fmt.Sprintf("node %s does not match %s: start it on a node that does, for example with -node owner", d.node(), e.job.Nodes)}
	}
	return nil
}

// roundSearch is how far in the past NewRound looks for a second that identifies no other round.
const roundSearch = 10 * time.Second

// NewRound prepares a manual round of the chain that begins with a job, or of a DAG. It returns the instant
// of the round, and the jobs for which to call StartRound, on any node. The error is ErrUnknownJob,
// ErrStopping, ErrDisabled, ErrNoChain or a *NotStartedError.
func (cs Chains) NewRound(name string) (at time.Time, firsts []*Job, err error) {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.jobOrDAG(name)
	switch {
	case e == nil:
		return at, nil, ErrUnknownJob
	case d.phase != phaseRunning:
		return at, nil, ErrStopping
	case !e.chained() || e.name == name && e.job.step():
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
	now, rounds := d.now(), d.plan.rounds(e.chain)
	for at = now.Truncate(time.Second); now.Sub(at) < roundSearch; at = at.Add(-time.Second) {
		if !e.job.firesAt(at) && !rounds.began(at) {
			return at, firsts, nil
		}
	}
	return at, nil, &NotStartedError{Reason: "too many rounds: a chain can start at most one per second"}
}
