package report

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Hook is the event that triggers a report. Its value is the configuration key.
type Hook string

// The hooks of a job.
const (
	OnFailure          Hook = "onFailure"
	OnPermanentFailure Hook = "onPermanentFailure"
	OnSuccess          Hook = "onSuccess"
	OnMiss             Hook = "onMiss"
	OnLate             Hook = "onLate"     // Alarm is set
	OnApproval         Hook = "onApproval" // Alarm is set
	OnTrouble          Hook = "onTrouble"  // of the cluster: Job is "", and Alarm is set
	OnProblem          Hook = "onProblem"  // Problem is set, and Alarm or Group
	OnStart            Hook = "start"      // only for Healthchecks
	OnHeartbeat        Hook = "heartbeat"  // only for Healthchecks; Job is ""
)

// Report describes a run, or a firing that did not run. It must not be modified after it is passed to a
// Reporter.
type Report struct {
	Hook Hook

	Job      string
	FirstJob string   // the first name of a renamed job, which identifies its reports and alerts; may be ""
	Line     string   // the command, if it is a line for Shell
	Argv     []string // the command, if it is a list
	Shell    string
	Schedule string   // as five to seven fields or a nickname
	Environ  []string // the run's whole environment, KEY=value; nil if the job sets no variables

	Values map[string]string // those that the run was started with, has received, or has written

	Description string            // of the job; may be ""
	Labels      map[string]string // of the job

	Success    bool
	Lost       bool   // how the run ended is not known; Success is false
	FailReason string // "" on success; for a missed firing why it did not run
	Cause      string // a readable form of FailReason; "" if FailReason is already readable
	ExitCode   *int   // nil if no process ran
	Stdout     Output
	Stderr     Output
	// StoredStdout is standard output that the job does not capture for reports. It may be data, so only the user's own
	// templates and commands get it, in place of Stdout. See Hooks.NamesStdout.
	StoredStdout Output
	// ErrorLine is the line of output that explains the failure, as status quotes it.
	ErrorLine string

	RunID      string // "" for a missed firing
	Grant      string // replaces RunID in ID, if another node may report the run without knowing its RunID
	URL        string // of the dashboard's page about the run, the job or the cluster; "": none
	Node       string // the node that sends the report
	RanOn      string // the node of the run; "": Node
	MissedOn   string // the node whose own firing was missed; "": any node could have run it
	Trigger    string
	Attempt    int       // from 1; 0 for a missed firing
	Firing     time.Time // zero for manual and reboot runs
	StartedAt  time.Time // zero if nothing was started
	FinishedAt time.Time

	Alarm   *Alarm   // only for OnLate, OnApproval, OnTrouble and OnProblem
	Problem *Problem // only for OnProblem
	Alert   *Alert   // nil: PagerDuty gets the report in any case, under the name of the job

	// Group contains the reports that this report combines into a list. Job and FirstJob then contain their job names, and
	// FailReason contains a line for each report.
	Group []*Report

	// Sample marks a test report, sent only to check delivery.
	Sample bool

	Receipt *Receipt // may be nil

	hadStdout, hadStderr bool // the report had output, which was dropped when it was added to a list
}

// Approval is the Alarm.Check of a round that waits for an approval.
const Approval = "approval"

// Alarm is the state of the history.Alarm that a report announces: a problem, its recovery, or a round that waits for
// an approval.
type Alarm struct {
	Check    string // such as lateAfter, or no-quorum; for OnProblem, the key of the problem
	Node     string // the affected node; "" for the whole cluster
	Problem  string // identifies the problem
	Resolved bool   // the problem is resolved; Report.Success is then true as well

	Round time.Time // of an Approval only

	// The remaining fields are set only for limits.
	Limit       time.Duration
	Observed    time.Duration // the value that exceeded the limit; 0 once the problem is over
	LastSuccess time.Time     // end of the newest run that succeeded; zero: none is known
	Run         string        // the ID of the run that causes the problem; "": none
}

// Output is what was retained of one output stream.
type Output struct {
	Captured bool
	Text     string
}

// ID identifies the report: 32 hex digits, the same each time that it is sent, even after its job was renamed.
func (r *Report) ID() string {
	about := cmp.Or(r.Grant, r.RunID)
	switch {
	case r.Group != nil:
		about += strings.Join(lists.Map(r.Group, (*Report).ID), "")
	case r.Alarm != nil:
		about = strings.Join([]string{r.Alarm.Check, r.Alarm.Node, r.Alarm.Problem, flag(r.Alarm.Resolved)}, "\x00")
	case about == "":
		about = r.Firing.UTC().Format(time.RFC3339) + r.MissedOn
	}
	sum := sha256.Sum256([]byte(string(r.Hook) + "\x00" + r.firstName() + "\x00" + about + r.route()))
	return hex.EncodeToString(sum[:16])
}

// firstName returns the name of the job before any rename.
func (r *Report) firstName() string { return cmp.Or(r.FirstJob, r.Job) }

// subject returns a key for the thing that failed or recovered.
func (r *Report) subject() string {
	subject := r.firstName()
	if r.Hook == OnApproval {
		subject += ": approval of " + rfc3339(r.Firing)
	} else if r.Hook == OnProblem {
		subject = "problem " + oneLine(r.Alarm.Check)
	} else if r.Alarm != nil {
		subject = strings.TrimSpace(subject + ": " + r.Alarm.Check + " " + r.Alarm.Node)
	} else if r.Alert != nil && r.Alert.Node != "" {
		subject += ": node " + r.Alert.Node
	}
	if r.Sample {
		return "test of " + subject
	}
	return subject
}

// Command returns the command as text: the line, or the arguments joined with blanks.
func (r *Report) Command() string {
	if r.Argv != nil {
		return strings.Join(r.Argv, " ")
	}
	return r.Line
}

// stdoutForUser returns the standard output that the user's own templates and commands get.
func (r *Report) stdoutForUser() Output { return cmp.Or(r.Stdout, r.StoredStdout) }

// description returns the job's description without escape sequences and control characters.
func (r *Report) description() string { return printable(run.StripEscapes(r.Description)) }

// size estimates the memory that the report holds on to.
func (r *Report) size() int { return len(r.stdoutForUser().Text) + len(r.Stderr.Text) + 4096 }
