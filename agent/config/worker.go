package config

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Role is what the member list says about a node.
type Role struct {
	Worker bool
	Left   bool     // it is a worker that was removed or is leaving, and so runs no shared job
	Tags   []string // besides those of its cluster section
}

// Equal reports whether two roles are the same.
func (r Role) Equal(other Role) bool {
	return r.Worker == other.Worker && r.Left == other.Left && slices.Equal(r.Tags, other.Tags)
}

// readRole sets the role for which the jobs are loaded, and adds its tags. The cluster section has been read.
func (l *loader) readRole(top *tree.Node) {
	c := l.cfg.Cluster
	if !c.HasRoster() {
		return
	}
	l.cfg.Confined = c.Gossip.Confined
	if l.sources.Role == nil {
		return
	}
	l.cfg.Role = l.sources.Role(l.dataDir(top))
	if l.cfg.Confined && !l.cfg.Role.Worker { // It has lost its key, or is joining again.
		l.cfg.Role = Role{Worker: true, Left: true}
	}
	for _, tag := range l.cfg.Role.Tags {
		switch more := append(slices.Clip(c.Tags), tag); {
		case slices.Contains(c.Tags, tag):
		case election.TagsFit(more):
			c.Tags = more
		default: // An error would let a command on another node keep this agent from starting.
			l.Add(l.clusterAt, Diagnostic{
				Severity: Warning, Key: "cluster.tags", Ignored: true,
				Message: "the tag " + tag + " of the member list is not in effect: the combined length of the node's tags exceeds the limit",
				Hint:    "use fewer or shorter tags",
			})
		}
	}
}

// excludeFromWorker marks a job that a worker never gets, so that it needs no account or file there.
func (b *jobBuilder) excludeFromWorker() {
	switch c := b.cfg.Cluster; {
	case b.job.Local:
	case b.cfg.Role.Left:
		b.job.Excluded = true
	case b.cfg.Confined:
		b.job.Excluded = b.withheld[b.job.Name]
	case b.cfg.Role.Worker && b.job.ClusterPolicy != election.EveryNode:
		b.job.Excluded = !b.job.Nodes.Names(cmp.Or(b.nodeName, c.NodeName), c.Tags)
	}
}

// withheldJobs returns the names of the jobs that this node does not get because it is confined. That depends on whole
// chains, and must be known before the account or the files of any job are looked up.
func (jr *jobReader) withheldJobs(raw []rawJob) map[string]bool {
	if !jr.cfg.Confined {
		return nil
	}
	outlines := lists.Map(raw, jr.outline)
	jobspec.Link(outlines)
	c := jr.cfg.Cluster
	withheld := make(map[string]bool)
	for _, job := range outlines {
		withheld[job.Name] = job.RefusesConfined(cmp.Or(jr.nodeName, c.NodeName), c.Tags) != ""
	}
	return withheld
}

// outline returns a job with only the fields that say where it runs. build reports their errors.
func (jr *jobReader) outline(r rawJob) *jobspec.Job {
	all := merged(r.defaults, r.own, jobKeys)
	job := &jobspec.Job{
		Name:          all.Str("name"),
		DAG:           r.dag,
		After:         texts(all.Get("after").Elements()),
		Nodes:         texts(all.Get("nodes").Elements()),
		Uses:          lists.Map(all.Get("uses").Elements(), func(name *tree.Node) history.Limit { return jr.limits[name.Text].Limit }),
		ClusterPolicy: cmp.Or(election.Policy(all.Str("clusterPolicy")), jr.defaultJob.ClusterPolicy),
	}
	boolOf(all.Get("approval"), &job.Approval)
	return job
}

// AfterLeaving returns a configuration in which this worker runs only its own jobs, like a load with Role.Left.
func (c *Config) AfterLeaving() *Config {
	out := *c
	out.Role.Left = true
	out.Jobs = slices.Clone(c.Jobs)
	for i, j := range c.Jobs {
		if j.Enabled && !j.Local {
			out.Jobs[i] = new(*j)
			out.Jobs[i].Excluded = true
		}
	}
	return &out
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
			jobs[i].Implied.LineNames = nil
		}
	}
	return strconv.FormatInt(c.Version, 10) + "/" + jobSetID(jobs)
}
