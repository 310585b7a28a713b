package config

import (
	"slices"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// needsCluster reports whether a member of a cluster starts a job only in agreement with the others.
func needsCluster(j *jobspec.Job) bool {
	return j.Enabled && (j.ClusterPolicy != election.EveryNode || j.UsesSharedLimits())
}

// HasClusterJobs reports whether WithClusterJobsHeld would disable a job.
func (c *Config) HasClusterJobs() bool { return slices.ContainsFunc(c.Jobs, needsCluster) }

// WithClusterJobsHeld returns a configuration in which the Leader and PreferLeader jobs, and those with shared limits,
// are disabled because of a file. That file is added to Files, unless it is "". The job-set ID stays the same.
func (c *Config) WithClusterJobsHeld(file, reason string) *Config {
	out := *c
	out.Jobs = slices.Clone(c.Jobs)
	out.lackingFile = slices.Clone(c.lackingFile)
	for i, j := range c.Jobs {
		if !needsCluster(j) {
			continue
		}
		held := *j
		held.Enabled = false
		held.DisabledReason = reason
		out.Jobs[i] = &held
		out.lackingFile = append(out.lackingFile, &held)
	}
	if file != "" {
		out.Files = append(slices.Clone(c.Files), absolute(file))
		slices.Sort(out.Files)
	}
	return &out
}
