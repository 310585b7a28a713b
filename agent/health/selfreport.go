package health

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// SelfReport contains the facts about a node that only the node itself can know. Each node sends its report to the
// other nodes. The JSON form of the report is stored.
type SelfReport struct {
	// Version is the version of the node's agent.
	Version string `json:"version,omitempty"`

	// Tags let a node that has restarted find the jobs of a host that is down.
	Tags     []string             `json:"tags,omitempty"`
	Troubles []Problem            `json:"troubles,omitempty"`
	Jobs     map[string]JobReport `json:"jobs,omitempty"` // Jobs omits the jobs whose report is empty.

	// NoRemoteStart is set if web.remoteStart is off.
	NoRemoteStart bool `json:"no_remote_start,omitempty"`

	// OnProblem lets the other nodes hold back their default mail even while this node is down.
	OnProblem Section `json:"on_problem,omitempty"`

	// Alerts is zero on a worker.
	Alerts AlertDigest `json:"alerts,omitzero"`

	// Outdated is set by the reader if the node should have repeated its problems by now.
	Outdated bool `json:"-"`
}

// AgentVersion returns the version of the agent that has written the report. The stored report of a host that has been down
// since version 0.11 has none.
func (r *SelfReport) AgentVersion() string { return cmp.Or(r.Version, "0.11") }

// Section says what the onProblem section of a node contains. It is "" if the node has no such section.
type Section string

// The values of Section.
const (
	SectionWithReceivers Section = "receivers"
	SectionEmpty         Section = "empty"
)

// JobReport is what a node knows about its own copy of a job.
type JobReport struct {
	Lacks  string `json:"lacks,omitempty"` // Lacks says why the machine cannot start the job.
	IsStep bool   `json:"-"`               // The job follows other jobs in a chain.
	// StillFires is set if Lacks has not disabled the job. The node then notices by itself when the cause is fixed.
	StillFires bool `json:"still_fires,omitempty"`
	// RenamedFrom lets a node that has not yet loaded a rename find the report.
	RenamedFrom string `json:"renamed_from,omitempty"`

	// The rest is set only if each host decides its own firings.
	StateError string `json:"state_error,omitempty"`
	FiringReport
	Overdue []string `json:"overdue,omitempty"` // See api.Job.Overdue.

	IsOverdue bool `json:"-"` // The job is overdue according to the health section of the reporting node.

	// The following fields repeat this host's records. On other nodes, the records of many hosts can
	// push the originals out of the recent history.

	// Failed is the newest unsuccessful run that is a problem, and FailedSince is the oldest firing of that problem.
	Failed      *api.Run    `json:"failed,omitempty"`
	FailedAgain bool        `json:"failed_again,omitempty"` // See Failure.IsAgain.
	FailedSince api.Instant `json:"failed_since,omitzero"`
	// Missed is the newest miss, unless a run has succeeded since.
	Missed *api.Missed `json:"missed,omitempty"`
	// Undone is as in Results.Backlogs. The host must report it, because the other nodes lack the mark of its chain.
	Undone *api.Undone `json:"undone,omitempty"`
}

// FiringReport says whether the firings of a job are on time, for example whether a firing has no record or a run is
// taking too long. It covers the firings that one node follows, as described at Firings.
type FiringReport struct {
	// Unaccounted is a firing that has neither a record nor a reason to wait.
	Unaccounted time.Time      `json:"unaccounted,omitzero"`
	HeldUntil   time.Time      `json:"held_until,omitzero"` // See scheduler.Progress.
	Outstanding *Outstanding   `json:"outstanding,omitempty"`
	LongRun     *Outstanding   `json:"long_run,omitempty"` // Its Waited is the time since the run started.
	Cleanup     *FailedCleanup `json:"cleanup,omitempty"`
	Skips       SkipStreak     `json:"skips,omitzero"`
}

// IsZero reports whether the report is empty.
func (r *JobReport) IsZero() bool {
	canStart := r.Lacks == "" && r.StateError == ""
	hasRecords := r.Failed != nil || r.Missed != nil || r.Undone != nil
	isOnTime := len(r.Overdue) == 0 && r.FiringReport == FiringReport{}
	return canStart && isOnTime && !hasRecords
}

