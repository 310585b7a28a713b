package outcome

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// Input is an outcome with all that its record depends on.
type Input struct {
	core.Outcome
	Job   Job
	Agent Agent
	Known Known

	// HolderNode is the node to which the work was granted; "" if that is not known.
	HolderNode string
	// HolderAnswers says that the agent with that journal is heard, and NodeAnswers that any agent of its node is.
	HolderAnswers, NodeAnswers bool
	// HolderIsLegacy says that a version before 0.3 has started the run. Its end came from its record.
	HolderIsLegacy bool

	// NewID is for a record that needs an ID.
	NewID string

	// Each of these is needed for one cause only.

	Pause        string            // core.Paused: describes the pause, if it still applies
	StillRunning election.Decision // core.Running: where the job runs
	Obstacle     string            // core.Upstream: says which of several jobs has stopped the step; may be ""
	NewestFiring time.Time         // core.ClockJump: that of the job's schedule up to now
	WasRepeated  bool              // core.NoTrace: a person has repeated the job in its round since
	BlockedStep  string            // core.NoTrace: a step after the job that is blocked in its round; may be ""
}

// Agent describes the agent that writes a record.
type Agent struct {
	Node         string
	Holder       core.Holder
	Now, Started time.Time
	Stopping     bool
	InCluster    bool
}

// Job has what records depend on of a job's last known definition.
type Job struct {
	Name string
	// Chain is the name of its chain. It is "" if the job is no longer configured.
	Chain string
	// Scope is "" if one node runs the job for the cluster, and otherwise the name of this node.
	Scope   string
	HostJob bool   // as in history.Run
	EntryID string // as in history.Run

	Enabled        bool
	DisabledReason string // why this machine cannot run it
	Retired        bool   // it is a removed step that open rounds still need
	Nodes          election.Selector
	Excluded       bool // this node does not match Nodes

	After         []string
	SharesBacklog bool // its chain has several first jobs
	Replaces      bool // its concurrencyPolicy is Replace
	RunsOnce      bool // its onMissed is run-once
	// Queues says that its firings can wait beyond their deadline. QueuedUntil is until when an earlier definition let them.
	Queues      bool
	QueuedUntil core.Time

	StartingDeadline, MissedWithin, RetryDelay time.Duration

	// MayRunUnseen says that a node whose records do not arrive may run the job without a majority.
	MayRunUnseen bool
	// Decisions has what this node has noted about its recent firings, oldest first.
	Decisions []Decided
}

func (j *Job) isConfigured() bool { return j.Chain != "" }
func (j *Job) isStep() bool       { return len(j.After) > 0 }

func (in *Input) lane() core.Lane   { return core.LaneOf(in.Chain) }
func (in *Input) isRetry() bool     { return in.Attempt > 1 }
func (in *Input) wasGranted() bool  { return in.Holder != 0 }
func (in *Input) wasHeldHere() bool { return in.Holder == in.Agent.Holder }

// jobHasMoved reports whether the outcome is from a chain that its job has left.
func (in *Input) jobHasMoved() bool {
	return in.Job.isConfigured() && in.Job.Chain != core.Name(in.Chain)
}

// decision returns the firings of the outcome as a decision that has no result yet.
func (in *Input) decision() Decided {
	v := DecisionOn(in.Run)
	if in.Job.isStep() && !in.isRetry() {
		v.Trigger = TriggerAfter
	}
	if in.Count != 1 {
		v.First = in.First.UTC()
		v.Count = int(max(in.Count, 1))
	}
	return v
}
