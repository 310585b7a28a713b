package config

import (
	"cmp"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// nodes reads where the job may run.
func (b *jobBuilder) nodes() {
	n := b.all.Get("nodes")
	if !n.Is(tree.List) {
		return
	}
	seen := map[string]bool{}
	for _, item := range n.Items {
		switch name := strings.TrimPrefix(item.Text, "!"); {
		case item.Bad || item.Kind != tree.Scalar:
		case name == "":
			b.Fail(item.Pos, "nodes", diag.Quote(item.Text)+" is not a node name or tag", "write the name or a tag of a node")
		case strings.ContainsFunc(name, election.Misleads):
			b.Fail(item.Pos, "nodes", diag.Quote(item.Text)+" contains control characters", "remove them")
		case seen[name]:
			b.Fail(item.Pos, "nodes", diag.Quote(name)+" is listed twice", "remove one of them")
		default:
			seen[name] = true
			b.job.Nodes = append(b.job.Nodes, item.Text)
		}
	}
	if b.disk.portable || b.onlyJob != "" {
		return
	}
	if c := b.cfg.Cluster; c != nil {
		b.job.Excluded = !b.job.Nodes.Matches(cmp.Or(b.nodeName, c.NodeName), c.Tags)
		return
	}
	host, _ := b.host.Hostname() // an agent without a name does not start
	name := cmp.Or(b.nodeName, host)
	b.job.Excluded = !b.job.Nodes.Matches(name, nil)
	if b.job.Excluded && b.ErrorCount() == 0 {
		b.Warn(n.Pos, "nodes", "this node ("+name+") does not match the job's nodes setting, and there is no cluster: the job never runs", "add the name of this node, or remove the key")
	}
}

// excludeAllButOne implements Sources.OnlyJob. It spares crontab entries, which may get their names later, and whose
// missing accounts are no errors.
func (b *jobBuilder) excludeAllButOne() {
	if b.onlyJob == "" {
		return
	}
	isEntry := b.own.Src != nil && b.own.Src.Dialect == tree.Crontab
	b.job.Excluded = b.job.Name != b.onlyJob && !isEntry
}

// resources reads the limits of a run.
func (b *jobBuilder) resources() {
	if n := b.all.Get("memoryLimit"); textOr(n, "") != "null" {
		b.job.MemoryLimit = sizeOf(b.collector, n, "memoryLimit", "1M") // cgroup.MinMemory
	}
	if b.job.InContainer() { // The engine enforces the limits.
		return
	}
	b.checkLimit("memoryLimit", cgroup.Limits{Memory: b.job.MemoryLimit})
	b.checkLimit("cpuLimit", cgroup.Limits{CPU: b.job.CPULimit})
}

// checkLimit warns once for each key that this machine cannot enforce. It is not an error, because
// the nodes of a cluster share their jobs, and files are validated on other machines. A job that can run here without
// its memoryLimit endangers the machine, so that warning is also a problem of the node.
func (b *jobBuilder) checkLimit(key string, limit cgroup.Limits) {
	isProblem := limit.Memory != 0 && b.job.Enabled && !b.job.Excluded
	wasProblem, wasChecked := b.checkedLimits[key]
	isUnlimited := limit == cgroup.Limits{}
	becomesProblem := isProblem && !wasProblem
	isRepeated := wasChecked && !becomesProblem
	if isUnlimited || b.disk.portable || isRepeated {
		return
	}
	b.checkedLimits[key] = isProblem
	if err := b.host.CheckLimits(limit); err != nil {
		n := b.all.Get(key)
		b.Add(n.Pos, Diagnostic{
			Severity: Warning, Key: key, Ignored: isProblem, Message: tree.Spell(n, key) + " has no effect here: " + err.Error(),
			Hint: "the agent needs a cgroup that it can write to, such as that of a systemd service with Delegate=cpu memory",
		})
	}
}
