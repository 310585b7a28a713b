package api

import (
	"context"
	"time"
)

// Audit is the response to GET /audit: the firings that were due in a period, compared with the records.
type Audit struct {
	Node string     `json:"node"` // whose records were read
	From Instant    `json:"from"`
	To   Instant    `json:"to"`
	Jobs []JobAudit `json:"jobs"` // by name; must not be nil when written
	// NotJudged lists the periods that cannot be judged for any job.
	NotJudged []AuditPeriod `json:"not_judged,omitempty"`
}

// JobAudit accounts for the firings of one job. Due is the sum of Ran, Skipped, Missed, Unknown and Unaccounted.
// A firing of a job that runs on every node counts once for each.
type JobAudit struct {
	Name string `json:"name"`
	Due  int64  `json:"due"`
	Ran  int64  `json:"ran"`
	// Skipped counts the firings that were not to run, and Missed those that could not, by the code of the cause.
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

// AuditFinding is some firings in a row without a record, or one attempt with several runs.
type AuditFinding struct {
	Kind  string   `json:"kind"`
	First Instant  `json:"first"`
	Last  Instant  `json:"last"`
	Count int64    `json:"count"`
	Node  string   `json:"node,omitempty"` // of a job that each node runs by itself
	Runs  []string `json:"runs,omitempty"` // the IDs, for AuditTwice
}

// AuditPeriod is a period that an audit cannot judge.
type AuditPeriod struct {
	From   Instant `json:"from"`
	To     Instant `json:"to"`
	Count  int64   `json:"count,omitempty"` // of its firings without a record; absent if that is not known
	Node   string  `json:"node,omitempty"`  // as in AuditFinding
	Reason string  `json:"reason"`
}

// Audit compares the firings that were due from one time on, and before another, with the records. job is a name or a pattern
// with *, or "" for all jobs. A zero to means now, and a zero from 30 days before that.
func (c *Client) Audit(ctx context.Context, job string, from, to time.Time) (Audit, error) {
	return get[Audit](ctx, c, withQuery("/audit", "job", job, "from", timeParam(from), "to", timeParam(to)))
}

// AuditPending is the AuditPeriod.Reason of the newest firings, whose records are still to come.
const AuditPending = "they are not decided yet"