// AddFormerNames lists the report of each renamed job under its former name too.
func (r *SelfReport) AddFormerNames() {
	for _, job := range r.Jobs {
		if _, isTaken := r.Jobs[job.RenamedFrom]; job.RenamedFrom != "" && !isTaken {
			r.Jobs[job.RenamedFrom] = job
		}
	}
}

// NameOf returns the name by which the reporting node knows a job. It differs from the job's name only while a rename is being
// rolled out, and the job has a problem there.
func (r *SelfReport) NameOf(job *jobspec.Job) string {
	report, isListed := r.Jobs[job.Name]
	if _, hasFormerName := r.Jobs[job.RenamedFrom]; !isListed && hasFormerName {
		return job.RenamedFrom
	}
	if report.RenamedFrom != job.Name {
		return job.Name
	}
	for name, other := range r.Jobs {
		if other.RenamedFrom == job.Name && name != job.Name {
			return name
		}
	}
	return job.Name
}

// OfJob returns the report of a job. The reporting node may still know the job by its former name.
func (r *SelfReport) OfJob(job *jobspec.Job) JobReport {
	if report, ok := r.Jobs[job.Name]; ok || job.RenamedFrom == "" {
		return report
	}
	return r.Jobs[job.RenamedFrom]
}

// confinedGrace is the minimum Problem.Grace of a confined worker's trouble. It limits the rate of
// notifications.
const confinedGrace = time.Minute

// maxCode limits the length of a confined worker's version, and of the code of its trouble.
const maxCode = 64

// Confine returns the trusted part of a confined worker's report, which contains only problems
// about that node, and no tags. Callers must look up only the jobs that the worker is given.
func (r *SelfReport) Confine(node string) SelfReport {
	confined := SelfReport{Outdated: r.Outdated, NoRemoteStart: r.NoRemoteStart, Jobs: make(map[string]JobReport, len(r.Jobs))}
	if election.Printable(r.Version, maxCode) {
		confined.Version = r.Version
	}
	for _, reported := range r.Troubles {
		if p, ok := ownTrouble(&reported, node); ok {
			confined.Troubles = append(confined.Troubles, p)
		}
	}
	for name, job := range r.Jobs {
		if job.Failed != nil {
			job.Failed = new(*job.Failed)
			job.Failed.Node = node
		}
		if job.Missed != nil {
			job.Missed = new(*job.Missed)
			job.Missed.Node = node
		}
		confined.Jobs[name] = job
	}
	return confined
}

// ownTrouble rebuilds a problem from its key and its texts. ok is false unless the problem is of a
// kind that the node can detect about itself.
func ownTrouble(reported *Problem, node string) (p Problem, ok bool) {
	own := []string{api.KindTrouble, reported.Code, node}
	parts := strings.Split(reported.Key, keySeparator)
	hasOwnKey := len(parts) >= len(own) && slices.Equal(parts[:len(own)], own)
	onlyOthersFindIt := reported.Code == api.CodeMemberMissing || reported.Code == api.CodeMemberRemoved || reported.Code == CodeSecondCluster
	if !hasOwnKey || onlyOthersFindIt || !election.Printable(reported.Code, maxCode) {
		return p, false
	}
	subjects := parts[len(own):]
	if len(subjects) > 0 {
		subjects = []string{boundedPart(Key(subjects...))}
	}
	p = Trouble(reported.Code, node, reported.Cause, subjects...)
	p.Repair = Repair(reported.Code, node)
	p.Grace = max(reported.Grace, confinedGrace)
	return p, true
}

// Repair returns the advice for a trouble that a node finds about itself, or "" if the cause says enough.
func Repair(code, node string) string {
	switch code {
	case CodeReload:
		return "Once the cause is fixed, on " + node + ": yacron2 reload"
	case CodeAmbiguous:
		return "The jobs still run. To see all such settings, on " + node + ": yacron2 validate"
	case CodeSignal:
		return "Give the agent the capability CAP_KILL. To see how to end the run, on " + node + ": yacron2 status"
	case CodeDisk, CodeCertificate, CodeUnconfirmed, api.CodeOrderUnfinished:
		return "For the details, on " + node + ": yacron2 status"
	}
	return ""
}

