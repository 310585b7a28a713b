package history

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Outcome is how a run ended, evaluated once and used by all consumers.
type Outcome string

// The outcomes of a recorded run.
const (
	Success   Outcome = "success"
	Failure   Outcome = "failure"
	Cancelled Outcome = "cancelled"

	// Lost is a run that was in progress when its agent died, and whose outcome is unknown. Its
	// FinishedAt is when the agent was last known to be alive, or the end of the process if a later
	// agent took it over.
	Lost Outcome = "lost"
	// NotYet is an attempt of a job with "poll" that has found nothing or was interrupted, and that will be repeated.
	NotYet Outcome = "not-yet"
	// Skipped is a run whose condition has said that there is nothing to do. See Run.MarkSkipped.
	Skipped Outcome = "skipped"
)

// Run is one finished run, or one that was given up before it started.
type Run struct {
	ID         string    `json:"id"`
	Job        string    `json:"job"`
	Firing     time.Time `json:"firing,omitzero"` // scheduled instant, zero for manual and reboot runs
	Trigger    string    `json:"trigger"`         // schedule, late, retry, reboot, manual
	Attempt    int       `json:"attempt"`         // from 1
	By         string    `json:"by,omitempty"`    // who asked for a manual start
	Node       string    `json:"node,omitempty"`
	Outcome    Outcome   `json:"outcome,omitempty"`
	ExitCode   *int      `json:"exit_code,omitempty"` // nil if no process ran
	StartedAt  time.Time `json:"started,omitzero"`    // zero for an abandoned retry
	FinishedAt time.Time `json:"finished,omitzero"`
	FailReason string    `json:"fail_reason,omitempty"` // "" on success
	RetryAt    time.Time `json:"retry_at,omitzero"`     // when the next attempt is due; zero if there is none
	Notes      []string  `json:"notes,omitempty"`
	Version    int64     `json:"version,omitempty"` // the applied version that defined the job; 0 for the host's own files
	// Checksum is the jobspec.Job.Checksum of what has run, or 0 if that is not known.
	Checksum uint32 `json:"sum,omitempty"`

	// Key is the random text that the requester of a manual start has chosen, so that it can find the run after a lost answer.
	Key string `json:"key,omitempty"`
	// Values is nil if the run has none. Read it with RecordedValues.
	Values *RunValues `json:"values,omitempty"`
	// PollUntil is the deadline of the polling. It is set only if the job is polled again unless this run has a result.
	PollUntil time.Time `json:"poll_until,omitzero"`

	// SkippedFiring is the firing of a skipped run, for display.
	SkippedFiring time.Time `json:"skipped_firing,omitzero"`
	// Cleanup is nil unless the run had a cleanup.
	Cleanup *CleanupResult `json:"cleanup,omitempty"`

	// Code says why the run was cancelled, lost or interrupted.
	Code Ending `json:"code,omitempty"`
	// Failure is set if FailReason names a rule of failsWhen.
	Failure RuleFailure `json:"failure,omitzero"`
	// SeenToEnd is set if the cluster granted the run, and the run's own node has seen that the run is over. If that
	// node ended the run, it saw all the run's processes end. Other nodes may then start a retry.
	SeenToEnd bool `json:"seen,omitempty"`
	// Request is the ID of the request for which the cluster granted the run, or 0 if the schedule caused the run.
	Request uint64 `json:"request,omitempty"`

	UserCPU   time.Duration `json:"user_cpu,omitempty"`
	SystemCPU time.Duration `json:"system_cpu,omitempty"`
	MaxRSS    int64         `json:"max_rss,omitempty"` // bytes; 0: not known

	// OutOfMemory is set if the run failed after the kernel killed one of its processes.
	OutOfMemory bool `json:"out_of_memory,omitempty"`

	// Lines is how many lines of output were captured; see Printed.
	Lines *uint64 `json:"lines,omitempty"`

	// FirstErrors holds the first lines of the error output of a failed run, if they are not part of Output. Read it
	// with DB.ErrorLines.
	FirstErrors string `json:"first_errors,omitempty"`
	// ErrorLine is the line of a failed run's output that explains the failure. It is part of the record, so that lists of
	// runs need not read their output.
	ErrorLine string `json:"error_line,omitempty"`

	// HostJob is set if the job belongs only to Node. Jobs with the same name on other nodes are different jobs.
	HostJob bool `json:"host_job,omitempty"`
	// EntryID is set for an entry of a crontab among the configuration files. See entry.go.
	EntryID string `json:"entry,omitempty"`

	// RenamedFrom is the job's former name, if the record's node knew one. The DB sets it. It shows a node that loads the
	// rename later that the record belongs to the renamed job, and not to a deleted job that had the same name.
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Outlived is set if the job was renamed or removed during the run.
	Outlived Outlived `json:"outlived,omitempty"`
	// Owed is set if the firing could not run when it was due.
	Owed bool `json:"owed,omitempty"`
	// AloneSince is set if the run started without a majority. The run's node has then decided all firings after
	// AloneSince, up to Firing.
	AloneSince time.Time `json:"alone_since,omitzero"`
	// Inferred is set if a different node has derived this record from the agreed state. The record from the node that
	// ran the job takes precedence.
	Inferred bool `json:"inferred,omitempty"`

	// Order corrects the sort order after a clock was wrong. The DB sets it to a time in Unix milliseconds, and sorts
	// the run as if it had ended no earlier than that time.
	Order int64 `json:"order,omitempty"`

	// RepeatedAt is when a user asked to repeat the round of a chain, starting at this job or at an earlier step. It is
	// zero for other runs. Runs of the round with an earlier RepeatedAt no longer count.
	RepeatedAt time.Time `json:"repeat,omitzero"`
	// Backfill is set if a user requested the firing on the condition that it has not run yet.
	Backfill bool `json:"backfill,omitempty"`
	// Trial is set for a run with values other than the firing's own, and for the steps that such a run has started. Records
	// from before version 0.13 lack it.
	Trial bool `json:"trial,omitempty"`

	// Process and Token are set while the run is in progress. Process lets a later agent adopt the run, and Token is
	// the fencing token of the firing.
	Process *run.Identity `json:"process,omitempty"`
	Token   uint64        `json:"token,omitempty"`
	// InCondition is set for a run in progress whose command has not started yet. It does not disprove a missed firing.
	InCondition bool `json:"in_condition,omitempty"`
	// OutputFile is the file to which a run in progress writes its values, or "".
	OutputFile string `json:"output_file,omitempty"`
	// Holder is the core.Holder to which the cluster granted the run. Successes omit it. See Grant.
	Holder uint64 `json:"holder,omitempty"`
	// Local is set for a run in progress that is tracked only in its own node's state, and not in the cluster's state.
	Local bool `json:"local,omitempty"`
	// FollowsSuccess is set by the DB while a run is in progress, if the job had succeeded before the run started. The
	// record of that success may be dropped while the run hangs.
	FollowsSuccess bool `json:"follows_success,omitempty"`
	// Uses lists the shared limits in which a run in progress holds a slot.
	Uses []Limit `json:"uses,omitempty"`

	// Unreported is set while a notification about the run is pending. See DB.Reported.
	Unreported bool `json:"unreported,omitempty"`

	// Output holds the last lines that the run wrote. A DB keeps at most OutputLines lines and OutputBytes bytes.
	// Queries leave this field empty; use DB.Output.
	Output []Line `json:"-"`
}

