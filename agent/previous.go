package agent

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file contains what only version 0.10 needs. The next release can delete it.

// previousMembers returns the members that ran version 0.10 when they were last heard. A version in the member list takes
// precedence over a self-report, because voters rewrite the reports of confined workers.
func (a *Agent) previousMembers() []string {
	names := a.inspector.NodesOfPrevious()
	for _, m := range a.membership.roster.Status().Members {
		if m.Version != "" {
			names = slices.DeleteFunc(names, func(name string) bool { return name == m.Name })
		}
		if strings.HasPrefix(m.Version, version.Oldest+".") {
			names = append(names, m.Name)
		}
	}
	return names
}

// renamesDuringUpgrade returns an error for each new rename while a member runs version 0.10, which could start a firing under
// both names. Only apply is refused. Refusing a host's own files would not keep such a member from loading them, and would
// prolong the time in which the names differ.
func renamesDuringUpgrade(jobs []*jobspec.Job, isNew func(*jobspec.Job) bool, previousMembers []string) (errs config.Diagnostics) {
	for _, job := range jobs {
		if len(previousMembers) > 0 && job.RenamedFrom != "" && isNew(job) {
			errs = append(errs, config.Diagnostic{
				Severity: config.Error, Job: job.Name, Key: "renamedFrom",
				Message: "a job cannot be renamed while " + previousMembers[0] + " runs version 0.10",
				Hint:    "upgrade all members first",
			})
		}
	}
	return errs
}
