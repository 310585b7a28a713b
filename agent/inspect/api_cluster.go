package inspect

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// APICluster converts the result of Cluster.State.
func APICluster(v *election.View, failure error) api.Cluster {
	if v == nil {
		return api.Cluster{Error: errorText(failure)}
	}
	c := api.Cluster{
		Enabled:             true,
		Backend:             v.State().Backend,
		NodeName:            v.NodeName(),
		JobSetID:            v.JobSetID(),
		ClusterSize:         v.Size(),
		Quorum:              v.Quorum(),
		ElectLeader:         v.ElectLeader(),
		Distribution:        string(v.Distribution()),
		Conflict:            v.Conflict(),
		ConflictNames:       v.Conflicts().Names,
		ConflictingSizes:    v.Conflicts().Sizes,
		ConflictingPolicies: v.Conflicts().Policies,
		Quorate:             v.Quorate(),
		InstanceID:          v.InstanceID(),
		Stopping:            v.Stopping(),
		Slow:                v.State().Slow,
		Tags:                v.State().Tags,
	}
	c.SizeConflict = len(c.ConflictingSizes) > 0
	c.PolicyConflict = len(c.ConflictingPolicies) > 0
	// Under spread every job has its own owner, and there is no leader.
	if v.Distribution() != election.Spread {
		c.Leader = api.NullString(v.Leader())
		c.IsLeader = v.IsLeader()
	}
	if lease := v.Lease(); lease != nil {
		identity, own := lease.Detail["identity"].(string)
		if !own {
			identity = v.NodeName()
		}
		c.Lease = &api.Lease{
			Identity: identity,
			Holder:   api.NullString(lease.Holder),
			Expiry:   api.Expiry{Time: lease.Expiry},
			Detail:   lease.Detail,
		}
		return c
	}
	c.Agreeing, c.Worker = v.Agreeing(), v.Worker()
	c.Confined = v.Confined()
	c.Peers = slices.Grow(c.Peers, len(v.Peers()))
	for _, p := range v.Peers() {
		c.Peers = append(c.Peers, api.Peer{
			Host:           p.Host,
			Status:         string(p.Status),
			JobSetID:       api.NullString(p.JobSetID),
			NodeName:       api.NullString(p.NodeName),
			LastSeen:       api.At(p.LastSeen),
			LastError:      api.NullString(p.LastError),
			MismatchStreak: p.MismatchStreak,
			InstanceID:     p.InstanceID,
			Stopping:       p.Stopping,
			Impaired:       p.Impaired,
			Slow:           p.Slow,
			NoMajority:     v.IsHalfConnected(&p),
			Worker:         p.Worker,
			Confined:       p.Confined,
			Indirect:       p.Indirect,
			NoSharedJobs:   p.NoSharedJobs,
			OlderVersion:   p.TooOld,
			Tags:           p.Tags,
			Clock:          apiClock(p.Skew),

			CertificateExpires: api.At(p.CertificateExpires),
			CertificateRenewAt: api.At(p.CertificateRenewAt),
			Members:            lists.Map(p.Members, apiMember),
			ClusterSize:        p.DeclaredSize,
			Distribution:       string(p.DeclaredPolicy),
			ElectLeader:        p.DeclaredElectLeader,
		})
	}
	return c
}

func apiMember(m election.Member) api.ToldMember {
	return api.ToldMember{NodeName: m.NodeName, InstanceID: m.InstanceID, Agreed: m.Agreed, Stopping: m.Stopping}
}

func apiClock(s *election.Skew) *api.Clock {
	if s == nil {
		return nil
	}
	return &api.Clock{
		Ahead: s.Ahead.Round(time.Microsecond).Seconds(), Within: s.Error.Round(time.Microsecond).Seconds(), Excessive: s.Excessive,
	}
}

// AddRoster completes the view of a cluster that was made by "cluster init".
func AddRoster(c *api.Cluster, s roster.Status) {
	c.ClusterID, c.NoVote, c.Troubles = s.ID, s.NoVote, append(c.Troubles, s.Troubles...)
	voters := 0
	for _, m := range s.Members {
		c.Roster = append(c.Roster, APIRosterMember(m))
		if m.Vote {
			voters++
		}
	}
	if s.NoVote != "" && len(c.Peers) == 0 { // such a node knows nothing of the election
		c.ClusterSize, c.Quorum, c.Agreeing, c.Stopping = max(voters, 1), election.Quorum(voters), 0, false
	}
}

// APIRosterMember converts an entry of the member list.
func APIRosterMember(m roster.MemberStatus) api.RosterMember {
	role := api.RoleVoter
	if m.Worker {
		role = api.RoleWorker
	}
	return api.RosterMember{
		Name: m.Name, Address: m.Address, Vote: m.Vote, Role: role, Version: m.Version, JobSetID: m.JobSet, Note: m.Note,
		Confined: m.Confined, Tags: m.Tags, RemoveAfter: m.RemoveAfter.Seconds(),
	}
}
