package httpapi

import (
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

func (h *handler) cluster(w http.ResponseWriter, _ *http.Request) error {
	c := apiCluster(h.Cluster.State())
	if c.Enabled {
		c.Certificates, c.Troubles = h.Certificates(), h.Cluster.Troubles()
		if h.Loaded().Failure != nil {
			c.Troubles = append(c.Troubles, "the last reload failed, and the previous configuration stays in effect: run yacron2 reload to see the errors")
		}
	}
	return h.json(w, c)
}

// apiCluster converts the result of Cluster.State.
func apiCluster(v *election.View, failure error) api.Cluster {
	if v == nil {
		return api.Cluster{Error: errorText(failure)}
	}
	c := api.Cluster{
		Enabled:             true,
		Backend:             v.Backend(),
		NodeName:            v.NodeName(),
		JobSetID:            v.JobSetID(),
		ClusterSize:         v.Size(),
		Quorum:              v.Quorum(),
		ElectLeader:         v.ElectLeader(),
		Distribution:        string(v.Distribution()),
		Conflict:            v.Conflict(),
		ConflictNames:       v.ConflictNames(),
		ConflictingSizes:    v.ConflictingSizes(),
		ConflictingPolicies: v.ConflictingPolicies(),
		Quorate:             v.Quorate(),
		InstanceID:          v.InstanceID(),
		Stopping:            v.Stopping(),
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
	c.Agreeing = 1 + len(v.MutualAgreeing())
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
			Tags:           p.Tags,
			Clock:          apiClock(p.Skew),

			CertificateExpires: api.At(p.CertificateExpires),
			Members:            apiMembers(p.Members),
			ClusterSize:        p.DeclaredSize,
			Distribution:       string(p.DeclaredPolicy),
			ElectLeader:        p.DeclaredElectLeader,
		})
	}
	return c
}

func apiMembers(members []election.Member) []api.ToldMember {
	var list []api.ToldMember
	for _, m := range members {
		list = append(list, api.ToldMember{NodeName: m.NodeName, InstanceID: m.InstanceID, Agreed: m.Agreed, Stopping: m.Stopping})
	}
	return list
}

func apiClock(s *election.Skew) *api.Clock {
	if s == nil {
		return nil
	}
	return &api.Clock{
		Ahead: s.Ahead.Round(time.Microsecond).Seconds(), Within: s.Error.Round(time.Microsecond).Seconds(), Excessive: s.Excessive,
	}
}
