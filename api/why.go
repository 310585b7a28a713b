package api

import (
	"context"
	"time"
)

// Why is the response to GET /jobs/{name}/why: this node's decisions on the job's recent firings, and what it
// would decide if the job were due now. With cluster scope, it also has the runs and missed firings of all
// nodes.
type Why struct {
	Name string `json:"name"`
	Node string `json:"node"`
	// Host, Delay and DelayNode are as in Job.
	Host      string  `json:"host,omitempty"`
	Delay     float64 `json:"delay,omitempty"`
	DelayNode string  `json:"delay_node,omitempty"`
	// Labels are as in Job.
	Labels map[string]string `json:"labels,omitempty"`
	// OnNode is set if the job runs on every node, and the response covers only the node that the request has named (see
	// [Client.OnNode]).
	OnNode string `json:"on_node,omitempty"`
	// Now says what would happen if the job were due now. It is absent if the request asks about a specific
	// time.
	Now *WhyNow `json:"now,omitempty"`
	// Health is as in Job. It is absent if the request asks about a specific time.
	Health *JobHealth `json:"health,omitempty"`
	// Owed, Retry and Waiting are as in Job. Waiting is absent if the request asks about a specific time.
	Waiting string        `json:"waiting,omitempty"`
	Owed    *Owed         `json:"owed,omitempty"`
	Retry   *PendingRetry `json:"retry,omitempty"`
	// Decisions are the verdicts that the answering node remembers, oldest first.
	Decisions []Decision `json:"decisions"`
	// Running lists the active runs on all nodes; absent if empty or without cluster scope.
	Running []RunningRun `json:"running,omitempty"`
	// Missed lists the recorded missed firings, oldest first.
	Missed []Missed `json:"missed"`
	// Runs are the recorded runs, oldest first.
	Runs []Run `json:"runs"`
	// Placements says why a retry has moved to a different node, or has not moved despite retry.elsewhere. Its keys are the
	// IDs of entries in Runs and Running.
	Placements map[string]string `json:"placements,omitempty"`
	// RecordsFrom is set if there are no Runs, and the node may lack records from before that instant.
	RecordsFrom Instant `json:"records_from,omitzero"`
	// Standings lists the recent firings that are not simply done, oldest first. If the request asks about a specific time, it
	// has that firing, unless the agent has no record of it.
	Standings []Standing `json:"standings,omitempty"`
	// Dismissals lists the recent dismissals, or those that cover the requested time, oldest first.
	Dismissals []Dismissal `json:"dismissals,omitempty"`
	// FailsSince is the applied version that changed the job between its last success and the failure that
	// followed.
	FailsSince *JobChange `json:"fails_since,omitempty"`
}

// WhyNow says what would happen if the job were due now.
type WhyNow struct {
	Action string     `json:"action"` // run or skip
	Code   string     `json:"code"`
	Reason string     `json:"reason"`
	Owner  NullString `json:"owner"` // node that would run it, as far as known
}

// Decision is the outcome of one firing, or of consecutive firings with the same outcome.
type Decision struct {
	First   Instant    `json:"first"`  // oldest of the firings; null for @reboot
	Firing  Instant    `json:"firing"` // newest of the firings
	Count   int        `json:"count"`
	At      Instant    `json:"at"` // when the newest was decided
	Trigger string     `json:"trigger"`
	Outcome string     `json:"outcome"` // run, skipped, pending, denied, missed, abandoned, retired
	Code    string     `json:"code"`
	Reason  string     `json:"reason"`
	Owner   NullString `json:"owner"`
	Node    string     `json:"node,omitempty"` // the node that decided; present only with cluster scope
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (w Why) MarshalJSON() ([]byte, error) {
	w.Decisions, w.Missed, w.Runs = orEmpty(w.Decisions), orEmpty(w.Missed), orEmpty(w.Runs)
	type wire Why // without methods
	return encode(wire(w))
}

// Why returns the decisions on a job's firing at the given time, or on all known firings if at is zero.
func (c *Client) Why(ctx context.Context, job string, at time.Time) (Why, error) {
	return get[Why](ctx, c, c.scoped(jobPath(job, "why", "at", timeParam(at))))
}
