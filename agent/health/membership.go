package health

import (
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/shell"
)

// Membership determines which command takes a lost node out of the cluster, and where the command works. The zero
// value describes a lease backend, on which any node can remove any other.
type Membership struct {
	Static   bool // The members are listed in cluster.peers.
	Worker   bool // The evaluating node has no vote.
	Confined bool // The evaluating node is a confined worker.
	// Present lists the voters that answer, and Missing lists the other voters.
	Present, Missing []string
	Untrusted        []Host   // TLS authentication fails with these missing voters.
	TooOld           []string // These missing voters are refused because of their version.
}

// MajorityLost reports whether too few voters answer to run Leader jobs or to change the members.
func (m Membership) MajorityLost() bool {
	return len(m.Missing) > 0 && len(m.Present) < election.Quorum(len(m.Present)+len(m.Missing))
}

// someVoter returns a voter for the user to ask, by name if one answers.
func (m Membership) someVoter() string {
	if len(m.Present) == 0 {
		return "a voter"
	}
	return m.Present[0]
}

// ifGone returns the advice and the command for a node that may never return.
func (m Membership) ifGone(node string) (advice, command string) {
	const gone = "If the node is gone for good"
	where := ""
	if m.Worker && len(m.Present) > 0 {
		where = ", on " + m.Present[0]
	}
	switch {
	case len(m.TooOld) > 0 && m.MajorityLost(), slices.Contains(m.TooOld, node):
		return "Upgrade the voters that are refused (" + list(m.TooOld) + "), and check the result", members
	case m.Static:
		return "Remove nodes that are gone for good from cluster.peers, then on each remaining node", reload
	case m.Confined && len(m.Present) == 0:
		return "To see why this worker cannot reach any voter", members
	case m.MajorityLost():
		return "Only if the missing voters (" + list(m.Missing) + ") are gone for good, and not just cut off" + where, "yacron2 cluster recover"
	case slices.Contains(m.Missing, node) && len(m.Present)+len(m.Missing) == 3:
		return gone + " (the cluster then tolerates no failure until a third node joins)" + where, shell.Command("cluster remove", node, "-force")
	}
	return gone + where, shell.Command("cluster remove", node)
}

// ExplainLostMajority completes the problem of a missing quorum. It adds the missing voters, the
// jobs that have stopped, and how to recover.
func (l *List) ExplainLostMajority(m Membership, jobs []string) {
	i, listed := l.index[Key(api.KindTrouble, CodeNoQuorum, "")]
	if !listed {
		return
	}
	advice, command := m.ifGone("")
	p := &l.Problems[i]
	p.Jobs = jobs
	p.Cause = "there is no majority, so Leader jobs have stopped on " + list(m.Present) + ". Voters that do not answer: " + list(m.Missing)
	p.Repair = "Start the missing agents, or repair the network. " + advice + ": " + command
	for _, host := range m.Untrusted {
		p.Cause += ". Authentication with " + host.Name + " fails: " + host.Untrusted
	}
	if len(m.Untrusted) > 0 {
		p.Repair = m.certificateRepair(p.Repair)
	}
	for _, name := range m.TooOld {
		p.Cause += ". The " + tooOldCause(name)
		p.Repair = tooOldRepair
	}
}

// certificateRepair returns the advice for nodes that cannot be authenticated. Users manage the certificates only if the
// members are static. In a cluster made by "cluster init", the usual advice applies, because the node was probably replaced.
func (m Membership) certificateRepair(usual string) string {
	if !m.Static {
		return usual
	}
	return "Renew or correct the certificates in cluster.tls; the agents load the new files automatically. To check the result: " + members
}
