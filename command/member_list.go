package command

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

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

func (m member) name() string { return cmp.Or(string(m.Node), string(m.Host)) }

func (m member) agrees() bool { return m.Status == api.PeerAgreed || m.Status == api.PeerSelf }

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
