package httpapi

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Limits of the lists of coming firings, and of previews.
const (
	defaultNext     = 10
	maxNext         = 1000
	maxParameters   = 16                   // bounds the work for a preview, which has fewer
	minSimultaneous = 10                   // jobs at one instant are worth a warning
	comparedFirings = 12                   // coming firings are compared with those of all jobs
	sharingShown    = 100                  // names of jobs with the same schedule
	lookahead       = 366 * 24 * time.Hour // for changes to and from daylight saving time
	changesShown    = 2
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
		Firings: apiFirings(j, from, n), ConcurrencyPolicy: string(j.ConcurrencyPolicy), DayMatch: string(j.DayMatch), Owed: apiOwed(job.Owed),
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
	answer, diags := Preview(given, h.local.visibleJobs(r), from, n)
	switch errs := diags.Errors(); {
	case len(errs) == 0:
		return w.json(answer)
	case wantsJSON(r):
		return w.jsonStatus(http.StatusBadRequest, api.ScheduleError{Error: errs.Reasons(), Problems: parameterProblems(errs)})
	default:
		return badRequest(errs.Reasons())
	}
}

// Preview returns the next n firings after from of an unconfigured schedule, the jobs with
// the same schedule, and warnings. If the schedule is invalid, the diagnostics have errors.
func Preview(given []config.Given, jobs []*scheduler.Job, from time.Time, n int) (api.SchedulePreview, config.Diagnostics) {
	job, diags := config.Try(given, nil)
	if job == nil {
		return api.SchedulePreview{}, diags
	}
	sharing := scheduler.SharedBy(jobs, job.Schedule, job.Timezone)
	return api.SchedulePreview{
		Schedule: job.ScheduleText, Canonical: job.Schedule.Canonical(), Timezone: api.NullString(job.Timezone),
		Firings: apiFirings(job, from, n), Jobs: sharing[:min(len(sharing), sharingShown)], JobsTotal: len(sharing),
		Warnings: append(parameterProblems(diags.Warnings()), scheduleWarnings(job, jobs, from)...),
	}, diags
}

// parameterProblems converts problems of parameters: Key is the parameter, and Column the place
// in its text.
func parameterProblems(diags config.Diagnostics) []api.Problem {
	return each(apiProblems(diags), func(p api.Problem) api.Problem {
		return api.Problem{Key: cmp.Or(p.File, p.Key), Column: p.Column, Message: p.Message, Hint: p.Hint}
	})
}

// apiFirings lists the next n firings of a job after an instant, by its schedule alone.
func apiFirings(j *scheduler.Job, from time.Time, n int) (list []api.Firing) {
	for _, o := range schedule.Upcoming(j.Schedule, j.Location, from, n) {
		list = append(list, api.Firing{At: api.At(o.At), Local: o.Local.Format(time.RFC3339), Note: api.NullString(o.Note)})
	}
	return list
}

// scheduleWarnings warns of daylight saving time, and of many jobs at one instant.
func scheduleWarnings(j *scheduler.Job, jobs []*scheduler.Job, from time.Time) (list []api.Problem) {
	changes := schedule.Changes(j.Schedule, j.Location, from, from.Add(lookahead))
	for _, c := range changes[:min(len(changes), changesShown)] {
		list = append(list, api.Problem{Key: "timezone", Message: "when the clock changes on " + c.At.Format(time.DateOnly) + ": " + c.First.Note})
	}
	instants := each(schedule.Upcoming(j.Schedule, j.Location, from, comparedFirings), func(o schedule.Occurrence) time.Time { return o.At })
	if at, together := scheduler.Busiest(jobs, instants); together >= minSimultaneous {
		message := fmt.Sprintf("%d jobs start at %s as well", together, at.Format(time.RFC3339))
		list = append(list, api.Problem{Key: "schedule", Message: message, Hint: "choose another minute to spread the load"})
	}
	return list
}
