package api

import (
	"slices"
	"strconv"
)

// Job is one entry of GET /jobs.
type Job struct {
	Name    string `json:"name"`
	Enabled bool   `json:"enabled"`
	// FormerNames are the names that the job had before it was renamed, the latest first. Names that a different job
	// has had too are omitted.
	FormerNames []string `json:"former_names,omitempty"`
	// Description is the configured text for people, which may have several lines; absent if there is none.
	Description string `json:"description,omitempty"`
	// Labels are the configured labels, by key; absent if there are none.
	Labels map[string]string `json:"labels,omitempty"`
	// Schedule is the schedule as configured. A schedule given as a map is converted to cron fields.
	Schedule string `json:"schedule"`
	// Command is the command line; an argument list is joined by single spaces. The login of a URL is shown as ***.
	Command string `json:"command"`
	// Argv has the elements of an argument list, or a script and its arguments. It is absent for a command line.
	Argv []string `json:"argv,omitempty"`
	// If and Finally are the job's condition and cleanup, masked like Command. They are absent if Remote is set.
	If      string `json:"if,omitempty"`
	Finally string `json:"finally,omitempty"`
	// AlertAfter is how long the job may go without a success before it is reported, in seconds.
	AlertAfter    float64 `json:"alert_after,omitempty"`
	CaptureStdout bool    `json:"captureStdout"`
	CaptureStderr bool    `json:"captureStderr"`
	// KeepStdout is set if history.keepStdout stores the standard output, although CaptureStdout is false.
	KeepStdout bool `json:"keepStdout,omitempty"`
	// WithheldVariables names the agent's variables that the job does not inherit, because it runs as a different account.
	WithheldVariables []string `json:"withheldVariables,omitempty"`
	// UTC is as configured, true by default even where a timezone is set.
	UTC bool `json:"utc"`
	// Timezone is an IANA name; null for local time that has no such name.
	Timezone NullString `json:"timezone"`
	// After lists the jobs before this one in its chain; absent if it has a schedule of its own.
	After []string `json:"after,omitempty"`
	// DAG is the name of the DAG of which the job is a task; absent for other jobs.
	DAG     string `json:"dag,omitempty"`
	Running bool   `json:"running"`
	// PIDs lists the processes that exist; it may be empty while Running is true. It must not be nil when
	// encoded.
	PIDs []int `json:"pids"`
	// ScheduledIn is the time to the next firing in seconds; null if disabled,
	// running, @reboot or never.
	ScheduledIn *float64 `json:"scheduled_in"`
	// NextIn takes the place of ScheduledIn while the job is running, and is absent otherwise.
	NextIn *float64 `json:"next_in,omitempty"`
	// LastRun is the newest finished run, null before the first.
	LastRun *Run `json:"last_run"`
	// History holds the last 20 finished runs at most, oldest first. It must not be nil when encoded.
	History []HistoryEntry `json:"history"`
	// Host names the node of a cluster to which a Local job or a crontab entry belongs. With cluster scope,
	// the job list includes the local jobs of all nodes, so only Name and Host together identify a job.
	Host string `json:"host,omitempty"`
	// Remote is set if Host is not the answering node. Command is then empty, and Parameters are absent.
	Remote bool `json:"remote,omitempty"`
	// Crontab is set if the job is an entry of the crontabs of Host.
	Crontab bool `json:"crontab,omitempty"`
	// Delay is the splay delay of scheduled starts, in seconds. It applies to DelayNode or Host if one is set,
	// and otherwise to the answering node. ScheduledIn includes it.
	Delay float64 `json:"delay,omitempty"`
	// DelayNode is set if the request asked about a different node (see [Client.OnNode]), and Delay applies to that node.
	DelayNode string `json:"delay_node,omitempty"`
	// Route names the route of onProblem that receives the job's problems, or is "" for onProblem.report. Only
	// GET /jobs/{name} sets it, and only if the agent has routes and the job is not listed in onProblem.except.
	Route *string `json:"route,omitempty"`
	// Files lists the script and the other files that are part of the job, by name. Only GET /jobs/{name} sets it.
	Files []JobFile `json:"files,omitempty"`
	// Checksum changes with Command, If, Finally and Files. Only GET /jobs/{name} sets it, unless Remote is set.
	Checksum string `json:"checksum,omitempty"`
	// Container names the running container in which the job runs. Image is instead the image of a new container for each run.
	// Only GET /jobs/{name} sets them.
	Container string `json:"container,omitempty"`
	Image     string `json:"image,omitempty"`
	// ClusterPolicy is absent unless leader election is configured.
	ClusterPolicy string `json:"clusterPolicy,omitempty"`
	// ClusterOwner is the node that owns the job, or null (empty) if the job currently has no owner. It is
	// present only if the backend is running and chooses an owner per job, because the distribution of the
	// cluster or of the job is spread, or Nodes is set.
	ClusterOwner *NullString `json:"clusterOwner,omitempty"`
	// Nodes lists the names and tags of the nodes on which the job may run. A leading "!" excludes nodes. The
	// field is absent if the job has no such restriction.
	Nodes []string `json:"nodes,omitempty"`
	// Uses names the limits of which each run takes a slot. Waiting describes the slot that the job is
	// waiting for and what is holding that slot. It is absent if the job is not waiting.
	Uses    []string `json:"uses,omitempty"`
	Waiting string   `json:"waiting,omitempty"`
	// WaitsFor names the unreachable nodes whose runs hold the job up.
	WaitsFor []string `json:"waits_for,omitempty"`
	// Blocked is set while onlyIfLastSucceeded skips its firings.
	Blocked bool `json:"blocked,omitempty"`
	// Paused is absent unless a pause keeps the job from firing on this node.
	Paused *Pause `json:"paused,omitempty"`
	// Overdue lists the exceeded limits of the job's sla: maxTimeSinceSuccess, lateAfter, maxRuntime,
	// maxChainRuntime, maxConsecutiveFailures.
	Overdue []string `json:"overdue,omitempty"`
	// RunningOn lists the active runs on all nodes, oldest first; absent if empty or without cluster scope.
	RunningOn []RunningRun `json:"running_on,omitempty"`
	// Owed describes the firings that could not run when they were due and are still to run; absent if there
	// is none.
	Owed *Owed `json:"owed,omitempty"`
	// Retry is the oldest pending retry, if any. For a job that runs on every node, it covers only the
	// answering node.
	Retry *PendingRetry `json:"retry,omitempty"`
	// Polls is set if the job has the key "poll". Retry is then its next poll.
	Polls bool `json:"polls,omitempty"`
	// Awaiting lists the rounds that wait for a decision on this approval job, oldest first.
	Awaiting []Instant `json:"awaiting,omitempty"`
	// Parameters lists the parameters that a manual start can set; absent if empty.
	Parameters []Parameter `json:"parameters,omitempty"`
	// ConcurrencyPolicy applies to a start while the job is running: Allow, Forbid or Replace.
	ConcurrencyPolicy string `json:"concurrencyPolicy,omitempty"`
	// The remaining fields are present only with cluster scope.

	// Missed is the newest missed firing, unless the job has run since.
	Missed *Missed `json:"missed,omitempty"`
	// RanOn names the nodes of the last 50 runs. It is set only for a job that runs on every node.
	RanOn []string `json:"ran_on,omitempty"`
	// HostAway is set if the job belongs to a host that does not answer.
	HostAway bool `json:"host_away,omitempty"`
	// FailingOn names the nodes on which the newest run failed. It is set only for a job that runs on every
	// node.
	FailingOn []string `json:"failing_on,omitempty"`
	// LastError is the line of output that explains the failure of the newest run, if that run failed.
	LastError string `json:"last_error,omitempty"`
	// OtherPauses lists the cluster-wide pauses that apply in addition to Paused.
	OtherPauses []Pause `json:"other_pauses,omitempty"`
	// PausedOn lists the pauses that apply to individual nodes, sorted by node.
	PausedOn []Pause `json:"paused_on,omitempty"`
	// Health is the agent's overall assessment of the job.
	Health *JobHealth `json:"health,omitempty"`
}

