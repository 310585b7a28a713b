package scheduler

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/run"
)

// A run in a container stays an active run until the engine confirms its end. Forbid, limits and retries therefore wait for it.

const (
	// unconfirmedAfter is how long the engine must fail to answer before the run is shown as unconfirmed, and can be given up.
	unconfirmedAfter = 5 * time.Second
	// leaveUnconfirmedAfter is how long the engine must fail to answer before a stopping agent leaves the run to the next agent.
	leaveUnconfirmedAfter = 30 * time.Second
)

// enterContainer changes spec so that it runs the current part in the job's container. It returns nil if the job has none, or if
// the part cannot start. mu is not held.
func (active *activeRun) enterContainer(runs *container.Runs, spec *run.Spec) *container.Run {
	if !active.job.InContainer() || spec.Refusal != "" {
		return nil
	}
	part := active.part()
	return runs.Prepare(container.Attempt{
		ID: active.record.ID, Part: part, Job: active.job.ForPart(part), Files: active.files, Values: active.record.OutputFile,
	}, spec)
}

// releaseContainer cleans up after a run in a container, once the run's record would survive a crash. mu is not held.
func (s *supervisor) releaseContainer(active *activeRun) {
	if active.container != nil || active.job.InContainer() {
		s.history.AwaitWAL()
		s.containers.Release(active.record.ID)
	}
}

// unconfirmed returns why the container engine does not confirm whether the run is over, or nil.
func (active *activeRun) unconfirmed() error {
	if active.process == nil {
		return nil
	}
	return active.container.Unconfirmed(unconfirmedAfter)
}

// UnconfirmedRun is a run in a container that may have ended, or that should have ended.
type UnconfirmedRun struct{ Job, Reason string }

// Unconfirmed returns one unconfirmed run for each job that has any, sorted by job.
func (d *Dispatcher) Unconfirmed() (runs []UnconfirmedRun) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, active := range d.runs.byRun {
		if err := active.unconfirmed(); err != nil {
			runs = append(runs, UnconfirmedRun{active.tracked.name, err.Error()})
		}
	}
	slices.SortFunc(runs, func(a, b UnconfirmedRun) int {
		return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Reason, b.Reason))
	})
	return slices.CompactFunc(runs, func(a, b UnconfirmedRun) bool { return a.Job == b.Job })
}

func (s *supervisor) unconfirmedRunsOf(name string) []*activeRun {
	return slices.DeleteFunc(slices.Clone(s.activeRunsNamed(name)), func(active *activeRun) bool { return active.unconfirmed() == nil })
}

// giveUpUnconfirmed ends runs without the engine's confirmation, and waits for their records. It unlocks mu meanwhile.
func (s *supervisor) giveUpUnconfirmed(ctx context.Context, runs []*activeRun) error {
	for _, active := range runs {
		s.log.Warn("giving up a run on request", "job", active.job.Name, "run", active.record.ID)
		active.container.GiveUp()
		s.kill(active)
	}
	isActive := func(active *activeRun) bool { return slices.Contains(active.tracked.activeRuns, active) }
	if s.mu.await(ctx, func() bool { return !slices.ContainsFunc(runs, isActive) }) != nil {
		return ErrUnconfirmed
	}
	return nil
}

// leaveIfUnconfirmed waits for the end of a run in a container while the agent stops, and reports whether it has left the run
// in the journal instead. An engine that has stopped before the agent would otherwise block the shutdown. mu is not held.
func (s *supervisor) leaveIfUnconfirmed(active *activeRun) (left bool) {
	process, ok := active.process.(*run.Process)
	if !ok || active.container == nil {
		return false
	}
	for active.container.Unconfirmed(leaveUnconfirmedAfter) == nil {
		select {
		case <-process.Done():
			return false
		case <-time.After(time.Second):
		}
	}
	handover := process.Detach()
	if handover == nil {
		return false
	}
	handover.Release()
	active.output.Close()
	s.log.Warn("leaving a run to the next agent, because the container engine does not confirm its end", "job", active.job.Name, "run", active.record.ID)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(active)
	return true
}
