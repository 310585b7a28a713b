package config

import (
	"slices"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// JobSet returns the fingerprints by which nodes compare their jobs.
func (c *Config) JobSet() election.JobSet {
	return election.JobSet{ID: c.JobSetID, PortableID: c.PortableID}
}

// portableID returns Config.PortableID. JobSetID must be set.
func (c *Config) portableID() string {
	jobs := sharedJobs(c.Jobs)
	hasEnvFile := func(j *jobspec.Job) bool { return j.Implied.WithoutEnvFile != nil }
	if !slices.ContainsFunc(jobs, hasEnvFile) {
		return c.JobSetID
	}
	for i, j := range jobs {
		if hasEnvFile(j) {
			jobs[i] = withoutEnvFile(j)
		}
	}
	return jobSetID(jobs)
}

// withoutEnvFile returns a job as the job-set ID would see it if its env_file were empty.
func withoutEnvFile(j *jobspec.Job) *jobspec.Job {
	out := *j
	out.Environment = j.Implied.WithoutEnvFile
	out.Implied.WrittenNames = nil
	out.Implied.LineNames = nil
	for _, p := range j.Parameters {
		out.Environment = append(slices.Clip(out.Environment), jobspec.EnvVar{Key: p.Name})
	}
	return &out
}

// namesWithoutEnvFile sets Implied.WithoutEnvFile. Consecutive jobs with the same environment share the list.
func (b *jobBuilder) namesWithoutEnvFile() {
	if b.all.Get("env_file") == nil {
		return
	}
	items := b.all.Get("environment").Elements()
	if b.lastNames.vars == nil || !identical(items, b.lastNames.items) {
		b.lastNames = variableList{items, make([]jobspec.EnvVar, len(items))}
		for i, item := range items {
			b.lastNames.vars[i].Key = item.Str("key")
		}
	}
	b.job.Implied.WithoutEnvFile = b.lastNames.vars
}

// variableList holds the entries of the key environment, and their names.
type variableList struct {
	items []*tree.Node
	vars  []jobspec.EnvVar
}
