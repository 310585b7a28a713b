package deploy

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/command/base"
)

// firingKeys are the keys that decide when a job fires.
var firingKeys = []string{"schedule", "except", "workingDay", "timezone", "utc", "dayMatch", "enabled"}

// warnOfEndedSchedules names the jobs whose new or changed schedule has no firing after now. validate only notes a
// one-time job in the past, because it cannot tell a finished job from a mistyped date.
func warnOfEndedSchedules(e base.Env, p Plan, jobs []config.Definition, now time.Time) {
	rescheduled := make(map[string]bool)
	for _, j := range p.Jobs {
		rescheduled[j.Name] = slices.ContainsFunc(j.Keys, func(k keyChange) bool { return slices.Contains(firingKeys, k.Key) })
	}
	for _, d := range jobs {
		j := d.Job
		hasOwnSchedule := j.Enabled && len(j.After) == 0
		if hasOwnSchedule && rescheduled[j.Name] && j.Schedule.NeverFires(now, j.Location) {
			e.Warnf("job %q has no future firing: check the date in its schedule %q, which uses the time zone %s", j.Name, j.ScheduleText, j.Location)
		}
	}
}
