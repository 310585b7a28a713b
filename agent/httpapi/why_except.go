package httpapi

import (
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

const codeExcept = "except"

func exceptReason(j *scheduler.Job, at time.Time) string {
	return "except leaves out " + at.In(j.Location).Format(time.DateOnly)
}

// explainExcept explains an instant on an excepted date from the current configuration. Such an
// instant is not a firing, so nothing is recorded for it.
func explainExcept(answer *api.Why, j *scheduler.Job, at time.Time) {
	if len(answer.Decisions)+len(answer.Running)+len(answer.Runs)+len(answer.Missed) == 0 && j.Schedule.Excludes(at, j.Location) {
		answer.Decisions = []api.Decision{apiDecision(scheduler.Decided{First: at, Firing: at, At: at, Count: 1,
			Trigger: scheduler.TriggerSchedule, Outcome: scheduler.DecidedSkipped, Code: codeExcept, Reason: exceptReason(j, at)})}
	}
}
