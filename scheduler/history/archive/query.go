package archive

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// ErrCursor means that a cursor was not returned by Page.
var ErrCursor = errors.New("invalid cursor")

// Query selects records. A field with its zero value does not restrict the selection.
type Query struct {
	Job   string                // a pattern, see jobset.Match; it selects a renamed job by its present name too
	Allow func(job string) bool // narrows Job by the present names
	// MoreJobs are further patterns. If Job is set, a job must match Job or one of them.
	MoreJobs []string
	// AllowRecord narrows Allow for the jobs that several hosts have under one name. job is the present name.
	AllowRecord func(r history.Record, job string) bool

	Node    string
	Status  []string  // see history.Record.Status
	Trigger []string  // missed firings have no trigger
	Kind    string    // "" selects runs and missed firings, otherwise the annotations of this kind
	From    time.Time // the earliest history.Record.Time
	To      time.Time // exclusive

	// EndedFrom limits a page to the runs that have started, and have ended at this time or later.
	EndedFrom time.Time

	// FoldPolls limits a page to the newest of the consecutive polls that a node has made for a firing.
	FoldPolls bool

	// Shared reports whether a name belongs to a shared job. Unless Node is set, Totals, Timeline and Summary ignore a
	// host's own job that has the name of a shared job.
	Shared func(job string) bool
	// OnOmitted is called for each record that is not counted because of Shared. It may be nil.
	OnOmitted func(job string)

	// RenamedOnHosts maps the former names of other hosts' own jobs to their present names.
	RenamedOnHosts map[history.HostJob]string

	recent *history.DB // resolves the other names; see Archive.prepare
}

// counts reports whether a run or a missed firing is counted; see Shared. If not, it calls OnOmitted.
func (q *Query) counts(r history.Record) bool {
	if !r.IsOfHostJob() || q.Node != "" {
		return true
	}
	omitted := q.Shared != nil && q.Shared(q.jobOf(r))
	if omitted && q.OnOmitted != nil {
		q.OnOmitted(q.jobOf(r))
	}
	return !omitted
}

// SelectsJob reports whether the query is about a job.
func (q *Query) SelectsJob(job string) bool {
	return q.matches(job) && (q.Allow == nil || q.Allow(job))
}

func (q *Query) matches(job string) bool {
	return q.Job == "" || jobset.Match(q.Job, job) || jobset.MatchAny(q.MoreJobs, job)
}

// patterns returns the names and patterns of which a job must match one.
func (q *Query) patterns() []string { return append([]string{cmp.Or(q.Job, "*")}, q.MoreJobs...) }

func (q *Query) allJobs() bool { return strings.Trim(q.Job, "*") == "" && q.Allow == nil }

// selectsKind checks all fields of a series except its job.
func (q *Query) selectsKind(s series) bool {
	switch {
	case s.Kind != q.Kind:
		return false
	case q.Node != "" && q.Node != s.Node:
		return false
	case !q.selectsStatus(s.Status) && !(mayHideAPoll(s.Status) && q.selectsStatus(string(history.NotYet))):
		return false
	}
	return len(q.Trigger) == 0 || slices.Contains(q.Trigger, s.Trigger)
}

func (q *Query) selectsStatus(status string) bool {
	return len(q.Status) == 0 || slices.Contains(q.Status, status)
}

// mayHideAPoll reports whether a series with this status can contain polls as well as other runs.
func mayHideAPoll(status string) bool { return status == string(history.Lost) }

// selectsEnd checks a record against EndedFrom.
func (q *Query) selectsEnd(r history.Record) bool {
	if q.EndedFrom.IsZero() {
		return true
	}
	return r.Run != nil && !r.Run.StartedAt.IsZero() && !r.Run.FinishedAt.Before(q.EndedFrom)
}

