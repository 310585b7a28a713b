package history

import (
	"cmp"
	"fmt"
	"strings"
	"time"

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
	RetryAt    time.Time `json:"retry_at,omitzero"`     // of the next attempt; zero: none follows
	Notes      []string  `json:"notes,omitempty"`
	Version    int64     `json:"version,omitempty"` // of the applied files that defined the job; 0: the host did

	UserCPU   time.Duration `json:"user_cpu,omitempty"`
	SystemCPU time.Duration `json:"system_cpu,omitempty"`
	MaxRSS    int64         `json:"max_rss,omitempty"` // bytes; 0: not known

	// OutOfMemory: the run failed, and the kernel had killed one of its processes. Read it with FailedOutOfMemory.
	OutOfMemory bool `json:"out_of_memory,omitempty"`

	// Lines is how many lines of output were captured; see Printed.
	Lines *uint64 `json:"lines,omitempty"`

	// HostJob: the job belongs to Node alone. Jobs of that name on other nodes are other jobs.
	HostJob bool `json:"host_job,omitempty"`
	// EntryID is set for an entry of a crontab among the configuration files. See IsOtherEntry.
	EntryID string `json:"entry,omitempty"`

	// Owed: the firing could not run when it was due.
	Owed bool `json:"owed,omitempty"`
	// AloneSince is set if the run started without a majority: its node has decided all firings after that
	// instant, up to this one.
	AloneSince time.Time `json:"alone_since,omitzero"`
	// Inferred: another node than the one that ran it has written this record from the agreed state. The record
	// of that node replaces it.
	Inferred bool `json:"inferred,omitempty"`

	// Order is set by the DB after a wrong clock, in Unix milliseconds. Among the runs of its job, the run is sorted as if it
	// had ended no earlier than that.
	Order int64 `json:"order,omitempty"`

	// Repeat is when a user asked to repeat the round of a chain, from this job or one before it on;
	// zero otherwise. Runs of the round with an earlier Repeat no longer count.
	Repeat time.Time `json:"repeat,omitzero"`
	// Backfill: a user asked for the firing on the condition that it has not run.
	Backfill bool `json:"backfill,omitempty"`

	// Process and Token are set while the run is in progress: what a later agent needs to take it over,
	// and the fencing token of its firing.
	Process *run.Identity `json:"process,omitempty"`
	Token   uint64        `json:"token,omitempty"`
	// Holder is the core.Holder to which the cluster granted the run. Successes omit it. See Grant.
	Holder uint64 `json:"holder,omitempty"`
	// Local is set while a run is in progress that only a state of its own node has.
	Local bool `json:"local,omitempty"`
	// FollowsSuccess is set by the DB while a run is in progress, if the job had succeeded before the run started. The
	// record of that success may be dropped while the run hangs.
	FollowsSuccess bool `json:"follows_success,omitempty"`
	// Uses has the shared limits of which a run in progress holds a slot.
	Uses []Limit `json:"uses,omitempty"`

	// Unreported is set while a notification about the run is pending. See DB.Reported.
	Unreported bool `json:"unreported,omitempty"`

	// Output holds the last lines that the run wrote. Stores keep at most
	// OutputLines of them and OutputBytes in all, and give them out through Output
	// only, not with the Run.
	Output []Line `json:"-"`
}

// Limit is a number of slots that jobs share in the whole cluster.
type Limit struct {
	Name  string `json:"name"`
	Slots int    `json:"slots"` // how many runs may use it at a time, at least 1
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

// Printed is how many lines of output were captured. That is not known of runs in progress, of lost runs and of
// other records without Lines.
func (r *Run) Printed() (lines uint64, known bool) {
	if r.Lines == nil {
		return 0, r.Outcome != "" && r.StartedAt.IsZero() && !r.Inferred
	}
	return *r.Lines, true
}

// compareRuns orders runs by their end.
func compareRuns(a, b *Run) int {
	return cmp.Or(a.FinishedAt.Compare(b.FinishedAt), cmp.Compare(a.ID, b.ID))
}

// Grant identifies a run of a job also for the nodes that have only the agreed state, and not its ID. It is "" if
// they do not report the run.
func (r *Run) Grant() string {
	if r.Holder == 0 || r.Firing.IsZero() {
		return ""
	}
	return fmt.Sprint(r.Holder, r.Firing.UnixMilli(), r.Repeat.UnixMilli(), r.Attempt)
}

// markLost turns a run in progress into a lost run.
func (r *Run) markLost() {
	r.Process, r.Token = nil, 0
	r.Outcome = Lost
	r.FinishedAt = r.StartedAt
	r.FailReason = "the agent ended while the job was running"
}

// endUnknown reports whether a run is in progress, or has only passed markLost.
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
	Node   string    `json:"node,omitempty"` // that recorded it
	// Once: one node of the cluster was to run the firing, so it was not missed if any node
	// has run it. Otherwise the record is about Node alone.
	Once bool `json:"once,omitempty"`
	// HostJob and EntryID are as in Run.
	HostJob bool   `json:"host_job,omitempty"`
	EntryID string `json:"entry,omitempty"`
	// Manual: a manual start was refused, so Firing is only the time of the request. Read it with IsManual.
	Manual bool `json:"manual,omitempty"`

	// First and Count describe several firings that were missed for one reason: Firing is the newest of
	// them then, and they have one record. Otherwise both are zero.
	First time.Time `json:"first,omitzero"`
	Count int64     `json:"count,omitempty"`

	Unreported bool `json:"unreported,omitempty"` // as that of Run
}

// ReportKey identifies the record for DB.Reported; for a run, its ID does.
func (x *Missed) ReportKey() string {
	return "missed " + x.Job + x.Firing.UTC().Format(" "+time.RFC3339)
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
	if !x.Covers(run.Firing) || run.Firing.IsZero() {
		return false
	}
	anyNodeCounts := x.ForWholeCluster() && !run.HostJob
	return anyNodeCounts || x.Node == run.Node
}

// LastLines returns the end of what a run has printed, within the limits of what is kept with
// it.
func LastLines(log *run.Log) []Line {
	if log == nil {
		return nil
	}
	return LastOutput(log.Last(OutputLines))
}

// LastOutput cuts lines down to the last ones within the limits. If the last line alone exceeds them, it returns its end.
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
		last.Text = strings.Clone(strings.ToValidUTF8(end, "")) // without a cut character, and the memory of the rest
		last.Shortened = true
		return []Line{last}
	}
	return append([]Line(nil), lines[from:]...)
}
