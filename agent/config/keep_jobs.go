package config

import "slices"

// WithJobsOf returns a configuration with the settings of c and the jobs of old. Jobs are resolved for the name and
// the tags of their node, so the cluster section of old stays too if those differ.
func (c *Config) WithJobsOf(old *Config) *Config {
	out := *c
	out.Jobs = old.Jobs
	out.JobSetID = old.JobSetID
	out.PortableID = old.PortableID
	out.AppliedID = old.AppliedID
	out.Role = old.Role
	out.Confined = old.Confined
	out.Version = old.Version
	out.Incomplete = old.Incomplete
	out.Crontabs = old.Crontabs
	out.AbsentAccounts = old.AbsentAccounts
	out.CrontabAccounts = old.CrontabAccounts
	out.lookups = old.lookups
	out.StartingDeadline = old.StartingDeadline
	out.lackingFile = old.lackingFile
	out.Ambiguities = old.Ambiguities
	out.inputs = old.inputs
	out.envFiles = old.envFiles
	out.largeFiles = old.largeFiles
	out.JobFiles = old.JobFiles
	out.overrides = old.overrides
	out.keepAppliedAlerts(old)

	files := slices.Concat(c.Files, old.Files)
	slices.Sort(files)
	out.Files = slices.Compact(files)

	if !sameNode(c.Cluster, old.Cluster) {
		out.Cluster = old.Cluster
		out.OnTrouble = old.OnTrouble
	}
	return &out
}

// keepAppliedAlerts lets the applied sections of old override those of c, which was loaded without applied files.
func (c *Config) keepAppliedAlerts(old *Config) {
	c.Alerts = slices.Concat(c.Alerts, old.Alerts.applied())
	if c.Alerts.Effective("onProblem").Applied {
		c.OnProblem, c.AlertsOff = old.OnProblem, old.AlertsOff
	}
	if c.Alerts.Effective("heartbeat").Applied {
		c.Heartbeat = old.Heartbeat
	}
}

// sameNode reports whether two cluster sections, which may be nil, give the node the same name and tags.
func sameNode(a, b *Cluster) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.NodeName == b.NodeName && slices.Equal(a.Tags, b.Tags)
}
