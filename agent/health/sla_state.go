package health

import (
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Limits is the part of a Timeline that is needed to check a job against its sla setting. It describes the job either
// in the whole cluster or on one host.
type Limits struct {
	Job *jobspec.Job
	// Ended lists the recent runs, oldest first. It is read only if HasNewRuns is set, because State summarises the runs.
	Ended      []*history.Run
	HasNewRuns bool
	Running    []history.Run // The runs in progress are listed oldest first.
	LastSkip   time.Time     // LastSkip is when the job's condition last skipped a run, or zero.
	Reachable  bool          // The node of at least one run in progress answers.

	Round      time.Time // Round is the oldest unfinished round of the job's chain, or zero.
	RoundCause string    // RoundCause says what that round is waiting for.

	Pause    *history.Pause // Pause is the job's newest pause, whether or not it has ended.
	Loaded   time.Time      // Loaded is when a reload added the job, or zero if the agent started with it.
	TimesSum uint64         // See jobspec.Job.TimesSum.

	Dismissals history.Dismissals

	Records map[string]history.Alarm // Records holds the stored state of each limit, by name.
	State   LimitState
}

// LimitState is what one evaluation of a job's limits passes to the next. It is kept only in memory.
type LimitState struct {
	LastSuccess time.Time // LastSuccess is when the newest successful run ended.
	LastActive  time.Time // LastActive is the newest firing, start or end of any ended run.

	hasReadRuns bool
	lastFiring  time.Time // lastFiring is the firing of the newest run.
	lastFailed  bool      // The newest run did not succeed.
	failureID   string    // failureID identifies the newest failed or lost run since the last success.
	outcomes    []result  // outcomes lists the oldest first, and is nil unless failures are counted.

	newestFuture  time.Time // newestFuture is the latest future timestamp that was found in a run.
	futureNoticed time.Time // futureNoticed is when that timestamp was first seen.

	// lastStart is the start of the last run that was seen in progress under Replace. Such a run may
	// leave no record.
	lastStart   time.Time
	awaySince   time.Time // No node with a run in progress has answered since this time.
	suspendedAt time.Time // The job has been paused or disabled since this time.
	resumedAt   time.Time // The last suspension ended at this time.
}

// IsSuspended reports whether the job is paused or disabled.
func (s *LimitState) IsSuspended() bool { return !s.suspendedAt.IsZero() }

// updateState brings the state up to date with the timeline.
func (s *limitEvaluator) updateState() {
	in := s.Limits
	if in.HasNewRuns {
		s.summariseRuns(ledger.Results(in.Job, in.Ended))
	}
	if len(in.Running) == 0 || in.Reachable {
		s.awaySince = time.Time{}
	} else if s.awaySince.IsZero() || s.awaySince.After(s.now) {
		s.awaySince = s.now
	}
	switch {
	case in.Pause != nil && in.Pause.Active(s.now):
		s.suspendedAt, s.resumedAt = in.Pause.Since, time.Time{}
	case s.Definition.SwitchedOff:
		s.suspendedAt, s.resumedAt = s.now, time.Time{}
	case s.IsSuspended():
		s.suspendedAt, s.resumedAt = time.Time{}, s.now
	case in.Pause != nil: // The pause may have ended while no agent was running.
		s.resumedAt = timing.Later(s.resumedAt, in.Pause.Until)
	}
}

func (s *limitEvaluator) summariseRuns(runs []*history.Run) {
	s.LastSuccess, s.LastActive = time.Time{}, time.Time{}
	s.lastFailed, s.failureID = false, ""
	if s.Definition.SLA.MaxConsecutiveFailures > 0 {
		s.outcomes = resultsOf(runs)
	}
	for _, run := range runs {
		s.lastFiring = run.Firing
		s.lastFailed = !succeeded(run)
		if succeeded(run) {
			s.LastSuccess = s.latest(s.LastSuccess, s.clamp(run.FinishedAt))
			s.failureID = ""
		} else if run.Outcome != history.Cancelled {
			s.failureID = run.ID
		}
		active := timing.Later(run.Firing, timing.Later(run.StartedAt, run.FinishedAt))
		s.LastActive = s.latest(s.LastActive, s.clamp(active))
	}
	s.hasReadRuns = true
}

// clamp replaces a future timestamp with the time when its record arrived. Otherwise a run on a
// node whose clock was ahead would hide that the job is late. The result is zero for a record that
// already existed at the first evaluation.
func (s *limitEvaluator) clamp(at time.Time) time.Time {
	if !wallclock.InFuture(s.Clock.Adjust(at), s.now) {
		return at
	}
	if at.After(s.newestFuture) {
		s.newestFuture = at
		if s.hasReadRuns {
			s.futureNoticed = s.now
		}
	}
	return s.futureNoticed
}
