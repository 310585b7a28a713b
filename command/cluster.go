package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

func membersCommand(c *command) action {
	c.describe("List the cluster's nodes and their status", "[options]", `
Lists the nodes as the connected agent sees them, followed by the jobs in which
they differ, any problems, and how to fix them.

  unknown      not contacted yet
  self         the connected agent
  agreed       has the same jobs
  syncing      has had different jobs for a short time
  drifted      has had different jobs for longer, or runs a version before 0.3
  unreachable  cannot be contacted
  untrusted    one side rejected the other's certificate
  conflict     has the same name as the connected agent
  no vote      has joined, and waits for the cluster's jobs or for a third node
  voter        has a vote and version 0.3, while the connected agent has no vote

In a cluster that was made by "cluster init", ROLE is voter or worker. Workers do
not count for the quorum.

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
		}
		if slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return p.Status == api.PeerSyncing || p.Status == api.PeerDrifted }) ||
			slices.ContainsFunc(cluster.Roster, func(m api.RosterMember) bool { return m.JobSetID != "" && m.JobSetID != cluster.JobSetID }) {
			result.Differences, _ = c.client.Differences(ctx) // older agents cannot tell, and the list is useful without it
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
				header := []string{"HOST", "NODE", "STATUS", "ROLE", "VERSION", "JOB SET", "LAST SEEN", "CLOCK", "TAGS", "LAST ERROR"}
				table(c.Stdout, header, each(result.Members, func(m member) []string { return memberRow(m, c.Now()) }), "ROLE", "VERSION", "TAGS")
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
			JobSetID: api.NullString(cluster.JobSetID), Stopping: cluster.Stopping, Tags: cluster.Tags,
		})
	}
	for _, p := range cluster.Peers {
		list = append(list, member{
			Host: api.NullString(p.Host), Node: p.NodeName, Status: p.Status, JobSetID: p.JobSetID,
			LastSeen: p.LastSeen, LastError: p.LastError, Stopping: p.Stopping, Clock: p.Clock, Tags: p.Tags, NoSharedJobs: p.NoSharedJobs,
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

func memberRow(m member, now time.Time) []string {
	switch {
	case m.Stopping && m.Status == api.PeerUnreachable:
		m.Status += ", was stopped"
	case m.Stopping:
		m.Status += ", stopping"
	}
	m.Status += textIf(m.NoVote && m.Status != statusNoVote, ", "+statusNoVote) + textIf(m.Drained, ", drained")
	if m.Confined {
		m.Role = "confined"
	}
	jobSet := cmp.Or(textIf(m.NoSharedJobs, "own jobs"), shortID(string(m.JobSetID)))
	host, seen := string(m.Host), ago(m.LastSeen.Time, now)
	if m.Host == "" {
		host, seen = "(asked)", "now"
	}
	return []string{host, string(m.Node), m.Status, m.Role, m.Version, jobSet, seen, clockText(m.Clock), strings.Join(m.Tags, ","), string(m.LastError)}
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

// clockText says by how much a clock is ahead, as exactly as that is known.
func clockText(c *api.Clock) string {
	if c == nil {
		return ""
	}
	return fmt.Sprintf("%+.3fs", c.Ahead) + textIf(c.Within >= 0.001, fmt.Sprintf(" ±%.3fs", c.Within))
}

func printHeadline(e Env, cluster *api.Cluster) {
	rows := [][2]string{
		{"Asked", cluster.NodeName + ", backend " + cluster.Backend},
		{"Quorum", quorumText(cluster)},
		{"Leader", leaderText(cluster)},
	}
	for _, d := range cluster.Drained {
		rows = append(rows, [2]string{"Drained", drainText(cluster, d)})
	}
	for _, text := range conflicts(cluster) {
		rows = append(rows, [2]string{"CONFLICT", text})
	}
	for _, p := range cluster.Peers {
		if p.Clock != nil && p.Clock.Excessive {
			rows = append(rows, [2]string{"CLOCKS", fmt.Sprintf("%s differs by %s: claims need clocks within 2 s of each other", p.Host, clockText(p.Clock))})
		}
	}
	pairs(e.Stdout, rows)
	e.printf("%s\n", textIf(cluster.Lease != nil, "\nA lease backend shows only the leader, not the other nodes.\n"))
}

func leaderCommand(c *command) action {
	c.describe("Show the cluster's leader", "[options]", `
Shows the leader, the quorum, and any conflicts that block Leader jobs. If there
is no leader, it explains why and suggests a fix.

Exit codes: 0 there is a leader, 2 there is none or Leader jobs cannot run, as
in a conflict, 1 the request failed. With distribution: spread, a quorum takes
the place of the leader. An agent without a cluster or without electLeader has
no leader. During an upgrade from 0.2 or earlier, the exit code is 0 as soon as
the nodes of both versions together are a majority.`)
	self := c.flags.Bool("self", false, "Exit with 0 only if the connected agent is the leader, otherwise with 2. Prints nothing with -format=table.")
	c.formatFlag()
	return func(ctx context.Context) error {
		cluster, err := c.client.Cluster(ctx)
		result := leadership{
			Node: cluster.NodeName, Enabled: cluster.Enabled, ElectLeader: cluster.ElectLeader, Distribution: cluster.Distribution,
			Quorate: cluster.Quorate, ClusterSize: cluster.ClusterSize, Quorum: cluster.Quorum, Conflicts: conflicts(&cluster),
		}
		if cluster.ElectLeader {
			result.Leader, result.IsLeader = cluster.Leader, cluster.IsLeader
		}
		yes := result.Leader != ""
		switch {
		case *self:
			yes = result.IsLeader
		case cluster.Distribution == api.Spread:
			yes = cluster.ElectLeader
		}
		yes = yes && cluster.Quorate && len(result.Conflicts) == 0
		if !yes && cluster.ElectLeader && !*self || len(result.Conflicts)+len(cluster.Troubles) > 0 {
			result.Advice = advice(&cluster)
		}
		yes = yes || !*self && awaitsUpgrade(&cluster)
		err = c.show(result, err, func() {
			if !*self && !clusterOff(c.Env, &cluster) {
				conflict := textIf(len(result.Conflicts) > 0, strings.Join(result.Conflicts, "; ")+": Leader jobs do not run")
				pairs(c.Stdout, [][2]string{{"Leader", leaderText(&cluster)}, {"Quorum", quorumText(&cluster)}, {"Conflicts", cmp.Or(conflict, "none")}})
				advise(c.Env, result.Advice)
			}
		})
		if err == nil && !(yes && cluster.Enabled) {
			return exitCode(exitNo)
		}
		return err
	}
}

// leadership is the JSON output of leader.
type leadership struct {
	Leader       api.NullString `json:"leader"`
	IsLeader     bool           `json:"is_leader"` // the connected agent leads
	Node         string         `json:"node"`      // the connected agent
	Enabled      bool           `json:"enabled"`
	ElectLeader  bool           `json:"elect_leader"`
	Distribution string         `json:"distribution"`
	Quorate      bool           `json:"quorate"`
	ClusterSize  int            `json:"cluster_size"`
	Quorum       int            `json:"quorum"`
	Conflicts    []string       `json:"conflicts"` // in words
	// Advice says what is wrong, and what to do, if there is no leader or Leader jobs do not
	// run.
	Advice []string `json:"advice,omitempty"`
}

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
		return "none, jobs are spread over the nodes: each has its own owner"
	case c.Leader == "" && c.NoVote != "":
		return "not known to a node without a vote"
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
		sizes := strings.Join(each(c.ConflictingSizes, strconv.Itoa), ", ")
		list = append(list, fmt.Sprintf("peers count %s nodes, this node %d", sizes, c.ClusterSize))
	}
	if c.PolicyConflict {
		list = append(list, "peers have different settings: "+strings.Join(c.ConflictingPolicies, ", "))
	}
	if c.Conflict && len(list) == 0 {
		list = append(list, "yes")
	}
	return list
}

// clusterOff explains an answer without a cluster and returns false if it has one.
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
