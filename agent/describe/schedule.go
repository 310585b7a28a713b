package describe

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Limits of previews.
const (
	minSimultaneous = 10                   // jobs at one instant are worth a warning
	comparedFirings = 12                   // coming firings are compared with those of all jobs
	sharingShown    = 100                  // names of jobs with the same schedule
	lookahead       = 366 * 24 * time.Hour // for changes to and from daylight saving time
	changesShown    = 2
)

// Schedule returns the next n firings after from of an unconfigured schedule, the jobs with
// the same schedule, and warnings. If the schedule is invalid, the diagnostics have errors.
func Schedule(given []config.Given, jobs []*jobspec.Job, from time.Time, n int) (api.SchedulePreview, config.Diagnostics) {
	job, diags := config.Try(given, nil)
	if job == nil {
		return api.SchedulePreview{}, diags
	}
	sharing := jobspec.SharedBy(jobs, job.Schedule, job.Timezone)
	return api.SchedulePreview{
		Schedule: job.ScheduleText, Canonical: job.Schedule.Canonical(), Timezone: api.NullString(job.Timezone),
		Firings: Firings(job, from, n), Jobs: sharing[:min(len(sharing), sharingShown)], JobsTotal: len(sharing),
		Warnings: append(ParameterProblems(diags.Warnings()), scheduleWarnings(job, jobs, from)...),
	}, diags
}

// Firings lists the next n firings of a job after an instant, by its schedule alone.
func Firings(j *jobspec.Job, from time.Time, n int) (list []api.Firing) {
	for _, o := range schedule.Upcoming(j.Schedule, j.Location, from, n) {
		list = append(list, api.Firing{At: api.At(o.At), Local: o.Local.Format(time.RFC3339), Note: api.NullString(o.Note)})
	}
	return list
}

// scheduleWarnings warns of daylight saving time, and of many jobs at one instant.
func scheduleWarnings(j *jobspec.Job, jobs []*jobspec.Job, from time.Time) (list []api.Problem) {
	changes := schedule.Changes(j.Schedule, j.Location, from, from.Add(lookahead))
	for _, c := range changes[:min(len(changes), changesShown)] {
		list = append(list, api.Problem{Key: "timezone", Message: "when the clock changes on " + c.At.Format(time.DateOnly) + ": " + c.First.Note})
	}
	instants := lists.Map(schedule.Upcoming(j.Schedule, j.Location, from, comparedFirings), func(o schedule.Occurrence) time.Time { return o.At })
	if at, together := jobspec.Busiest(jobs, instants); together >= minSimultaneous {
		message := fmt.Sprintf("%d jobs start at %s as well", together, at.Format(time.RFC3339))
		list = append(list, api.Problem{Key: "schedule", Message: message, Hint: "choose another minute to spread the load"})
	}
	return list
}
