package peer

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

// WithNonVoters adds to gossip the members on version 0.3 that it does not connect with this node, because one of the
// two has no vote. Their records are replicated through the roster. node returns the name of this node.
func WithNonVoters(voters replication.Network, members *roster.Node, node func() string) replication.Network {
	return withNonVoters{voters, members, node}
}

type withNonVoters struct {
	replication.Network
	members *roster.Node
	node    func() string
}

// memberPrefix, followed by the name of such a member, takes the place of its instance ID.
const memberPrefix = "member "

// relayedMessage is a message of package replication that goes through the roster.
type relayedMessage struct {
	Process string          `json:"process"` // the sender
	Body    json.RawMessage `json:"body"`
}

func (n withNonVoters) Reachable() []replication.Peer {
	return append(n.Network.Reachable(), n.outsiders()...)
}

func (n withNonVoters) Trusted() []replication.Peer {
	return append(n.Network.Trusted(), n.outsiders()...)
}

func (n withNonVoters) Find(process string) (replication.Peer, bool) {
	for _, p := range n.outsiders() {
		if p.Process == process {
			return p, true
		}
	}
	return n.Network.Find(process)
}

func (n withNonVoters) outsiders() []replication.Peer {
	return lists.Map(n.members.Outsiders(), func(name string) replication.Peer {
		return replication.Peer{Process: memberPrefix + name, Node: name}
	})
}

func (n withNonVoters) Ask(ctx context.Context, process string, body json.RawMessage) (json.RawMessage, error) {
	name, outside := strings.CutPrefix(process, memberPrefix)
	if !outside {
		return n.Network.Ask(ctx, process, body)
	}
	message, err := json.Marshal(request{Records: &relayedMessage{memberPrefix + n.node(), body}})
	if err != nil {
		return nil, err
	}
	return n.members.Ask(ctx, name, message)
}

// NonVoters returns the members on version 0.3 that Cluster.Fleet lacks. It waits a second
// at most for the state of their jobs.
func (c *Client) NonVoters(ctx context.Context) (nodes []gossip.FleetNode) {
	for _, m := range c.Members.Status().Members {
		if c.Members.Outside(m.Name) {
			status := election.StatusAgreed
			if m.JobSet != c.Config().JobSetID {
				status = election.StatusDrifted
			}
			nodes = append(nodes, gossip.FleetNode{NodeName: m.Name, Host: m.Address, Status: status})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answering := c.Members.Outsiders()
	lists.Parallel(nodes, func(i int, n gossip.FleetNode) {
		var out reply
		if slices.Contains(answering, n.NodeName) {
			out, _ = c.ask(ctx, n.NodeName, request{Fleet: true})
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
