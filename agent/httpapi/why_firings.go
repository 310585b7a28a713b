package httpapi

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

const (
	// maxPeriodRecords limits the archived runs and misses of one response, and separately the archived skips.
	maxPeriodRecords = 1000
	// startLag is how far from its firing the first run can be dated, without the archive treating that run as late.
	startLag = time.Minute
	// skipLag is how long after a period the archive is searched for skips, because a range has the date of its last firing.
	skipLag = 24 * time.Hour
)

// firings serves one result for each firing of a job: the recent firings, those of a period, or a page.
func (h *jobRoutes) firings(w response, r *http.Request, job scheduler.JobStatus) error {
	p := paramsOf(r)
	period := history.Span{First: p.time("from", time.Time{}), Last: p.time("to", time.Time{})}
	p.require(period.Last.IsZero() || !period.Last.Before(period.First), "from must not be after to")
	if p.Has("limit") {
		return h.firingPage(w, r, job, p.firingPage(period))
	}
	p.require(period.Last.IsZero() || !period.First.IsZero(), "to requires from")
	p.require(!p.Has("cursor") && !p.Has("status"), "cursor and status require limit")
	if p.err != nil {
		return p.err
	}
	var at time.Time
	if period.First.Equal(period.Last) {
		at = period.First
	}
	why, err := h.firingRecords(r, job, at)
	answer := api.FiringResults{Name: why.Name}
	if err == nil && at.IsZero() && !period.First.IsZero() {
		answer.Truncated, err = h.addPeriod(&why, job, period, h.aboutCluster(r))
	}
	if err != nil {
		return err
	}
	answer.Results = h.catalog.FiringResults(r.Context(), &job, &why, period)
	return w.json(answer)
}

// addPeriod adds the archived records of a period to the recent ones.
func (h *jobRoutes) addPeriod(why *api.Why, job scheduler.JobStatus, period history.Span, cluster bool) (isTruncated bool, err error) {
	q := h.archiveQuery(why, job, cluster)
	records, isTruncated, err := h.periodRecords(why, q, period)
	if err != nil {
		return false, err
	}
	addOlderRecords(why, records)

	q.Kind, q.From = scheduler.SkipKind, period.First
	if !period.Last.IsZero() {
		q.To = period.Last.Add(skipLag)
	}
	records, hasMoreSkips, err := h.newestRecords(q, func(r history.Record) bool { return inspect.Overlaps(period, firingsOf(r)) })
	annotations := each(records, func(r history.Record) history.Annotation { return *r.Annotation })
	older := each(h.skipsOf(deciderOf(why, job), annotations), func(skip scheduler.Decided) api.Decision {
		d := apiDecision(skip)
		d.Node = skip.Node
		return d
	})
	why.Decisions = append(older, why.Decisions...)
	return isTruncated || hasMoreSkips, err
}

// periodRecords returns the runs and misses of a query whose firings are in a period, oldest first.
func (h *jobRoutes) periodRecords(why *api.Why, q archive.Query, period history.Span) (records []history.Record, isTruncated bool, err error) {
	isWanted := func(r history.Record) bool { return h.isResult(why, r) && inspect.Overlaps(period, firingsOf(r)) }
	q = aroundPeriod(q, period)
	records, isTruncated, err = h.newestRecords(q, isWanted)
	if err != nil || q.To.IsZero() {
		return records, isTruncated, err
	}
	later, err := h.archive.DatedLater(q)
	records = append(records, slices.DeleteFunc(later, func(r history.Record) bool { return !isWanted(r) })...)
	slices.SortStableFunc(records, func(a, b history.Record) int { return a.Time().Compare(b.Time()) })
	return records, isTruncated, err
}

// aroundPeriod limits a query to the time in which the first runs of a period's firings have started.
func aroundPeriod(q archive.Query, period history.Span) archive.Query {
	q.From = period.First.Add(-startLag)
	if !period.Last.IsZero() {
		q.To = period.Last.Add(startLag)
	}
	return q
}

// isResult reports whether an archived run or miss belongs in the results of a job. Polls do not, because why already has the
// polls of the firings without a result.
func (h *jobRoutes) isResult(why *api.Why, r history.Record) bool {
	isPoll := r.Run != nil && r.Run.IsPoll()
	return !isPoll && (why.Host != "" || !h.ofOtherHost(r, why.Node))
}

// newestRecords returns up to maxPeriodRecords of the newest records that match, oldest first.
func (h *jobRoutes) newestRecords(q archive.Query, matches func(history.Record) bool) (found []history.Record, hasMore bool, err error) {
	for r, err := range h.archive.All(q) {
		if err != nil {
			return nil, false, err
		}
		if !matches(r) {
			continue
		}
		if hasMore = len(found) == maxPeriodRecords; hasMore {
			break
		}
		found = append(found, r)
	}
	slices.Reverse(found)
	return found, hasMore, nil
}

// firingsOf returns the firings of a run, a miss or a skip. Without a firing, it returns the time of the record.
func firingsOf(r history.Record) history.Span {
	last := r.Time()
	switch {
	case r.Run != nil:
		last = cmp.Or(r.Run.Firing, r.Run.SkippedFiring, last)
		return history.Span{First: last, Last: last}
	case r.Missed != nil:
		return history.Span{First: cmp.Or(r.Missed.Oldest(), last), Last: last}
	}
	var skip scheduler.Skip
	_ = json.Unmarshal(r.Annotation.Data, &skip) // A skip that cannot be read covers one firing.
	return history.Span{First: cmp.Or(skip.First, last), Last: last}
}

// addOlderRecords prepends the runs and misses among the records to the lists of the response, unless they are already listed.
func addOlderRecords(why *api.Why, records []history.Record) {
	var runs []api.Run
	var misses []api.Missed
	for _, r := range records {
		isSameRun := func(run api.Run) bool { return run.ID == r.Run.ID }
		isSameMiss := func(m api.Missed) bool {
			return m.Firing.Equal(r.Missed.Firing) && cmp.Or(m.Node, r.Missed.Node) == r.Missed.Node
		}
		switch {
		case r.Run != nil && !slices.ContainsFunc(why.Runs, isSameRun):
			runs = append(runs, apirecord.Run(*r.Run))
		case r.Missed != nil && !slices.ContainsFunc(why.Missed, isSameMiss):
			misses = append(misses, apirecord.ClusterMissed(*r.Missed))
		}
	}
	why.Runs, why.Missed = append(runs, why.Runs...), append(misses, why.Missed...)
}
