package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
)

// MaxBody is the size limit of a body that Ask sends and of the answer, in bytes.
const MaxBody = 900_000

const (
	maxAsks = 2 // requests of Ask at a time per session, so that other requests do not wait for them

	// A peer answers only after it has connected to this node too. Ask repeats a request
	// that came too early for that.
	bindTimeout = time.Second
	bindPause   = 20 * time.Millisecond
)

// ErrUnreachable is returned by Ask if there is no session to the peer, or if the peer cannot connect to this node and
// so does not know that the request is from a member.
var ErrUnreachable = errors.New("no connection to the peer")

// Member is a process of the cluster.
type Member struct {
	InstanceID string
	NodeName   string
	Confined   bool // it is a confined worker
	Confining  bool // this node is a confined worker
	Bystander  bool // the confined worker at either end is a bystander, and polls rarely
}

// Reachable lists the processes that Ask can reach now, one per peer.
func (m *Manager) Reachable() []Member { return m.reachableAmong(m.links()) }

// Trusted is like Reachable, but omits confined workers.
func (m *Manager) Trusted() []Member { return m.reachableAmong(m.registry.dialledLinks()) }

// Find returns the element of Reachable that has an instance ID.
func (m *Manager) Find(instance string) (_ Member, found bool) {
	members := m.reachableAmong(m.registry.linksTo(instance))
	if len(members) == 0 || members[0].InstanceID != instance {
		return Member{}, false
	}
	return members[0], true
}

// FindConfined returns the element of Reachable for the confined worker with a name.
func (m *Manager) FindConfined(node string) (_ Member, found bool) {
	l := m.registry.linkAt(election.ConfinedHost(node))
	if l == nil {
		return Member{}, false
	}
	return m.Find(l.instance())
}

func (m *Manager) reachableAmong(links []*link) []Member {
	members := make([]Member, 0, len(links))
	seen := map[string]bool{m.cfg.InstanceID: true} // Two hosts can lead to one process.
	for _, l := range links {
		instance := l.instance()
		if seen[instance] || m.registry.route(instance) == nil {
			continue
		}
		seen[instance] = true
		name := l.name
		if name == "" {
			name = nodeName(m.View(), instance)
		}
		members = append(members, Member{
			InstanceID: instance, NodeName: name, Confined: l.toConfined(), Confining: m.cfg.confined(), Bystander: l.bystander.Load(),
		})
	}
	return members
}

// Ask sends body to the process with the given instance ID, and returns the answer of its Config.Serve. The error is
// ErrUnreachable, or comes from Serve, the connection or ctx.
//
// A request times out after five seconds without progress, or later on a busy link or that of a bystander. A slow peer can make a request last
// for minutes, so a caller that cannot wait must set a deadline.
func (m *Manager) Ask(ctx context.Context, instance string, body json.RawMessage) (json.RawMessage, error) {
	if len(body) > MaxBody {
		return nil, fmt.Errorf("a request of %d bytes: at most %d are allowed", len(body), MaxBody)
	}
	if !m.enter() {
		return nil, ErrUnreachable
	}
	defer m.leave()
	ctx, cancel := context.WithTimeout(ctx, maxTransfer)
	defer cancel()
	for began := time.Now(); ; {
		s := m.registry.route(instance)
		if s == nil {
			return nil, ErrUnreachable
		}
		answer, err := s.askRecords(ctx, body)
		if !errors.Is(err, ErrUnreachable) || time.Since(began) > m.cfg.timeouts.bind {
			return answer, err
		}
		if timing.Sleep(ctx, bindPause) != nil {
			return nil, ctx.Err()
		}
	}
}

// askRecords sends one request of Ask over the session.
func (s *session) askRecords(ctx context.Context, body json.RawMessage) (json.RawMessage, error) {
	if err := s.asks.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.asks.Release(1)
	r, err := s.ask(ctx, &request{Type: typeRecords, Records: body})
	switch {
	case err != nil:
		return nil, err
	case r.Answer != nil && r.Answer.Refusal == election.RefusedUnbound:
		return nil, ErrUnreachable
	}
	return r.Records, nil
}

// answerRecords lets serve, which may be nil, answer a request of a peer's Ask.
func answerRecords(serve func(string, json.RawMessage) (json.RawMessage, error), instance string, body json.RawMessage) *response {
	if serve == nil {
		return &response{Error: unknownType}
	}
	answer, err := serve(instance, body)
	if err == nil && len(answer) > MaxBody {
		err = fmt.Errorf("an answer of %d bytes: at most %d are allowed", len(answer), MaxBody)
	}
	if err != nil {
		return &response{Error: err.Error()}
	}
	return &response{Records: answer}
}
