package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// History stores runs and missed firings. Its methods are safe for concurrent use.
type History interface {
	// AddStarting notes runs that are about to start for the next agent, and waits for the disk or ctx.
	// AddStarted records a run in progress. AddRun completes either; DropStarted removes it without a trace
	// in the history.
	AddStarting(ctx context.Context, runs []history.Run) error
	AddStarted(run history.Run) error
	DropStarted(id string) error
	AddRun(run history.Run) error
	AddMissed(missed history.Missed) error
	// LastRun returns the newest finished run of the job.
	LastRun(job string) (history.Run, bool)
	// Pause returns the job's pause, in force or over. It is asked for every firing.
	Pause(job string) (history.Pause, bool)
	// PausedPeriods returns when the job was paused on all nodes, as far as that is still known.
	PausedPeriods(job string) []history.Span
	// Skip tells the other nodes that a firing was skipped.
	Skip(job string, firing time.Time)
	// Remind tells them that no node has settled a firing.
	Remind(job string, firing time.Time)
	// Propose sends them a decision on an approval.
	Propose(decision history.Run)
	// Settled reports whether a node has recorded the outcome of a firing.
	Settled(job string, firing time.Time) bool
	SetPause(pause history.Pause) error
	ClearPause(job string) (found bool, err error)
	// Ran reports whether a run of a firing is known: on any node, or only on the one named.
	Ran(job string, firing time.Time, node string) bool
	// Attempt returns the newest attempt of a firing, ended or running, on any node or only on the one
	// named; nil if none is known.
	Attempt(job string, firing time.Time, node string) *history.Run
	// Running returns the runs of a job that have not ended, on any node.
	Running(job string) []history.Run
	// ClusterRuns returns the last n ended runs of a job on any node, oldest first.
	ClusterRuns(job string, n int) []history.Run
	// ClusterMissed does the same for missed firings.
	ClusterMissed(job string, n int) []history.Missed
	// Owed and Watched return the owed firings and the scheduling progress left by the previous agent.
	// SetOwed and SetWatched replace them, and Due signals that time has advanced.
	Owed() []history.Owed
	SetOwed(o history.Owed)
	Watched() history.Watch
	SetWatched(w history.Watch)
	Due()
}

// newestRun returns the job's newest ended run among those that count for this node, or nil.
func (d *Dispatcher) newestRun(job *Job) *history.Run {
	if !d.needsClaim(job) {
		return d.lastRun(job.Name)
	}
	if runs := d.cfg.History.ClusterRuns(job.Name, 1); len(runs) > 0 {
		return &runs[0]
	}
	return nil
}

func (d *Dispatcher) lastRun(name string) *history.Run {
	if last, ok := d.cfg.History.LastRun(name); ok {
		return new(last) // &last would allocate for a job without runs too
	}
	return nil
}

// ran reports whether a run of a firing is known or about to start here.
func (d *Dispatcher) ran(e *entry, at time.Time) bool {
	return d.cfg.History.Ran(e.name, at, d.runScope(e.job)) || slices.ContainsFunc(e.instances, func(i *instance) bool { return i.at.Equal(at) })
}

// knownRuns returns the ended and the running runs of a job that count for this node.
func (d *Dispatcher) knownRuns(e *entry) []history.Run {
	runs := append(d.cfg.History.ClusterRuns(e.name, history.DefaultLimits().RunsPerJob), d.cfg.History.Running(e.name)...)
	node := d.runScope(e.job)
	return slices.DeleteFunc(runs, func(r history.Run) bool { return node != "" && r.Node != node })
}
