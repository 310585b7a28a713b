package api

// JobHealth is the agent's judgement of a job in the whole cluster.
type JobHealth struct {
	// RunsOn names the nodes that would run a firing that was due now; absent if none would, or none is known.
	RunsOn []string `json:"runs_on,omitempty"`
	// Conditions are sorted by severity, the worst first; absent if there is nothing to say.
	Conditions []Condition `json:"conditions,omitempty"`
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

// Condition is something that an operator should know about a job.
type Condition struct {
	Kind   string  `json:"kind"`
	Detail string  `json:"detail"`
	At     Instant `json:"at,omitzero"` // when a failed run ended
	// Command is the command line that ends the condition. Advice introduces it, as in "Once the cause is fixed".
	Advice  string `json:"advice"`
	Command string `json:"command"`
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
