package inspect

import (
	"math"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/outcome"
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
		records := s.runs.Shown(*status)
		chain = append(chain, health.ChainJob{
			Definition: health.DefinitionOf(j), Name: name, Sources: j.Sources(),
			Runs: records.Recent(name, math.MaxInt), WasSkipped: len(records.Annotations(scheduler.SkipKind, name)) > 0,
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

// roundRecordsOf returns the records that show a job's rounds, and their node filter; see history.PassesNodeFilter. If each
// host has its own rounds, these are the records of this host, or of the host that owns the job.
func (s *snapshot) roundRecordsOf(job *scheduler.JobStatus) (records History, nodeFilter string) {
	records, nodeFilter = s.followedRecords(job.Job)
	if job.Host != "" {
		records, nodeFilter = s.cfg.History.Host(job.Host), job.Host
	}
	return withPredecessors(records, job), nodeFilter
}

// newestSkip returns health.Timeline.NewestSkip. It decodes only the skips of the newest round.
func (s *snapshot) newestSkip(job *scheduler.JobStatus) *scheduler.Skip {
	records, nodeFilter := s.roundRecordsOf(job)
	all := records.Annotations(scheduler.SkipKind, job.Job.Name)
	var ofRound []scheduler.Skip
	for i := len(all) - 1; i >= 0 && (ofRound == nil || all[i].At.Equal(ofRound[0].Firing)); i-- {
		ofRound = append(ofRound, outcome.ReadSkips(nodeFilter, all[i:i+1])...)
	}
	return health.NewestSkip(ofRound)
}

// prerequisitesOf returns health.Timeline.Prerequisites. The result is not nil.
func (s *snapshot) prerequisitesOf(step *scheduler.JobStatus) []health.Prerequisite {
	all := make([]health.Prerequisite, 0, len(step.Job.After))
	for _, name := range step.Job.After {
		job, exists := s.statusOf(hostJob{step.Host, name})
		if !exists {
			continue
		}
		records, nodeFilter := s.roundRecordsOf(&job)
		all = append(all, health.Prerequisite{
			Running: records.Running(name), // These are read first, so that a run that ends now is in one of the lists.
			Runs:    records.ClusterRunRefs(name, math.MaxInt),
			Misses:  records.ClusterMissed(name, ShownMissed),
			Skips:   outcome.ReadSkips(nodeFilter, records.Annotations(scheduler.SkipKind, name)),
		})
	}
	return all
}