// Parameter is a variable that can be set when a job is started manually.
type Parameter struct {
	Name        string   `json:"name"`
	Default     string   `json:"default"`
	Description string   `json:"description,omitempty"`
	Pattern     string   `json:"pattern,omitempty"`  // a regular expression that the whole value must match, if set
	Values      []string `json:"values,omitempty"`   // the allowed values; absent if any value is allowed
	From        string   `json:"from,omitempty"`     // the earlier job that supplies the value in a round
	Required    bool     `json:"required,omitempty"` // the job does not start without a value
}

// Owed are firings that could not run when they were due, and that are still to run.
type Owed struct {
	Count int64   `json:"count"`
	First Instant `json:"first"`
	Last  Instant `json:"last"`
	// Waits describes what the next firing is waiting for; "" if it is about to start.
	Waits string `json:"waits,omitempty"`
}

// PendingRetry is an attempt that has yet to start.
type PendingRetry struct {
	Attempt int     `json:"attempt"`         // from 2
	Firing  Instant `json:"firing,omitzero"` // absent for an @reboot job
	At      Instant `json:"at"`              // when it is or was due
	// Waits explains why a retry that is due has not started. It is empty if the retry is not due yet or is
	// about to start.
	Waits string `json:"waits,omitempty"`
}

// HistoryEntry summarizes a finished run.
type HistoryEntry struct {
	Outcome  string   `json:"outcome"`
	Duration *float64 `json:"duration"` // as in Run
}

