package roster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/retry"
)

// MaxTTL is the longest life of an invitation.
const MaxTTL = 30 * 24 * time.Hour

// member returns the state of a node that is a member and no duplicate, or a Refusal.
func (n *Node) member() (*state, error) {
	switch s := n.state.Load(); {
	case s.Address == "":
		return nil, Refusal("this agent is not in a cluster that was made by yacron2 cluster init")
	case !s.IsMember() || s.twin != "":
		return nil, Refusal(s.seat().Barred)
	default:
		return s, nil
	}
}

// voter is member for a node that must have a vote.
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

// try is one attempt of change. edit gets only a roster that has this node.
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
			return value, nil // without an error, so that this node learns it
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

// advance takes the next step of a change of votes, if this node leads or is the only voter.
func (n *Node) advance(ctx context.Context) error {
	s, cluster := n.state.Load(), n.cfg.Cluster()
	if !s.IsMember() || !cluster.Leads && !slices.Equal(s.Roster.voters(), []string{s.Name}) {
		return nil
	}
	step := func(r *Roster) error {
		r.advance(s.Name, cluster.Store, func(m Member) bool {
			c := n.contacts.get(m.Key)
			return c.told && !c.asWorker && c.jobSet == s.JobSet && c.ahead.Abs() <= election.ClockSkew
		}, n.cfg.Now())
		return nil
	}
	next := s.Roster.clone()
	_ = step(next)
	if bytes.Equal(next.encode(), s.Roster.encode()) {
		return nil
	}
	return n.try(ctx, step)
}

// Terms are the options of an invitation.
type Terms struct {
	TTL     time.Duration
	Replace bool
	Worker  bool // The replacement of a worker is one in any case.
}

// Invite returns a token with which a node of that name can join once, until it expires. With Replace, the present
// member of that name is removed, and the result names the members that do not have that yet. Errors are a Refusal,
// or mean that the result is unknown.
func (n *Node) Invite(ctx context.Context, name string, terms Terms) (token string, expires time.Time, behind []string, err error) {
	ttl, replace := terms.TTL, terms.Replace
	s, err := n.voter()
	err = cmp.Or(err, CheckName(name))
	switch {
	case err != nil:
		return "", expires, nil, err
	case ttl < time.Second || ttl > MaxTTL:
		return "", expires, nil, Refusal("an invitation must last from 1 second to 30 days")
	case replace && name == s.Name:
		return "", expires, nil, refuse("a node cannot invite its own replacement: run the command on another member")
	}
	t := Token{Name: name, Secret: rand.Text()}
	if file, cluster, err := n.cfg.Signers(); err != nil {
		return "", expires, nil, refuse("cannot pass on apply.signers: %v", err)
	} else if cluster != "" {
		t.Signers, t.Cluster = hash(string(file)), cluster
	}
	invitation := Invitation{Name: name, Hash: hash(t.Secret), Expires: n.cfg.Now().Add(ttl).UTC().Truncate(time.Millisecond)}
	invitation.Worker = terms.Worker
	var reached map[string]string
	if replace || terms.Worker && !s.Roster.hasWorkers() { // The first worker needs the versions of all members.
		reached = n.survey(ctx)
	}
	err = n.change(ctx, func(r *Roster) error {
		if m := r.byName(name); replace && m != nil {
			invitation.Replaces = m.Vote || m.Replaces
			invitation.Worker = terms.Worker || m.Worker
			if err := r.remove(name, !terms.Worker, n.cfg.Cluster().Store, reached); err != nil {
				return err
			}
		} else if replace { // An earlier invitation may have removed the member, and has its role.
			earlier := slices.IndexFunc(r.Invitations, func(i Invitation) bool { return i.Name == name })
			if earlier < 0 {
				return refuse("the cluster has no member %q: invite it without -replace, and with -worker if it was one", name)
			}
			invitation.Worker = terms.Worker || r.Invitations[earlier].Worker
		}
		if terms.Worker {
			if err := n.checkWorkersKnown(r); err != nil {
				return err
			}
		}
		t.Contacts = []contact{r.byKey(s.self).contact()}
		for _, voter := range r.voters() {
			if voter != s.Name && len(t.Contacts) < maxContacts {
				t.Contacts = append(t.Contacts, r.byName(voter).contact())
			}
		}
		return r.invite(invitation, n.cfg.Now())
	})
	if err != nil {
		return "", expires, nil, err
	}
	if replace {
		behind = n.tell(ctx, reached)
	}
	return t.encode(), invitation.Expires, behind, nil
}

// Invitations returns those that are open, as far as this node knows. The error is a Refusal.
func (n *Node) Invitations() ([]Invitation, error) {
	s, err := n.member()
	if err != nil {
		return nil, err
	}
	return s.Roster.open(n.cfg.Now()), nil
}

