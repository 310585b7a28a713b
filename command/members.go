package command

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// membersCommand lists the nodes of the cluster as one agent sees them.
type membersCommand struct{ Meta }

func (c *membersCommand) flags(fs *flag.FlagSet) { c.formatFlag(fs) }

func (c *membersCommand) about() (synopsis, usage, text string) {
	return "List the cluster's nodes and their status", "[options]", `
Lists the nodes as the connected agent sees them, followed by any problems and
how to fix them.

  unknown      not contacted yet
  self         the connected agent
  agreed       has the same jobs
  syncing      has had different jobs for a short time
  drifted      has had different jobs for longer
  unreachable  cannot be contacted
  untrusted    one side rejected the other's certificate
  conflict     has the same name as the connected agent

CLOCK shows how far a node's clock is ahead. Leader jobs need clocks within 2
seconds of each other. A quorum needs agreement in both directions, so read the
Quorum line instead of counting rows.

Exit codes: 0 listed or no cluster is configured, 1 the request failed or the
configured cluster is not running, 2 invalid usage.`
}

// member is one row of the list.
type member struct {
	Host      api.NullString `json:"host"` // null for the agent asked
	Node      api.NullString `json:"node"`
	Status    string         `json:"status"`
	JobSetID  api.NullString `json:"job_set_id"`
	LastSeen  api.Instant    `json:"last_seen"`
	LastError api.NullString `json:"last_error"`
	Stopping  bool           `json:"stopping"`
	Tags      []string       `json:"tags,omitempty"`
	Clock     *api.Clock     `json:"clock"` // null while it is not known
}

// membership is the JSON form of the list.
type membership struct {
	Enabled     bool           `json:"enabled"`
	Error       string         `json:"error,omitempty"` // why a configured cluster does not run
	Backend     string         `json:"backend"`
	Node        string         `json:"node"` // the agent asked
	ClusterSize int            `json:"cluster_size"`
	Quorum      int            `json:"quorum"`
	Quorate     bool           `json:"quorate"`
	Leader      api.NullString `json:"leader"`
	Members     []member       `json:"members"`
	Advice      []string       `json:"advice,omitempty"` // what is wrong, and what to do
}

func (c *membersCommand) run(ctx context.Context) error {
	cluster, err := c.client.Cluster(ctx)
	if err != nil {
		return err
	}
	failed := failedIf(cluster.Error != "")
	members := c.members(&cluster)
	if c.format == formatJSON {
		return cmp.Or(c.json(membership{
			Enabled: cluster.Enabled, Error: cluster.Error, Backend: cluster.Backend, Node: cluster.NodeName,
			ClusterSize: cluster.ClusterSize, Quorum: cluster.Quorum, Quorate: cluster.Quorate,
			Leader: cluster.Leader, Members: members, Advice: advice(&cluster),
		}), failed)
	}
	if c.clusterOff(&cluster) {
		return failed
	}
	c.headline(&cluster)
	rows := make([][]string, len(members))
	for i, m := range members {
		status := m.Status
		switch {
		case m.Stopping && m.Status == api.PeerUnreachable:
			status += ", was stopped"
		case m.Stopping:
			status += ", stopping"
		}
		host, seen := string(m.Host), ago(m.LastSeen.Time, c.Now())
		if m.Host == "" {
			host, seen = "(asked)", "now"
		}
		rows[i] = []string{host, string(m.Node), status, shortID(string(m.JobSetID)), seen, clockText(m.Clock), strings.Join(m.Tags, ","), string(m.LastError)}
	}
	table(c.Stdout, []string{"HOST", "NODE", "STATUS", "JOB SET", "LAST SEEN", "CLOCK", "TAGS", "LAST ERROR"}, rows, "TAGS")
	c.advise(advice(&cluster))
	return failed
}

// members returns the rows: the agent asked, unless it is among its own peers, and
// then the peers as configured.
func (c *membersCommand) members(cluster *api.Cluster) []member {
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
			LastSeen: p.LastSeen, LastError: p.LastError, Stopping: p.Stopping, Clock: p.Clock, Tags: p.Tags,
		})
	}
	return list
}

// clockText says by how much a clock is ahead, as exactly as that is known.
func clockText(c *api.Clock) string {
	if c == nil {
		return ""
	}
	text := fmt.Sprintf("%+.3fs", c.Ahead)
	if c.Within >= 0.001 {
		text += fmt.Sprintf(" ±%.3fs", c.Within)
	}
	return text
}

func (c *membersCommand) headline(cluster *api.Cluster) {
	rows := [][2]string{
		{"Asked", cluster.NodeName + ", backend " + cluster.Backend},
		{"Quorum", quorumText(cluster)},
		{"Leader", leaderText(cluster)},
	}
	for _, text := range conflicts(cluster) {
		rows = append(rows, [2]string{"CONFLICT", text})
	}
	for _, p := range cluster.Peers {
		if p.Clock != nil && p.Clock.Excessive {
			rows = append(rows, [2]string{"CLOCKS", fmt.Sprintf("%s differs by %s: claims need clocks within 2 s of each other", p.Host, clockText(p.Clock))})
		}
	}
	pairs(c.Stdout, rows)
	if cluster.Lease != nil {
		c.printf("\nA lease backend shows only the leader, not the other nodes.\n")
	}
	c.printf("\n")
}
