package roster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/retry"
)

// member returns the state of this node. It returns a Refusal if the node is not a member, or is a duplicate.
func (n *Node) member() (*state, error) {
	switch s := n.state.Load(); {
	case !s.usesRoster():
		return nil, Refusal("this agent is not in a cluster that was made by yacron2 cluster init")
	case !s.IsMember() || s.duplicateAddress != "":
		return nil, Refusal(s.seat().Barred)
	default:
		return s, nil
	}
}

// voter is like member, but also returns a Refusal if the node has no vote.
func (n *Node) voter() (*state, error) {
	s, err := n.member()
	if err == nil && !s.Roster.byKey(s.self).Vote {
		return nil, refuse("this node has no vote: run the command on %s", strings.Join(s.Roster.voters(), " or "))
	}
	return s, err
}

// change edits the agreed roster. It repeats attempts whose result is unknown, so edit must be idempotent.
func (n *Node) change(ctx context.Context, edit func(*Roster) error) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	refused := func(err error) bool { return errors.As(err, new(Refusal)) }
	err := retry.Call(ctx, refused, func() error { return n.try(ctx, edit) })
	if err != nil && !refused(err) {
		return fmt.Errorf("the change was not confirmed, but may still take effect: %w", err)
	}
	return err
}

// try makes one attempt to change the roster. It calls edit only if the roster still lists this node.
func (n *Node) try(ctx context.Context, edit func(*Roster) error) error {
	s, err := n.voter()
	if err != nil {
		return err
	}
	removed := false
	_, err = n.setting.Update(ctx, func(value []byte) ([]byte, error) {
		r := decode(value)
		if r == nil {
			return nil, errors.New("the stored member list cannot be read")
		}
		removed = r.byKey(s.self) == nil
		if removed {
			return value, nil // no error, so that this node learns of its removal
		}
		if err := edit(r); err != nil {
			return nil, err
		}
		if !bytes.Equal(r.encode(), value) {
			r.Version++
		}
		return r.encode(), nil
	})
	if err == nil && removed {
		return errRemoved
	}
	return err
}

// decides reports whether this node makes the automatic changes to the roster, because it is the leader or the only
// voter.
func (s *state) decides(cluster Cluster) bool {
	return s.IsMember() && (cluster.Leads || slices.Equal(s.Roster.voters(), []string{s.Name}))
}

// advance takes the next step of a change of votes, if this node decides.
func (n *Node) advance(ctx context.Context) error {
	s := n.state.Load()
	cluster := n.cfg.Cluster()
	if !s.decides(cluster) {
		return nil
	}
	step := func(r *Roster) error {
		r.advance(s.Name, cluster.Store, func(m Member) bool {
			c := n.contacts.get(m.Key)
			hasSameJobs := !c.asWorker && s.JobSet.Matches(c.jobSet)
			return c.synced && hasSameJobs && c.ahead.Abs() <= election.ClockSkew
		}, n.cfg.Now())
		return nil
	}
	next := s.Roster.clone()
	_ = step(next)
	sameVote := func(a, b Member) bool { return a.Vote == b.Vote && a.Leaving == b.Leaving }
	if reflect.DeepEqual(next.Store, s.Roster.Store) && slices.EqualFunc(next.Members, s.Roster.Members, sameVote) {
		return nil
	}
	return n.try(ctx, step)
}