// hasEndedBefore reports whether the index alone shows that selectsEnd refuses a record, which then need not be loaded.
// See amountOf.
func (q *Query) hasEndedBefore(start time.Time, status string, amount int64) bool {
	const rounding = time.Second
	if q.EndedFrom.IsZero() || amount < 0 {
		return false
	}
	return status == history.StatusMissed || start.Add(time.Duration(amount)*time.Microsecond+rounding).Before(q.EndedFrom)
}

// end returns the exclusive upper bound of the positions that the query selects.
func (q *Query) end() position {
	if q.To.IsZero() {
		return position{0xff}
	}
	return startOf(q.To)
}

// Page returns up to limit records, newest first. limit must be at least 1. Pass "" as the cursor for the first page,
// and the returned next for each following page. next is "" after the last page.
func (a *Archive) Page(q Query, cursor string, limit int) (records []history.Record, next string, err error) {
	a.prepare(&q)
	below := q.end()
	if cursor != "" {
		data, err := hex.DecodeString(cursor)
		if err != nil || len(data) != len(below) {
			return nil, "", ErrCursor
		}
		below = slices.MinFunc([]position{below, position(data)}, comparePositions)
	}
	p := page{limit: limit, foldsPolls: q.FoldPolls}
	if !a.hasFile() {
		for _, r := range a.recent(&q, below) {
			if !p.add(r) {
				break
			}
		}
		return p.records, p.next, nil
	}
	err = a.read(func(t *txn) error {
		for h := range t.scan(&q, below) {
			if q.hasEndedBefore(h.position.time(), h.status, h.amount()) {
				continue
			}
			r, ok := t.load(h.number())
			if !ok || q.selectsRecord(r.Record) && q.selectsEnd(r.Record) && !p.add(r.Record) {
				break
			}
		}
		return nil
	})
	if err != nil {
		return nil, "", err
	}
	return p.records, p.next, nil
}

// CursorAfter returns the cursor of the page that follows a record.
func CursorAfter(r history.Record) string {
	p := positionOf(r)
	return hex.EncodeToString(p[:])
}

// All yields the records of all pages, and stops after an error.
func (a *Archive) All(q Query) iter.Seq2[history.Record, error] {
	return func(yield func(history.Record, error) bool) {
		limit := 5 * chunk
		if !a.hasFile() {
			limit = math.MaxInt
		}
		for cursor := ""; ; {
			records, next, err := a.Page(q, cursor, limit)
			if err != nil {
				yield(history.Record{}, err)
			}
			for _, r := range records {
				if !yield(r, nil) {
					return
				}
			}
			cursor = next
			if next == "" {
				return
			}
		}
	}
}

// RecordsOfRound returns the runs and the misses of some jobs for one firing. It reads all later records of these jobs,
// because a repeat can come at any time.
func (a *Archive) RecordsOfRound(ctx context.Context, jobs []string, firing time.Time) (records []history.Record, err error) {
	const clockSkew = time.Minute
	for r, err := range a.All(Query{From: firing.Add(-clockSkew), Allow: func(job string) bool { return slices.Contains(jobs, job) }}) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if r.IsOfFiring(firing) {
			records = append(records, r)
		}
	}
	return records, nil
}

// recent returns the records of the history that a query selects below a position, newest first.
func (a *Archive) recent(q *Query, below position) []history.Record {
	type placed struct {
		history.Record
		position position
	}
	a.prepare(q)
	var found []placed
	for _, r := range a.cfg.Recent.Records() {
		if !q.selectsKind(seriesOf(r)) || r.Time().Before(q.From) || !q.selectsRecord(r) || !q.selectsEnd(r) {
			continue
		}
		if p := positionOf(r); comparePositions(p, below) < 0 && !a.isDuplicate(r) {
			found = append(found, placed{r, p})
		}
	}
	slices.SortFunc(found, func(a, b placed) int { return comparePositions(b.position, a.position) })
	return lists.Map(found, func(p placed) history.Record { return p.Record })
}

