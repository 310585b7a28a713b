package httpapi

import (
	"cmp"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

const (
	minSimultaneous = 10                   // jobs at one instant are worth a warning
	comparedFirings = 12                   // coming firings are compared with those of all jobs
	sharingShown    = 100                  // names of jobs with the same schedule
	lookahead       = 366 * 24 * time.Hour // for changes to and from daylight saving time
	changesShown    = 2
)

// Preview returns the next n firings after from of an unconfigured schedule, the jobs with
// the same schedule, and warnings. If the schedule is invalid, the diagnostics have errors.
func Preview(given []config.Given, jobs []*scheduler.Job, from time.Time, n int) (api.SchedulePreview, config.Diagnostics) {
	job, diags := config.Try(given, nil)
	if job == nil {
		return api.SchedulePreview{}, diags
	}
	p := api.SchedulePreview{
		Schedule: job.ScheduleText, Canonical: job.Schedule.Canonical(), Timezone: api.NullString(job.Timezone),
		Firings:  apiFirings(job, from, n),
		Warnings: parameterProblems(diags.Warnings()),
	}
	sharing := scheduler.SharedBy(jobs, job.Schedule, job.Timezone)
	p.JobsTotal, p.Jobs = len(sharing), sharing[:min(len(sharing), sharingShown)]
	p.Warnings = append(p.Warnings, scheduleWarnings(job, jobs, from)...)
	return p, diags
}

// parameterProblems converts problems of parameters: Key is the parameter, and Column the place
// in its text.
func parameterProblems(diags config.Diagnostics) []api.Problem {
	list := apiProblems(diags)
	for i := range list {
		p := &list[i]
		*p = api.Problem{Key: cmp.Or(p.File, p.Key), Column: p.Column, Message: p.Message, Hint: p.Hint}
	}
	return list
}

// apiFirings lists the next n firings of a job after an instant, by its schedule alone.
func apiFirings(j *scheduler.Job, from time.Time, n int) []api.Firing {
	var list []api.Firing
	for _, o := range schedule.Upcoming(j.Schedule, j.Location, from, n) {
		list = append(list, api.Firing{At: api.At(o.At), Local: o.Local.Format(time.RFC3339), Note: api.NullString(o.Note)})
	}
	return list
}

// scheduleWarnings warns of daylight saving time, and of many jobs at one instant.
func scheduleWarnings(j *scheduler.Job, jobs []*scheduler.Job, from time.Time) []api.Problem {
	var list []api.Problem
	warn := func(key, message, hint string) {
		list = append(list, api.Problem{Key: key, Message: message, Hint: hint})
	}
	s := j.Schedule
	changes := schedule.Changes(s, j.Location, from, from.Add(lookahead))
	for _, c := range changes[:min(len(changes), changesShown)] {
		warn("timezone", "when the clock changes on "+c.At.Format(time.DateOnly)+": "+c.First.Note, "")
	}
	var instants []time.Time
	for _, o := range schedule.Upcoming(s, j.Location, from, comparedFirings) {
		instants = append(instants, o.At)
	}
	if at, together := scheduler.Busiest(jobs, instants); together >= minSimultaneous {
		warn("schedule", strconv.Itoa(together)+" jobs start at "+at.Format(time.RFC3339)+" as well", "choose another minute to spread the load")
	}
	return list
}
