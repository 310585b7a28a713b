package command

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
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

func membersCommand(c *command) action {
	c.describe("List the cluster's nodes and their status", "[options]", `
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
	c.formatFlag()
	return func(ctx context.Context) error {
		cluster, err := c.client.Cluster(ctx)
		result := membership{
			Enabled: cluster.Enabled, Error: cluster.Error, Backend: cluster.Backend, Node: cluster.NodeName,
			ClusterSize: cluster.ClusterSize, Quorum: cluster.Quorum, Quorate: cluster.Quorate,
			Leader: cluster.Leader, Members: members(&cluster), Drained: cluster.Drained, Advice: advice(&cluster),
			OwnedJobs: cluster.OwnedJobs,
		}
		if slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return p.Status == api.PeerSyncing || p.Status == api.PeerDrifted }) ||
			slices.ContainsFunc(cluster.Roster, func(m api.RosterMember) bool { return m.JobSetID != "" && m.JobSetID != cluster.JobSetID }) {
			result.Differences, _ = c.client.Differences(ctx) // the list is useful without it
		}
		if cluster.Enabled && cluster.Lease == nil {
			status, _ := c.client.ApplyStatus(ctx) // as above
			result.Version, result.Behind = status.Version, slices.DeleteFunc(status.Nodes, func(n api.ApplyNode) bool { return !n.Behind })
			for _, text := range behind(result.Version, result.Behind) {
				result.Advice = append(result.Advice, text+".")
			}
		}
		return cmp.Or(c.show(result, err, func() {
			if !clusterOff(c.Env, &cluster) {
				printHeadline(c.Env, &cluster)
				header := []string{"HOST", "NODE", "STATUS", "ROLE", "VERSION", "JOB SET", "LAST SEEN", "CLOCK", "OWNS", "TAGS", "LAST ERROR"}
				rows := lists.Map(result.Members, func(m member) []string { return memberRow(m, cluster.OwnedJobs, c.Now()) })
				c.table(header, rows, "ROLE", "VERSION", "OWNS", "TAGS")
				printDifferences(c.Env, result.Differences)
				advise(c.Env, result.Advice)
			}
		}), failedIf(cluster.Error != ""))
	}
}

const statusNoVote = "no vote"

// member is one row of the list.
type member struct {
	Host      api.NullString `json:"host"` // null for the connected agent
	Node      api.NullString `json:"node"`
	Status    string         `json:"status"`
	JobSetID  api.NullString `json:"job_set_id"`
	LastSeen  api.Instant    `json:"last_seen"`
	LastError api.NullString `json:"last_error"`
	Stopping  bool           `json:"stopping"`
	Drained   bool           `json:"drained,omitempty"`
	Slow      bool           `json:"slow,omitempty"`
	NoVote    bool           `json:"no_vote,omitempty"`
	Role      string         `json:"role,omitempty"`
	Version   string         `json:"version,omitempty"` // of its program
	Tags      []string       `json:"tags,omitempty"`
	Clock     *api.Clock     `json:"clock"` // null while it is not known

	NoSharedJobs bool    `json:"no_shared_jobs,omitempty"`
	Confined     bool    `json:"confined,omitempty"`
	RemoveAfter  float64 `json:"remove_after,omitempty"` // seconds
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
	Members     []member       `json:"members"`
	OwnedJobs   map[string]int `json:"owned_jobs,omitempty"` // by node name
	Drained     []api.Drain    `json:"drained,omitempty"`
	Advice      []string       `json:"advice,omitempty"` // what is wrong, and what to do

	Differences []api.Differences `json:"differences,omitempty"` // of the nodes with other jobs
	Version     int64             `json:"version,omitempty"`     // the newest that was applied
	Behind      []api.ApplyNode   `json:"behind,omitempty"`      // the nodes that are not known to run it
}

// members returns the rows: the connected agent, unless it is among its own peers, and
// then the peers as configured.
func members(cluster *api.Cluster) []member {
	list := []member{}
	if !cluster.Enabled {
		return list
	}
	if !slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return p.Status == api.PeerSelf }) {
		list = append(list, member{
			Node: api.NullString(cluster.NodeName), Status: api.PeerSelf,
			JobSetID: api.NullString(cluster.JobSetID), Stopping: cluster.Stopping, Slow: cluster.Slow, Tags: cluster.Tags,
		})
	}
	for _, p := range cluster.Peers {
		list = append(list, member{
			Host: api.NullString(p.Host), Node: p.NodeName, Status: p.Status, JobSetID: p.JobSetID,
			LastSeen: p.LastSeen, LastError: p.LastError, Stopping: p.Stopping, Slow: p.Slow,
			Clock: p.Clock, Tags: p.Tags, NoSharedJobs: p.NoSharedJobs,
		})
	}
	for _, m := range cluster.Roster {
		host := cmp.Or(m.Address, election.ConfinedHost(m.Name))
		row := member{Host: api.NullString(host), Node: api.NullString(m.Name), Status: cmp.Or(textIf(m.Vote, "voter"), statusNoVote), JobSetID: api.NullString(m.JobSetID), NoVote: !m.Vote}
		i := slices.IndexFunc(list, func(listed member) bool { return listed.Node == row.Node })
		if i < 0 {
			i = len(list)
			list = append(list, row)
		} else if m.Note != "" && (list[i].Stopping || !m.Vote) { // peers report such a node as stopping
			list[i].Stopping, list[i].NoVote = false, true
		}
		list[i].Role, list[i].Version = m.Role, m.Version
		list[i].Confined = m.Confined
		list[i].RemoveAfter = m.RemoveAfter
		if len(list[i].Tags) == 0 { // It may not have answered yet.
			list[i].Tags = m.Tags
		}
	}
	for i, m := range list {
		list[i].Drained = drainOf(cluster, string(m.Node)) != nil
	}
	return list
}

func memberRow(m member, ownedJobs map[string]int, now time.Time) []string {
	switch {
	case m.Stopping && m.Status == api.PeerUnreachable:
		m.Status += ", was stopped"
	case m.Stopping:
		m.Status += ", stopping"
	}
	m.Status += textIf(m.NoVote && m.Status != statusNoVote, ", "+statusNoVote) + textIf(m.Drained, ", drained") + textIf(m.Slow, ", slow")
	if m.Confined {
		m.Role = "confined"
	}
	jobSet := cmp.Or(textIf(m.NoSharedJobs, "own jobs"), health.ShortID(string(m.JobSetID)))
	host, seen := string(m.Host), ago(m.LastSeen.Time, now)
	if m.Host == "" {
		host, seen = "(asked)", "now"
	}
	owns := textIf(len(ownedJobs) > 0, strconv.Itoa(ownedJobs[string(m.Node)]))
	return []string{host, string(m.Node), m.Status, m.Role, m.Version, jobSet, seen, clockText(m.Clock), owns, strings.Join(m.Tags, ","), string(m.LastError)}
}

// printDifferences lists the jobs in which nodes differ from the connected one.
func printDifferences(e Env, nodes []api.Differences) {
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
	e.printSection([]string{"NODE", "JOB", "DIFFERENCE"}, rows)
}

// clockText formats the offset of a clock, with its margin of error if the margin is at least a millisecond.
func clockText(c *api.Clock) string {
	if c == nil {
		return ""
	}
	return fmt.Sprintf("%+.3fs", c.Ahead) + textIf(c.Within >= 0.001, fmt.Sprintf(" ±%.3fs", c.Within))
}

// ownersText says how many jobs each node owns, as in "a (2 jobs), b (1 job)".
func ownersText(ownedJobs map[string]int) string {
	nodes := slices.Sorted(maps.Keys(ownedJobs))
	return strings.Join(lists.Map(nodes, func(node string) string { return node + " (" + count(ownedJobs[node], "job") + ")" }), ", ")
}

func printHeadline(e Env, cluster *api.Cluster) {
	rows := [][2]string{
		{"Asked", cluster.NodeName + ", backend " + cluster.Backend},
		{"Quorum", quorumText(cluster)},
		{"Leader", leaderText(cluster)},
	}
	if cluster.Lease != nil && len(cluster.OwnedJobs) > 0 { // The table lacks the other nodes.
		rows = append(rows, [2]string{"Owners", ownersText(cluster.OwnedJobs)})
	}
	for _, d := range cluster.Drained {
		rows = append(rows, [2]string{"Drained", drainText(cluster, d)})
	}
	for _, text := range conflicts(cluster) {
		rows = append(rows, [2]string{"CONFLICT", text})
	}
	for _, p := range cluster.Peers {
		if p.Clock != nil && p.Clock.Excessive {
			rows = append(rows, [2]string{"CLOCKS", fmt.Sprintf("%s differs by %s: Leader jobs need clocks within 2 s of each other", p.Host, clockText(p.Clock))})
		}
	}
	pairs(e.Stdout, rows)
	e.printf("%s\n", textIf(cluster.Lease != nil, "\nA lease backend has no list of the other nodes.\n"))
}
