package agent

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/ledger"
)

// withOutsiders adds to gossip the members that it does not connect with this node, because one of the two has no
// vote. The ledger reaches them through the roster.
type withOutsiders struct {
	ledger.Network
	members *roster.Node
	node    func() string
}

// outsider, followed by the name of such a member, takes the place of its instance ID.
const outsider = "member "

// outsideMessage is a message of the ledger that goes through the roster.
type outsideMessage struct {
	Process string          `json:"process"` // the sender
	Body    json.RawMessage `json:"body"`
}

func (n withOutsiders) Reachable() []ledger.Peer {
	peers := n.Network.Reachable()
	for _, name := range n.members.Outsiders() {
		peers = append(peers, ledger.Peer{Process: outsider + name, Node: name})
	}
	return peers
}

func (n withOutsiders) Ask(ctx context.Context, process string, body json.RawMessage) (json.RawMessage, error) {
	name, outside := strings.CutPrefix(process, outsider)
	if !outside {
		return n.Network.Ask(ctx, process, body)
	}
	request, err := json.Marshal(peerRequest{Records: &outsideMessage{outsider + n.node(), body}})
	if err != nil {
		return nil, err
	}
	return n.members.Ask(ctx, name, request)
}
