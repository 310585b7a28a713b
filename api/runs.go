package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// The values of RunRecord.Status in addition to the outcomes of runs.
const (
	RecordMissed  = "missed"
	RecordRunning = "running" // never in a RunPage of the agent
)

// RunRecord is a run or a missed firing of any job. One of Run, Missed and Running is set.
type RunRecord struct {
	Job    string `json:"job"`
	Status string `json:"status"` // the outcome of Run, RecordMissed or RecordRunning
	// Time is the start of a run, or its end if it had no start. The scheduled time is used for a missed
	// firing, and for a run whose recorded start is more than a minute before its scheduled time.
	Time    Instant     `json:"time"`
	Run     *Run        `json:"run,omitempty"`
	Missed  *Missed     `json:"missed,omitempty"`
	Running *RunningRun `json:"running,omitempty"`
}

// RunQuery selects records. Fields with their zero value do not filter the result.
type RunQuery struct {
	Job      string // a pattern, in which * stands for any text
	Node     string
	Status   []string  // success, failure, cancelled, lost, not-yet, skipped or missed
	Trigger  []string  // see Run.Trigger; missed firings have none
	From, To time.Time // From <= RunRecord.Time < To

	// EndedFrom limits QueryRuns and RunPages to the runs that have started, and have ended at this time or later. Together
	// with To, it selects the runs that overlap a period. Agents before 0.13 ignore it.
	EndedFrom time.Time

	// Selection adds further patterns to Job, and labels. A record counts by the labels that its job has now.
	Selection Selection

	Limit  int    // the page size, from 1 to 1,000; the default is 100
	Cursor string // RunPage.NextCursor of the page before

	// FoldPolls limits a page to the newest of the consecutive polls that a node has made for a firing.
	FoldPolls bool
}

// RunPage is the response to GET /runs.
type RunPage struct {
	// NextCursor is absent on the last page. It comes first, so that a client can request the next page before it decodes Runs.
	NextCursor string      `json:"next_cursor,omitempty"`
	Runs       []RunRecord `json:"runs"` // newest first
	// CompleteSince is the time before which records of the selected jobs may have been pruned, or were never kept.
	CompleteSince Instant `json:"complete_since"`
	// Gaps are later periods within the query for which this node may lack records.
	Gaps []Gap `json:"gaps,omitempty"`
	// CatchingUp is true while this node copies older records from the others.
	CatchingUp bool `json:"catching_up,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (p RunPage) MarshalJSON() ([]byte, error) {
	p.Runs = orEmpty(p.Runs)
	type wire RunPage // without methods
	return encode(wire(p))
}

// Gap is a period for which a node may lack records.
type Gap struct {
	Node string  `json:"node,omitempty"` // the node whose records may be missing; absent if it could be any node
	From Instant `json:"from"`
	To   Instant `json:"to"`
}

// RunSummary is the response to GET /runs/summary.
type RunSummary struct {
	From    Instant     `json:"from"`
	To      Instant     `json:"to"`
	Buckets []RunBucket `json:"buckets"` // equally long, oldest first
}

// RunBucket sums up the records from From until the start of the next bucket.
type RunBucket struct {
	From      Instant `json:"from"`
	Success   int64   `json:"success"`
	Failure   int64   `json:"failure"`
	Cancelled int64   `json:"cancelled"`
	Lost      int64   `json:"lost"`
	Missed    int64   `json:"missed"` // counts firings; one record can cover several
	// The durations are in seconds, and null if no run has a duration.
	MinDuration *float64 `json:"min_duration"`
	AvgDuration *float64 `json:"avg_duration"`
	MaxDuration *float64 `json:"max_duration"`
}

// QueryRuns returns one page of the ended runs and missed firings of all nodes.
func (c *Client) QueryRuns(ctx context.Context, q RunQuery) (RunPage, error) {
	return get[RunPage](ctx, c, q.pagePath(q.Cursor))
}

func (q RunQuery) pagePath(cursor string) string {
	return q.path("/runs", "limit", countParam(q.Limit), "cursor", cursor, "fold_polls", flagParam(q.FoldPolls), "ended_from", timeParam(q.EndedFrom))
}

// path appends the query's filters and additional name-value pairs to a route.
func (q RunQuery) path(route string, more ...string) string {
	filters := []string{
		"node", q.Node, "status", strings.Join(q.Status, ","), "trigger", strings.Join(q.Trigger, ","),
		"from", timeParam(q.From), "to", timeParam(q.To),
	}
	return q.selection().addTo(withQuery(route, append(filters, more...)...))
}

// selection returns Selection with Job among its patterns.
func (q RunQuery) selection() Selection {
	if q.Job != "" {
		q.Selection.Jobs = append([]string{q.Job}, q.Selection.Jobs...)
	}
	return q.Selection
}

// RunRecord returns one run of any node by its ID, even if the job was removed.
func (c *Client) RunRecord(ctx context.Context, job, id string) (RunRecord, error) {
	return get[RunRecord](ctx, c, jobPath(job, "runs/"+url.PathEscape(id)))
}

// Restored is the response to POST /snapshot/restore.
type Restored struct {
	Records int `json:"records"` // in the snapshot
	Added   int `json:"added"`

	// The following fields count the records that were rejected, by reason. Records that were neither added
	// nor rejected were already present.
	TooOld      int `json:"too_old"`               // older than history.maxAge
	NoRoom      int `json:"no_room,omitempty"`     // would exceed history.maxSize
	Conflicting int `json:"conflicting,omitempty"` // the agent has another record of the same event
	Future      int `json:"future,omitempty"`      // dated in the future, by the agent's clock

	// Shortened counts the added records whose texts were too long.
	Shortened int `json:"shortened,omitempty"`
}

// Snapshot returns a backup of the agent's history, which the caller must close. It is a gzip stream that
// ends early if the agent fails.
func (c *Client) Snapshot(ctx context.Context) (io.ReadCloser, error) {
	resp, err := c.open(ctx, http.MethodGet, "/snapshot", map[string]string{}, nil)
	if err != nil {
		return nil, err
	}
	if media := resp.Header.Get("Content-Type"); media != snapshotType {
		_ = resp.Body.Close()
		return nil, fmt.Errorf("%s: %w: the snapshot has the type %q", c.address, ErrNotAgent, media)
	}
	return resp.Body, nil
}

const snapshotType = "application/gzip"

// Restore adds the records of a snapshot to the agent's history. It waits for as long as ctx allows, because a
// large snapshot takes minutes. Status 400 means that nothing was changed.
func (c *Client) Restore(ctx context.Context, snapshot io.Reader) (Restored, error) {
	patient := c.withoutTimeout()
	defer patient.Close()
	return post[Restored](ctx, patient, "/snapshot/restore", upload{snapshot})
}

// upload is a snapshot as the content of a request.
type upload struct{ io.Reader }