// Revoke withdraws the invitation for a name. See Invite for the errors.
func (n *Node) Revoke(ctx context.Context, name string) error {
	seen := false
	return n.change(ctx, func(r *Roster) error {
		if _, found := r.revoke(name, n.cfg.Now()); !found && (!seen || r.byName(name) != nil) {
			return refuse("no invitation for %q is open", name)
		}
		seen = true
		return nil
	})
}

// Remove takes a member out, and returns the names of those that do not have the new roster yet. force allows
// that only one voter remains. See Invite for the errors.
func (n *Node) Remove(ctx context.Context, name string, force bool) (behind []string, err error) {
	s, err := n.voter()
	if err != nil {
		return nil, err
	}
	reached, target := n.survey(ctx), s.Roster.byName(name)
	gone := func(r *Roster) bool { return target != nil && r.byKey(target.Key) == nil }
	err = n.change(ctx, func(r *Roster) error {
		if gone(r) {
			return nil
		}
		return r.remove(name, force, n.cfg.Cluster().Store, reached)
	})
	// A node that removes itself may learn from a member that an unconfirmed attempt has succeeded.
	if now := n.state.Load(); err != nil && (name != s.Name || now.Identity == nil || !now.Removed) {
		return nil, err
	}
	behind = slices.DeleteFunc(n.tell(ctx, reached), func(other string) bool { return other == name })
	// Until the store has followed, the removed node counts as one that has failed. That node can't see the change.
	ctx, cancel := context.WithTimeout(ctx, changeTimeout/2)
	defer cancel()
	retry.Until(ctx, func() bool {
		_, err := n.voter()
		return err != nil || !slices.Contains(n.cfg.Cluster().Store.Nodes, name)
	})
	return behind, nil
}

// tell sends the roster to all members, and returns the names of those that do not answer. reached are those that
// did before.
func (n *Node) tell(ctx context.Context, reached map[string]string) (behind []string) {
	told := n.survey(ctx, slices.Collect(maps.Keys(reached))...)
	if s := n.state.Load(); s.Identity != nil {
		for _, m := range s.Roster.Members {
			if _, ok := told[m.Name]; !ok {
				behind = append(behind, m.Name)
			}
		}
	}
	return behind
}

// Recover continues with the members that answer, after a majority of the voters is lost. It returns the sorted
// names of both kinds. It changes nothing if keep is empty; otherwise keep must be the survivors. The error is a
// Refusal.
func (n *Node) Recover(ctx context.Context, keep []string) (survivors, lost []string, err error) {
	if _, err := n.member(); err != nil {
		return nil, nil, err
	}
	reached := n.survey(ctx) // this also gets the newest roster that a survivor has
	s, err := n.member()
	if err != nil {
		return nil, nil, err
	}
	answers := func(name string) bool { _, ok := reached[name]; return ok }
	for _, m := range s.Roster.Members {
		if answers(m.Name) {
			survivors = append(survivors, m.Name)
		} else {
			lost = append(lost, m.Name)
		}
	}
	slices.Sort(survivors)
	slices.Sort(lost)
	heir := s.Roster.find(func(m Member) bool { return !m.isWorker() && answers(m.Name) })
	witness := s.Roster.find(func(m Member) bool { return answers(m.Name) && n.contacts.get(m.Key).reachesMajority })
	votersAnswer := s.Roster.hasMajority(survivors)
	switch store := n.cfg.Cluster().Store; {
	case votersAnswer && (store.Version == 0 || store.Majority(answers)):
		return nil, nil, Refusal("a majority of the nodes with a vote is reachable, so there is nothing to recover: take out lost nodes with yacron2 cluster remove")
	case !votersAnswer && witness != nil:
		return nil, nil, refuse("%s still reaches a majority of the nodes with a vote: repair this node's connection to them, "+
			"or try again if they were lost a moment ago", witness.Name)
	case s.IsWorker() && heir != nil:
		return nil, nil, refuse("this node is a worker: run the command on %s", heir.Name)
	case len(keep) == 0:
		return survivors, lost, nil
	case !slices.Equal(slices.Sorted(slices.Values(keep)), survivors):
		return nil, nil, refuse("the reachable members are now %s: nothing was changed", strings.Join(survivors, ", "))
	}
	r := s.Roster.clone()
	r.recover(s.Name, survivors, n.cfg.Now())
	n.log.Warn("recovering: continuing without a majority of the former members", "lost", strings.Join(lost, ","))
	_ = n.adopt(r, false) // Status reports it
	n.tell(ctx, reached)
	return survivors, lost, nil
}
