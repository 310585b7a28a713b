package scheduler

import (
	"hash/fnv"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// ConcurrencyPolicy says what happens when a job is due while it is still running.
type ConcurrencyPolicy string

// The concurrency policies of a job.
const (
	Allow   ConcurrencyPolicy = "Allow"   // start another
	Forbid  ConcurrencyPolicy = "Forbid"  // start nothing
	Replace ConcurrencyPolicy = "Replace" // cancel the old ones, then start
)

// OnMissed is the policy for firings that could not run on time because no agent was running or there
// was no quorum.
type OnMissed string

// The values of OnMissed.
const (
	MissedSkip    OnMissed = "skip"     // they are recorded as missed
	MissedRunOnce OnMissed = "run-once" // only the newest missed firing runs
	MissedRunAll  OnMissed = "run-all"  // all run, one after the other
)

// TriggerRule says when a step of a chain runs.
type TriggerRule string

// The values of TriggerRule.
const (
	AllSuccess TriggerRule = "all_success" // all jobs before it have succeeded
	AllDone    TriggerRule = "all_done"    // they have ended, whatever the outcome
)

// Limit is a number of slots that jobs share in the whole cluster.
type Limit = history.Limit

// Command is what a job executes: either a line for the job's shell or an argument
// vector that is executed as it is. Exactly one of the two is set.
type Command struct {
	Line string   // for shell -c
	Argv []string // nil unless the command was given as a list
}

// EnvVar is one environment variable set on top of the agent's environment.
type EnvVar struct {
	Key, Value string
	FromFile   string  `json:",omitempty"` // if set, each start reads the value from this file
	Secrecy    Secrecy `json:",omitempty"`
}

// FailsWhen lists what makes a finished run a failure.
type FailsWhen struct {
	ProducesStdout bool
	ProducesStderr bool
	NonzeroReturn  bool
	Always         bool
	ExceptCodes    []int // exit codes that are a success, whatever the output; sorted
}

// excepts reports whether the command itself has exited with one of ExceptCodes. Exit codes caused by a failed
// start or an out-of-memory kill do not count.
func (f FailsWhen) excepts(result run.Result) bool {
	return result.StartError == "" && !result.OutOfMemory && slices.Contains(f.ExceptCodes, result.ExitCode)
}

// Retry says whether and how a failed run is repeated.
type Retry struct {
	Maximum      int           // -1 means unlimited, and 0 disables retries
	InitialDelay time.Duration // before the first retry, at most MaximumDelay
	MaximumDelay time.Duration
	Multiplier   float64
	Jitter       float64 // the fraction of the delay that is random, from 0 to 1
	ExceptCodes  []int   // exit codes after which a failure is not retried; sorted
	Interrupted  bool    // a run that is lost, or cancelled at shutdown, counts as a failed attempt
}

// TotalDelay returns an upper bound of the sum of the delays before all retries. It is 0 if the retries are endless.
func (r Retry) TotalDelay() time.Duration {
	const summed = 1000 // Later delays no longer change; see core.Retry.
	total, delay := 0.0, float64(r.InitialDelay)
	for range min(r.Maximum, summed) {
		total += delay
		delay = min(max(delay*r.Multiplier, float64(time.Second)), float64(r.MaximumDelay))
	}
	total += float64(max(0, r.Maximum-summed)) * delay
	return time.Duration(min(total, math.MaxInt64/2))
}

// Identity is a user or group as configured.
type Identity struct {
	Name string // set if configured by name
	ID   uint32
	IsID bool // configured as a number
}

// RunAs is what a job's user and group resolve to on this machine. If UID or GID is nil, the job inherits the
// agent's ID. If Login is empty, it also inherits HOME and the related variables.
type RunAs struct {
	UID, GID *uint32
	Groups   []uint32 // the supplementary groups of Login, if set
	Login    string   // empty for a numeric ID without an account
	Home     string
	Shell    string // "" if the account names none
}

// Crontab holds the settings of a job from one of this machine's own crontabs. The job runs as under cron:
// Job.Environment is its whole environment, standard error goes into standard output, and the job starts in /
// if its working directory is unavailable.
type Crontab struct {
	Root  string // the configured path: the crontab itself, or the directory that holds it
	Input string // standard input: the text after the first % of the command

	Session run.Session // limits and umask of the account
	// Expired is the reason to give when the job is refused at or after Expires. It is empty if the account
	// never expires.
	Expired string
	Expires time.Time
}

// Refusal returns why the job's account may not run it at the given time, or "".
func (c *Crontab) Refusal(now time.Time) string {
	if now.Before(c.Expires) {
		return ""
	}
	return c.Expired
}

// Job is one job of the effective configuration: everything merged, validated and
// resolved. A Job is immutable once loaded; a running instance keeps the Job it was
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

	ConcurrencyPolicy ConcurrencyPolicy
	ClusterPolicy     election.Policy
	Local             bool              // set for clusterPolicy Local and crontab jobs; ClusterPolicy is then EveryNode
	Uses              []Limit           // a run takes one slot of each; sorted by name, at most 8
	Nodes             election.Selector // where it may run
	Excluded          bool              // this node does not match Nodes; RunAs is then not resolved
	Confinement       *Confinement      `json:"-"` // shared by the jobs of a chain; nil for an independent job

	CaptureStdout bool
	CaptureStderr bool
	SaveLimit     int      // lines retained per stream, ≥ 0
	MaxLineLength int      // bytes without the newline, > 0
	StreamPrefix  string   // {job_name} and {stream_name} are replaced
	MaskSecrets   bool     // hide secrets in captured output
	SecretEnv     []string // variables of the agent that the configuration reads secrets from

	// KeepStdout stores standard output although CaptureStdout is false. Neither FailsWhen nor the job's reports see it.
	KeepStdout bool

	Environment      []EnvVar // merged from env_file, defaults, the job and Parameters, in that order; may be shared
	Parameters       []Parameter
	User, Group      *Identity
	WithheldEnv      []string // variables of the agent that the job does not inherit
	RunAs            *RunAs   // nil: the agent's own user and group
	WorkingDirectory string   // "" inherits the agent's
	Nice             int      // as in run.Spec
	MemoryLimit      int64    // in bytes, for all processes of a run together; 0 means no limit
	CPULimit         float64  // in cores; 0 means no limit
	Crontab          *Crontab // set for jobs of this machine's own crontabs

	// EntryID identifies the command of an entry in a crontab among the configuration files. Unlike the entry's name,
	// it does not depend on the line number. It is empty for all other jobs.
	EntryID string `json:"-"`
	// Entry has the further checksums by which such an entry is recognised after an edit. It is nil for other jobs.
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
	OnlyIfLastSucceeded bool // a firing is skipped unless the newest run succeeded
	OwnDeadline         bool // StartingDeadline was set for this job, not as a default
	FailsWhen           FailsWhen
	ExecutionTimeout    time.Duration // 0 means no limit
	KillTimeout         time.Duration // from SIGTERM to SIGKILL
	LostAfter           time.Duration // how long the node of a Leader run may be out of contact; 0, or MinLostAfter to MaxLostAfter
	Retry               Retry

	SLA SLA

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

// SLA holds limits that trigger a report when exceeded. Zero disables a limit.
type SLA struct {
	MaxTimeSinceSuccess time.Duration // since the last successful run ended, not counting pauses
	LateAfter           time.Duration // from when a firing is due to its start
	MaxRuntime          time.Duration // of a run; exceeding it does not stop the run
	MaxChainRuntime     time.Duration `json:",omitempty"` // from the start of a round of the job's chain until all its jobs have succeeded

	MaxConsecutiveFailures int `json:",omitempty"` // a run counts as failed only after its last retry
}

// PolicyLocal is the clusterPolicy of a job that belongs to one host.
const PolicyLocal = "Local"

// PolicyName returns the clusterPolicy as users know it.
func (j *Job) PolicyName() string {
	if j.Local && j.Crontab == nil {
		return PolicyLocal
	}
	return string(j.ClusterPolicy)
}

// IsFinalExit reports whether a run that failed with this exit code must not be retried.
func (j *Job) IsFinalExit(code int) bool { return slices.Contains(j.Retry.ExceptCodes, code) }

// WithoutKeptOutput returns the result of a run as it would be without KeepStdout.
func (j *Job) WithoutKeptOutput(result run.Result) run.Result {
	if j.KeepStdout {
		result.Stdout = run.Stream{}
	}
	return result
}

// ScheduleSum identifies the job's name, schedule and time zone in the history.
func (j *Job) ScheduleSum() uint64 {
	id, h := "after\x00", fnv.New64a() // the rounds of a step do not depend on the schedule
	if !j.step() {
		id = j.Schedule.Canonical() + "\x00" + j.zone()
	}
	_, _ = h.Write([]byte(j.Name + "\x00" + id)) // never fails
	return h.Sum64()
}

// TimesSum is like ScheduleSum, but for a step it also includes the chain's schedule.
func (j *Job) TimesSum() uint64 {
	first := *j
	first.After = nil
	return first.ScheduleSum()
}

// zone returns the name of the job's time zone.
func (j *Job) zone() string {
	if j.Timezone == "" && j.Location != nil {
		return j.Location.String()
	}
	return j.Timezone
}

func (j *Job) step() bool    { return len(j.After) > 0 }
func (j *Job) limited() bool { return len(j.Uses) > 0 }

// CatchesUp reports whether the job runs the firings that it has missed.
func (j *Job) CatchesUp() bool { return j.OnMissed == MissedRunOnce || j.OnMissed == MissedRunAll }

// queues reports whether the job's firings can wait beyond their deadline.
func (j *Job) queues() bool { return j.CatchesUp() || j.limited() }

// deadline returns how late a firing may start. The minimum is one second, because no process can start
// exactly on time.
func (j *Job) deadline() time.Duration { return max(j.StartingDeadline, time.Second) }

// firesAt reports whether a firing of the schedule is due at the given time.
func (j *Job) firesAt(at time.Time) bool {
	return j.Schedule.Next(at.Add(-time.Second), j.Location).Equal(at)
}

// SwitchedOff reports whether the configuration disables the job, on all nodes.
func (j *Job) SwitchedOff() bool { return !j.Enabled && j.DisabledReason == "" }

// notifies reports whether the job has a notification configured for the outcome of r.
func (j *Job) notifies(r *history.Run) bool {
	switch r.Outcome {
	case history.Success:
		return j.OnSuccess != nil || j.Healthchecks != nil
	case history.Failure, history.Lost:
		return j.OnFailure != nil || (j.OnPermanentFailure != nil || j.Healthchecks != nil) && r.RetryAt.IsZero()
	}
	return false
}

// reported reports whether any outcome of a run is reported anywhere.
func (j *Job) reported() bool {
	return j.OnFailure != nil || j.OnPermanentFailure != nil || j.OnSuccess != nil
}

// SharedBy lists the names of the jobs that have the same firings as the given schedule and time zone.
func SharedBy(jobs []*Job, s *schedule.Schedule, zone string) []string {
	var names []string
	for _, j := range jobs {
		if !j.step() && j.Schedule.Key(j.Timezone) == s.Key(zone) {
			names = append(names, j.Name)
		}
	}
	return names
}

// Busiest returns the instant, among those given, at which the most enabled jobs fire, and the number of these
// jobs. Ties go to the first instant. It returns the zero time if no job fires at any of the instants.
func Busiest(jobs []*Job, instants []time.Time) (at time.Time, firing int) {
	type kind struct {
		job   *Job
		count int
	}
	kinds := map[schedule.Key]*kind{} // group by schedule, because many jobs share one
	for _, j := range jobs {
		if !j.Enabled || j.step() {
			continue
		}
		key := j.Schedule.Key(j.Timezone)
		if kinds[key] == nil {
			kinds[key] = &kind{job: j}
		}
		kinds[key].count++
	}
	for _, instant := range instants {
		together, moment := 0, schedule.At(instant)
		for _, k := range kinds {
			if moment.Fires(k.job.Schedule, k.job.Location) {
				together += k.count
			}
		}
		if together > firing {
			at, firing = instant, together
		}
	}
	return at, firing
}
