package health

import (
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Policy holds the settings that apply to a job.
type Policy struct {
	Definition Definition
	Splay      time.Duration // Splay is how long after a firing the job starts.
	Chained    bool          // The job is part of a chain.
	PerHost    bool          // Each host of the job decides and runs its own firings.

	// IsConfiguredEntry is set for an entry of a crontab among this node's configuration files.
	IsConfiguredEntry bool
	FirstName         string // See history.Lineage.

	MinGrace time.Duration // MinGrace is health.minGrace of the evaluating node.
	Exempt   bool          // The job matches health.except on the evaluating node, or on the host that owns the job.
}

// Timeline is what a node knows about a job, either on all hosts or on one host. If Entry, Firings or Limits is nil,
// Evaluate skips the rules that need that field. The fields that are collected on request may be nil until
// Verdict.Needs asks for them.
type Timeline struct {
	// Clock converts the recorded times to the present setting of the clock. The records keep their original times,
	// because firings are computed from them.
	Clock wallclock.Corrections

	// Entry and Status describe the job's present state: in the whole cluster, and in this node's scheduler.
	Entry     *api.Job
	Status    *scheduler.JobStatus
	Placement Placement

	Runs   []*history.Run   // Runs lists the ended runs, with the latest result last.
	Misses []history.Missed // The oldest miss comes first.
	Polls  []*history.Run   // The oldest poll comes first. Polls are not among the Runs.
	// Grants is set on a lease backend, where a new node does not receive all records of the nodes before it.
	Grants []scheduler.Grant
	// NameHasRuns is set for an entry of a crontab if any entry has run under the job's present name.
	NameHasRuns bool
	// SucceededElsewhere is set in the timeline of one host if the job has succeeded on any host.
	SucceededElsewhere bool
	// OwnRuns is set if all records are about this host, whatever node name they contain. It lists the runs that were
	// recorded in this dataDir.
	OwnRuns []*history.Run
	// Left lists the nodes in the records that no longer run the job.
	Left []string
	// Ledgers has the job's entries in the ledger, or in the ledger of each host if the hosts decide their own firings. It omits
	// the ledgers in which the job has nothing but successes.
	Ledgers [][]*ledger.Entry
	// PartlyKnown lists the hosts whose ledgers lack the beginning of their newest outage.
	PartlyKnown []string

	// Dismissals returns the dismissals that apply to the results of a node. It may be nil.
	Dismissals func(node string) history.Dismissals

	Firings *Firings // Firings is nil if this node does not follow the job's firings.
	Details *Details // Details is collected on request; see Verdict.Needs.
	Limits  *Limits
}

// Firings describes the firings of a job that this node follows, which means that the node tracks their progress and
// checks that they run on time. If each host runs the job independently (Policy.PerHost), these are the firings of
// this host. Otherwise they are the firings of the whole cluster.
type Firings struct {
	Lateness
	Progress *scheduler.Progress
	Ended    []*history.Run // The oldest run comes first.
	Running  []history.Run  // The oldest run comes first.
	Skipped  []*history.Run // Skipped lists the recent runs that the job's condition has skipped, oldest first.

	// Upstream has an element for each job that a step follows, in the round Progress.OldestReady.
	Upstream []Upstream

	AgentStarted, JobsLoaded time.Time
	// JustStarted is set while the agent has had too little time to tell that a record is missing.
	JustStarted bool
}

// allRuns yields the ended runs, and then the runs in progress.
func (f *Firings) allRuns(yield func(*history.Run) bool) {
	for _, run := range f.Ended {
		if !yield(run) {
			return
		}
	}
	for i := range f.Running {
		if !yield(&f.Running[i]) {
			return
		}
	}
}

// Upstream describes the run, in one round, of a job that a step depends on. Both fields are zero if the run has no
// record.
type Upstream struct {
	EndedAt time.Time
	Running bool
}

// Details holds the parts of a timeline that are costly to collect, and that most jobs never need.
type Details struct {
	// These cover the same nodes as Firings.
	Pauses []history.Span
	Skips  []scheduler.Skip
	Misses []history.Missed

	SkipsOfAllHosts []scheduler.Skip  // These cover the same nodes as Timeline.Runs.
	Drains          map[string]Drains // Drains has an entry for each node, and is nil without a cluster.
	// SlotsBusy has the BusyPeriods of the shared limits that the job uses.
	SlotsBusy []history.Span
	// LongestSuccess is the longest successful run within RunTimeWindow, according to the archive.
	LongestSuccess *time.Duration
}

// Drains says when a node was drained.
type Drains struct {
	Ended  []history.Span
	Active bool
	Since  time.Time // Since is when the active drain began, or zero if that is too long ago to be on record.
}

// Timestamps calls visit with each recorded time that Clock must be able to convert.
func (t *Timeline) Timestamps(visit func(...time.Time)) {
	visitRuns := func(ended []*history.Run, running []history.Run) {
		for _, run := range ended {
			visit(run.StartedAt, run.FinishedAt)
		}
		for _, run := range running {
			visit(run.StartedAt)
		}
	}
	if t.Entry != nil {
		for _, run := range t.Entry.RunningOn {
			visit(run.StartedAt.Time)
		}
	}
	if f := t.Firings; f != nil {
		visitRuns(f.Ended, f.Running)
		visit(f.AgentStarted, f.JobsLoaded, f.Progress.Since, f.Progress.FormerSince, f.Progress.Requested)
		for _, upstream := range f.Upstream {
			visit(upstream.EndedAt)
		}
	}
	if l := t.Limits; l != nil {
		visitRuns(l.Ended, l.Running)
		visit(l.Round, l.Loaded, l.State.LastSuccess, l.State.LastActive, l.State.lastStart, l.State.awaySince, l.State.futureNoticed)
		for _, record := range l.Records {
			visit(record.Since, record.SuspendedAt)
		}
	}
}

// dismissalsOn returns the dismissals that apply to the results of a node.
func (t *Timeline) dismissalsOn(node string) history.Dismissals {
	if t.Dismissals == nil {
		return nil
	}
	return t.Dismissals(node)
}
