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
func (h *handler) next(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) {
	j := job.Job
	n, from, problem := listing(r.URL.Query())
	if problem != "" {
		h.refuse(w, r, http.StatusBadRequest, problem)
		return
	}
	h.json(w, api.Next{
		Name: j.Name, Enabled: j.Enabled, Schedule: j.ScheduleText, Timezone: api.NullString(j.Timezone),
		Firings: apiFirings(j, from, n), ConcurrencyPolicy: string(j.ConcurrencyPolicy), DayMatch: string(j.DayMatch), Owed: apiOwed(job.Owed),
	})
}

// listing parses the parameters n (number of firings) and from (exclusive start). problem describes an
// invalid value.
func listing(query url.Values) (n int, from time.Time, problem string) {
	n, from = defaultNext, time.Now()
	var err error
	if text := query.Get("n"); text != "" {
		if n, err = strconv.Atoi(text); err != nil || n < 1 || n > maxNext {
			return 0, from, "n must be a number from 1 to " + strconv.Itoa(maxNext)
		}
	}
	if text := query.Get("from"); text != "" {
		if from, err = time.Parse(time.RFC3339Nano, text); err != nil {
			return 0, from, "from must be an instant such as 2026-01-31T06:00:00Z"
		}
	}
	return n, from, ""
}

// preview shows when a schedule that no job has would fire. The parameters are those of
// listing and the keys of a job that define its schedule.
func (h *handler) preview(w http.ResponseWriter, r *http.Request) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		h.refuse(w, r, http.StatusBadRequest, "the query is not encoded as it must be: "+err.Error())
		return
	}
	n, from, problem := listing(query)
	if len(query) > maxParameters {
		problem = "there are more than " + strconv.Itoa(maxParameters) + " parameters"
	}
	if problem != "" {
		h.refuse(w, r, http.StatusBadRequest, problem)
		return
	}
	answer, diags := Preview(given(query), h.Current().Jobs, from, n)
	if !diags.HasErrors() {
		h.json(w, answer)
		return
	}
	errs := diags.Errors()
	if !wantsJSON(r) {
		h.refuse(w, r, http.StatusBadRequest, errs.Reasons())
		return
	}
	h.jsonStatus(w, http.StatusBadRequest, api.ScheduleError{Error: errs.Reasons(), Problems: parameterProblems(errs)})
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
