package jobspec

import (
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Job is one job of the effective configuration: everything merged, validated and
// resolved. A Job is immutable once loaded; an active run keeps the Job it was
// started with.
type Job struct {
	Name    string // unique, printable, 1 to 128 characters
	Command Command
	Shell   string // for Command.Line; "" means the platform's default shell
	Enabled bool
	// DisabledReason says why this machine cannot run a job that is configured as enabled,
	// such as a missing account. Enabled is then false.
	DisabledReason string
	Version        int64  // the version of the applied files that define the job; 0 for the host's own files
	Description    string // for people: at most 2,000 characters, which may be several lines
	// Labels are checked by jobset.CheckLabels. The map is nil for a job without labels, and must not be changed.
	Labels map[string]string `json:",omitempty"`

	Schedule     *schedule.Schedule // parsed; never nil
	ScheduleText string             // as configured; a schedule given as a map is converted to five or six fields
	DayMatch     schedule.DayMatch  // already part of Schedule
	UTC          bool               // as configured
	Timezone     string             // IANA name, "UTC" for utc: true; "" for an unresolvable local zone
	Location     *time.Location

	// After names the jobs that this job depends on. It is empty for a job with its own schedule. If After is
	// set, Schedule is the schedule of the chain's first job, and ScheduleText lists the dependencies.
	After       []string
	TriggerRule TriggerRule
	Approval    bool     // it runs no Command, and ends when a user approves or rejects it
	OnReject    OnReject // used only if Approval is set
	DAG         string   // the DAG that the job belongs to, if any
	Sensor      bool     `json:",omitempty"` // the task polls by failing and being retried
	// RetainRounds is the number of finished rounds of the DAG to list. 0 lists all rounds in the history.
	RetainRounds int

	ConcurrencyPolicy  ConcurrencyPolicy
	ClusterPolicy      election.Policy
	Local              bool                  // set for clusterPolicy Local and crontab jobs; ClusterPolicy is then EveryNode
	Uses               []history.Limit       // a run takes one slot of each; sorted by name, at most 8
	Nodes              election.Selector     // where it may run
	Distribution       election.Distribution `json:",omitempty"` // any value but election.Spread follows the cluster
	Excluded           bool                  // this node does not match Nodes; RunAs is then not resolved
	Chain              string                `json:"-"`          // the name of its chain; "" for an independent job
	RenamedFrom        string                `json:",omitempty"` // the former name; see core.Names
	OwnChainLimit      bool                  `json:"-"`          // the job sets SLA.MaxChainRuntime itself, and not through defaults
	IsSource           bool                  `json:"-"`          // a step names this job in Parameter.From
	ChainNeedsMajority bool                  `json:"-"`          // a job of its chain needs a majority; false for an independent job
	Confinement        *Confinement          `json:"-"`          // shared by the jobs of a chain; nil for an independent job

	CaptureStdout bool
	CaptureStderr bool
	SaveLimit     int                // lines retained per stream, ≥ 0
	MaxLineLength int                // bytes without the newline, > 0
	StreamPrefix  string             // {job_name} and {stream_name} are replaced
	MaskSecrets   bool               // hide secrets in captured output
	SecretEnv     map[string]Secrecy // variables of the agent that the configuration reads secrets from

	// KeepStdout stores standard output although CaptureStdout is false. FailsWhen does not see it, and of the reports only cron mail does.
	KeepStdout bool

	Reported Reported

	Environment      []EnvVar // merged from env_file, defaults, the job and Parameters, in that order; may be shared
	EnvFile          string   `json:"-"` // env_file as configured, if this node reads one for the job
	Parameters       []Parameter
	User, Group      *Identity
	WithheldEnv      []string // set for a different account, which inherits neither these variables of the agent nor its SecretNames
	RunAs            *RunAs   // nil: the agent's own user and group
	WorkingDirectory string   // "" inherits the agent's
	Nice             int      // as in run.Spec
	MemoryLimit      int64    // in bytes, for all processes of a run together; 0 means no limit
	CPULimit         float64  // in cores; 0 means no limit
	Crontab          *Crontab // set for jobs of this machine's own crontabs

	// EntryID identifies the command of an entry in a crontab among the configuration files. Unlike the entry's name,
	// it does not depend on the line number. It is empty for all other jobs.
	EntryID string `json:"-"`
	// Entry has the checksums by which an entry of any crontab is recognised after an edit. It is nil for other jobs.
	Entry *history.CrontabEntry `json:"-"`

	// Splay is the upper bound of the per-node delay before a scheduled first attempt. 0 disables the delay.
	// See SplayOn.
	Splay time.Duration

	StartingDeadline time.Duration // how late a firing may start; 0: never late
	// OnMissed is the policy for firings that could not run when they were due. A missed firing may start up
	// to MissedWithin after its scheduled time, or at any time if MissedWithin is 0. After the agent starts,
	// catching up is delayed by up to CatchupJitter.
	OnMissed            OnMissed
	MissedWithin        time.Duration
	CatchupJitter       time.Duration
	OnlyIfLastSucceeded bool          // a firing is skipped unless the newest run succeeded
	OwnDeadline         bool          // StartingDeadline was set for this job, not as a default
	FailsWhen           FailsWhen     // as configured; see FailureRules
	StatesStderrRule    bool          `json:"-"` // the configuration sets FailsWhen.ProducesStderr
	ExecutionTimeout    time.Duration // 0 means no limit
	KillTimeout         time.Duration // from SIGTERM to SIGKILL
	LostAfter           time.Duration // how long the node of a Leader run may be out of contact; 0, or MinLostAfter to MaxLostAfter
	Retry               Retry
	Poll                *Poll `json:",omitempty"` // if set, Retry is the result of Poll.Retry

	SLA SLA

	Implied Implied `json:"-"`

	// The following fields say where outcomes are reported. A nil field disables the report.
	OnFailure          *report.Hooks // every failed run
	OnPermanentFailure *report.Hooks // a failed run that will not be retried
	OnSuccess          *report.Hooks
	OnMiss             *report.Hooks // a firing that was not run
	OnLate             *report.Hooks // an SLA limit was exceeded, or is met again
	OnApproval         *report.Hooks // a round that waits for this Approval; nil for other jobs
	Statsd             *report.Statsd
	Healthchecks       *report.Healthchecks // pinged at the start and end of each run; may be nil
}

// Implied marks the values that the files do not state directly. The job-set ID has the plain defaults or the written text
// in their place.
type Implied struct {
	CaptureStdout bool // by FailsWhen.ProducesStdout
	MaximumDelay  bool // by Retry.InitialDelay

	// WrittenNames lists the variables of env_file and environment as they are written, such as "export A", possibly
	// with duplicates. It is nil unless env_file uses export.
	WrittenNames []string
}

// SLA holds limits that trigger a report when exceeded. Zero disables a limit.
type SLA struct {
	MaxTimeSinceSuccess time.Duration // since the last successful run ended, not counting pauses
	LateAfter           time.Duration // from when a firing is due to its start
	MaxRuntime          time.Duration // of a run; exceeding it does not stop the run
	MaxChainRuntime     time.Duration `json:",omitempty"` // from the start of a round of the job's chain until all its jobs have succeeded

	MaxConsecutiveFailures int `json:",omitempty"` // a run counts as failed only after its last retry
}

// SwitchedOff reports whether the configuration disables the job, on all nodes.
func (j *Job) SwitchedOff() bool { return !j.Enabled && j.DisabledReason == "" }

// UsesLimits reports whether a run of the job needs a slot of a shared limit.
func (j *Job) UsesLimits() bool { return len(j.Uses) > 0 }

// UsesSharedLimits reports whether the job's slots are counted in the whole cluster. A job never uses both kinds of limits.
func (j *Job) UsesSharedLimits() bool { return j.UsesLimits() && !j.Uses[0].PerNode }

// ForReports returns the result of a run as its reports see it. Cron mail gets all output.
func (j *Job) ForReports(result run.Result) run.Result {
	if j.OnFailure != nil && j.OnFailure.CronMail != nil {
		return result
	}
	return j.WithoutKeptOutput(result)
}

// WithoutKeptOutput returns the result of a run as it would be without KeepStdout.
func (j *Job) WithoutKeptOutput(result run.Result) run.Result {
	if j.KeepStdout {
		result.Stdout = run.Stream{}
	}
	return result
}

// WaitsForSilentRun reports whether the job's run on a node that does not answer keeps the job from starting again.
func (j *Job) WaitsForSilentRun() bool {
	return j.ConcurrencyPolicy == Forbid && j.ClusterPolicy == election.Leader
}
