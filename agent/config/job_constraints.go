package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// nodes reads where the job may run.
func (b *jobBuilder) nodes() {
	n := b.all.get("nodes")
	if !n.is(list) {
		return
	}
	seen := map[string]bool{}
	for _, item := range n.items {
		switch name := strings.TrimPrefix(item.text, "!"); {
		case item.bad || item.kind != scalar:
		case name == "":
			b.fail(item.pos, "nodes", quote(item.text)+" is not a node name or tag", "write the name or a tag of a node")
		case strings.ContainsFunc(name, election.Misleads):
			b.fail(item.pos, "nodes", quote(item.text)+" contains control characters", "remove them")
		case seen[name]:
			b.fail(item.pos, "nodes", quote(name)+" is listed twice", "remove one of them")
		default:
			seen[name] = true
			b.job.Nodes = append(b.job.Nodes, item.text)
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
	if b.job.Excluded && b.errors == 0 {
		b.warn(n.pos, "nodes", "this node ("+name+") does not match the job's nodes setting, and there is no cluster: the job never runs", "add the name of this node, or remove the key")
	}
}

// excludeAllButOne implements Sources.OnlyJob. It spares crontab entries, which may get their names later, and whose
// missing accounts are no errors.
func (b *jobBuilder) excludeAllButOne() {
	if b.onlyJob == "" {
		return
	}
	isEntry := b.own.src != nil && b.own.src.dialect == crontabDialect
	b.job.Excluded = b.job.Name != b.onlyJob && !isEntry
}

// Bounds of shared limits.
const (
	maxLimits    = 1000 // in one configuration
	maxSlots     = 100
	maxLimitName = 32 // bytes
	maxUses      = 8  // of one job
)

var limitName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// sharedLimits are the entries of all sections `limits`, by name.
type sharedLimits map[string]sharedLimit

type sharedLimit struct {
	slots int
	at    pos
}

// add adds the section `limits` of one file to those of the files before it.
func (all sharedLimits) add(out *collector, section *node) {
	for _, e := range section.entries {
		key := "limits." + e.key
		if first, ok := all[e.key]; ok {
			out.fail(e.pos, key, "duplicate limit "+quote(e.key)+", first defined at "+fileLine(first.at), "keep one of the two")
			continue
		}
		if len(all) == maxLimits {
			out.fail(e.pos, "limits", "the configuration has more than "+strconv.Itoa(maxLimits)+" limits", "remove some of them")
			return
		}
		if len(e.key) > maxLimitName || !limitName().MatchString(e.key) {
			out.fail(e.pos, "limits", quote(e.key)+" is not a valid name for a limit",
				"use 1 to "+strconv.Itoa(maxLimitName)+" of the characters A-Z a-z 0-9 _ . -, and begin with a letter or digit")
			continue
		}
		slots, _ := intOf(e.value)
		if e.value.kind == scalar && !e.value.bad && (slots < 1 || slots > maxSlots) {
			out.fail(e.value.pos, key, "the limit "+e.key+" must be 1 to "+strconv.Itoa(maxSlots)+", not "+quote(e.value.text),
				"write how many jobs may use this limit at the same time")
		}
		all[e.key] = sharedLimit{slots, e.pos}
	}
}

// uses resolves the limits that the job names. An approval runs no command and needs no slot.
func (b *jobBuilder) uses() {
	n := b.all.get("uses")
	switch {
	case n == nil || len(n.items) == 0 || b.job.Approval:
		return
	case len(n.items) > maxUses:
		b.fail(n.pos, "uses", "a job can use at most "+strconv.Itoa(maxUses)+" limits", "remove some of them")
		return
	}
	for _, item := range n.items {
		limit, known := b.limits[item.text]
		use := history.Limit{Name: item.text, Slots: limit.slots}
		switch {
		case item.kind != scalar || item.bad:
		case !known && b.lacksVersion:
			b.awaitVersion(b.rawJob, item.pos, "uses", "it uses the unknown limit "+quote(item.text))
		case !known:
			b.fail(item.pos, "uses", "unknown limit "+quote(item.text), suggest(b.collector, item.text, b.limits, "define the limit under the top-level key limits, with its number of slots"))
		case slices.Contains(b.job.Uses, use):
			b.fail(item.pos, "uses", quote(item.text)+" is listed twice", "remove one of them")
		default:
			b.job.Uses = append(b.job.Uses, use)
		}
	}
	slices.SortFunc(b.job.Uses, func(x, y history.Limit) int { return strings.Compare(x.Name, y.Name) })
}

// resources reads the limits of a run.
func (b *jobBuilder) resources() {
	if n := b.all.get("memoryLimit"); textOr(n, "") != "null" {
		b.job.MemoryLimit = sizeOf(b.collector, n, "memoryLimit", "1M") // cgroup.MinMemory
	}
	b.checkLimit("memoryLimit", cgroup.Limits{Memory: b.job.MemoryLimit})
	b.checkLimit("cpuLimit", cgroup.Limits{CPU: b.job.CPULimit})
}

// checkLimit warns once for each key that this machine cannot enforce. It is not an error, because
// the nodes of a cluster share their jobs, and files are validated on other machines.
func (b *jobBuilder) checkLimit(key string, limit cgroup.Limits) {
	if limit == (cgroup.Limits{}) || b.disk.portable || slices.Contains(b.checkedLimits, key) {
		return
	}
	b.checkedLimits = append(b.checkedLimits, key)
	if err := b.host.CheckLimits(limit); err != nil {
		n := b.all.get(key)
		b.warn(n.pos, key, spell(n, key)+" has no effect here: "+err.Error(),
			"the agent needs a cgroup that it can write to, such as that of a systemd service with Delegate=cpu memory")
	}
}
