package nodes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// MembersCommand defines "yacron2 members".
func MembersCommand(c *base.Command) base.Action {
	c.Describe("List the cluster's nodes and their status", "[options]", `
Lists the nodes as the connected agent sees them, followed by the jobs in which
they differ, any problems, and how to fix them.

  unknown      not contacted yet
  self         the connected agent
  agreed       has the same jobs
  syncing      has had different jobs for a short time
  drifted      has had different jobs for longer
  unreachable  cannot be contacted
  untrusted    one side rejected the other's certificate
  conflict     has the same name as the connected agent
  no vote      has joined, and waits for the cluster's jobs or for a third node
  voter        has a vote, but the connected agent knows it only from the list

In a cluster that was made by "cluster init", ROLE is voter, worker or confined
(a confined worker). Only voters count toward the quorum.

OWNS counts the Leader and PreferLeader jobs that each node is to run.

CLOCK shows how far a node's clock is ahead. Leader jobs need clocks within 2
seconds of each other. A quorum needs agreement in both directions, so read the
Quorum line instead of counting rows.

Exit codes: 0 listed or no cluster is configured, 1 the request failed or the
configured cluster is not running, 2 invalid usage.`)
	c.FormatFlag()
	return func(ctx context.Context) error {
		cluster, err := c.Client.Cluster(ctx)
		result := membership{
			Enabled: cluster.Enabled, Error: cluster.Error, Backend: cluster.Backend, Node: cluster.NodeName,
			ClusterSize: cluster.ClusterSize, Quorum: cluster.Quorum, Quorate: cluster.Quorate,
			Leader: cluster.Leader, Members: view.Members(&cluster), Drained: cluster.Drained, Advice: view.Advice(&cluster),
			OwnedJobs: cluster.OwnedJobs,
		}
		if slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return p.Status == api.PeerSyncing || p.Status == api.PeerDrifted }) ||
			slices.ContainsFunc(cluster.Roster, func(m api.RosterMember) bool { return m.JobSetID != "" && m.JobSetID != cluster.JobSetID }) {
			result.Differences, _ = c.Client.Differences(ctx) // the list is useful without it
		}
		if cluster.Enabled && cluster.Lease == nil {
			status, _ := c.Client.ApplyStatus(ctx) // as above
			result.Version, result.Behind = status.Version, slices.DeleteFunc(status.Nodes, func(n api.ApplyNode) bool { return !n.Behind })
			for _, text := range view.Behind(result.Version, result.Behind) {
				result.Advice = append(result.Advice, text+".")
			}
		}
		return cmp.Or(c.Show(result, err, func() {
			if !clusterOff(c.Env, &cluster) {
				printHeadline(c.Env, &cluster)
				header := []string{"HOST", "NODE", "STATUS", "ROLE", "VERSION", "JOB SET", "LAST SEEN", "CLOCK", "OWNS", "TAGS", "LAST ERROR"}
				rows := lists.Map(result.Members, func(m view.Member) []string { return memberRow(m, cluster.OwnedJobs, c.Now()) })
				c.Table(header, rows, "ROLE", "VERSION", "OWNS", "TAGS")
				view.PrintDifferences(c.Env, result.Differences)
				view.PrintAdvice(c.Env, result.Advice)
			}
		}), base.FailedIf(cluster.Error != ""))
	}
}

// membership is the JSON output of members.
type membership struct {
	Enabled     bool           `json:"enabled"`
	Error       string         `json:"error,omitempty"` // why a configured cluster does not run
	Backend     string         `json:"backend"`
	Node        string         `json:"node"` // the connected agent
	ClusterSize int            `json:"cluster_size"`
	Quorum      int            `json:"quorum"`
	Quorate     bool           `json:"quorate"`
	Leader      api.NullString `json:"leader"`
	Members     []view.Member  `json:"members"`
	OwnedJobs   map[string]int `json:"owned_jobs,omitempty"` // by node name
	Drained     []api.Drain    `json:"drained,omitempty"`
	Advice      []string       `json:"advice,omitempty"` // what is wrong, and what to do

	Differences []api.Differences `json:"differences,omitempty"` // of the nodes with other jobs
	Version     int64             `json:"version,omitempty"`     // the newest that was applied
	Behind      []api.ApplyNode   `json:"behind,omitempty"`      // the nodes that are not known to run it
}

func memberRow(m view.Member, ownedJobs map[string]int, now time.Time) []string {
	switch {
	case m.Stopping && m.Status == api.PeerUnreachable:
		m.Status += ", was stopped"
	case m.Stopping:
		m.Status += ", stopping"
	}
	m.Status += render.If(m.NoVote && m.Status != view.StatusNoVote, ", "+view.StatusNoVote) + render.If(m.Drained, ", drained") + render.If(m.Slow, ", slow")
	if m.Confined {
		m.Role = "confined"
	}
	jobSet := cmp.Or(render.If(m.NoSharedJobs, "own jobs"), health.ShortID(string(m.JobSetID)))
	host, seen := string(m.Host), render.Ago(m.LastSeen.Time, now)
	if m.Host == "" {
		host, seen = "(asked)", "now"
	}
	owns := render.If(len(ownedJobs) > 0, strconv.Itoa(ownedJobs[string(m.Node)]))
	return []string{host, string(m.Node), m.Status, m.Role, m.Version, jobSet, seen, view.ClockText(m.Clock), owns, strings.Join(m.Tags, ","), string(m.LastError)}
}

// ownersText says how many jobs each node owns, as in "a (2 jobs), b (1 job)".
func ownersText(ownedJobs map[string]int) string {
	nodes := slices.Sorted(maps.Keys(ownedJobs))
	return strings.Join(lists.Map(nodes, func(node string) string { return node + " (" + render.Count(ownedJobs[node], "job") + ")" }), ", ")
}

func printHeadline(e base.Env, cluster *api.Cluster) {
	rows := [][2]string{
		{"Asked", cluster.NodeName + ", backend " + cluster.Backend},
		{"Quorum", view.QuorumText(cluster)},
		{"Leader", view.LeaderText(cluster)},
	}
	if cluster.Lease != nil && len(cluster.OwnedJobs) > 0 { // The table lacks the other nodes.
		rows = append(rows, [2]string{"Owners", ownersText(cluster.OwnedJobs)})
	}
	for _, d := range cluster.Drained {
		rows = append(rows, [2]string{"Drained", e.Addressed(view.DrainText(cluster, d))})
	}
	for _, text := range view.Conflicts(cluster) {
		rows = append(rows, [2]string{"CONFLICT", text})
	}
	for _, p := range cluster.Peers {
		if p.Clock != nil && p.Clock.Excessive {
			rows = append(rows, [2]string{"CLOCKS", fmt.Sprintf("%s differs by %s: Leader jobs need clocks within 2 s of each other", p.Host, view.ClockText(p.Clock))})
		}
	}
	render.Pairs(e.Stdout, rows)
	e.Printf("%s\n", render.If(cluster.Lease != nil, "\nA lease backend has no list of the other nodes.\n"))
}

// clusterOff reports whether the agent is running without a cluster. If so, it also prints an explanation.
func clusterOff(e base.Env, cluster *api.Cluster) bool {
	switch {
	case cluster.Enabled:
		return false
	case cluster.Error != "":
		e.Errorf("this agent's cluster is not running: %s", cluster.Error)
	default:
		e.Printf("This agent has no cluster: it runs its jobs alone.\n")
	}
	return true
}
