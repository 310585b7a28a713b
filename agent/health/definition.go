package health

import (
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Definition holds the settings of a job that every node needs to evaluate the job's health. A host publishes these
// settings for its own jobs in hostjobs.Summary, so that the cluster's voting nodes reach the same verdict as the
// host.
type Definition struct {
	Schedule *schedule.Schedule
	Location *time.Location
	After    []string

	SwitchedOff      bool // The job is disabled by its configuration.
	Approval         bool
	Sensor           bool
	Polls            bool
	RunsAfterFailure bool // The job is a step with the triggerRule all_done.
	InMachineCrontab bool

	ConcurrencyPolicy jobspec.ConcurrencyPolicy
	ExecutionTimeout  time.Duration
	SLA               jobspec.SLA
	Retry             jobspec.Retry
	Reported          jobspec.Reported

	AlertAfter time.Duration
	SkipLimit  time.Duration // SkipLimit is AlertAfter if the job sets that key itself, and otherwise 0.

	// These are set only for Leader jobs.
	HasLostAfter      bool
	HoldsSlots        bool
	WaitsForSilentRun bool
}

// DefinitionOf returns the Definition of a job.
func DefinitionOf(job *jobspec.Job) Definition {
	isLeader := job.ClusterPolicy == election.Leader
	d := Definition{
		Schedule: job.Schedule, Location: job.Location, After: job.After,
		SwitchedOff: job.SwitchedOff(), Approval: job.Approval, Sensor: job.Sensor, Polls: job.Poll != nil,
		RunsAfterFailure: job.TriggerRule == jobspec.AllDone, InMachineCrontab: job.Crontab != nil,
		ConcurrencyPolicy: job.ConcurrencyPolicy, ExecutionTimeout: job.ExecutionTimeout, SLA: job.SLA, Retry: job.Retry,
		Reported:     job.Reported,
		HasLostAfter: isLeader && job.LostAfter > 0, HoldsSlots: isLeader && job.UsesSharedLimits(),
		WaitsForSilentRun: job.WaitsForSilentRun(),
		AlertAfter:        job.AlertAfter,
	}
	if job.OwnAlertAfter {
		d.SkipLimit = job.AlertAfter
	}
	return d
}

// timeLimit returns the longest time that the user expects one attempt to take, or 0.
func (d *Definition) timeLimit() time.Duration { return max(d.ExecutionTimeout, d.SLA.MaxRuntime) }

// Lateness holds the settings of a job that allow a firing to start late. Only a node that follows the job's firings,
// as described at Firings, needs these settings.
type Lateness struct {
	StartingDeadline time.Duration
	// SlotWait is how long a firing may wait for a slot, or 0 if the user has set no limit.
	SlotWait      time.Duration
	CatchesUp     bool
	CatchupJitter time.Duration
}

// LatenessOf returns the Lateness of a job.
func LatenessOf(job *jobspec.Job) Lateness {
	l := Lateness{StartingDeadline: job.StartingDeadline, CatchesUp: job.CatchesUp(), CatchupJitter: job.CatchupJitter}
	if len(job.Uses) > 0 {
		l.SlotWait = job.MissedWithin
	}
	return l
}