// The outcomes of a run.
const (
	OutcomeSuccess   = "success"
	OutcomeFailure   = "failure"
	OutcomeCancelled = "cancelled"
	// OutcomeLost marks a run that was in progress when the agent died. Its result is unknown.
	OutcomeLost = "lost"
	// OutcomeNotYet marks an attempt of a job with "poll" that has found nothing, and after which the job is polled again.
	OutcomeNotYet = "not-yet"
	// OutcomeSkipped marks a run whose condition, the key "if", has said that there is nothing to do.
	OutcomeSkipped = "skipped"
)

// Run is one finished run.
type Run struct {
	Outcome string `json:"outcome"`
	// ExitCode is the exit status: -N if signal N ended the process, 127 or 126 if
	// it could not be started, -100 after a time-out, null if there was no process.
	ExitCode   *int       `json:"exit_code"`
	StartedAt  Instant    `json:"started_at"` // null for an abandoned retry
	FinishedAt Instant    `json:"finished_at"`
	Duration   *float64   `json:"duration"`    // in seconds; null if the start or the end is unknown
	FailReason NullString `json:"fail_reason"` // null on success

	// The remaining fields are absent if their values are unknown.
	Cause   string   `json:"cause,omitempty"` // FailReason in words, such as "timed out after 10 m"
	ID      string   `json:"run_id,omitempty"`
	Firing  Instant  `json:"firing,omitzero"`   // scheduled instant
	Trigger string   `json:"trigger,omitempty"` // schedule, late, retry, reboot, manual, after
	Attempt int      `json:"attempt,omitempty"` // from 1
	Node    string   `json:"node,omitempty"`
	By      string   `json:"by,omitempty"`  // who asked for a manual start
	Key     string   `json:"key,omitempty"` // see Client.StartWithKey; for the start of an order, the ID of the order
	Notes   []string `json:"notes,omitempty"`
	RetryAt Instant  `json:"retry_at,omitzero"` // when the next attempt is due after this failure
	Version int64    `json:"version,omitempty"` // the applied version that defined the job
	// Resource usage of the process and the children that it waited for.
	CPUSeconds  *float64 `json:"cpu_seconds,omitempty"`
	MaxRSSBytes int64    `json:"max_rss_bytes,omitempty"` // for the largest process; known only if it exceeds the agent's own usage
	OutputLines uint64   `json:"output_lines,omitempty"`  // the number of captured lines; 0 if unknown
	OutOfMemory bool     `json:"out_of_memory,omitempty"` // it failed, and the kernel killed a process for lack of memory
	// ErrorLine is the line of a failed run's output that explains the failure.
	ErrorLine string `json:"error_line,omitempty"`

	Values *Values `json:"values,omitempty"`
	// PollUntil is set if the job is polled again after this run. It is the deadline of the polling.
	PollUntil Instant `json:"poll_until,omitzero"`
	// CleanupFailure says why the key "finally" has failed or has not run. It does not affect Outcome.
	CleanupFailure string `json:"cleanup_failure,omitempty"`
	// Trial is set if the run had values other than those of its firing, or is a step that such a run has started. A trial
	// does not count as the job's result.
	Trial bool `json:"trial,omitempty"`
	// Checksum is the Job.Checksum at the start of the run.
	Checksum string `json:"checksum,omitempty"`
}

