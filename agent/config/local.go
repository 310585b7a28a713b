package config

import (
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// local reads clusterPolicy: Local. Such a job runs like an EveryNode job that no other node has.
func (b *jobBuilder) local() {
	if b.job.ClusterPolicy != jobspec.PolicyLocal {
		return
	}
	b.job.Local = true
	b.job.ClusterPolicy = election.EveryNode
	if b.bundled() {
		b.Fail(b.all.Get("clusterPolicy").Pos, "clusterPolicy", "a Local job belongs to one host, and cannot be applied to the cluster",
			"move the job to that host's own configuration, or use clusterPolicy: EveryNode and select the host with the nodes key")
	}
	if n := b.all.Get("nodes"); len(n.Elements()) > 0 {
		hint := "remove it, or choose another clusterPolicy"
		if b.own.Get("nodes") == nil {
			hint = "set this key to [] for this job, or choose another clusterPolicy"
		}
		b.Fail(n.Pos, "nodes", "a Local job cannot have nodes: it runs on its own host, without the cluster", hint)
	}
}
