package jobspec

import (
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Job is one job of the effective configuration: everything merged, validated and
// resolved. A Job is immutable once loaded; an active run keeps the Job it was
// started with.
type Job struct {
	Name    string // Name is unique and printable, and has 1 to 128 characters.
	Command Command
	// Condition and Cleanup are the keys if and finally. Their Line is "" if the job lacks them.
	Condition Command `json:",omitzero"`
	Cleanup   Command `json:",omitzero"`
	Shell     string  // Shell runs Command.Line. If it is "", the platform's default shell does.
	// Script is nil unless the job has that key. Files includes the script, and is nil if the job has no files.
	Script *Script       `json:",omitempty"`
	Files  *jobfiles.Set `json:",omitempty"`
	// Container names the running container in which the job runs. Image is instead the image of a new container for each run,
	// which gets Network and Volumes.
	Container string   `json:",omitempty"`
	Image     string   `json:",omitempty"`
	Network   string   `json:",omitempty"`
	Volumes   []string `json:",omitempty"`
	Enabled   bool
	// DisabledReason says why this machine cannot run a job that is configured as enabled,
	// such as a missing account. Enabled is then false.
	DisabledReason string
	// Version is the version of the applied files that define the job, or 0 for the host's own files.
	Version int64
	// Description is meant for people. It has at most 2,000 characters, and may span several lines.
	Description string
	// Labels are checked by jobset.CheckLabels. The map is nil for a job without labels, and must not be changed.
	Labels map[string]string `json:",omitempty"`

	Schedule *schedule.Schedule // Schedule is never nil.
	// ScheduleText is the schedule as configured. A schedule given as a map is converted to five or
	// six fields.
	ScheduleText string
	DayMatch     schedule.DayMatch // Schedule already takes DayMatch into account.
	UTC          bool              // UTC is the setting as configured.
	// Timezone is an IANA name, or "UTC" for utc: true. It is "" if the local zone cannot be resolved.
	Timezone string
	Location *time.Location

	// After names the jobs that this job depends on. It is empty for a job with its own schedule. If After is
	// set, Schedule is the schedule of the chain's first job, and ScheduleText lists the dependencies.
	After       []string
	TriggerRule TriggerRule
	Approval    bool     // The job runs no Command, and ends when a user approves or rejects it.
	OnReject    OnReject // OnReject is used only if Approval is set.
	DAG         string   // DAG names the DAG that the job belongs to, if any.
	Sensor      bool     `json:",omitempty"` // The task polls by failing and being retried.
	// RetainRounds is the number of finished rounds of the DAG to list. 0 lists all rounds in the history.
	RetainRounds int

	ConcurrencyPolicy ConcurrencyPolicy
	ClusterPolicy     election.Policy
	// Local is set for clusterPolicy Local and for crontab jobs. ClusterPolicy is then EveryNode.
	Local bool
	// Uses lists at most 8 limits, sorted by name. A run takes one slot of each.
	Uses []history.Limit
	// Nodes selects the nodes on which the job may run.
	Nodes election.Selector
	// Distribution applies if it is election.Spread. With any other value, the cluster's setting applies.
	Distribution election.Distribution `json:",omitempty"`
	// Excluded is set if this node does not match Nodes. RunAs is then not resolved.
	Excluded bool
	// Chain is the name of the job's chain, or "" for an independent job.
	Chain string `json:"-"`
	// RenamedFrom is the job's former name; see core.Names.
	RenamedFrom string `json:",omitempty"`
	// OwnChainLimit is set if the job sets SLA.MaxChainRuntime itself, and not through defaults.
	OwnChainLimit bool `json:"-"`
	// IsSource is set if a step names this job in Parameter.From.
	IsSource bool `json:"-"`
	// ChainNeedsMajority is set if any job of the chain needs a majority. It is false for an independent job.
	ChainNeedsMajority bool `json:"-"`
	// Confinement is shared by the jobs of a chain. It is nil for an independent job.
	Confinement *Confinement `json:"-"`

	CaptureStdout bool
	CaptureStderr bool
	SaveLimit     int                // SaveLimit is the number of lines kept per stream, and is not negative.
	MaxLineLength int                // MaxLineLength is in bytes without the newline, and is positive.
	StreamPrefix  string             // {job_name} and {stream_name} are replaced in the prefix.
	MaskSecrets   bool               // Secrets in captured output are hidden.
	SecretEnv     map[string]Secrecy // The configuration reads secrets from these variables of the agent.

	// KeepStdout stores standard output although CaptureStdout is false. FailsWhen and the default texts of
	// reports ignore this output.
	KeepStdout bool

	Reported Reported

	// Environment is merged from env_file, defaults, the job and Parameters, in that order. Jobs may
	// share the slice.
	Environment []EnvVar
	// LiteralPath is set for the entries of crontabs, in whose PATH nothing is expanded. See Variables.
	LiteralPath bool `json:",omitempty"`
	// EnvFile is env_file as configured, if this node reads such a file for the job.
	EnvFile string `json:"-"`
	// SkippedVariables lists the variables in the lines of EnvFile that are skipped, such as "export A=$B".
	SkippedVariables []string `json:"-"`

	Parameters  []Parameter
	User, Group *Identity
	// WithheldEnv is set if the job runs under a different account. The job then inherits neither
	// these variables of the agent nor the variables that SecretNames finds.
	WithheldEnv []string
	// WithheldVariables lists the variables that the agent has and the job therefore lacks. It is only for display.
	WithheldVariables []string `json:"-"`
	RunAs             *RunAs   // If RunAs is nil, the job runs with the agent's user and group.
	WorkingDirectory  string   // If WorkingDirectory is "", the job inherits the agent's directory.
	Nice              int      // See run.Spec.Nice.
	MemoryLimit       int64    // MemoryLimit is in bytes, for all processes of a run together. 0 means no limit.
	CPULimit          float64  // CPULimit is in cores. 0 means no limit.
	Crontab           *Crontab // Crontab is set for the jobs of this machine's own crontabs.

	// EntryID identifies the command of an entry in a crontab among the configuration files. Unlike the entry's name,
	// it does not depend on the line number. It is empty for all other jobs.
	EntryID string `json:"-"`
	// Entry has the checksums by which an entry of any crontab is recognised after an edit. It is nil for other jobs.
	Entry *history.CrontabEntry `json:"-"`

	// Splay is the upper bound of the per-node delay before a scheduled first attempt. 0 disables the delay.
	// See SplayOn.
	Splay time.Duration

	StartingDeadline time.Duration // StartingDeadline is how late a firing may start. 0 means never late.
	// OnMissed is the policy for firings that could not run when they were due. A missed firing may start up
	// to MissedWithin after its scheduled time, or at any time if MissedWithin is 0. After the agent starts,
	// catching up is delayed by up to CatchupJitter.
	OnMissed            OnMissed
	MissedWithin        time.Duration
	CatchupJitter       time.Duration
	OnlyIfLastSucceeded bool          // A firing is skipped unless the newest run succeeded.
	OwnDeadline         bool          // StartingDeadline was set for this job, not as a default.
	FailsWhen           FailsWhen     // These are the rules as configured; see FailureRules.
	StatesStderrRule    bool          `json:"-"` // The configuration sets FailsWhen.ProducesStderr.
	ExecutionTimeout    time.Duration // 0 means no limit.
	KillTimeout         time.Duration // KillTimeout is the time from SIGTERM to SIGKILL.
	// LostAfter is how long the node of a Leader run may be out of contact. It is either 0, or
	// between MinLostAfter and MaxLostAfter.
	LostAfter time.Duration
	Retry     Retry
	Poll      *Poll `json:",omitempty"` // If Poll is set, Retry is the result of Poll.Retry.

	SLA SLA
	// AlertAfter delays the alerts about failed, lost and missed firings. OwnAlertAfter is set if the job sets that key itself.
	AlertAfter    time.Duration `json:",omitempty"`
	OwnAlertAfter bool          `json:",omitempty"`

	Implied Implied `json:"-"`

	// The following fields say where outcomes are reported. A nil field disables the report.
	OnFailure          *report.Hooks // OnFailure reports every failed run.
	OnPermanentFailure *report.Hooks // OnPermanentFailure reports a failed run that will not be retried.
	OnSuccess          *report.Hooks
	OnMiss             *report.Hooks // OnMiss reports a firing that was not run.
	OnLate             *report.Hooks // OnLate reports that an SLA limit was exceeded, or is met again.
	OnApproval         *report.Hooks // OnApproval reports a round that waits. It is nil unless Approval is set.
	Statsd             *report.Statsd
	Healthchecks       *report.Healthchecks // Healthchecks is pinged at the start and end of each run. It may be nil.
}

// Implied marks the values that the files do not state directly. The job-set ID uses the plain
// defaults or the written text instead of these values.
type Implied struct {
	CaptureStdout bool // FailsWhen.ProducesStdout has implied CaptureStdout.
	MaximumDelay  bool // Retry.InitialDelay has implied Retry.MaximumDelay.

	// WrittenNames lists the variables of env_file and environment as they are written, such as "export A", possibly
	// with duplicates. It is nil unless env_file uses export.
	WrittenNames []string
	// LineNames is like WrittenNames, but is set whenever the names that begin the lines of env_file differ from its
	// variables. The fingerprint by which workers agree covers WrittenNames, but not LineNames.
	LineNames []string
	// WrittenArgv is Command.Argv before the variable of forEach was substituted. It is nil without forEach.
	WrittenArgv []string
	// WithoutEnvFile has the names of the variables in the key environment. It is nil unless the job has an env_file.
	WithoutEnvFile []EnvVar
	// WrittenLabels also has the labels that null removes, with that word as their text. It is nil if there are none.
	WrittenLabels map[string]string
}

// Names returns WrittenNames, or else LineNames. It returns nil if the job-set ID uses the names in Job.Environment.
func (i *Implied) Names() []string {
	if i.WrittenNames != nil {
		return i.WrittenNames
	}
	return i.LineNames
}

// SLA holds limits that trigger a report when exceeded. Zero disables a limit.
type SLA struct {
	// MaxTimeSinceSuccess limits the time since the last successful run ended, not counting pauses.
	MaxTimeSinceSuccess time.Duration
	// LateAfter limits the time from when a firing is due until it starts.
	LateAfter time.Duration
	// MaxRuntime limits the duration of a run. Exceeding it does not stop the run.
	MaxRuntime time.Duration
	// MaxChainRuntime limits the time from the start of a round until all jobs of the chain have succeeded.
	MaxChainRuntime time.Duration `json:",omitempty"`

	// MaxConsecutiveFailures limits the failed runs in a row. A run counts as failed only after its
	// last retry.
	MaxConsecutiveFailures int `json:",omitempty"`
}

// SwitchedOff reports whether the configuration disables the job, on all nodes.
func (j *Job) SwitchedOff() bool { return !j.Enabled && j.DisabledReason == "" }

// InContainer reports whether the job runs in a container. Its user, directory and programs are then those of the container.
func (j *Job) InContainer() bool { return j.Container != "" || j.Image != "" }

// UsesLimits reports whether a run of the job needs a slot of a limit, which is either shared or per node.
func (j *Job) UsesLimits() bool { return len(j.Uses) > 0 }

// UsesSharedLimits reports whether the job's slots are counted in the whole cluster. A job never uses both kinds of limits.
func (j *Job) UsesSharedLimits() bool { return j.UsesLimits() && !j.Uses[0].PerNode }

// OnlyStoresStdout reports whether standard output is stored, but stays out of the default texts of reports. A job with
// cron mail reports all output.
func (j *Job) OnlyStoresStdout() bool {
	hasCronMail := j.OnFailure != nil && j.OnFailure.CronMail != nil
	return j.KeepStdout && !hasCronMail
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
