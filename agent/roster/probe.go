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

// RunningVoters returns the other members with a vote that answer now, and still count this node as a member. It needs
// no running Node, and changes nothing on the others. id may be nil.
func (id *Identity) RunningVoters(ctx context.Context, dial Dialer) []string {
	if !id.IsMember() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	certificate := id.certificate()
	names := make([]string, len(id.Roster.Members))
	lists.Parallel(id.Roster.Members, func(i int, m Member) {
		if !m.Vote || m.Name == id.Name {
			return
		}
		empty := &message{Body: json.RawMessage("{}")}
		answer, err := dial.call(ctx, certificate, m.contact(), empty, time.Now)
		if err == nil && !answer.Removed {
			names[i] = m.Name
		}
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
