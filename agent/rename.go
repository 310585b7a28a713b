package agent

import (
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// loadNext is config.Load for a running agent, which also knows the jobs so far.
func (a *Agent) loadNext(s config.Sources) (*config.Config, config.Diagnostics) {
	cfg, diags := config.Load(s)
	if diags.HasErrors() {
		return cfg, diags
	}
	if errs := a.checkNewRenames(cfg); len(errs) > 0 {
		return nil, append(diags, errs...)
	}
	return cfg, diags
}

// checkNewRenames returns an error for each rename in a configuration that is new to this node, and would move firings.
func (a *Agent) checkNewRenames(cfg *config.Config) (errs config.Diagnostics) {
	for _, job := range cfg.Jobs {
		if config.RenameMovesFirings(job) && a.isNewRename(job) {
			definition, _ := cfg.Definition(job.Name)
			definition.Job = job
			errs = append(errs, definition.MovedFirings())
		}
	}
	return errs
}

// isNewRename reports whether this node knows a job only under its former name.
func (a *Agent) isNewRename(job *jobspec.Job) bool {
	hasRun := func(name string) bool { return len(a.history.ClusterRunRefs(name, 1)) > 0 }
	isLoaded := slices.ContainsFunc(a.config.Load().Jobs, func(j *jobspec.Job) bool { return j.Name == job.RenamedFrom })
	isKnown := a.history.Names().Naming(job.Name).From == job.RenamedFrom || hasRun(job.Name)
	return !isKnown && (isLoaded || hasRun(job.RenamedFrom))
}
