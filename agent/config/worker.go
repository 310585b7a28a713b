package config

import (
	"cmp"
	"strconv"

	"github.com/yacron2/yacron2/election"
)

// isWorker reports whether the jobs are loaded for a worker. The cluster section has been read.
func (l *loader) isWorker() bool {
	c := l.cfg.Cluster
	hasRoster := c != nil && c.Gossip != nil && c.Gossip.Advertise != ""
	return hasRoster && l.sources.Worker != nil && l.sources.Worker(cmp.Or(l.sources.DataDir, l.cfg.DataDir))
}

// excludeFromWorker marks a job that a worker never gets, so that it needs no account or file there.
func (b *jobBuilder) excludeFromWorker() {
	policy := b.job.ClusterPolicy
	if b.cfg.Worker && (policy == election.Leader || policy == election.PreferLeader) {
		c := b.cfg.Cluster
		b.job.Excluded = !b.job.Nodes.Names(cmp.Or(b.nodeName, c.NodeName), c.Tags)
	}
}

// HasSharedJobs reports whether any job is part of the job-set ID.
func (c *Config) HasSharedJobs() bool { return len(sharedJobs(c.Jobs)) > 0 }

// appliedID returns Config.AppliedID.
func (c *Config) appliedID() string {
	if c.Version == 0 {
		return ""
	}
	jobs := sharedJobs(c.Jobs)
	for i, j := range jobs {
		if j.Version != 0 {
			jobs[i] = new(*j)
			jobs[i].Environment = nil
		}
	}
	return strconv.FormatInt(c.Version, 10) + "/" + jobSetID(jobs)
}
