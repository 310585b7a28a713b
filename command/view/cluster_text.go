package view

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/internal/timetext"
)

// QuorumText says whether there is a majority, and by how much.
func QuorumText(c *api.Cluster) string {
	switch {
	case c.NoVote != "" && len(c.Peers) == 0:
		return "this node has no vote"
	case c.Lease != nil && c.Quorate:
		return "the store is reachable"
	case c.Lease != nil:
		return "the store is unreachable"
	}
	state := "no"
	if c.Quorate {
		state = "yes"
	}
	size := render.Count(c.ClusterSize, "node")
	if c.Worker || slices.ContainsFunc(c.Peers, func(p api.Peer) bool { return p.Worker }) {
		size = render.Count(c.ClusterSize, "voter")
	}
	if c.Agreeing == 0 {
		return fmt.Sprintf("%s, %d of %s needed", state, c.Quorum, size)
	}
	return fmt.Sprintf("%s, %d of %s in agreement, %d needed", state, c.Agreeing, size, c.Quorum)
}

// LeaderText names the leader, or says why there is none.
func LeaderText(c *api.Cluster) string {
	switch {
	case !c.ElectLeader:
		return "none, leader election is off: every node runs every job"
	case c.Distribution == api.Spread:
		return "none, jobs are spread over the nodes: each job has its own owner"
	case c.Leader == "" && c.NoVote != "":
		return "unknown, because this node does not vote"
	case c.Leader == "":
		return "none"
	case c.IsLeader:
		return string(c.Leader) + " (this node)"
	}
	return string(c.Leader)
}

// Conflicts lists what keeps Leader jobs from running although there is a quorum.
func Conflicts(c *api.Cluster) []string {
	list := []string{}
	if len(c.ConflictNames) > 0 {
		list = append(list, "two processes use the node name "+strings.Join(c.ConflictNames, ", "))
	}
	if c.SizeConflict {
		sizes := strings.Join(lists.Map(c.ConflictingSizes, strconv.Itoa), ", ")
		list = append(list, fmt.Sprintf("peers count %s nodes, this node counts %d", sizes, c.ClusterSize))
	}
	if c.PolicyConflict {
		list = append(list, "peers have different settings: "+strings.Join(c.ConflictingPolicies, ", "))
	}
	if c.Conflict && len(list) == 0 {
		list = append(list, "yes")
	}
	return list
}

// Advice returns the texts of health.Advise.
func Advice(c *api.Cluster) []string {
	return lists.Map(health.Advise(c, nil), func(a health.Advice) string { return a.Text })
}

// PrintAdvice prints the result of Advice under a heading.
func PrintAdvice(e base.Env, list []string) { PrintList(e, "Problems and suggested fixes", list) }

// PrintList prints a heading and a bulleted list, unless the list is empty.
func PrintList(e base.Env, heading string, list []string) {
	if len(list) == 0 {
		return
	}
	e.Printf("\n%s:\n\n", heading)
	for _, text := range list {
		e.Printf("  - %s\n", render.Plain(e.Addressed(text)))
	}
}

// IsSingleAgent reports whether an agent has no cluster configured.
func IsSingleAgent(c *api.Cluster) bool { return !c.Enabled && c.Error == "" }

// Behind describes the nodes that are not known to run a version.
func Behind(version int64, nodes []api.ApplyNode) (list []string) {
	for _, n := range nodes {
		switch {
		case !n.Behind || version == 0:
		case n.Unreachable:
			list = append(list, fmt.Sprintf("%s is unreachable and may be behind: it fetches version %d when it is back", n.Node, version))
		default:
			list = append(list, fmt.Sprintf("%s is behind: it runs version %d, not %d%s", n.Node, n.Version, version, render.Prefixed(": ", n.Error)))
		}
	}
	return list
}

// ClockText formats the offset of a clock, with its margin of error if the margin is at least a millisecond.
func ClockText(c *api.Clock) string {
	if c == nil {
		return ""
	}
	return fmt.Sprintf("%+.3fs", c.Ahead) + render.If(c.Within >= 0.001, fmt.Sprintf(" ±%.3fs", c.Within))
}

// PrintDifferences lists the jobs in which nodes differ from the connected one.
func PrintDifferences(e base.Env, nodes []api.Differences) {
	var rows [][]string
	for _, d := range nodes {
		for _, job := range d.Missing {
			rows = append(rows, []string{d.Node, job, "missing on that node"})
		}
		for _, job := range d.Extra {
			rows = append(rows, []string{d.Node, job, "only on that node"})
		}
		for _, job := range d.Changed {
			rows = append(rows, []string{d.Node, job.Job, "differs in " + strings.Join(job.Keys, ", ")})
		}
		if d.Error != "" {
			rows = append(rows, []string{d.Node, "", "not compared: " + d.Error})
		}
	}
	e.PrintSection([]string{"NODE", "JOB", "DIFFERENCE"}, rows)
}

// DrainOf returns nil unless a node is drained.
func DrainOf(cluster *api.Cluster, node string) *api.Drain {
	if i := slices.IndexFunc(cluster.Drained, func(d api.Drain) bool { return d.Node == node }); i >= 0 {
		return &cluster.Drained[i]
	}
	return nil
}

// DrainText describes a drained node.
func DrainText(cluster *api.Cluster, d api.Drain) string {
	if cluster.Lease == nil && !cluster.Confined && !slices.ContainsFunc(Members(cluster), func(m Member) bool { return m.Node == "" || string(m.Node) == d.Node }) {
		return d.Node + ", which is no longer a member: run yacron2 node undrain " + shell.Join(d.Node)
	}
	return d.Node + " since " + render.Instant(d.Since) + render.Prefixed(" by ", d.By) + render.If(!d.Done, ", not done yet") +
		render.Prefixed(": it runs ", strings.Join(d.Running, ", "))
}

// InvitationOptions returns the command-line options that would create an invitation like i.
func InvitationOptions(i api.Invitation) string {
	removeAfter := time.Duration(i.RemoveAfter * float64(time.Second))
	options := cmp.Or(render.If(i.Confined, "-confined"), render.If(i.Worker, "-worker"))
	options += render.Prefixed(" -tags ", strings.Join(i.Tags, ","))
	options += render.If(i.Reusable, " -reusable -max "+strconv.Itoa(i.Max))
	options += render.If(removeAfter > 0, " -remove-after "+timetext.FormatDuration(removeAfter))
	return strings.TrimSpace(options)
}

// LeftText formats the remaining validity of a certificate, in days unless little time is left.
func LeftText(d time.Duration) string {
	if days := int(d / (24 * time.Hour)); days > 1 {
		return render.Count(days, "day")
	}
	return d.Round(time.Minute).String()
}
