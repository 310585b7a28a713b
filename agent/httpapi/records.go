package httpapi

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// The number of records in a page, and of buckets in a summary.
const defaultPage, maxPage = 100, 1000

// recordQuery reads the parameters job, name, node, from and to, and leaves out the jobs that the token cannot see.
func recordQuery(r *http.Request) (q archive.Query, err error) {
	params, token, now := r.URL.Query(), tokenOf(r), time.Now().UTC()
	name := params.Get("name")
	if q.Job, q.Node = params.Get("job"), params.Get("node"); name != "" && q.Job != "" {
		return q, badRequest("job and name exclude each other")
	}
	if q.Job += name; utf8.RuneCountInString(q.Job) > maxPattern {
		return q, badRequest("the job name or pattern is too long: 256 characters at most")
	}
	if name != "" || token.jobs != "" {
		q.Allow = func(job string) bool { return (name == "" || job == name) && token.sees(job) }
	}
	if q.From, err = pastParam(r, "from", now); err != nil {
		return q, err
	}
	if q.To, err = pastParam(r, "to", now); err == nil && !q.To.IsZero() && q.To.Before(q.From) {
		err = badRequest("from must not be after to")
	}
	return q, err
}

// pastParam returns a query parameter such as 2h (ago) or a date; zero if it is empty.
func pastParam(r *http.Request, name string, now time.Time) (time.Time, error) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return time.Time{}, nil
	}
	if n := len(text) - len(" 00:00"); n >= len("2006-01-02T15:04") && text[n] == ' ' {
		text = text[:n] + "+" + text[n+1:] // a time from a response, whose plus sign was not escaped
	}
	at, err := timetext.ParseTime(text, now)
	if err != nil {
		return at, badRequest(name + ": " + err.Error())
	}
	return at, nil
}

// runQuery is recordQuery with the parameters status and trigger.
func runQuery(r *http.Request) (q archive.Query, err error) {
	if q, err = recordQuery(r); err != nil {
		return q, err
	}
	if q.Status, err = listParam(r, "status", "success", "failure", "cancelled", "lost", history.StatusMissed); err != nil {
		return q, err
	}
	q.Trigger, err = listParam(r, "trigger", "schedule", "late", "retry", "reboot", "manual", "after")
	return q, err
}

// listParam returns the values of a query parameter that may be repeated or have several, separated by commas.
func listParam(r *http.Request, name string, allowed ...string) (list []string, err error) {
	for value := range strings.FieldsFuncSeq(strings.Join(r.URL.Query()[name], ","), func(c rune) bool { return c == ',' }) {
		if !slices.Contains(allowed, value) {
			return nil, badRequest(name + " must be one or more of " + strings.Join(allowed, ", ") + ", not " + quoteName(value))
		}
		if !slices.Contains(list, value) {
			list = append(list, value)
		}
	}
	return list, nil
}

// recordPage returns the page of a query that the parameters limit and cursor ask for.
func (h *handler) recordPage(r *http.Request, q archive.Query) (records []history.Record, next string, err error) {
	limit, err := countParam(r, "limit", defaultPage, maxPage)
	if err != nil {
		return nil, "", err
	}
	records, next, err = h.Archive.Page(q, r.URL.Query().Get("cursor"), limit)
	if errors.Is(err, archive.ErrCursor) {
		err = badRequest("cursor must be the next_cursor of an earlier page")
	}
	return records, next, err
}

// allRuns serves a page of the runs and missed firings of all jobs and nodes.
func (h *handler) allRuns(w http.ResponseWriter, r *http.Request) error {
	q, err := runQuery(r)
	if err != nil {
		return err
	}
	records, next, err := h.recordPage(r, q)
	if err != nil {
		return err
	}
	c, err := h.Archive.Coverage()
	if err != nil {
		return err
	}
	page := api.RunPage{Runs: each(records, apiRecord), NextCursor: next, CompleteSince: api.At(c.Began), CatchingUp: c.CatchingUp}
	for job, at := range c.Pruned {
		if at.After(page.CompleteSince.Time) && q.SelectsJob(job) {
			page.CompleteSince = api.At(at)
		}
	}
	for _, gap := range c.Gaps { // of any node, because one can record the run of another
		if gap.To.After(q.From) && (q.To.IsZero() || gap.From.Before(q.To)) {
			page.Gaps = append(page.Gaps, api.Gap{Node: gap.Node, From: api.At(gap.From), To: api.At(gap.To)})
		}
	}
	return h.json(w, page)
}

func apiRecord(r history.Record) api.RunRecord {
	out := api.RunRecord{Job: r.Job(), Status: r.Status(), Time: api.At(r.Time())}
	if r.Missed != nil {
		out.Missed = new(apiClusterMissed(*r.Missed))
	} else {
		out.Run = new(apiRun(*r.Run))
	}
	return out
}

// runRecord serves one run by its ID. The job need not exist any more, so that links stay valid.
func (h *handler) runRecord(w http.ResponseWriter, r *http.Request) error {
	job, id := jobName(r), r.PathValue("id")
	for _, run := range h.runsOf(true).runningOn(job) { // first, so that a run that ends now is found
		if run.ID == id {
			return h.json(w, api.RunRecord{Job: job, Status: api.RecordRunning, Time: run.StartedAt, Running: &run})
		}
	}
	run, ok := h.findRun(job, id)
	if !ok || run.Outcome == "" {
		return unknownRun(id)
	}
	return h.json(w, apiRecord(history.Record{Run: &run}))
}

// runSummary serves the number of results and the durations for equal parts of a period.
func (h *handler) runSummary(w http.ResponseWriter, r *http.Request) error {
	q, err := runQuery(r)
	if err != nil {
		return err
	}
	n, err := countParam(r, "buckets", defaultPage, maxPage)
	if err != nil {
		return err
	}
	if q.To.IsZero() {
		q.To = time.Now()
	}
	if q.From.IsZero() {
		q.From = q.To.Add(-24 * time.Hour)
	}
	width := q.To.Sub(q.From) / time.Duration(n)
	if width <= 0 {
		return badRequest("from must be before to")
	}
	sums, err := h.Archive.Summary(q, width, n)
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
	return h.json(w, out)
}
