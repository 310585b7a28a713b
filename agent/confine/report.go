package confine

import (
	"errors"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// Report keeps what a worker says about itself and about its agreement with the voters. Nodes take tags, journals and
// readiness also from what one peer reports of another, so all of that is left out.
func (g *Guard) Report(worker string, r election.Report) (election.Report, error) {
	s := g.sender(worker)
	if s == nil {
		return election.Report{}, errNoMember
	}
	r = allowedFields(report, r)
	own, err := s.ownMember(r)
	if err != nil {
		return election.Report{}, err
	}

	members := []election.Member{own}
	for _, m := range r.Members {
		listed := slices.ContainsFunc(members, func(other election.Member) bool { return other.NodeName == m.NodeName })
		if s.voters[m.NodeName] && !listed {
			members = append(members, election.Member{NodeName: m.NodeName, InstanceID: m.InstanceID, Agreed: m.Agreed})
		}
	}
	r.Members = members
	r.MutualAgreeing = slices.DeleteFunc(r.MutualAgreeing, func(node string) bool { return !s.voters[node] })
	r.RanRebootJobs = slices.DeleteFunc(r.RanRebootJobs, func(job string) bool { return !s.hasState(job) })
	return r, nil
}

// ownMember returns the worker's entry among the members of its report.
func (s *sender) ownMember(r election.Report) (election.Member, error) {
	i := slices.IndexFunc(r.Members, func(m election.Member) bool { return m.InstanceID == r.InstanceID })
	if i < 0 {
		return election.Member{}, errors.New("the worker is missing from its own member list")
	}
	claimed := r.Members[i]
	if err := s.claimReplicaID(scheduler.ReplicaIDOf(core.Holder(claimed.Holder))); err != nil {
		return election.Member{}, err
	}

	// Each voter passes the readiness on, so it must stay small.
	var derived election.State
	derived.SetLacks(r.Lacks)
	derived.Readiness.Truncated = claimed.Readiness.Truncated

	return election.Member{
		NodeName: s.name, InstanceID: r.InstanceID, Tags: s.tags, Agreed: true, Stopping: r.Stopping,
		Impaired: claimed.Impaired, Slow: claimed.Slow,
		Holder: claimed.Holder, NoSharedJobs: claimed.NoSharedJobs, Readiness: derived.Readiness,
	}, nil
}
