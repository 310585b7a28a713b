package api

import (
	"context"
	"strings"
)

// KindTrouble is the OpenProblem.Kind of a problem of a node or of the cluster.
const KindTrouble = "trouble"

// OpenProblem is something that is wrong with a job, a node or the cluster.
type OpenProblem struct {
	// Key identifies the problem on all nodes, for as long as it lasts.
	Key string `json:"key"`
	// Kind is ConditionStopped, ConditionFailing, ConditionMissed, ConditionOverdue, ConditionLongRunning or KindTrouble.
	Kind string `json:"kind"`
	// Code names the cause for programs. Later versions may add codes.
	Code string `json:"code"`
	Job  string `json:"job,omitempty"` // absent for KindTrouble
	// Jobs lists the jobs that the problem blocks: the steps after Job, or the jobs of a missing host. With CodeFailsOnHost,
	// it lists the jobs that fail on Node.
	Jobs  []string `json:"jobs,omitempty"`
	Node  string   `json:"node,omitempty"` // the affected node, if the problem concerns a single node
	Since Instant  `json:"since,omitzero"` // absent if no record shows it
	Cause string   `json:"cause"`          // in words
	// RunID names the run that caused the problem, and LastLines is the end of its error output.
	RunID     string   `json:"run_id,omitempty"`
	LastLines []string `json:"last_lines,omitempty"`
	// FirstLines is the beginning of that output, if LastLines does not contain all of it. It ends with "…" if lines
	// are left out between the two.
	FirstLines []string `json:"first_lines,omitempty"`
	// Repair says what to do. It is absent if Cause already includes the remedy.
	Repair string `json:"repair,omitempty"`
	// Group is equal for the problems of different hosts that have the same error. The value has no other meaning, and
	// can change with the agent's version.
	Group string `json:"group,omitempty"`

	SelfReported bool `json:"self_reported,omitempty"` // Node says this about itself
	RetryAhead   bool `json:"retry_ahead,omitempty"`   // another attempt follows, and no failure since the last success was permanent
	Tolerated    bool `json:"tolerated,omitempty"`     // the failures are within sla.maxConsecutiveFailures
	Drained      bool `json:"drained,omitempty"`       // the firing was missed while its node was drained
	Silenced     bool `json:"silenced,omitempty"`      // a Silence covers the problem

	// AlertAt is when the problem will be sent. It is present only while the job's alertAfter holds the problem back.
	AlertAt Instant `json:"alert_at,omitzero"`
}

// Problems returns the open problems on all nodes, optionally filtered by kind.
func (c *Client) Problems(ctx context.Context, kinds ...string) ([]OpenProblem, error) {
	return get[[]OpenProblem](ctx, c, withQuery("/problems", "kind", strings.Join(kinds, ",")))
}