// isDuplicate reports whether another node has a better record of the same missed firing. The history keeps both.
func (a *Archive) isDuplicate(r history.Record) bool {
	return r.Missed != nil && a.cfg.Recent.HasBetterMiss(r.Missed)
}

// Newest returns this node's newest run of a job with the given outcome, or nil. node must be the name of this node.
func (a *Archive) Newest(job, node string, outcome history.Outcome) *history.Run {
	runs := a.cfg.Recent.Runs(job)
	for i := range slices.Backward(runs) {
		if runs[i].Outcome == outcome {
			return &runs[i]
		}
	}
	if !a.hasFile() || a.cfg.Recent.RunsSince(job).IsZero() {
		return nil
	}
	q := Query{Job: job, Allow: func(name string) bool { return name == job }, Node: node, Status: []string{string(outcome)}}
	if found, _, _ := a.Page(q, "", 1); len(found) > 0 { // A read error counts as not found.
		return found[0].Run
	}
	return nil
}

// Run returns the record of an ended run of a job under any of its names, if the file has it.
func (a *Archive) Run(job, id string) (history.Run, bool) {
	for _, name := range lists.Distinct(append(a.cfg.Recent.LineageOf(job).AllNames(job), a.cfg.Recent.Names().Former(job)...)) {
		if run, found := a.runNamed(name, id); found {
			return run, a.cfg.Recent.JobOf(history.Record{Run: &run}) == job
		}
	}
	return history.Run{}, false
}

func (a *Archive) runNamed(job, id string) (run history.Run, found bool) {
	if !a.hasFile() {
		return run, false
	}
	_ = a.read(func(t *txn) error {
		for key := range t.from(bucketLinks, idLink(job, id), nil) {
			r, ok := t.load(key[len(key)-8:])
			if !ok || r.Run == nil {
				continue
			}
			if r.Run.ID == id && r.Run.Job == job {
				run, found = *r.Run, true
			}
		}
		return nil
	})
	return run, found
}

// Sum is the summary of the runs and missed firings in a period.
type Sum struct {
	Count map[string]int64 // by status; a record of several missed firings counts once for each firing
	// Timed is how many runs have a duration. Min, Max and Total describe those runs.
	Timed           int64
	Min, Max, Total time.Duration
}

// Summary summarizes n consecutive periods that start at q.From. width is the length of a period, and must be positive.
// Polls and skipped runs do not count.
func (a *Archive) Summary(q Query, width time.Duration, n int) ([]Sum, error) {
	sums := make([]Sum, n)
	add := func(at time.Time, status string, amount int64) {
		if isAside(status) || !q.selectsStatus(status) {
			return
		}
		period := int(max(0, at.Sub(q.From)) / width)
		s := &sums[min(period, n-1)]
		if s.Count == nil {
			s.Count = make(map[string]int64)
		}
		if status == history.StatusMissed {
			s.Count[status] += amount
			return
		}
		s.Count[status]++
		if took := time.Duration(amount) * time.Microsecond; amount >= 0 {
			s.Timed++
			if s.Timed == 1 {
				s.Min = took
			}
			s.Min = min(s.Min, took)
			s.Max = max(s.Max, took)
			s.Total += took
		}
	}
	if a.prepare(&q); !a.hasFile() || q.Shared != nil || q.AllowRecord != nil || q.hasRenames() && !q.allJobs() {
		return sums, a.eachSample(q, func(s sample) { add(s.at, s.status, s.amount) })
	}
	return sums, a.read(func(t *txn) error {
		for h := range t.scan(&q, q.end()) {
			if mayHideAPoll(h.status) {
				r, _ := t.load(h.number()) // The transaction has the error.
				h.status = r.Status()
			}
			add(h.position.time(), h.status, h.amount())
		}
		return nil
	})
}

// isAside is history.Run.IsAside for a status.
func isAside(status string) bool {
	return status == string(history.NotYet) || status == string(history.Skipped)
}
