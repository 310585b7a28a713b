package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// The number of records in a page, and of buckets in a summary.
const defaultPage, maxPage = 100, 1000

// cursorError explains the error of asking for a page. It may be nil.
func cursorError(err error) error {
	if errors.Is(err, archive.ErrCursor) {
		return badRequest("cursor must be the next_cursor of an earlier page")
	}
	return err
}

// archiveRoutes query, save and restore the records of all jobs.
type archiveRoutes struct {
	local   localNode
	catalog catalog
	archive *archive.Archive
	auditor *trail.Auditor
	actions actionLog
	log     hclog.Logger
	streams streams
	scans   throttle // not that of the jobs, whose answers must not wait for the disk
}

// allRuns serves a page of the runs and missed firings of all jobs and nodes.
func (h *archiveRoutes) allRuns(w response, r *http.Request) error {
	p := paramsOf(r)
	q, limit := p.runs(tokenOf(r), h.catalog), p.count("limit", defaultPage, maxPage)
	q.FoldPolls = p.bool("fold_polls", false)
	q.EndedFrom = p.past("ended_from", time.Time{}, time.Now().UTC())
	if p.err != nil {
		return p.err
	}
	h.catalog.includeFormerNames(&q)
	records, next, err := h.archive.Page(q, p.Get("cursor"), limit)
	if err != nil {
		return cursorError(err)
	}
	c, err := h.coverage(q)
	if err != nil {
		return err
	}
	type runPage api.RunPage // without the method MarshalJSON, whose result the encoder would parse again
	return w.json(runPage{Runs: lists.Map(records, apiRecord), NextCursor: next, CompleteSince: c.CompleteSince, Gaps: c.Gaps, CatchingUp: c.CatchingUp})
}

// coverage says which records of a query this node may lack.
func (h *archiveRoutes) coverage(q archive.Query) (api.RunCoverage, error) {
	c, err := h.archive.Coverage()
	if err != nil {
		return api.RunCoverage{}, err
	}
	out := api.RunCoverage{CompleteSince: api.At(c.Began), CatchingUp: c.CatchingUp}
	for job, at := range c.Pruned {
		if at.After(out.CompleteSince.Time) && q.SelectsJob(job) {
			out.CompleteSince = api.At(at)
		}
	}
	for _, gap := range c.Gaps { // of any node, because one can record the run of another
		if gap.To.After(q.From) && (q.To.IsZero() || gap.From.Before(q.To)) {
			out.Gaps = append(out.Gaps, api.Gap{Node: gap.Node, From: api.At(gap.From), To: api.At(gap.To)})
		}
	}
	return out, nil
}

// withPeriod completes the period of a query. By default it ends now, and is 24 hours long.
func withPeriod(q archive.Query) archive.Query {
	q.To = cmp.Or(q.To, time.Now())
	q.From = cmp.Or(q.From, q.To.Add(-24*time.Hour))
	return q
}

func apiRecord(r history.Record) api.RunRecord {
	out := api.RunRecord{Job: r.Job(), Status: r.Status(), Time: api.At(r.Time())}
	if r.Missed != nil {
		out.Missed = new(apirecord.ClusterMissed(*r.Missed))
	} else {
		out.Run = new(apirecord.Run(*r.Run))
	}
	return out
}

// runSummary serves the number of results and the durations for equal parts of a period.
func (h *archiveRoutes) runSummary(w response, r *http.Request) error {
	p := paramsOf(r)
	q, n := p.runs(tokenOf(r), h.catalog), p.count("buckets", defaultPage, maxPage)
	if p.err != nil {
		return p.err
	}
	q = withPeriod(q)
	width := q.To.Sub(q.From) / time.Duration(n)
	if width <= 0 {
		return badRequest("from must be before to")
	}
	if q.Job != "" {
		q.Shared = h.sharedJobs()
	}
	h.catalog.includeFormerNames(&q)
	sums, err := h.archive.Summary(q, width, n)
	if err != nil {
		return err
	}
	out := api.RunSummary{From: api.At(q.From), To: api.At(q.To), Buckets: make([]api.RunBucket, n)}
	for i, s := range sums {
		b := api.RunBucket{
			From: api.At(q.From.Add(time.Duration(i) * width)), Missed: s.Count[history.StatusMissed],
			Success: s.Count[string(history.Success)], Failure: s.Count[string(history.Failure)],
			Cancelled: s.Count[string(history.Cancelled)], Lost: s.Count[string(history.Lost)],
		}
		if s.Timed > 0 {
			b.MinDuration, b.AvgDuration, b.MaxDuration = new(s.Min.Seconds()), new(s.Total.Seconds()/float64(s.Timed)), new(s.Max.Seconds())
		}
		out.Buckets[i] = b
	}
	return w.json(out)
}
