package inspect

import (
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// slotsBusy returns the health.BusyPeriods of all limits that a job uses.
func (s *snapshot) slotsBusy(job *jobspec.Job) (periods []history.Span) {
	for _, limit := range job.Uses {
		periods = append(periods, s.busyPeriods()[limit.Name]...)
	}
	return periods
}

// findBusyPeriods returns the health.BusyPeriods of each shared limit, by name.
func (s *snapshot) findBusyPeriods() map[string][]history.Span {
	users := make(map[history.Limit][]health.SlotUser)
	for _, job := range s.local.Config().Jobs {
		if len(job.Uses) == 0 {
			continue
		}
		user := s.slotUser(job)
		for _, limit := range job.Uses {
			users[limit] = append(users[limit], user)
		}
	}
	periods := make(map[string][]history.Span)
	for limit, jobs := range users {
		periods[limit.Name] = health.BusyPeriods(limit.Slots, jobs)
	}
	return periods
}

func (s *snapshot) slotUser(job *jobspec.Job) health.SlotUser {
	user := health.SlotUser{Definition: health.DefinitionOf(job)}
	running := s.cfg.History.Running(job.Name)
	runs := endedRuns(s.cfg.History, job.Name, "")
	for i := range running {
		runs = append(runs, &running[i])
	}
	for _, run := range runs {
		user.Add(run, s.clock.Adjust, s.now)
	}
	if n := len(runs); n > 0 && runs[n-1].Outcome != history.Success { // The archive is slow, and a success does not need it.
		user.LongestSuccess = max(user.LongestSuccess, s.runTimes.longest(job.Name, "", s.now))
	}
	return user
}
