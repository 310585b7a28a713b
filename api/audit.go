package api

import (
	"context"
	"time"
)

// Audit is the response to GET /audit: the firings that were due in a period, compared with the records.
type Audit struct {
	Node string     `json:"node"` // the node whose records were read
	From Instant    `json:"from"`
	To   Instant    `json:"to"`
	Jobs []JobAudit `json:"jobs"` // sorted by name; must not be nil when encoded
	// NotJudged lists the periods that cannot be audited for any job.
	NotJudged []AuditPeriod `json:"not_judged,omitempty"`
}

// JobAudit accounts for the firings of one job. Due is the sum of Ran, Skipped, Missed, Unknown and
// Unaccounted. A firing of a job that runs on every node counts once per node.
type JobAudit struct {
	Name string `json:"name"`
	Due  int64  `json:"due"`
	Ran  int64  `json:"ran"`
	// Skipped counts the firings that were skipped on purpose, and Missed counts the firings that could not
	// run. Both are keyed by reason code.
	Skipped     map[string]int64 `json:"skipped,omitempty"`
	Missed      map[string]int64 `json:"missed,omitempty"`
	Unknown     int64            `json:"unknown"`     // recorded as lost or fenced: they may have run
	Unaccounted int64            `json:"unaccounted"` // without a record
	Twice       int64            `json:"ran_twice"`   // attempts of Leader firings with more than one run

	Findings  []AuditFinding `json:"findings,omitempty"`   // at most 100
	NotJudged []AuditPeriod  `json:"not_judged,omitempty"` // at most 100; their firings are not part of Due
}

// The kinds of AuditFinding.
const (
	AuditUnaccounted = "unaccounted"
	AuditTwice       = "ran-twice"
)

// AuditFinding reports consecutive firings that have no record, or an attempt that ran more than once.
type AuditFinding struct {
	Kind  string   `json:"kind"`
	First Instant  `json:"first"`
	Last  Instant  `json:"last"`
	Count int64    `json:"count"`
	Node  string   `json:"node,omitempty"` // set for a job that runs on every node
	Runs  []string `json:"runs,omitempty"` // the IDs, for AuditTwice
}

// AuditPeriod is a period for which an audit cannot reach a conclusion.
type AuditPeriod struct {
	From   Instant `json:"from"`
	To     Instant `json:"to"`
	Count  int64   `json:"count,omitempty"` // the number of firings without a record, if known
	Node   string  `json:"node,omitempty"`  // as in AuditFinding
	Reason string  `json:"reason"`
}

// Audit compares the firings that were due in the interval [from, to) with the records. The job argument is a
// name, a pattern with *, or "" for all jobs. The end of the interval defaults to now, and its start to 30
// days before the end.
func (c *Client) Audit(ctx context.Context, job string, from, to time.Time) (Audit, error) {
	return get[Audit](ctx, c, withQuery("/audit", "job", job, "from", timeParam(from), "to", timeParam(to)))
}

// AuditPending is the AuditPeriod.Reason of the newest firings, whose records are still to come.
const AuditPending = "they are not decided yet"
