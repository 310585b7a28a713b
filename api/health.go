package api

// JobHealth is the agent's assessment of a job across the whole cluster.
type JobHealth struct {
	// RunsOn names the nodes that would run the job if it were due now. It is absent if no such node is known.
	RunsOn []string `json:"runs_on,omitempty"`
	// Conditions are sorted by severity, the worst first; absent if there is nothing to say.
	Conditions []Condition `json:"conditions,omitempty"`
	// Withheld lists the confined workers that match the job's "nodes" selector but may not run the job.
	Withheld []Withheld `json:"withheld,omitempty"`
}

// Withheld says why some confined workers may not run a job.
type Withheld struct {
	Nodes  []string `json:"nodes"`
	Reason string   `json:"reason"`
}

// The kinds of conditions. Condition.IsProblem says which kinds are problems.
const (
	ConditionStopped   = "stopped" // the job will not run until an operator acts
	ConditionFailing   = "failing"
	ConditionMissed    = "missed"
	ConditionOverdue   = "overdue"
	ConditionApproval  = "approval"   // a round waits for a decision
	ConditionPaused    = "paused"     // a pause keeps the job from running
	ConditionNodePause = "node-pause" // some nodes have paused the job, and another one runs it
	ConditionWaiting   = "waiting"    // the job polls, and has found nothing yet
	ConditionSkipped   = "skipped"    // the job's condition has skipped its last ten firings
	ConditionBlocked   = "blocked"    // a step does not run, because an earlier job has a problem

	// ConditionLongRunning is a problem, but does not change the exit code of "yacron2 status": the run may be a service.
	ConditionLongRunning = "long-running"
)

// The codes of conditions and problems. For a failed run, the code is the run's outcome. For a missed firing,
// it is Missed.Code.
const (
	CodeState         = "state"          // the stored state of the job's chain cannot be used
	CodeCutOff        = "cut-off"        // the answering node is not part of its cluster
	CodeOutvoted      = "outvoted"       // the majority's jobs differ from the answering node's
	CodeNoNode        = "no-node"        // no node both matches the job's selector and has the cluster's jobs
	CodeHostDown      = "host-down"      // no node that may run the job answers
	CodeNotReady      = "not-ready"      // the node that would run the job lacks a prerequisite
	CodeNeverFires    = "never-fires"    // the schedule has no future firing, and is not that of a one-time job
	CodeInterrupted   = "interrupted"    // the node of a run does not answer
	CodeBlocked       = "last-failed"    // onlyIfLastSucceeded skips the firings
	CodeStranded      = "stranded"       // the job waits for a run on a node that does not answer
	CodeSLA           = "sla"            // a limit of the job's sla is exceeded
	CodeUnaccounted   = "unaccounted"    // a firing has neither a record nor a reason to wait
	CodeNoSuccess     = "no-success"     // the job has not succeeded within the grace period of a firing
	CodeLongRun       = "long-run"       // a run is still in progress one grace period after its start
	CodeCleanup       = "cleanup"        // the job's newest cleanup has failed, or has not run
	CodeSkipped       = "skipped"        // the job's condition has skipped it for longer than its alertAfter
	CodeMemberMissing = "member-missing" // a node is not responding; used with KindTrouble
	CodeMemberRemoved = "member-removed" // only in onProblem: the voters have removed a worker with jobs of its own

	// CodeUndone is used with ConditionMissed. The job has onMissed: run-all and has succeeded again, but earlier firings are
	// still undone.
	CodeUndone = "undone"
	// CodeUndoneForgotten is sent only by version 0.12, once retention has deleted the record of such a firing.
	//
	// Deprecated: The firing now remains a problem with CodeUndone.
	CodeUndoneForgotten = "undone-forgotten"
	// CodeJobRemoved is used only in onProblem, for a run that has failed after its job was removed or renamed.
	CodeJobRemoved = "job-removed"
	// CodeFileEmptied is used only in onProblem, for a configuration file that had jobs and has become empty.
	CodeFileEmptied = "file-emptied"
	// CodeOrderUnfinished is used only in onProblem, for an order that has left work; see Order.Reported.
	CodeOrderUnfinished = "order-unfinished"
	// CodeDatesEnd and CodeTokenExpires mean that a file in except, or a reusable token, runs out. They are used with
	// KindTrouble, but do not change the exit code of status.
	CodeDatesEnd     = "dates-end"
	CodeTokenExpires = "token-expires"
	// CodeFailsOnHost means that jobs keep failing on one node, while their retries succeed on other nodes. It is used with
	// KindTrouble, but does not change the exit code of status.
	CodeFailsOnHost = "fails-on-host"
	// CodeUnstableNetwork means that the connections to a node keep timing out. It is used with KindTrouble, but does not
	// change the exit code of "yacron2 status".
	CodeUnstableNetwork = "unstable-network"
)

