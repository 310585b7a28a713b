package httpapi

import (
	"net/http"
	"time"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

const (
	// undonePeriod is how far back the search for undone firings goes by default.
	undonePeriod = 28 * 24 * time.Hour
	// maxSetbacks limits the unsuccessful runs and misses that the search reads, and separately the skips.
	maxSetbacks = 10_000
)

// undone serves the firings of a job that are still undone on any host, even if they are no longer a problem.
func (h *jobRoutes) undone(w response, r *http.Request, job scheduler.JobStatus) error {
	p := paramsOf(r)
	from := p.time("from", time.Now().Add(-undonePeriod))
	if p.err != nil {
		return p.err
	}
	failures := recordsOf(job)
	failures.From, failures.Node = from, job.Host
	skips := failures
	failures.Status = []string{api.OutcomeFailure, api.OutcomeCancelled, api.OutcomeLost, history.StatusMissed}
	skips.Kind = scheduler.SkipKind

	answer := api.UndoneFirings{Name: job.Job.Name}
	var setbacks []inspect.Setback
	for _, q := range []archive.Query{failures, skips} {
		records, next, err := h.archive.Page(q, "", maxSetbacks)
		if err != nil {
			return err
		}
		for _, record := range records {
			setbacks = append(setbacks, inspect.Setback{Node: record.Node(), Firings: firingsOf(record)})
		}
		answer.Truncated = answer.Truncated || next != ""
	}
	answer.Standings = h.catalog.Undone(r.Context(), &job, setbacks)
	return w.json(answer)
}
