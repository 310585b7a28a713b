package roster

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
)

// Identity returns the node's present identity, which must not be changed; nil if it has none.
func (n *Node) Identity() *Identity { return n.state.Load().Identity }

// HasOtherMembers reports whether the node is a member of a cluster with further nodes. id may be nil.
func (id *Identity) HasOtherMembers() bool { return id.IsMember() && len(id.Roster.Members) > 1 }

// IsOnlyVoter reports whether the node is a member, and no other member has a vote. id may be nil.
func (id *Identity) IsOnlyVoter() bool {
	return id.IsMember() && slices.Equal(id.Roster.voters(), []string{id.Name})
}

// MembershipStatus is what the other voters say about a member.
type MembershipStatus struct {
	Running []string // the voters that answer, and count the node as a member
	Removed bool     // voters answer, and all of them have removed the node
}

// AskVoters asks the other members with a vote about this node. It needs no running Node, and changes nothing on the
// others. id may be nil.
func (id *Identity) AskVoters(ctx context.Context, dial Dialer) (status MembershipStatus) {
	if !id.IsMember() {
		return status
	}
	certificate := id.certificate()
	answers := make([]*message, len(id.Roster.Members))
	lists.Parallel(id.Roster.Members, func(i int, m Member) {
		if m.Vote && m.Name != id.Name {
			empty := &message{Body: json.RawMessage(emptyBody)}
			if id.IsConfined() {
				empty = &message{ListedIn: id.listedIn()}
			}
			answers[i], _ = dial.call(ctx, certificate, m.contact(), empty, time.Now) // after an error, the answer is nil
		}
	})
	for i, answer := range answers {
		if answer != nil && !answer.Removed {
			status.Running = append(status.Running, id.Roster.Members[i].Name)
		}
	}
	answered := slices.ContainsFunc(answers, func(answer *message) bool { return answer != nil })
	status.Removed = answered && len(status.Running) == 0
	return status
}

// greet sends one request to a member. It does not need a running Node.
func (id *Identity) greet(ctx context.Context, to contact) (*message, error) {
	return Dialer(nil).call(ctx, id.certificate(), to, &message{ListedIn: id.listedIn()}, time.Now)
}
