package scheduler

import (
	"context"
	"errors"
	"slices"
	"time"
)

// ErrNoChain is what NewRound returns for a job that is not a first job of a chain.
var ErrNoChain = errors.New("no chain begins with this job")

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

// wasDue reports whether a job has a firing at an instant, by its schedule or in a manual round. mu is held.
func (d *Dispatcher) wasDue(e *entry, at time.Time) bool {
	ran := func(e *entry) bool { return d.ran(e, at) }
	return e.job.firesAt(at) || ran(e) || e.chain != nil && slices.ContainsFunc(e.chain.members, ran)
}

// nextRepeat returns history.Run.Repeat for a run that repeats a round from a step on. mu is held.
func (d *Dispatcher) nextRepeat(step *Step) time.Time {
	return later(d.now(), step.repeat.Add(time.Millisecond))
}
