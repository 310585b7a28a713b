package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
)

// findMembership describes the voters among the hosts.
func (s *snapshot) findMembership() (m health.Membership) {
	cluster := s.local.Config().Cluster
	if cluster == nil || s.view == nil || s.view.Lease() != nil {
		return m
	}
	m = health.Membership{Static: !cluster.HasRoster(), Worker: s.view.Worker(), Confined: s.view.Confined()}
	for _, host := range s.hosts {
		switch {
		case host.Worker:
		case host.Down:
			m.Missing = append(m.Missing, host.Name)
			if host.Untrusted != "" {
				m.Untrusted = append(m.Untrusted, host)
			}
			if host.TooOld {
				m.TooOld = append(m.TooOld, host.Name)
			}
		default:
			m.Present = append(m.Present, host.Name)
		}
	}
	slices.Sort(m.Missing)
	slices.Sort(m.Present)
	slices.Sort(m.TooOld)
	return m
}

// forwardsTo reports whether job commands that are given to this node can act on a host. For this node itself, it
// reports whether the commands of other nodes can.
func (s *snapshot) forwardsTo(name string) bool {
	if s.view == nil || s.view.Lease() != nil {
		return false
	}
	if web := s.local.Config().Web; name == s.runs.Node {
		return web == nil || web.RemoteStart
	}
	return !s.view.Confined() && !slices.ContainsFunc(s.otherHosts[name], func(h health.Host) bool {
		return h.Report.NoRemoteStart || h.Confined && s.view.Worker()
	})
}

// leaderJobs returns the names of the enabled jobs that need a majority.
func (s *snapshot) leaderJobs() (names []string) {
	for _, job := range s.local.Config().Jobs {
		if job.ClusterPolicy == election.Leader && !job.SwitchedOff() {
			names = append(names, job.Name)
		}
	}
	return names
}

// authenticationError returns why TLS authentication with a peer fails, or "".
func authenticationError(p *election.Peer) string {
	if p.Status != election.StatusUntrusted {
		return ""
	}
	return p.LastError
}
