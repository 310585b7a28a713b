package api

import "context"

// The groups of Client.RunTotals.
const (
	TotalsByJob  = "job"
	TotalsByNode = "node"
)

// RunTotals is the response to GET /runs/totals.
type RunTotals struct {
	Totals []RunTotal `json:"totals"` // the longest median duration first
	// Omitted names the shared jobs whose totals exclude runs of a Local job with the same name.
	Omitted []string `json:"omitted,omitempty"`
	RunCoverage
}

// RunCoverage says which records an answer may lack. Its fields are as in RunPage.
type RunCoverage struct {
	CompleteSince Instant `json:"complete_since"`
	Gaps          []Gap   `json:"gaps,omitempty"`
	CatchingUp    bool    `json:"catching_up,omitempty"`
}

// RunTotal sums up the records of one job or node.
type RunTotal struct {
	Name      string `json:"name"`
	Runs      int64  `json:"runs"` // the sum of the next four; each attempt counts
	Success   int64  `json:"success"`
	Failure   int64  `json:"failure"`
	Cancelled int64  `json:"cancelled"`
	Lost      int64  `json:"lost"`
	Missed    int64  `json:"missed"` // firings
	// The durations are in seconds, and null if no run has a duration.
	MedianDuration *float64 `json:"median_duration"`
	MaxDuration    *float64 `json:"max_duration"`
	// LastRun is the newest of the runs; absent if there is none.
	LastRun *Run `json:"last_run,omitempty"`
}

// RunTotals sums up all records that match a query, ignoring its Limit and Cursor. The grouping must be
// TotalsByJob or TotalsByNode.
func (c *Client) RunTotals(ctx context.Context, q RunQuery, by string) (RunTotals, error) {
	return get[RunTotals](ctx, c, q.path("/runs/totals", "by", by))
}

// RunTimeline is the response to GET /runs/timeline.
type RunTimeline struct {
	From Instant `json:"from"`
	To   Instant `json:"to"`
	// Lanes has one entry per job. Jobs that did not always succeed come first, followed by the jobs with the
	// longest runs.
	Lanes []RunLane `json:"lanes"`
	// These totals include the jobs that were left out of Lanes because of the limit.
	Jobs    int   `json:"jobs"`
	Runs    int64 `json:"runs"`
	Failure int64 `json:"failure"`
	RunCoverage
}

// RunLane says when a job ran, on any node.
type RunLane struct {
	Job   string    `json:"job"`
	Spans []RunSpan `json:"spans"` // oldest first
}

// RunSpan is a run or a missed firing. Entries with the same status are merged if they are too close together
// to draw separately.
type RunSpan struct {
	Status string  `json:"status"` // as in RunRecord
	From   Instant `json:"from"`
	To     Instant `json:"to"`
	Count  int64   `json:"count"`
}

// RunTimeline returns when the jobs of a query ran, by default in the last 24 hours. The query's Limit is the
// maximum number of jobs.
func (c *Client) RunTimeline(ctx context.Context, q RunQuery) (RunTimeline, error) {
	return get[RunTimeline](ctx, c, q.path("/runs/timeline", "limit", countParam(q.Limit)))
}
