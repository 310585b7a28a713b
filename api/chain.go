package api

import (
	"context"
	"time"
)

// The states of a job in a round of its chain.
const (
	StepWaiting   = "waiting" // jobs before it have not ended, or it is about to start
	StepRunning   = "running"
	StepSucceeded = "succeeded"
	StepRetrying  = "retrying" // it failed, and is tried again
	StepFailed    = "failed"   // no attempt is left, or it was cancelled
	StepUnknown   = "unknown"  // it started on a node that does not answer
	StepLost      = "lost"     // its result is not known, and no attempt is left
	StepSkipped   = "skipped"  // it does not run, which is not a failure
	StepBlocked   = "blocked"  // a job before it did not succeed
	StepMissed    = "missed"   // it could not run
)

// Chain is the response to GET /jobs/{name}/chain: one round of the chain to which a job belongs.
type Chain struct {
	Name   string    `json:"name"`            // the name of the chain's first job
	DAG    string    `json:"dag,omitempty"`   // the DAG that the first job belongs to
	Firing Instant   `json:"firing,omitzero"` // the round's firing time; absent if there is no round yet
	Rounds []Instant `json:"rounds"`          // start times of the known rounds, newest first
	Steps  []Step    `json:"steps"`           // in the order in which they run
	Node   string    `json:"node,omitempty"`  // Node is set only by ChainOn.
}

// Step is one job in a round of its chain.
type Step struct {
	Name  string   `json:"name"`
	After []string `json:"after,omitempty"` // the jobs before it
	// State is one of the Step constants. It is absent if the job's state in the round is unknown.
	State  string `json:"state,omitempty"`
	Reason string `json:"reason,omitempty"` // why it waits, failed or cannot run, in words
	Run    *Run   `json:"run,omitempty"`    // its newest attempt, if that has ended
	// Standing is one of the Standing constants, and Why explains StandingUnknown and StandingNotNeeded. Stopped is set if the
	// round has stopped at this job, so that a retry begins here. All are absent in version 0.11.
	Standing string `json:"standing,omitempty"`
	Why      string `json:"why,omitempty"`
	Stopped  bool   `json:"stopped,omitempty"`
	// Node and StartedAt describe the newest attempt, even if it is still running.
	Node      string  `json:"node,omitempty"`
	StartedAt Instant `json:"started_at,omitzero"`
	// Approval is set if the job waits for a decision instead of running a command.
	Approval bool `json:"approval,omitempty"`
	// NeedsApproval is set if only that decision is missing in this round.
	NeedsApproval bool `json:"needs_approval,omitempty"`
	// Awaiting is the same as Job.Awaiting, so it also lists other rounds.
	Awaiting []Instant `json:"awaiting,omitempty"`
	// Parameters is as in Job, for the definition that applies to this round.
	Parameters []Parameter `json:"parameters,omitempty"`
	// Values has the value that each parameter has got in this round, or will get.
	Values []StepValue `json:"values,omitempty"`
	// AllDone is set if the job runs even if jobs before it have failed.
	AllDone bool `json:"all_done,omitempty"`
	// Fingerprint identifies the step's newest run and the values of the round; see DecisionRequest.IfUnchanged. It is
	// absent if there is no round.
	Fingerprint string `json:"fingerprint,omitempty"`
}

// StepValue is the value of a step's parameter in one round.
type StepValue struct {
	Name   string `json:"name"`
	Value  string `json:"value"`            // "" if it is pending, unknown or secret
	Origin string `json:"origin"`           // one of the Value constants
	Secret bool   `json:"secret,omitempty"` // the value is withheld
}

// The origins of a StepValue.
const (
	ValueSet           = "set"            // a user has set it
	ValueReceived      = "received"       // it comes from the parameter's source
	ValueDefault       = "default"        // it is the parameter's default
	ValueSourceDefault = "source-default" // it is the default with which the source ran
	ValuePending       = "pending"        // the source has not ended yet
	ValueUnknown       = "unknown"        // no record has it
)

// Chain returns the round of a job's chain that began at the given time, or the newest round if the time
// is zero.
func (c *Client) Chain(ctx context.Context, job string, at time.Time) (Chain, error) {
	return c.chain(ctx, job, at, "", "")
}

// ChainWithArchive is like Chain, but also reads the archive if the round is older than the recent records.
// The newest attempt may be missing from the archive, so do not use the result to decide whether to repeat a
// job.
func (c *Client) ChainWithArchive(ctx context.Context, job string, at time.Time) (Chain, error) {
	return c.chain(ctx, job, at, "true", "")
}

// ChainOn is like ChainWithArchive, but returns the round as a node sees it. Each node has its own rounds of a chain of
// EveryNode jobs.
func (c *Client) ChainOn(ctx context.Context, job, node string, at time.Time) (Chain, error) {
	return c.chain(ctx, job, at, "true", node)
}

func (c *Client) chain(ctx context.Context, job string, at time.Time, archive, node string) (Chain, error) {
	if whole := at.Truncate(time.Second); !whole.IsZero() { // a time that is set must not become zero
		at = whole
	}
	return get[Chain](ctx, c, jobPath(job, "chain", "at", timeParam(at), "archive", archive, "on", node))
}

// StartChain starts a round of a chain, which is named by a first job or by its DAG.
func (c *Client) StartChain(ctx context.Context, job string) (Start, error) {
	return c.StartChainWith(ctx, job, nil)
}

// StartChainWith is like StartChain, but sets parameter values for the first jobs.
func (c *Client) StartChainWith(ctx context.Context, job string, parameters map[string]string) (Start, error) {
	return c.start(ctx, jobPath(job, "chain/start"), parameters)
}

// The possible decisions on a job that awaits approval.
const (
	Approve = "approve"
	Reject  = "reject"
)

// DecisionRequest is the body of POST /jobs/{name}/decision.
type DecisionRequest struct {
	Decision string  `json:"decision"`         // Approve or Reject
	Reason   string  `json:"reason,omitempty"` // free text, at most 500 characters
	By       string  `json:"by,omitempty"`     // who decides, at most 100 characters; default: the token's name
	Firing   Instant `json:"firing,omitzero"`  // selects the round; the default is the oldest waiting round
	Again    bool    `json:"again,omitempty"`  // replace a rejection, or a decision that was lost with its node
	// IfUnchanged is the Step.Fingerprint that the user has seen. If the step now has a different one, the agent refuses
	// the decision with CodeChanged.
	IfUnchanged string `json:"if_unchanged,omitempty"`
}

// Decide approves or rejects a round of a job that awaits approval.
func (c *Client) Decide(ctx context.Context, job string, request DecisionRequest) error {
	return c.actAccepting(ctx, jobPath(job, "decision"), "application/json", request) // Only an error in JSON has a code.
}
