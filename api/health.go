package api

// JobHealth is the agent's judgement of a job in the whole cluster.
type JobHealth struct {
	// RunsOn names the nodes that would run a firing that was due now; absent if none would, or none is known.
	RunsOn []string `json:"runs_on,omitempty"`
	// Conditions are sorted by severity, the worst first; absent if there is nothing to say.
	Conditions []Condition `json:"conditions,omitempty"`
	// Withheld lists the confined workers that do not get the job, although they match its nodes.
	Withheld []Withheld `json:"withheld,omitempty"`
}

// Withheld says why some confined workers do not get a job.
type Withheld struct {
	Nodes  []string `json:"nodes"`
	Reason string   `json:"reason"`
}

// The kinds of conditions. The first four are problems.
const (
	ConditionStopped   = "stopped" // the job will not run until an operator acts
	ConditionFailing   = "failing"
	ConditionMissed    = "missed"
	ConditionOverdue   = "overdue"
	ConditionApproval  = "approval"   // a round waits for a decision
	ConditionPaused    = "paused"     // a pause keeps the job from running
	ConditionNodePause = "node-pause" // some nodes have paused the job, and another one runs it
)

// The codes of conditions and problems. A failed run has its outcome instead, and a missed firing its Missed.Code.
const (
	CodeState         = "state"          // the stored state of the job's chain cannot be used
	CodeCutOff        = "cut-off"        // the answering node is not part of its cluster
	CodeOutvoted      = "outvoted"       // the majority has other jobs than the answering node
	CodeNoNode        = "no-node"        // no node matches the job's nodes, or none of those has the cluster's jobs
	CodeHostDown      = "host-down"      // no node that may run the job answers
	CodeNotReady      = "not-ready"      // the node that would run the job lacks something
	CodeInterrupted   = "interrupted"    // the node of a run does not answer
	CodeBlocked       = "last-failed"    // onlyIfLastSucceeded skips the firings
	CodeStranded      = "stranded"       // the job waits for a run on a node that does not answer
	CodeSLA           = "sla"            // a limit of the job's sla is exceeded
	CodeUnaccounted   = "unaccounted"    // a firing has neither a record nor a reason to wait
	CodeNoSuccess     = "no-success"     // the job has not succeeded within the grace period of a firing
	CodeMemberMissing = "member-missing" // a trouble: a node does not answer
	CodeMemberRemoved = "member-removed" // only in onProblem: the voters have removed a worker with jobs of its own
)

// Condition is something that an operator should know about a job.
type Condition struct {
	Kind   string  `json:"kind"`
	Detail string  `json:"detail"`
	At     Instant `json:"at,omitzero"` // when a failed run ended
	// Command is the command line that ends the condition. Advice introduces it, as in "Once the cause is fixed".
	Advice  string `json:"advice"`
	Command string `json:"command"`

	// The rest is set only for problems, and not by agents before 0.5.
	Code   string   `json:"code,omitempty"`
	Node   string   `json:"node,omitempty"`   // that it is about; Detail names any further ones
	RunID  string   `json:"run_id,omitempty"` // that has caused it
	Blocks []string `json:"blocks,omitempty"` // the nearest 20 steps that need the job's success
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