// Remove removes a member, and returns the names of the members that do not have the new roster yet. force allows a
// removal that leaves only one voter. See Invite for the errors.
func (n *Node) Remove(ctx context.Context, name string, force bool) (behind []string, err error) {
	s, err := n.voter()
	if err != nil {
		return nil, err
	}
	reached := n.pollMembers(ctx)
	target := s.Roster.byName(name)
	gone := func(r *Roster) bool { return target != nil && r.byKey(target.Key) == nil }
	err = n.change(ctx, func(r *Roster) error {
		if gone(r) {
			return nil
		}
		return r.remove(name, force, n.cfg.Cluster().Store, reached)
	})
	// A node that removes itself may learn from a member that an unconfirmed attempt has succeeded.
	latest := n.state.Load()
	removedItself := name == s.Name && latest.Identity != nil && latest.Removed
	if err != nil && !removedItself {
		return nil, err
	}
	behind = slices.DeleteFunc(n.broadcast(ctx), func(other string) bool { return other == name })
	// Wait until the store has dropped the removed node, which counts as failed until then. A node that has removed
	// itself cannot observe this change, and does not wait.
	ctx, cancel := context.WithTimeout(ctx, changeTimeout/2)
	defer cancel()
	retry.Until(ctx, func() bool {
		_, err := n.voter()
		return err != nil || !slices.Contains(n.cfg.Cluster().Store.Nodes, name)
	})
	return behind, nil
}

// broadcast sends the roster to all members, and returns the names of the members that do not answer.
func (n *Node) broadcast(ctx context.Context) (behind []string) {
	synced := n.pollMembers(ctx)
	if s := n.state.Load(); s.Identity != nil {
		for _, m := range s.Roster.dialable() {
			if _, ok := synced[m.Name]; !ok {
				behind = append(behind, m.Name)
			}
		}
	}
	return behind
}

// Recover continues with the members that answer, after a majority of the voters is lost. It returns the sorted names
// of the surviving and the lost members. Confined workers are in neither list, and stay members. It changes nothing if
// keep is empty; otherwise keep must be the survivors. The error is a Refusal.
func (n *Node) Recover(ctx context.Context, keep []string) (survivors, lost []string, err error) {
	if _, err := n.member(); err != nil {
		return nil, nil, err
	}
	if n.Identity().IsConfined() {
		return nil, nil, Refusal("this node is a confined worker, and never gets a vote: run the command on another member")
	}
	reached := n.pollMembers(ctx) // this also gets the newest roster that a survivor has
	s, err := n.member()
	if err != nil {
		return nil, nil, err
	}
	if err := n.checkNoneTooOld(s.Roster); err != nil {
		return nil, nil, err
	}
	answers := func(name string) bool { _, ok := reached[name]; return ok }
	for _, m := range s.Roster.dialable() {
		if answers(m.Name) {
			survivors = append(survivors, m.Name)
		} else {
			lost = append(lost, m.Name)
		}
	}
	slices.Sort(survivors)
	slices.Sort(lost)
	nonWorker := s.Roster.find(func(m Member) bool { return !m.isWorker() && answers(m.Name) })
	witness := s.Roster.find(func(m Member) bool { return answers(m.Name) && n.contacts.get(m.Key).reachesMajority })
	votersAnswer := s.Roster.hasMajority(survivors)
	switch store := n.cfg.Cluster().Store; {
	case votersAnswer && (store.Version == 0 || store.Majority(answers)):
		return nil, nil, Refusal("a majority of the voters is reachable, so there is nothing to recover: remove lost nodes with yacron2 cluster remove")
	case !votersAnswer && witness != nil:
		return nil, nil, refuse("%s still reaches a majority of the voters: repair this node's connection to them, "+
			"or try again if the voters have only just gone down", witness.Name)
	case s.IsWorker() && nonWorker != nil:
		return nil, nil, refuse("this node is a worker: run the command on %s", nonWorker.Name)
	case len(keep) == 0:
		return survivors, lost, nil
	case !slices.Equal(slices.Sorted(slices.Values(keep)), survivors):
		return nil, nil, refuse("the reachable members are now %s: nothing was changed", strings.Join(survivors, ", "))
	}
	r := s.Roster.clone()
	r.recover(s.Name, survivors, n.cfg.Now())
	n.log.Warn("recovering: continuing without a majority of the former members", "lost", strings.Join(lost, ","))
	_ = n.adopt(r, false) // Status reports a failed write
	n.broadcast(ctx)
	return survivors, lost, nil
}
