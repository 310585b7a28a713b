package config

import (
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
)

// notePoolKeys notes where distribution and retry.elsewhere have no effect. Values from defaults are not noted, because
// they are meant for the jobs to which they apply.
func (b *jobBuilder) notePoolKeys() {
	if n := b.own.Get("distribution"); n != nil && !n.Bad {
		if when := b.whenDistributionIsIgnored(); when != "" {
			b.Note(n.Pos, "distribution", "distribution has no effect "+when, "remove it")
		}
	}
	if n := b.own.Get("onFailure").Get("retry").Get("elsewhere"); n != nil && b.job.Retry.Elsewhere {
		if when := b.whenElsewhereIsIgnored(); when != "" {
			b.Note(n.Pos, "onFailure.retry.elsewhere", "elsewhere has no effect "+when, "remove it")
		}
	}
}

func (b *jobBuilder) whenDistributionIsIgnored() string {
	j, c := b.job, b.cfg.Cluster
	switch when := b.whenNoNodeIsChosen(); {
	case when != "", c == nil:
		return when
	case j.Distribution == election.SingleLeader && c.Distribution == election.Spread:
		return "here: cluster.distribution is spread, which applies to all jobs"
	case j.Distribution == election.Spread && j.Schedule != nil && !j.Spreads(c.Backend != backendGossip):
		return "on a job that runs @reboot with the " + c.Backend + " backend"
	}
	return ""
}

func (b *jobBuilder) whenElsewhereIsIgnored() string {
	limit := b.all.Get("onFailure").Get("retry").Get("maximumRetries")
	if limit != nil && !limit.Bad && b.job.Retry.Maximum == 0 { // partialRetry notes a missing limit.
		return "while " + tree.Spell(limit, "maximumRetries") + " is 0"
	}
	return b.whenNoNodeIsChosen()
}

// whenNoNodeIsChosen describes a job for which no election chooses a node to run a command. It returns "" for other jobs.
func (b *jobBuilder) whenNoNodeIsChosen() string {
	c := b.cfg.Cluster
	isWholeAgent := b.namesDataDir() && !b.disk.portable // A file that has only jobs may be meant for a cluster.
	switch {
	case b.job.ClusterPolicy == election.EveryNode:
		return "on a job whose clusterPolicy is " + b.job.PolicyName()
	case b.job.Approval:
		return "on an approval step, which runs no command"
	case c != nil && !c.ElectLeader:
		return "without leader election"
	case c == nil && isWholeAgent:
		return "without a cluster"
	}
	return ""
}
