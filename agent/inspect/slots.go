package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// limitOn identifies the slots of a limit. node is "" for a shared limit.
type limitOn struct {
	history.Limit
	node string
}

// slotsBusy returns the health.BusyPeriods of all limits that a job uses when it runs on a node.
func (s *snapshot) slotsBusy(job *jobspec.Job, node string) (periods []history.Span) {
	if job.UsesSharedLimits() || s.runs.alone {
		node = ""
	}
	for _, limit := range job.Uses {
		slots := limitOn{limit, node}
		if _, known := s.busyPeriods[slots]; !known {
			s.busyPeriods[slots] = s.findBusyPeriods(slots)
		}
		periods = append(periods, s.busyPeriods[slots]...)
	}
	return periods
}

func (s *snapshot) findBusyPeriods(slots limitOn) []history.Span {
	var users []health.SlotUser
	for _, job := range s.local.Config().Jobs {
		if slices.Contains(job.Uses, slots.Limit) {
			users = append(users, s.slotUser(job, slots.node))
		}
	}
	return health.BusyPeriods(slots.Slots, users)
}

// slotUser describes a job's runs on a node, or on all nodes if node is "".
func (s *snapshot) slotUser(job *jobspec.Job, node string) health.SlotUser {
	user := health.SlotUser{Definition: health.DefinitionOf(job)}
	var records History = s.cfg.History
	if node != "" {
		records = s.cfg.History.Host(node)
	}
	running := records.Running(job.Name)
	runs := endedRuns(records, job.Name, "")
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