// Values are the values that a run was started with, and the values that it has written.
type Values struct {
	Set      map[string]string `json:"set,omitempty"`      // the parameters that a user has set
	Received map[string]string `json:"received,omitempty"` // the parameters that came from earlier jobs
	Output   map[string]string `json:"output,omitempty"`   // from $YACRON2_OUTPUT
	// Unknown lists the parameters that a user has set to values that are secret or too large. A repeat needs them again.
	// The name "*" means all parameters without a value in Set.
	Unknown []string `json:"unknown,omitempty"`
	// If the run was refused for want of a valid value, BadSource names the earlier job that must run again, or Missing
	// names the parameter that a user must set.
	BadSource string `json:"bad_source,omitempty"`
	Missing   string `json:"missing,omitempty"`
}

// Missed is a firing that did not run, and why.
type Missed struct {
	Firing Instant `json:"firing"`
	At     Instant `json:"at"`     // when it was given up
	Code   string  `json:"code"`   // short cause for programs, such as no-quorum
	Reason string  `json:"reason"` // in words
	// MayHaveRun is set if an unreachable node or a different chain may have run the firing. The code "fenced" implies the same.
	MayHaveRun bool `json:"may_have_run,omitempty"`
	// First and Count are set if the record stands for several firings, of which Firing is the newest.
	First Instant `json:"first,omitzero"`
	Count int64   `json:"count,omitempty"`
	// Node is the node that wrote the record. It is present only with cluster scope.
	Node string `json:"node,omitempty"`
}

