package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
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
	// ErrMayHaveRun is returned by StartFiring if the available records cannot show whether the firing has
	// run. It wraps ErrRan.
	ErrMayHaveRun = fmt.Errorf("%w, or it is too old to tell", ErrRan)
)

// StartOptions holds the optional parts of a manual start.
type StartOptions struct {
	// By identifies the requester, and Key the request. The run's record gets both.
	By, Key string
	// Parameters has values for the job's parameters. Invalid values cause a *jobspec.ParameterError.
	Parameters map[string]string
	// Watch is how long the call watches the process, because a shell reports a missing program only by its exit code.
	Watch time.Duration
}

// NotStartedError gives the reason why a manual start failed.
type NotStartedError struct {
	Reason string
	// Code is CodeRunning if the concurrency policy prevents the start, and election.CodeExcluded if this
	// node may not run the job. It is CodeUnsettled if the request was not confirmed but may have been stored.
	// In all other cases the scheduler leaves it empty.
	Code string
}

func (e *NotStartedError) Error() string { return "the job did not start: " + e.Reason }

// WaitingError reports that a manual start was accepted, but that the job will start later. The start is waiting for
// a free slot of a limit, for the new agent after an in-place upgrade, or for the node that owns the job.
type WaitingError struct{ Reason string }

func (e *WaitingError) Error() string { return e.Reason }

// manualSlotWait is how long a manual start waits for its slots before it returns a *WaitingError.
const manualSlotWait = time.Second

// StartJob starts the job now, regardless of schedule and election, and returns the ID of the run. The
// error is ErrUnknownJob, ErrDisabled, ErrStopping, a *WaitingError or a *NotStartedError. With
// concurrencyPolicy Replace, the old runs must end first. If ctx ends during that wait, StartJob returns
// the run ID and the context's error, and the job still starts.
func (d *Dispatcher) StartJob(ctx context.Context, name string, o StartOptions) (runID string, err error) {
	d.mu.Lock()
	d.reboots.take(ctx, name, o.Parameters)
	d.mu.Unlock()
	return d.manual.start(ctx, name, core.Request{Action: core.StartJob}, o)
}

// StartFiring runs a past firing of a job. It refuses a firing that may already have run, unless again is set.
// In addition to the errors of StartJob, it can return ErrNoFiring and ErrRan. In a chain, the steps after the
// job are repeated too. If again is set, the "with" argument can name more enabled jobs of the chain, other
// than approvals, for their owners to repeat. They are repeated only if the call returns a run ID or a
// *WaitingError.
func (d *Dispatcher) StartFiring(ctx context.Context, name string, at time.Time, again bool, o StartOptions, with ...string) (runID string, err error) {
	if at.Unix() <= 0 || !at.Truncate(time.Second).Equal(at) {
		return "", ErrNoFiring
	}
	return d.manual.start(ctx, name, core.Request{Action: core.Backfill, Firing: millis(at), Again: again, With: d.plan.names().IDs(with)}, o)
}

// StartRound starts a first job of a chain in a round from NewRound. It waits and returns errors like
// StartJob, and ErrRan if a concurrent request got the same round.
func (cs Chains) StartRound(ctx context.Context, name string, at time.Time, o StartOptions) (runID string, err error) {
	return cs.manual.start(ctx, name, core.Request{Action: core.StartRound, Firing: millis(at)}, o)
}