// Limit restricts how many runs of the jobs that use it may be in progress at the same time, either in the whole
// cluster or on each node. Each run takes one of its slots.
type Limit struct {
	Name  string `json:"name"`
	Slots int    `json:"slots"` // how many runs may use it at a time, at least 1
	// PerNode is set if each node has its own slots.
	PerNode bool `json:"per_node,omitempty"`
}

// Key returns the name of the limit in package core.
func (l Limit) Key() string {
	if l.PerNode {
		return core.NodeLimit(l.Name)
	}
	return l.Name
}

// Line is one line of output.
type Line = run.Line

// Limits of the output kept with a run.
const (
	OutputLines = 100
	OutputBytes = 16 << 10
)

// Duration is how long the run took; false if nothing was started or its end is unknown.
func (r *Run) Duration() (time.Duration, bool) {
	if r.StartedAt.IsZero() || r.Outcome == Lost || r.Inferred {
		return 0, false
	}
	return max(0, r.FinishedAt.Sub(r.StartedAt)), true
}

// Printed returns how many lines of output were captured. The number is unknown for runs in progress, lost runs and
// other started runs without Lines.
func (r *Run) Printed() (lines uint64, known bool) {
	if r.Lines == nil {
		return 0, r.Outcome != "" && r.StartedAt.IsZero() && !r.Inferred
	}
	return *r.Lines, true
}

// compareRuns orders runs by their end.
func compareRuns(a, b *Run) int {
	if order := a.FinishedAt.Compare(b.FinishedAt); order != 0 { // cmp.Or would always compare the IDs too.
		return order
	}
	return cmp.Compare(a.ID, b.ID)
}

// AttemptID identifies the run among the attempts of its firing.
func (r *Run) AttemptID() core.AttemptID {
	return core.AttemptID{RequestedAt: core.TimeOf(r.RepeatedAt), Number: r.Attempt}
}

