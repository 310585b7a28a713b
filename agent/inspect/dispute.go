package inspect

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/election"
)

// Dispute returns nil unless the jobs of this node are outvoted. It asks no other node.
func (n Local) Dispute() *health.Dispute {
	view := n.View()
	if view == nil || !n.Elects() {
		return nil
	}
	if lease := view.Lease(); lease != nil {
		if !slices.Contains(lease.Differing, view.NodeName()) {
			return nil
		}
		return &health.Dispute{Winners: []string{view.Leader()}}
	}
	own := n.Config().JobSetID
	if view.State().Barred != "" {
		return n.disputeWithoutVote(own)
	}
	jobSets := make(map[string]string)
	if !view.Worker() {
		jobSets[view.NodeName()] = own
	}
	voters := slices.DeleteFunc(slices.Clone(view.Voters()), func(p election.Peer) bool {
		return !p.Status.Fresh() || p.Status == election.StatusSelf
	})
	for _, p := range voters { // Voters with the same jobs have different IDs if their env_files differ.
		first := slices.IndexFunc(voters, func(other election.Peer) bool { return other.JobSet().Matches(p.JobSet()) })
		jobSets[p.NodeName] = voters[first].JobSetID
	}
	return health.DisputeAmong(own, jobSets, view.Size())
}

// disputeWithoutVote is dispute for a member that knows the voters only from the roster.
func (n Local) disputeWithoutVote(own string) *health.Dispute {
	jobSets, voters := make(map[string]string), 0
	for _, m := range n.Members.Status().Members {
		if !m.Vote {
			continue
		}
		voters++
		if m.JobSet != "" {
			jobSets[m.Name] = m.JobSet
		}
	}
	return health.DisputeAmong(own, jobSets, voters)
}

// CompareWait bounds how long a list of jobs waits for another node.
const CompareWait = time.Second

// disputes finds out which jobs a dispute is about. It keeps the newest comparison, because dashboards poll.
type disputes struct {
	local  Local
	peers  *peer.Client
	newest atomic.Pointer[comparison]
}

// comparison is how one job set differs from another.
type comparison struct {
	own, other      string
	lacked, changed map[string]bool
}

// newComparison names no jobs if it cannot name all, because the others would appear to run.
func newComparison(own, other string, differences config.JobDifferences) *comparison {
	c := &comparison{own: own, other: other}
	if differences.Partial() {
		return c
	}
	c.lacked, c.changed = map[string]bool{}, map[string]bool{}
	for _, job := range differences.Missing {
		c.lacked[job] = true
	}
	for job := range differences.Changed {
		c.changed[job] = true
	}
	return c
}

// current is Local.dispute with the names of the jobs, if a winner tells them.
func (s *disputes) current(ctx context.Context) *health.Dispute {
	own, dispute := s.local.Config().JobSetID, s.local.Dispute()
	if dispute == nil || dispute.JobSet == "" {
		return dispute
	}
	known := s.newest.Load()
	if known == nil || known.own != own || known.other != dispute.JobSet {
		ctx, cancel := context.WithTimeout(ctx, CompareWait)
		defer cancel()
		differences, err := s.peers.Differences(ctx, dispute.Winners[0])
		if err != nil {
			return dispute
		}
		known = newComparison(own, dispute.JobSet, differences)
		s.newest.Store(known)
	}
	dispute.Lacked, dispute.Changed = known.lacked, known.changed
	return dispute
}
