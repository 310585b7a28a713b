package httpapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// timelineSteps is the resolution of a timeline: records within this fraction of its period share a span.
const timelineSteps = 200

// sharedJobs returns the value of archive.Query.Shared for a result that is shown under the name of a job.
func (h *archiveRoutes) sharedJobs() func(job string) bool {
	cfg := h.local.Config()
	if cfg.Cluster == nil {
		return nil
	}
	shared := make(map[string]bool, len(cfg.Jobs))
	for _, job := range cfg.Jobs {
		shared[job.Name] = !job.Local
	}
	return func(job string) bool { return shared[job] }
}

// runTotals serves the number of results and the durations of each job or node.
func (h *archiveRoutes) runTotals(w response, r *http.Request) error {
	p := paramsOf(r)
	q := p.runs(tokenOf(r), h.catalog)
	by := cmp.Or(p.Get("by"), api.TotalsByJob)
	p.require(by == api.TotalsByJob || by == api.TotalsByNode, "by must be job or node, not "+quoteName(by))
	if p.err != nil {
		return p.err
	}
	countsJobs := q.Job != "" || by == api.TotalsByJob
	h.catalog.includeFormerNames(&q)
	coverage, err := h.coverage(q)
	if err != nil {
		return err
	}
	return h.scans.send(w, r, contentTypeJSON, func() ([]byte, error) {
		omitted := make(map[string]bool)
		if countsJobs {
			q.Shared = h.sharedJobs()
			q.OnOmitted = func(job string) { omitted[job] = true }
		}
		totals, err := h.archive.Totals(q, by == api.TotalsByNode)
		if err != nil {
			return nil, err
		}
		out := api.RunTotals{Totals: make([]api.RunTotal, len(totals)), Omitted: slices.Sorted(maps.Keys(omitted)), RunCoverage: coverage}
		for i, total := range totals {
			out.Totals[i] = apiTotal(total)
		}
		return api.Marshal(out)
	})
}

func apiTotal(t archive.Total) api.RunTotal {
	out := api.RunTotal{
		Name:      t.Name,
		Success:   t.Count[string(history.Success)],
		Failure:   t.Count[string(history.Failure)],
		Cancelled: t.Count[string(history.Cancelled)],
		Lost:      t.Count[string(history.Lost)],
		Missed:    t.Count[history.StatusMissed],
	}
	out.Runs = out.Success + out.Failure + out.Cancelled + out.Lost
	if t.Timed > 0 {
		out.MedianDuration = new(t.Median.Seconds())
		out.MaxDuration = new(t.Max.Seconds())
	}
	if t.Newest != nil {
		out.LastRun = new(apirecord.Run(*t.Newest))
	}
	return out
}

// runTimeline serves when each job ran in a period.
func (h *archiveRoutes) runTimeline(w response, r *http.Request) error {
	p := paramsOf(r)
	q := withPeriod(p.runs(tokenOf(r), h.catalog))
	q.Shared = h.sharedJobs()
	limit := p.count("limit", defaultPage, maxPage)
	p.require(q.From.Before(q.To), "from must be before to")
	if p.err != nil {
		return p.err
	}
	h.catalog.includeFormerNames(&q)
	coverage, err := h.coverage(q)
	if err != nil {
		return err
	}
	return h.scans.send(w, r, contentTypeJSON, func() ([]byte, error) {
		lanes, err := h.archive.Timeline(q, q.To.Sub(q.From)/timelineSteps)
		if err != nil {
			return nil, err
		}
		out := api.RunTimeline{From: api.At(q.From), To: api.At(q.To), Lanes: []api.RunLane{}, RunCoverage: coverage}
		for i, lane := range lanes {
			countLane(&out, lane)
			if i < limit {
				out.Lanes = append(out.Lanes, api.RunLane{Job: lane.Job, Spans: each(lane.Spans, apiSpan)})
			}
		}
		return api.Marshal(out)
	})
}

func countLane(out *api.RunTimeline, lane archive.Lane) {
	out.Jobs++
	for _, span := range lane.Spans {
		if span.Status != history.StatusMissed && span.Status != api.OutcomeNotYet && span.Status != api.OutcomeSkipped {
			out.Runs += span.Count
		}
		if span.Status == string(history.Failure) {
			out.Failure += span.Count
		}
	}
}

func apiSpan(s archive.Span) api.RunSpan {
	return api.RunSpan{Status: s.Status, From: api.At(s.From), To: api.At(s.To), Count: s.Count}
}
