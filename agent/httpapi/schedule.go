package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// Limits of the lists of coming firings, and of previews.
const (
	defaultNext   = 10
	maxNext       = 1000
	maxParameters = 16 // bounds the work for a preview, which has fewer
)

// next lists the coming firings of a job by its schedule alone.
func (h *jobRoutes) next(w response, r *http.Request, job scheduler.JobStatus) error {
	j, p := job.Job, paramsOf(r)
	n, from := p.count("n", defaultNext, maxNext), p.time("from", time.Now())
	if p.err != nil {
		return p.err
	}
	return w.json(api.Next{
		Name: j.Name, Enabled: j.Enabled, Schedule: j.ScheduleText, Timezone: api.NullString(j.Timezone),
		Firings: describe.Firings(j, from, n), ConcurrencyPolicy: string(j.ConcurrencyPolicy), DayMatch: string(j.DayMatch), Owed: inspect.APIOwed(job.Owed),
	})
}

// preview shows when an unconfigured schedule would fire. The parameters are n, from,
// and the keys of a job that define its schedule.
func (h *jobRoutes) preview(w response, r *http.Request) error {
	query, err := url.ParseQuery(r.URL.RawQuery)
	p := params{Values: query}
	p.require(err == nil, "invalid query encoding: "+errorText(err))
	p.require(len(query) <= maxParameters, "there are more than "+strconv.Itoa(maxParameters)+" parameters")
	n, from := p.count("n", defaultNext, maxNext), p.time("from", time.Now())
	if p.err != nil {
		return p.err
	}
	query.Del("n")
	query.Del("from")
	var given []config.Given
	for _, key := range slices.Sorted(maps.Keys(query)) {
		for _, text := range query[key] {
			given = append(given, config.Given{Key: key, Text: text})
		}
	}
	answer, diags := describe.Schedule(given, h.local.visibleJobs(r), from, n)
	switch errs := diags.Errors(); {
	case len(errs) == 0:
		return w.json(answer)
	case wantsJSON(r):
		return w.jsonStatus(http.StatusBadRequest, api.ScheduleError{Error: errs.Reasons(), Problems: describe.ParameterProblems(errs)})
	default:
		return badRequest(errs.Reasons())
	}
}
