package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

const (
	// maxPeriodRecords limits the archived runs and misses of one response, and separately the archived skips.
	maxPeriodRecords = 1000
	// recordLag is how long after a period the archive is searched, because it is sorted by start and not by firing.
	recordLag = 24 * time.Hour
)

// firingPeriod includes both of its ends. A zero end is open.
type firingPeriod struct{ from, to time.Time }

func (p firingPeriod) overlaps(first, last time.Time) bool {
	return !last.Before(p.from) && (p.to.IsZero() || !first.After(p.to))
}

// firings serves one result for each firing of a job, either of the recent firings or of a period.
func (h *jobRoutes) firings(w response, r *http.Request, job scheduler.JobStatus) error {
	p := paramsOf(r)
	period := firingPeriod{p.time("from", time.Time{}), p.time("to", time.Time{})}
	p.require(period.to.IsZero() || !period.from.IsZero(), "to requires from")
	p.require(period.to.IsZero() || !period.to.Before(period.from), "from must not be after to")
	if p.err != nil {
		return p.err
	}
	var at time.Time
	if period.from.Equal(period.to) {
		at = period.from
	}
	why, err := h.firingRecords(r, job, at)
	answer := api.FiringResults{Name: why.Name}
	if err == nil && at.IsZero() && !period.from.IsZero() {
		answer.Truncated, err = h.addPeriod(&why, job, period, h.aboutCluster(r))
	}
	if err != nil {
		return err
	}
	results := h.catalog.FiringResults(r.Context(), &job, &why, history.Span{First: period.from, Last: period.to})
	answer.Results = slices.DeleteFunc(results, func(f api.FiringResult) bool {
		return !period.overlaps(cmp.Or(f.First, f.At).Time, f.At.Time)
	})
	return w.json(answer)
}

// addPeriod adds the archived records of a period to the recent ones.
func (h *jobRoutes) addPeriod(why *api.Why, job scheduler.JobStatus, period firingPeriod, cluster bool) (isTruncated bool, err error) {
	q := h.archiveQuery(why, job, cluster)
	q.From = period.from
	if !period.to.IsZero() {
		q.To = period.to.Add(recordLag)
	}
	records, isTruncated, err := h.newestRecords(q, func(r history.Record) bool {
		return (why.Host != "" || !h.ofOtherHost(r, why.Node)) && period.overlaps(firingsOf(r))
	})
	if err != nil {
		return false, err
	}
	addOlderRecords(why, records)

	q.Kind = scheduler.SkipKind
	records, hasMoreSkips, err := h.newestRecords(q, func(r history.Record) bool {
		return period.overlaps(r.Annotation.At.Add(-recordLag), r.Annotation.At)
	})
	annotations := each(records, func(r history.Record) history.Annotation { return *r.Annotation })
	older := each(h.skipsOf(deciderOf(why, job), annotations), func(skip scheduler.Decided) api.Decision {
		d := apiDecision(skip)
		d.Node = skip.Node
		return d
	})
	why.Decisions = append(older, why.Decisions...)
	return isTruncated || hasMoreSkips, err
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

// firingsOf returns the oldest and the newest firing of a run or a miss. Without a firing, it returns the time of the record.
func firingsOf(r history.Record) (first, last time.Time) {
	if r.Run != nil {
		at := cmp.Or(r.Run.Firing, r.Time())
		return at, at
	}
	return cmp.Or(r.Missed.Oldest(), r.Time()), cmp.Or(r.Missed.Firing, r.Time())
}

// addOlderRecords prepends the runs and misses among the records to the lists of the response, unless they are already listed.
// It omits polls, because the response already contains the polls of the firings without a result.
func addOlderRecords(why *api.Why, records []history.Record) {
	var runs []api.Run
	var misses []api.Missed
	for _, r := range records {
		isSameRun := func(run api.Run) bool { return run.ID == r.Run.ID }
		isSameMiss := func(m api.Missed) bool {
			return m.Firing.Equal(r.Missed.Firing) && cmp.Or(m.Node, r.Missed.Node) == r.Missed.Node
		}
		switch {
		case r.Run != nil && !r.Run.IsPoll() && !slices.ContainsFunc(why.Runs, isSameRun):
			runs = append(runs, apirecord.Run(*r.Run))
		case r.Missed != nil && !slices.ContainsFunc(why.Missed, isSameMiss):
			misses = append(misses, apirecord.ClusterMissed(*r.Missed))
		}
	}
	why.Runs, why.Missed = append(runs, why.Runs...), append(misses, why.Missed...)
}