// HasFixedKey reports whether the problem is one of the troubles that a node can have only once.
func (p *Problem) HasFixedKey() bool {
	codes := []string{CodeReload, CodeAmbiguous, CodeApply, CodeCluster, CodeClock, CodeDisk, CodeCertificate, codeDiskFull, codeOutput, codeLog, codeMore}
	return slices.Contains(codes, p.Code) && p.Key == Key(api.KindTrouble, p.Code, p.Node)
}

// MoreTroubles returns a placeholder for the problems that a size limit has removed from a node's report.
func MoreTroubles(node string) Problem {
	return Trouble(codeMore, node, "The node has more problems than it can send to other nodes. Run `yacron2 status` on that node to see them all.")
}

// Outline returns a summary that identifies the problems, without their texts and times. It returns
// "" if there are no problems.
func (r *SelfReport) Outline() string {
	var outline strings.Builder
	for _, p := range r.Troubles {
		fmt.Fprintln(&outline, p.Key)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Jobs)) {
		j := r.Jobs[name]
		fmt.Fprintln(&outline, name, j.Lacks == "", j.StillFires, j.StateError == "", j.Unaccounted.IsZero(), j.Overdue, j.Failed == nil, j.FailedAgain, j.Missed == nil,
			j.Outstanding == nil, j.LongRun == nil, j.HeldUntil.IsZero(), j.Undone != nil && j.Undone.Count > 0,
			j.Cleanup == nil, j.Skips.IsLong, j.Skips.IsOverdue)
	}
	if r.Alerts.Difference != "" {
		fmt.Fprintln(&outline, CodeAlertsDiffer)
	}
	if r.NoRemoteStart {
		fmt.Fprintln(&outline, "no remote start")
	}
	return outline.String()
}

// isOnlySource reports whether other nodes cannot learn of the job's problem from its records. A step that its host has
// disabled leaves the same records as a step that was removed.
func (r *JobReport) isOnlySource() bool {
	isStopped := r.StateError != "" || !r.HeldUntil.IsZero() || r.IsStep && r.Lacks != ""
	isOverdue := r.IsOverdue || len(r.Overdue) > 0 || !r.Unaccounted.IsZero()
	return isStopped || isOverdue || r.Undone != nil
}

// Within returns the part of a node's report that fits into about room bytes. If it omits a problem
// that the records do not show either, it adds MoreTroubles as a placeholder.
func (r *SelfReport) Within(room int, node string) SelfReport {
	fits := func(values ...any) bool {
		data, _ := json.Marshal(values) // Encoding text, numbers and times cannot fail.
		if len(data) > room {
			return false
		}
		room -= len(data)
		return true
	}
	short := SelfReport{Version: r.Version, Tags: r.Tags, OnProblem: r.OnProblem, NoRemoteStart: r.NoRemoteStart, Jobs: make(map[string]JobReport)}
	short.Alerts = r.Alerts
	if r.Alerts != (AlertDigest{}) {
		fits(r.Alerts) // The digest is always sent, and leaves less room for the rest.
	}
	omitted := false
	for _, p := range r.Troubles {
		if fits(p) {
			short.Troubles = append(short.Troubles, p)
		} else {
			omitted = true
		}
	}
	var optional []string
	for _, name := range slices.Sorted(maps.Keys(r.Jobs)) {
		job := r.Jobs[name]
		switch {
		case !job.isOnlySource():
			optional = append(optional, name)
		case fits(name, job):
			short.Jobs[name] = job
		default:
			omitted = true
		}
	}
	for _, name := range optional {
		if fits(name, r.Jobs[name]) {
			short.Jobs[name] = r.Jobs[name]
		}
	}
	if omitted {
		short.Troubles = append(short.Troubles, MoreTroubles(node))
	}
	return short
}
