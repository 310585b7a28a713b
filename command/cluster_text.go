package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// quorumText says whether there is a majority, and by how much.
func quorumText(c *api.Cluster) string {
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
	size := count(c.ClusterSize, "node")
	if c.Worker || slices.ContainsFunc(c.Peers, func(p api.Peer) bool { return p.Worker }) {
		size = count(c.ClusterSize, "voter")
	}
	if c.Agreeing == 0 {
		return fmt.Sprintf("%s, %d of %s needed", state, c.Quorum, size)
	}
	return fmt.Sprintf("%s, %d of %s in agreement, %d needed", state, c.Agreeing, size, c.Quorum)
}

// leaderText names the leader, or says why there is none.
func leaderText(c *api.Cluster) string {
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

// conflicts lists what keeps Leader jobs from running although there is a quorum.
func conflicts(c *api.Cluster) []string {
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

// clusterOff reports whether the agent is running without a cluster. If so, it also prints an explanation.
func clusterOff(e Env, cluster *api.Cluster) bool {
	switch {
	case cluster.Enabled:
		return false
	case cluster.Error != "":
		e.errorf("this agent's cluster is not running: %s", cluster.Error)
	default:
		e.printf("This agent has no cluster: it runs its jobs alone.\n")
	}
	return true
}

// advice returns the texts of health.Advise.
func advice(c *api.Cluster) []string {
	return lists.Map(health.Advise(c, nil), func(a health.Advice) string { return a.Text })
}

// advise prints the result of advice under a heading.
func advise(e Env, list []string) { printList(e, "Problems and suggested fixes", list) }

// printList prints a heading and a bulleted list, unless the list is empty.
func printList(e Env, heading string, list []string) {
	if len(list) == 0 {
		return
	}
	e.printf("\n%s:\n\n", heading)
	for _, text := range list {
		e.printf("  - %s\n", plain(text))
	}
}