// Condition is something that an operator should know about a job.
type Condition struct {
	Kind   string  `json:"kind"`
	Detail string  `json:"detail"`
	At     Instant `json:"at,omitzero"`    // when a failed run ended
	Until  Instant `json:"until,omitzero"` // the deadline of the polling for ConditionWaiting, and of lostAfter for CodeInterrupted
	// Command is the command line that resolves the condition. Advice is the text to show before the command,
	// such as "Once the cause is fixed".
	Advice  string `json:"advice"`
	Command string `json:"command"`

	// These fields are set only for problems.
	Code   string   `json:"code,omitempty"`
	Node   string   `json:"node,omitempty"`   // the affected node; Detail names any others
	RunID  string   `json:"run_id,omitempty"` // the run that caused the problem
	Blocks []string `json:"blocks,omitempty"` // the nearest 20 steps that need the job's success

	Silenced bool    `json:"silenced,omitempty"` // silences cover the problem on all affected nodes
	AlertAt  Instant `json:"alert_at,omitzero"`  // as in OpenProblem

	// Group is as in OpenProblem. It is absent if the condition covers hosts with different errors.
	Group string `json:"group,omitempty"`
	// ErrorLine is the line of the error output that explains the failure.
	ErrorLine string `json:"error_line,omitempty"`

	// For a failed run, Failures counts the runs that have failed since the last success, up to about 10,000. Since is the
	// oldest of their firings. Both are absent if the agent does not know the earlier runs.
	Failures int     `json:"failures,omitempty"`
	Since    Instant `json:"since,omitzero"`

	// Undone describes the firings that have failed or were missed. It is absent for other conditions.
	Undone *Undone `json:"undone,omitempty"`

	// Remedy has the parts of Command. It is absent if the command is not about the job, and in version 0.11.
	Remedy *Remedy `json:"remedy,omitempty"`
	// Rerun is set if Command runs past firings again.
	Rerun *Rerun `json:"rerun,omitempty"`

	// BlockedBy names the earlier job for ConditionBlocked, unless the token may not see that job.
	BlockedBy string `json:"blocked_by,omitempty"`
}

// Rerun describes the command of a Condition for programs.
type Rerun struct {
	Firing Instant `json:"firing"`          // the firing or round; the newest if there are several
	First  Instant `json:"first,omitzero"`  // the oldest firing, if there are several
	Again  bool    `json:"again,omitempty"` // the firing has run, or may have run
	// From lists the jobs of the chain at which the repeat begins, if it does not begin at the failed jobs.
	From []string `json:"from,omitempty"`
	// Missing lists the parameters whose values the user must supply.
	Missing []string `json:"missing,omitempty"`
}

// IsProblem reports whether something is wrong with the job. Pauses, approvals, polls and blocked steps are not problems.
func (c *Condition) IsProblem() bool {
	switch c.Kind {
	case ConditionStopped, ConditionFailing, ConditionMissed, ConditionOverdue, ConditionLongRunning:
		return true
	}
	return false
}

// Condition returns the first condition of a kind, or nil. h may be nil.
func (h *JobHealth) Condition(kind string) *Condition {
	if h == nil {
		return nil
	}
	for i := range h.Conditions {
		if h.Conditions[i].Kind == kind {
			return &h.Conditions[i]
		}
	}
	return nil
}
