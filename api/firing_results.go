package api

import (
	"context"
	"time"
)

// FiringResults is the response to GET /jobs/{name}/firings.
type FiringResults struct {
	Name string `json:"name"`
	// Results are sorted by their firing or start, oldest first. Results that are dated in the future come first, because
	// they are from a wrong clock.
	Results []FiringResult `json:"results"`
	// Truncated is set if the period has too many records, so that the oldest were omitted.
	Truncated bool `json:"truncated,omitempty"`
	// NextCursor selects the next older page. It is absent on the last page, and if the request has no limit.
	NextCursor string `json:"next_cursor,omitempty"`
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (f FiringResults) MarshalJSON() ([]byte, error) {
	f.Results = orEmpty(f.Results)
	type wire FiringResults // without methods
	return encode(wire(f))
}

// ResultNoRecord is the FiringResult.Result of a firing that was left to a node whose record has not arrived.
const ResultNoRecord = "no-record"

// FiringResult says what became of one firing, of consecutive firings that did not run for the same reason, or of a start
// without a firing. If each host has its own firings, each host has its own results.
type FiringResult struct {
	// First and Last are absent for a start without a firing. At is then the time of that start, and otherwise equals Last.
	First Instant `json:"first,omitzero"`
	Last  Instant `json:"last,omitzero"`
	At    Instant `json:"at"`
	Count int64   `json:"count"`

	// Result is the outcome of the newest run, RecordRunning, RecordMissed, ResultNoRecord or a Decision.Outcome.
	Result string `json:"result"`
	Node   string `json:"node,omitempty"`
	// Code and Reason say why the firing was missed or skipped. They are absent if Result describes a run.
	Code   string `json:"code,omitempty"`
	Reason string `json:"reason,omitempty"`

	// Runs has the finished attempts and repeats, oldest first. Running has those in progress.
	Runs    []Run        `json:"runs,omitempty"`
	Running []RunningRun `json:"running,omitempty"`

	// Standing is absent for a start without a firing, and if the node lacks the records to decide it. If the firings of a
	// range differ, it is the standing of those that are not done.
	Standing string `json:"standing,omitempty"`
	// StandingReason explains the standings StandingNotNeeded and StandingUnknown, unless a Dismissal has settled the firing.
	StandingReason string     `json:"standing_reason,omitempty"`
	Dismissal      *Dismissal `json:"dismissal,omitempty"`
	// Problem is set if status reports the firing.
	Problem bool `json:"problem,omitempty"`
	// Advice, Command and Remedy are as in Condition, but cover only this result. They are absent if nothing is left to do
	// for this job, which includes a step that waits for the repair of an earlier job.
	Advice  string  `json:"advice,omitempty"`
	Command string  `json:"command,omitempty"`
	Remedy  *Remedy `json:"remedy,omitempty"`
}

// UndoneFirings is the response to GET /jobs/{name}/undone.
type UndoneFirings struct {
	Name string `json:"name"`
	// Standings lists the firings that are an open problem, and the recent firings that a later success has left undone. The
	// oldest come first. It omits the firings that a person has paused or cancelled. An entry has no Reason, and its period can
	// include firings that are done.
	Standings []Standing `json:"standings"`
	// Truncated is set if the job has too many failures or skips, so that older firings may be undone too.
	Truncated bool `json:"truncated,omitempty"`
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (u UndoneFirings) MarshalJSON() ([]byte, error) {
	u.Standings = orEmpty(u.Standings)
	type wire UndoneFirings // without methods
	return encode(wire(u))
}

// FiringResults returns what became of the firings of a job from one time to another, both included. If to is zero, the period
// has no end. If both are zero, it returns the recent firings. An agent of version 0.12 responds with status 404.
func (c *Client) FiringResults(ctx context.Context, job string, from, to time.Time) (FiringResults, error) {
	return get[FiringResults](ctx, c, c.scoped(jobPath(job, "firings", "from", timeParam(from), "to", timeParam(to))))
}
