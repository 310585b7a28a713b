package roster

import (
	"errors"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/version"
)

// A node that is older than the previous release cannot join. If it is already a member, gossip refuses it, and this
// package ignores what it sends. It is still running, however, and may have a majority together with other old members.
// Neither side may therefore take the other side for lost, because a recovery would then create a second majority.

// errTooOld is the result of an exchange with such a member.
var errTooOld = errors.New("it runs a version before " + version.Oldest)

// featureFlags is part of each message. Without the flags, versions up to 0.10 can end an exchange with an error. Each
// side would then take the other side for lost.
type featureFlags struct {
	KnowsWorkers      bool `json:"knows_workers,omitempty"`
	KnowsConfined     bool `json:"knows_confined,omitempty"`
	KnowsLargeRosters bool `json:"knows_large_rosters,omitempty"`
}

var allFeatureFlags = featureFlags{KnowsWorkers: true, KnowsConfined: true, KnowsLargeRosters: true}

// senderIsTooOld returns false for a removal notice, which has no version.
func (m *message) senderIsTooOld() bool { return version.TooOld(m.Program) }

// refuseTooOld returns the Refusal of a join or a recovery in which an old node takes part.
func refuseTooOld(node, program string) error {
	return refuse("%s runs version %.20s, which is older than %s: %s", node, program, version.Oldest, version.UpgradeStep)
}

// answerTooOld tells an old member enough to keep it from recovering. The answer has no job-set ID, so an old leader
// does not give this node a vote.
func (n *Node) answerTooOld(answer *message) {
	if s := n.state.Load(); s.IsMember() {
		answer.Roster = s.Roster
		answer.ReachesMajority = n.reachesMajority(s)
	}
}

// checkNoneTooOld returns a Refusal if an old member has answered the latest exchange.
func (n *Node) checkNoneTooOld(r *Roster) error {
	for _, m := range r.dialable() {
		if latest := n.contacts.get(m.Key); errors.Is(latest.err, errTooOld) {
			return refuseTooOld(m.Name, latest.version)
		}
	}
	return nil
}

// recordVersion records the program version of a message's sender.
func (n *Node) recordVersion(from Key, m *message) {
	s := n.state.Load()
	if s.IsMember() && s.Roster.byKey(from) != nil && election.Printable(m.Program, maxName) {
		n.contacts.update(from, func(r *result) { r.version = m.Program })
	}
}
