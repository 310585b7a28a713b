package agent

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history/replication"
)

// withOutsiders adds to gossip the members that it does not connect with this node, because one of the two has no
// vote. The ledger reaches them through the roster.
type withOutsiders struct {
	replication.Network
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

func (n withOutsiders) Reachable() []replication.Peer {
	peers := n.Network.Reachable()
	for _, name := range n.members.Outsiders() {
		peers = append(peers, replication.Peer{Process: outsider + name, Node: name})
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

// Outsiders asks the members that gossip does not connect with this node for the state of their jobs, for a second at most.
func (r *peers) Outsiders(ctx context.Context) (nodes []gossip.FleetNode) {
	for _, m := range r.members.Status().Members {
		if r.members.Outside(m.Name) {
			status := election.StatusAgreed
			if m.JobSet != r.config().JobSetID {
				status = election.StatusDrifted
			}
			nodes = append(nodes, gossip.FleetNode{NodeName: m.Name, Host: m.Address, Status: status})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answering := r.members.Outsiders()
	lists.Parallel(nodes, func(i int, n gossip.FleetNode) {
		var out reply
		if slices.Contains(answering, n.NodeName) {
			out, _ = r.ask(ctx, n.NodeName, peerRequest{Fleet: true})
		}
		if out.Fleet == nil {
			n.Status = election.StatusUnreachable
		} else {
			n.AsOf, n.Jobs, n.Truncated = time.Now(), out.Fleet.Jobs, out.Fleet.Truncated
		}
		nodes[i] = n
	})
	return nodes
}
