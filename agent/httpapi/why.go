package httpapi

import (
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// why explains the firings of a job, or the one at the instant in the parameter at: what this
// node has decided, and their outcomes on this node or on all.
func (h *handler) why(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) error {
	name := job.Job.Name
	at, err := timeParam(r, "at", time.Time{})
	if err != nil {
		return err
	}
	asked := func(first, last time.Time) bool {
		return at.IsZero() || !at.Before(first) && !at.After(last)
	}
	cluster := clusterScope(r)
	answer := api.Why{Name: name, Node: h.Node()}
	if at.IsZero() {
		answer.Now = h.whyNow(job)
	}
	if o := job.Owed; o != nil && asked(o.First, o.Last) {
		answer.Owed = apiOwed(o)
	}
	for _, d := range h.Dispatcher.Decisions(name) {
		if asked(d.First, d.Firing) {
			answer.Decisions = append(answer.Decisions, apiDecision(d))
		}
	}
	if cluster {
		for i := range answer.Decisions {
			answer.Decisions[i].Node = answer.Node
		}
		answer.Running = slices.DeleteFunc(h.runsOf(true).runningOn(name), func(r api.RunningRun) bool { return !asked(r.Firing.Time, r.Firing.Time) })
	}
	answer.Runs, answer.Missed = h.recorded(name, cluster)
	answer.Runs = slices.DeleteFunc(answer.Runs, func(r api.Run) bool { return !asked(r.Firing.Time, r.Firing.Time) })
	answer.Missed = slices.DeleteFunc(answer.Missed, func(m api.Missed) bool {
		if m.Count > 0 {
			return !asked(m.First.Time, m.Firing.Time)
		}
		return !asked(m.Firing.Time, m.Firing.Time)
	})
	explainExcept(&answer, job.Job, at)
	return h.json(w, answer)
}

// whyNow is the verdict on a firing that is due now. Other nodes can still deny the claim of
// a Leader job.
func (h *handler) whyNow(job scheduler.JobStatus) *api.WhyNow {
	if reason := job.Job.DisabledReason; reason != "" {
		return &api.WhyNow{Action: election.Skip.String(), Code: scheduler.CodeDisabled, Reason: reason + ": the job is disabled"}
	}
	if !job.Job.Enabled {
		return &api.WhyNow{Action: election.Skip.String(), Code: "disabled", Reason: "the job is disabled"}
	}
	if j, now := job.Job, time.Now(); len(j.After) == 0 && j.Schedule.Excludes(now, j.Location) {
		return &api.WhyNow{Action: election.Skip.String(), Code: codeExcept, Reason: exceptReason(j, now)}
	}
	if p, ok := h.History.Pause(job.Job.Name); ok && p.Active(time.Now()) {
		return &api.WhyNow{Action: election.Skip.String(), Code: scheduler.CodePaused, Reason: scheduler.PauseText(p)}
	}
	d := job.Job.Decide(h.elects(), h.view())
	if d.Action == election.Run && job.Running {
		switch job.Job.ConcurrencyPolicy {
		case scheduler.Forbid:
			d.Action, d.Code, d.Reason = election.Skip, scheduler.CodeRunning, scheduler.RunningText
		case scheduler.Replace:
			d.Reason += "; it replaces the running instance"
		}
	}
	return &api.WhyNow{Action: d.Action.String(), Code: d.Code, Reason: d.Reason, Owner: api.NullString(d.Owner)}
}

func apiDecision(d scheduler.Decided) api.Decision {
	return api.Decision{
		First: api.At(d.First), Firing: api.At(d.Firing), Count: d.Count, At: api.At(d.At), Trigger: string(d.Trigger),
		Outcome: d.Outcome, Code: d.Code, Reason: d.Reason, Owner: api.NullString(d.Owner),
	}
}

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