// CompareAttempts orders the runs of one firing. An attempt that started sorts after a record that calls the same
// attempt abandoned.
func CompareAttempts(a, b *Run) int {
	return cmp.Or(a.AttemptID().Compare(b.AttemptID()), a.StartedAt.Compare(b.StartedAt), compareRuns(a, b))
}

// Grant returns an identifier of the run that other nodes can derive from the agreed state, without knowing the run's
// ID. It returns "" for runs that other nodes never report.
func (r *Run) Grant() string {
	if r.Holder == 0 || r.Firing.IsZero() {
		return ""
	}
	return fmt.Sprint(r.Holder, r.Firing.UnixMilli(), r.RepeatedAt.UnixMilli(), r.Attempt)
}

// markLost turns a run in progress into a lost run.
func (r *Run) markLost() {
	r.Process, r.Token, r.OutputFile, r.InCondition = nil, 0, "", false
	r.Outcome, r.Code = Lost, Unobserved
	r.FinishedAt = r.StartedAt
	r.FailReason = "the agent ended while the job was running"
}

// endUnknown reports whether a run is in progress, or was marked as lost without an end time.
func (r *Run) endUnknown() bool {
	return r.Outcome == "" || r.Outcome == Lost && r.FinishedAt.Equal(r.StartedAt)
}

// Missed is a firing that this node owned but did not run, or that no node could run, with the reason.
type Missed struct {
	Job    string    `json:"job"`
	Firing time.Time `json:"firing"`
	At     time.Time `json:"at"`             // when it was given up
	Code   string    `json:"code"`           // short machine-readable cause, such as no-quorum
	Reason string    `json:"reason"`         // human-readable
	Node   string    `json:"node,omitempty"` // the node that wrote the record
	// Once is set if the firing was to run on one node of the cluster, so that a run on any node disproves the record.
	// Otherwise the record concerns only Node.
	Once bool `json:"once,omitempty"`
	// HostJob, EntryID and RenamedFrom are as in Run.
	HostJob     bool   `json:"host_job,omitempty"`
	EntryID     string `json:"entry,omitempty"`
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Manual is set if a manual start was refused. Firing is then the time of the request.
	Manual bool `json:"manual,omitempty"`
	// Doubt is set if the firing may have run nevertheless, other than in a state that was lost.
	Doubt Doubt `json:"doubt,omitempty"`

	// First and Count are set if the record covers several firings that were missed for the same reason. Firing is then
	// the newest of these firings.
	First time.Time `json:"first,omitzero"`
	Count int64     `json:"count,omitempty"`

	Unreported bool `json:"unreported,omitempty"` // as in Run
}

// Doubt says why a missed firing may have run. The values are stored.
type Doubt string

// The doubts.
const (
	OutOfReach Doubt = "out-of-reach" // an unreachable node may have run it without a majority
	Moved      Doubt = "moved"        // the job has moved to a different chain, which may have run it
)

const missedReportPrefix = "missed "

// ReportKey identifies the record for DB.Reported. Runs are identified by their IDs instead.
func (x *Missed) ReportKey() string {
	return missedReportPrefix + x.Job + x.Firing.UTC().Format(" "+time.RFC3339)
}

// Oldest returns the oldest of the firings.
func (x *Missed) Oldest() time.Time { return cmp.Or(x.First, x.Firing) }

// Covers reports whether the record is about a firing, perhaps among others.
func (x *Missed) Covers(firing time.Time) bool {
	if x.Firing.Equal(firing) {
		return true
	}
	return x.Count > 0 && !firing.Before(x.First) && firing.Before(x.Firing)
}

// has reports whether a run is for one of the firings.
func (x *Missed) has(run *Run) bool {
	if !x.Covers(run.Firing) || run.Firing.IsZero() || run.InCondition {
		return false
	}
	anyNodeCounts := x.Once && !run.HostJob
	return anyNodeCounts || x.Node == run.Node
}

// LastLines returns the last lines of a run's log, within OutputLines and OutputBytes.
func LastLines(log *run.Log) []Line {
	if log == nil {
		return nil
	}
	return LastOutput(log.Last(OutputLines))
}

// LastOutput returns the last lines that fit within OutputLines and OutputBytes. If the last line alone is too long, it
// returns the end of that line.
func LastOutput(lines []Line) []Line {
	size, from := 0, len(lines)
	for from > 0 && len(lines)-from < OutputLines {
		size += len(lines[from-1].Text) + len(lines[from-1].Stream)
		if size > OutputBytes {
			break
		}
		from--
	}
	if from > 0 && from == len(lines) {
		last := lines[from-1]
		end := last.Text[min(size-OutputBytes, len(last.Text)):]
		last.Text = strings.Clone(strings.ToValidUTF8(end, "")) // Drop any partial character, and let the long line be freed.
		last.Shortened = true
		return []Line{last}
	}
	return append([]Line(nil), lines[from:]...)
}