// start submits a request for the named job, and waits as StartJob describes. mu is not held.
func (s *manualStarts) start(ctx context.Context, name string, q core.Request, o StartOptions) (runID string, err error) {
	s.mu.Lock()
	active, err := s.admit(name, q, o, s.prepareValues(ctx, name, q))
	if err == nil {
		runID, active.awaited = active.record.ID, true
	}
	s.mu.Unlock()
	if err != nil {
		return "", err
	}
	if err := s.awaitBegin(ctx, active); err != nil {
		return runID, err
	}
	if _, waits := errors.AsType[*WaitingError](active.refusal); waits && !errors.Is(active.refusal, errLeftToOwner) {
		return runID, active.refusal
	} else if active.refusal != nil {
		return "", active.refusal
	}
	if o.Watch > 0 {
		select {
		case <-active.done:
		case <-time.After(o.Watch):
		case <-ctx.Done():
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return runID, active.notStarted()
}

// awaitBegin waits until a manual start has created its process or has been refused. After an error, the start
// goes on without its caller. mu is not held.
func (s *manualStarts) awaitBegin(ctx context.Context, active *activeRun) error {
	for {
		var impatient <-chan time.Time
		if active.job.UsesLimits() {
			impatient = time.After(manualSlotWait)
		}
		select {
		case <-active.begun:
			return nil
		case <-ctx.Done():
			s.mu.Lock()
			s.runs.promise(active)
			s.mu.Unlock()
			return ctx.Err()
		case <-impatient:
			if err := s.leaveIfQueued(active); err != nil {
				return err
			}
		}
	}
}

// leaveIfQueued returns a *WaitingError if a manual start waits for a slot. mu is not held.
func (s *manualStarts) leaveIfQueued(active *activeRun) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	reason := s.inspector.slotWait(active.tracked)
	if reason == "" || active.refusal != nil {
		return nil
	}
	s.runs.promise(active)
	return &WaitingError{reason}
}

// notStarted returns a *NotStartedError if the run's command is known not to have started.
func (active *activeRun) notStarted() error {
	if active.process == nil {
		return &NotStartedError{Reason: cmp.Or(active.cancelled().Text, history.ReplacedText)}
	}
	if active.part() != history.CommandPart {
		return nil
	}
	select {
	case <-active.process.Done():
	default:
		return nil
	}
	result := active.process.Result()
	line := strings.ReplaceAll(strings.TrimSpace(active.job.Command.Line), ">&", "")
	switch code := result.ExitCode; {
	case result.StartError != "":
		return &NotStartedError{Reason: result.StartError}
	case strings.ContainsAny(line, ";&|\n(`"): // Other commands on the line may have run.
	case active.job.Command.Argv == nil && (code == run.ExitNotExecutable || code == run.ExitNotFound):
		reason := fmt.Sprintf("the shell could not run its command (exit code %d)", code)
		if lines := history.LastLines(active.process.Log()); len(lines) > 0 {
			reason += ": " + lines[len(lines)-1].Text
		}
		return &NotStartedError{Reason: reason}
	}
	return nil
}

// roundSearch is how far in the past NewRound looks for a timestamp that no other round uses.
const roundSearch = 10 * time.Second

// NewRound prepares a manual round of the chain that begins with a job, or of a DAG. It returns the instant
// of the round, and the jobs for which to call StartRound, on any node. The error is ErrUnknownJob,
// ErrStopping, ErrDisabled, ErrNoChain or a *NotStartedError.
func (cs Chains) NewRound(name string) (at time.Time, firsts []*jobspec.Job, err error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.jobOrDAG(name)
	switch {
	case e == nil:
		return at, nil, ErrUnknownJob
	case cs.phase != phaseRunning:
		return at, nil, ErrStopping
	case !e.chained() || e.name == name && e.job.IsStep():
		return at, nil, ErrNoChain
	}
	for _, first := range e.chain.firsts {
		if !first.job.SwitchedOff() {
			firsts = append(firsts, first.job)
		}
	}
	if len(firsts) == 0 {
		return at, nil, ErrDisabled
	}
	now := cs.now()
	for at = now.Truncate(time.Second); now.Sub(at) < roundSearch; at = at.Add(-time.Second) {
		if !firesAt(e.job, at) && !cs.plan.hasRound(e.chain, at) {
			return at, firsts, nil
		}
	}
	return at, nil, &NotStartedError{Reason: "too many rounds: a chain can start at most one per second"}
}
