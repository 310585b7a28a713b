package health_test

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// ledgers returns health.Timeline.Ledgers.
func (s *script) ledgers(now time.Time) (all [][]*ledger.Entry) {
	hosts := []string{""}
	if len(s.places) > 1 && s.policy().PerHost {
		hosts = []string{"a", "b"}
	}
	for _, host := range hosts {
		c := &ledger.Chain{Now: now, Mark: ledger.Mark{From: s.mark}}
		for _, chain := range jobspec.Chains(s.config.Jobs) {
			if slices.Contains(chain.Members, s.status.Job) {
				for _, job := range chain.Members {
					c.Jobs = append(c.Jobs, s.recordsOf(job, host, c.Jobs))
				}
			}
		}
		all = append(all, ledger.Read(c).Of("j"))
	}
	return all
}

// recordsOf returns the records of a job on a host, or on all nodes if host is "". earlier has the jobs before it.
func (s *script) recordsOf(job *jobspec.Job, host string, earlier []*ledger.Job) *ledger.Job {
	isElsewhere := func(node string) bool { return host != "" && node != host }
	j := &ledger.Job{Job: job, Progress: &ledger.Progress{Shared: true, Open: s.progress.Open}}
	j.Runs = slices.DeleteFunc(slices.Clone(s.runs), func(run *history.Run) bool { return run.Job != job.Name || isElsewhere(run.Node) })
	for _, m := range s.missesOf(job.Name) {
		if !isElsewhere(m.Node) {
			j.Misses = append(j.Misses, &m)
		}
	}
	for node, dismissals := range s.dismissals {
		if !isElsewhere(node) {
			j.Dismissals = append(j.Dismissals, dismissals...)
		}
	}
	if job.Name == "j" && s.status.Retries > 0 {
		j.Progress.Open = append(slices.Clip(j.Progress.Open), j.Runs[len(j.Runs)-1].Firing)
	}
	j.Skips = slices.Clone(s.blocked[job.Name])
	if s.wasPresent[job.Name] && job.Name != "j" && len(j.Skips) == 0 {
		j.Skips = blockedBy(job, earlier)
	}
	return j
}

// blockedBy returns the skips that the failures of the jobs before a step have caused.
func blockedBy(step *jobspec.Job, earlier []*ledger.Job) (skips []scheduler.Skip) {
	for _, before := range earlier {
		if !slices.Contains(step.After, before.Name) || step.TriggerRule == jobspec.AllDone {
			continue
		}
		skips = append(skips, before.Skips...)
		for _, run := range before.Runs {
			if run.Outcome != history.Success && run.Outcome != "" && !run.Firing.IsZero() && run.RetryAt.IsZero() {
				skips = append(skips, scheduler.Skip{Firing: run.Firing, Code: scheduler.CodeUpstream, Blocked: true, RepeatedAt: run.RepeatedAt})
			}
		}
	}
	return skips
}
