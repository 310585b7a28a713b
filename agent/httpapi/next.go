package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// How many coming firings are listed.
const (
	defaultNext = 10
	maxNext     = 1000
)

// maxParameters bounds the work for a preview, which has fewer.
const maxParameters = 16

// next lists the coming firings of a job by its schedule alone.
func (h *handler) next(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) error {
	j := job.Job
	n, from, err := rangeParams(r)
	if err != nil {
		return err
	}
	return h.json(w, api.Next{
		Name: j.Name, Enabled: j.Enabled, Schedule: j.ScheduleText, Timezone: api.NullString(j.Timezone),
		Firings: apiFirings(j, from, n), ConcurrencyPolicy: string(j.ConcurrencyPolicy), DayMatch: string(j.DayMatch), Owed: apiOwed(job.Owed),
	})
}

// rangeParams returns the parameters n (number of firings) and from (exclusive start).
func rangeParams(r *http.Request) (n int, from time.Time, err error) {
	if n, err = countParam(r, "n", defaultNext, maxNext); err == nil {
		from, err = timeParam(r, "from", time.Now())
	}
	return n, from, err
}

// preview shows when an unconfigured schedule would fire. The parameters are those of
// rangeParams and the keys of a job that define its schedule.
func (h *handler) preview(w http.ResponseWriter, r *http.Request) error {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return badRequest("invalid query encoding: " + err.Error())
	}
	if len(query) > maxParameters {
		return badRequest("there are more than " + strconv.Itoa(maxParameters) + " parameters")
	}
	n, from, err := rangeParams(r)
	if err != nil {
		return err
	}
	answer, diags := Preview(given(query), h.Current().Jobs, from, n)
	if !diags.HasErrors() {
		return h.json(w, answer)
	}
	errs := diags.Errors()
	if !wantsJSON(r) {
		return badRequest(errs.Reasons())
	}
	return h.jsonStatus(w, http.StatusBadRequest, api.ScheduleError{Error: errs.Reasons(), Problems: parameterProblems(errs)})
}

// given returns the parameters that define a schedule, sorted by name.
func given(query url.Values) []config.Given {
	var list []config.Given
	for _, key := range slices.Sorted(maps.Keys(query)) {
		for _, text := range query[key] {
			if key != "n" && key != "from" {
				list = append(list, config.Given{Key: key, Text: text})
			}
		}
	}
	return list
}
