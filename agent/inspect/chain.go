package inspect

import (
	"math"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler"
)

// chainOf returns health.Timeline.Chain: the job, the steps after it, and the jobs that those steps follow.
func (s *snapshot) chainOf(job *scheduler.JobStatus) (chain []health.ChainJob) {
	all := s.definitionsOn(job.Host)
	byName := make(map[string]*scheduler.JobStatus, len(all))
	followers := make(map[string][]string)
	for i := range all {
		byName[all[i].Job.Name] = &all[i]
		for _, before := range all[i].Job.After {
			followers[before] = append(followers[before], all[i].Job.Name)
		}
	}

	isAdded := make(map[string]bool) // The jobs that a host publishes could form a cycle.
	var add func(name string)
	add = func(name string) {
		status := byName[name]
		if status == nil || isAdded[name] {
			return
		}
		isAdded[name] = true
		j := status.Job
		for _, before := range j.After {
			add(before)
		}
		chain = append(chain, health.ChainJob{
			Name: name, After: j.After, Sources: j.Sources(), Approval: j.Approval, Disabled: j.SwitchedOff(),
			Runs: s.runs.Of(*status).Recent(name, math.MaxInt),
		})
	}
	later := []string{job.Job.Name}
	for i := 0; i < len(later); i++ {
		add(later[i])
		for _, step := range followers[later[i]] {
			if !slices.Contains(later, step) {
				later = append(later, step)
			}
		}
	}
	if chain == nil { // A reload has just removed the job.
		return []health.ChainJob{}
	}
	return chain
}
