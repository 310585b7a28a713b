package roster

import (
	"context"
	"errors"
	"fmt"
)

const departingText = "this node is leaving its cluster, and no longer starts the cluster's jobs: " +
	"finish with `yacron2 cluster leave`, or restart the agent to remain a member"

// BeginLeave makes this worker give up the shared jobs, until Leave fails or the agent restarts. It does nothing on a
// worker that has already been removed. The error is a Refusal.
func (n *Node) BeginLeave() error {
	if n.Identity().isRemovedWorker() {
		return nil
	}
	s, err := n.member()
	if err != nil {
		return err
	}
	if !s.IsWorker() {
		return onlyWorkersLeave(s.Name)
	}
	n.setDeparting(true)
	return nil
}

func onlyWorkersLeave(name string) error {
	return refuse("only a worker can leave by itself: use yacron2 cluster remove %s", name)
}

func (id *Identity) isRemovedWorker() bool { return id != nil && id.Removed && id.WasWorker }

func (n *Node) setDeparting(departing bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := *n.state.Load()
	s.departing = departing
	n.state.Store(&s)
	n.cfg.Moved()
	n.Changed()
}

// Leave asks the voters to remove this worker. See Invite for the errors.
func (n *Node) Leave(ctx context.Context) error {
	defer n.setDeparting(false)
	s, err := n.member()
	if n.Identity().isRemovedWorker() {
		return nil
	}
	if err != nil {
		return err
	}
	for _, voter := range s.Roster.voters() {
		err = n.askToLeave(ctx, s, s.Roster.byName(voter))
		if err == nil {
			n.retire(s.self)
			return nil
		}
		if errors.As(err, new(Refusal)) {
			return err
		}
	}
	return fmt.Errorf("no voter has confirmed the removal, so this node continues as a member: %w", err)
}

func (n *Node) askToLeave(ctx context.Context, s *state, voter *Member) error {
	answer, err := n.cfg.Dial.call(ctx, s.cert, voter.contact(), &message{Leave: true, ListedIn: s.listedIn()}, n.cfg.Now)
	if err == nil && !answer.Removed {
		return fmt.Errorf("%s has ignored the request", voter.Name)
	}
	return err
}

// removeOnRequest removes a worker at its own request.
func (n *Node) removeOnRequest(ctx context.Context, from Member, answer *message) error {
	if _, err := n.voter(); err != nil {
		return errNoVoter
	}
	err := n.change(ctx, func(r *Roster) error {
		if m := r.byKey(from.Key); m != nil && !m.isWorker() {
			return onlyWorkersLeave(m.Name)
		}
		r.drop(func(m Member) bool { return m.Key == from.Key })
		return nil
	})
	if err != nil {
		return err
	}
	n.cfg.Left(from.Name)
	answer.Removed = true
	return nil
}
