package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// The archive is sorted by the starts of runs, and a page of firings by their scheduled times. So a page first looks for a period
// that has enough firings, and then reads all records of that period.

// maxFiringPage is the largest page of firings. It leaves room for their attempts within maxPeriodRecords.
const maxFiringPage = 200

// beforeAllRecords begins a period that has no start.
var beforeAllRecords = time.Date(1971, time.January, 1, 0, 0, 0, 0, time.UTC)

// firingPageQuery selects a page of firings.
type firingPageQuery struct {
	period history.Span
	before time.Time // the oldest result of the previous page, or zero
	status []string
	limit  int
	err    error // the first invalid parameter
}

// firingPage reads limit, cursor and status.
func (p *params) firingPage(period history.Span) firingPageQuery {
	q := firingPageQuery{period: period, limit: p.count("limit", defaultPage, maxFiringPage), status: p.list("status", recordStatuses...)}
	q.period.First = timing.Later(period.First, beforeAllRecords)
	if cursor := p.Get("cursor"); cursor != "" {
		before, err := time.Parse(time.RFC3339Nano, cursor)
		p.require(err == nil, "cursor must be the next_cursor of an earlier page")
		q.before = before
		q.period.Last = timing.Earlier(cmp.Or(period.Last, before), before)
	}
	q.err = p.err
	return q
}

// selects reports whether a result belongs on this page or on a later page.
func (q *firingPageQuery) selects(result *api.FiringResult) bool {
	hasStatus := func(run api.Run) bool { return slices.Contains(q.status, run.Outcome) }
	matches := len(q.status) == 0 || slices.Contains(q.status, result.Result) || slices.ContainsFunc(result.Runs, hasStatus)
	return matches && q.isBeforeCursor(result.At.Time)
}

// firingPage serves the newest results that a query selects.
func (h *jobRoutes) firingPage(w response, r *http.Request, job scheduler.JobStatus, q firingPageQuery) error {
	if q.err != nil {
		return q.err
	}
	why, err := h.firingRecords(r, job, time.Time{})
	if err != nil {
		return err
	}
	periods, hasMore, err := h.periodsOfPage(&why, h.archiveQuery(&why, job, h.aboutCluster(r)), &q)
	if err != nil {
		return err
	}
	for _, period := range periods {
		if _, err := h.addPeriod(&why, job, period, h.aboutCluster(r)); err != nil { // A truncated period still fills the page.
			return err
		}
	}
	results := h.catalog.FiringResults(r.Context(), &job, &why, periods...)
	results = slices.DeleteFunc(results, func(result api.FiringResult) bool { return !q.selects(&result) })
	slices.SortStableFunc(results, func(a, b api.FiringResult) int { return a.At.Compare(b.At.Time) })

	first := max(0, len(results)-q.limit)
	for first > 0 && results[first-1].At.Equal(results[first].At.Time) { // A cursor cannot separate the hosts of one firing.
		first--
	}
	answer := api.FiringResults{Name: why.Name, Results: results[first:]}
	if len(results) > 0 && (hasMore || first > 0) {
		answer.NextCursor = results[first].At.UTC().Format(time.RFC3339Nano)
	}
	return w.json(answer)
}

// periodsOfPage returns the periods that contain the results of a page. Without a status, that is one period. With a status, the
// results can be far apart, so each firing gets its own period.
func (h *jobRoutes) periodsOfPage(why *api.Why, records archive.Query, q *firingPageQuery) (periods []history.Span, hasMore bool, err error) {
	records.Status = q.status
	period, hasMore, err := h.newestPeriod(why, records, q)
	if err != nil || len(q.status) == 0 {
		return []history.Span{period}, hasMore, err
	}
	found, _, err := h.periodRecords(why, records, period)
	periods = slices.DeleteFunc(lists.Map(found, firingsOf), func(firings history.Span) bool { return !q.isBeforeCursor(firings.Last) })
	slices.SortFunc(periods, func(a, b history.Span) int { return a.Last.Compare(b.Last) })
	periods = slices.Compact(periods)
	return periods[max(0, len(periods)-q.limit):], hasMore || len(periods) > q.limit, err
}

// newestPeriod returns the end of a query's period that has enough firings for the page, and reports whether older records remain.
func (h *jobRoutes) newestPeriod(why *api.Why, records archive.Query, q *firingPageQuery) (period history.Span, hasMore bool, err error) {
	period, count := q.period, 0
	for record, err := range h.archive.All(aroundPeriod(records, q.period)) {
		if err != nil {
			return period, false, err
		}
		firings := firingsOf(record)
		isRepetition := record.Run != nil && (record.Run.IsBackfill() || record.Run.Attempt > 1)
		isOnPage := inspect.Overlaps(q.period, firings) && q.isBeforeCursor(firings.Last)
		if isRepetition || !isOnPage || !h.isResult(why, record) {
			continue
		}
		if count >= q.limit && firings.Last.Before(period.First) {
			return period, true, nil
		}
		if count++; count == q.limit {
			period.First = timing.Earlier(firings.Last, cmp.Or(period.Last, firings.Last))
		}
	}
	return q.period, false, nil
}

func (q *firingPageQuery) isBeforeCursor(at time.Time) bool {
	return q.before.IsZero() || at.Before(q.before)
}