// Runs is the response to GET /jobs/{name}/runs.
type Runs struct {
	Name  string `json:"name"`
	Runs  []Run  `json:"runs"` // 50 at most, oldest first, and then the newest poll of each firing without a result, or a skipped run after them
	Stats Stats  `json:"stats"`
	// Missed is absent if nothing was missed.
	Missed []Missed `json:"missed,omitempty"`
	// RecordsFrom is as in Why. It is present only with cluster scope, and only if the job has no records.
	RecordsFrom Instant `json:"records_from,omitzero"`
	// OnNode is as in Why.
	OnNode string `json:"on_node,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (r Runs) MarshalJSON() ([]byte, error) {
	r.Runs = orEmpty(r.Runs)
	type wire Runs // without methods
	return encode(wire(r))
}

// Stats sums up retained runs. Durations are in seconds.
type Stats struct {
	Total     int `json:"total"`
	Success   int `json:"success"`
	Failure   int `json:"failure"`
	Cancelled int `json:"cancelled"`
	Lost      int `json:"lost,omitempty"`
	// Missed counts firings that were due while no agent was running, since the first of the runs.
	Missed int64 `json:"missed,omitempty"`
	// SuccessRate is success / (success + failure + lost + missed), or null if that sum is zero.
	SuccessRate *float64 `json:"success_rate"`
	// The following durations cover all runs with a known duration, including cancelled runs. They are null if
	// there are no such runs.
	AvgDuration *float64 `json:"avg_duration"`
	MinDuration *float64 `json:"min_duration"`
	MaxDuration *float64 `json:"max_duration"`
	// LastDuration is the duration of the newest run, possibly null.
	LastDuration *float64 `json:"last_duration"`
}

// StatsOf sums up runs, oldest first. Polls and skipped runs do not count.
func StatsOf(runs []Run) Stats {
	runs = slices.DeleteFunc(slices.Clone(runs), func(r Run) bool { return !r.PollUntil.IsZero() || r.Outcome == OutcomeSkipped })
	s := Stats{Total: len(runs)}
	var sum, lowest, highest float64
	timed := 0
	for _, r := range runs {
		switch r.Outcome {
		case OutcomeSuccess:
			s.Success++
		case OutcomeFailure:
			s.Failure++
		case OutcomeCancelled:
			s.Cancelled++
		}
		s.LastDuration = nil
		if r.Outcome == OutcomeLost {
			s.Lost++
			continue // its end time is unknown
		}
		if s.LastDuration = r.Duration; r.Duration == nil {
			continue
		}
		d := *r.Duration
		if timed == 0 {
			lowest, highest = d, d
		}
		timed++
		sum, lowest, highest = sum+d, min(lowest, d), max(highest, d)
	}
	s.rate()
	if timed > 0 {
		s.AvgDuration, s.MinDuration, s.MaxDuration = new(sum/float64(timed)), &lowest, &highest
	}
	return s
}

// Down is the code of missed firings that were due while no agent was running.
const Down = "down"

// Sum returns statistics for the runs and for the firings that were missed while no agent was running.
func (r *Runs) Sum() Stats {
	s := StatsOf(r.Runs)
	for _, m := range r.Missed {
		if m.Code == Down && (len(r.Runs) == 0 || m.Firing.After(r.Runs[0].FinishedAt.Time)) {
			s.Missed += max(1, m.Count)
		}
	}
	s.rate()
	return s
}

func (s *Stats) rate() {
	if decided := float64(s.Success+s.Failure+s.Lost) + float64(s.Missed); decided > 0 {
		s.SuccessRate = new(float64(s.Success) / decided)
	}
}

// JobSetID is the JSON response to GET /job-set-id.
type JobSetID struct {
	JobSetID string `json:"job_set_id"` // v1: and 64 hex digits
	Jobs     int    `json:"jobs"`       // number of configured jobs
}

// RunningRun is a run in progress.
type RunningRun struct {
	ID        string  `json:"run_id"`
	Node      string  `json:"node"`
	StartedAt Instant `json:"started_at"`
	Trigger   string  `json:"trigger"`         // as in Run
	Attempt   int     `json:"attempt"`         // from 1
	By        string  `json:"by,omitempty"`    // as in Run
	Key       string  `json:"key,omitempty"`   // as in Run
	Firing    Instant `json:"firing,omitzero"` // scheduled instant; absent if there is none
	// Unreachable is set if the node cannot be reached. The run may have ended.
	Unreachable bool `json:"unreachable,omitempty"`
	// Values has the values with which the run has started.
	Values *Values `json:"values,omitempty"`
	// Checksum is as in Run.
	Checksum string `json:"checksum,omitempty"`
}

// signalNames maps Linux signal numbers to names, for signals that terminate a process. The numbers are the
// same on other systems, except for SIGBUS, SIGUSR1 and SIGUSR2.
var signalNames = map[int]string{
	1: "SIGHUP", 2: "SIGINT", 3: "SIGQUIT", 4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE",
	9: "SIGKILL", 10: "SIGUSR1", 11: "SIGSEGV", 12: "SIGUSR2", 13: "SIGPIPE", 14: "SIGALRM", 15: "SIGTERM",
	24: "SIGXCPU", 25: "SIGXFSZ", 31: "SIGSYS",
}

// ExitText formats an exit code: the name of the signal that ended the process, or else the number.
func ExitText(code int) string {
	if name := signalNames[-code]; name != "" {
		return name
	}
	return strconv.Itoa(code)
}
