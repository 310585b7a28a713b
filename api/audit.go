package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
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
// days before the end. Audit waits for as long as the agent works on the request and ctx allows.
func (c *Client) Audit(ctx context.Context, job string, from, to time.Time) (Audit, error) {
	return c.AuditWithProgress(ctx, job, from, to, func(AuditProgress) {})
}

// EventProgress is the event with an AuditProgress. An EventEnd with an AuditEnd follows the last one.
const EventProgress = "progress"

// AuditProgress says how far an audit has come.
type AuditProgress struct {
	// Done and Total count jobs. A job counts once for each node that decides its own firings. Total is 0 while the
	// audit waits for another audit or reads the schedules.
	Done    int64 `json:"done"`
	Total   int64 `json:"total"`
	Records int64 `json:"records"` // that were read
}

// AuditEnd is the last event of an audit. One of its fields is set.
type AuditEnd struct {
	Audit *Audit `json:"audit,omitempty"`
	Error string `json:"error,omitempty"`
}

// AuditWithProgress is like Audit, and calls report about twice a second.
func (c *Client) AuditWithProgress(ctx context.Context, job string, from, to time.Time, report func(AuditProgress)) (Audit, error) {
	return c.AuditSelection(ctx, Selection{Jobs: []string{job}}, from, to, report)
}

// AuditSelection is AuditWithProgress for any set of jobs.
func (c *Client) AuditSelection(ctx context.Context, jobs Selection, from, to time.Time, report func(AuditProgress)) (Audit, error) {
	ctx, stop := c.whileResponsive(ctx)
	defer stop()
	patient := c.withoutTimeout()
	defer patient.Close()
	path := jobs.addTo(withQuery("/audit", "from", timeParam(from), "to", timeParam(to)))
	resp, err := patient.open(ctx, http.MethodGet, path, map[string]string{"Accept": "application/json, " + eventStreamType}, nil)
	if err != nil {
		return Audit{}, err
	}
	defer resp.Body.Close()
	if !isEventStream(resp) {
		body, err := c.readBody(ctx, path, resp)
		if err != nil {
			return Audit{}, err
		}
		return decode[Audit](c.address+path, body)
	}

	var end AuditEnd
	err = c.readEvents(ctx, resp, "", func(m message) (err error) {
		switch m.name {
		case EventProgress:
			progress, err := decode[AuditProgress](c.address, m.data)
			report(progress)
			return err
		case EventEnd:
			end, err = decode[AuditEnd](c.address, m.data)
			return cmp.Or(err, io.EOF)
		}
		return nil
	})
	if end.Audit == nil {
		return Audit{}, cmp.Or(err, error(&Error{Method: http.MethodGet, Path: path, StatusCode: http.StatusInternalServerError, Body: end.Error}))
	}
	return *end.Audit, err
}

// AuditPending is the AuditPeriod.Reason of the newest firings, whose records are still to come.
const AuditPending = "they are not decided yet"

// AuditBeforeStart is the AuditPeriod.Reason of the time before any agent has recorded its schedules.
const AuditBeforeStart = "no schedules are recorded for that time"
