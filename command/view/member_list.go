package view

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/election"
)

// StatusNoVote is the status of a node that has joined, but does not vote yet.
const StatusNoVote = "no vote"

// Member is one row of the list.
type Member struct {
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

// Name returns the name of the node, or its address while the name is not known.
func (m Member) Name() string { return cmp.Or(string(m.Node), string(m.Host)) }

// Agrees reports whether the node is known to have the same jobs as the connected agent.
func (m Member) Agrees() bool { return m.Status == api.PeerAgreed || m.Status == api.PeerSelf }

// Members returns the rows: the connected agent, unless it is among its own peers, and
// then the peers as configured.
func Members(cluster *api.Cluster) []Member {
	list := []Member{}
	if !cluster.Enabled {
		return list
	}
	if !slices.ContainsFunc(cluster.Peers, func(p api.Peer) bool { return p.Status == api.PeerSelf }) {
		list = append(list, Member{
			Node: api.NullString(cluster.NodeName), Status: api.PeerSelf,
			JobSetID: api.NullString(cluster.JobSetID), Stopping: cluster.Stopping, Slow: cluster.Slow, Tags: cluster.Tags,
		})
	}
	for _, p := range cluster.Peers {
		list = append(list, Member{
			Host: api.NullString(p.Host), Node: p.NodeName, Status: p.Status, JobSetID: p.JobSetID,
			LastSeen: p.LastSeen, LastError: p.LastError, Stopping: p.Stopping, Slow: p.Slow,
			Clock: p.Clock, Tags: p.Tags, NoSharedJobs: p.NoSharedJobs,
		})
	}
	for _, m := range cluster.Roster {
		host := cmp.Or(m.Address, election.ConfinedHost(m.Name))
		row := Member{Host: api.NullString(host), Node: api.NullString(m.Name), Status: cmp.Or(render.If(m.Vote, "voter"), StatusNoVote), JobSetID: api.NullString(m.JobSetID), NoVote: !m.Vote}
		i := slices.IndexFunc(list, func(listed Member) bool { return listed.Node == row.Node })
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
		list[i].Drained = DrainOf(cluster, string(m.Node)) != nil
	}
	return list
}
