package roster

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"
)

// The upper limits of Terms.TTL and Terms.RemoveAfter.
const (
	MaxTTL         = 30 * 24 * time.Hour
	MaxRemoveAfter = 365 * 24 * time.Hour
)

// Invitation allows one node to join, or several if it is reusable.
type Invitation struct {
	Name    string    `json:"name"` // a pattern if it is reusable
	Hash    string    `json:"hash"` // see hashOf
	Expires time.Time `json:"expires"`
	Issued  time.Time `json:"issued,omitzero"` // set only if it is reusable
	Max     int       `json:"max,omitempty"`   // the limit on members at one time; 0 unless the invitation is reusable

	// The new Member gets these fields.
	Replaces    bool          `json:"replaces,omitempty"`
	Worker      bool          `json:"worker,omitempty"`
	Confined    bool          `json:"confined,omitempty"`
	Tags        []string      `json:"tags,omitempty"`
	RemoveAfter time.Duration `json:"remove_after,omitempty"`
}

// hashOf returns what the invitation stores of a token's secret. The prefix is part of the stored format of the
// roster.
func (i Invitation) hashOf(secret string) string {
	if i.Confined {
		return "confined:" + hash(secret)
	}
	return hash(secret)
}

// inherit keeps the role of the member that is replaced, and the settings that the operator has not specified again.
func (i *Invitation) inherit(from Invitation) {
	i.Worker = i.Worker || from.Worker
	i.Confined = i.Confined || from.Confined
	i.RemoveAfter = cmp.Or(i.RemoveAfter, from.RemoveAfter)
	if len(i.Tags) == 0 {
		i.Tags = from.Tags
	}
}

// Terms are the options of an invitation.
type Terms struct {
	TTL      time.Duration
	Replace  bool // The new member inherits the role, the tags and RemoveAfter.
	Worker   bool
	Confined bool // implies Worker
	Tags     []string

	Reusable    bool          // The name is a pattern.
	Max         int           // see Invitation; 0 is DefaultMax
	RemoveAfter time.Duration // see Member
}

func (t Terms) check(name string) error {
	switch {
	case t.TTL < time.Second || t.TTL > MaxTTL:
		return Refusal("an invitation must last from 1 second to 30 days")
	case t.RemoveAfter != 0 && (t.RemoveAfter < time.Second || t.RemoveAfter > MaxRemoveAfter):
		return Refusal("-remove-after must be from 1 second to 365 days")
	case t.Max != 0 && !t.Reusable:
		return Refusal("-max needs -reusable")
	}
	if err := checkNewName(name); err != nil && !t.Replace {
		return err
	}
	return cmp.Or(CheckName(name), checkTags(t.Tags), t.checkReusable(name))
}

// invitation returns the invitation for the terms, without its Hash.
func (t Terms) invitation(name string, now time.Time) Invitation {
	i := Invitation{
		Name:        name,
		Expires:     now.Add(t.TTL).UTC().Truncate(time.Millisecond),
		Worker:      t.Worker || t.Confined,
		Confined:    t.Confined,
		Tags:        t.Tags,
		RemoveAfter: t.RemoveAfter,
	}
	if t.Reusable {
		i.Max = cmp.Or(t.Max, DefaultMax)
		i.Issued = now.UTC().Truncate(time.Millisecond)
	}
	return i
}

// Invite returns a token with which a node of that name can join, until it expires. With Replace, the present member of
// that name is removed, and behind lists the members that have not learned of the removal yet. Errors are a Refusal, or
// mean that the result is unknown.
func (n *Node) Invite(ctx context.Context, name string, terms Terms) (token string, made Invitation, behind []string, err error) {
	s, err := n.voter()
	if err != nil {
		return "", made, nil, err
	}
	if err := terms.check(name); err != nil {
		return "", made, nil, err
	}
	if terms.Replace && name == s.Name {
		return "", made, nil, refuse("a node cannot invite its own replacement: run the command on another member")
	}
	t, err := n.newToken(name)
	if err != nil {
		return "", made, nil, err
	}

	asked := terms.invitation(name, n.cfg.Now())
	var reached map[string]string
	if terms.Replace {
		reached = n.pollMembers(ctx)
	}
	err = n.change(ctx, func(r *Roster) error {
		made = asked
		if terms.Replace {
			if err := n.removeReplaced(r, &made, reached); err != nil {
				return err
			}
		}
		made.Hash = made.hashOf(t.Secret)
		t.Contacts = r.tokenContacts(s.Name)
		return r.invite(made, n.cfg.Now())
	})
	if err != nil {
		return "", Invitation{}, nil, err
	}
	if terms.Replace {
		behind = n.broadcast(ctx)
	}
	t.Confined = made.Confined
	t.Reusable = made.Reusable()
	return t.encode(), made, behind, nil
}

// MemberToken returns a token that only confirms the membership of the named node, or "" if that node is not a member.
// It changes nothing. The error is a Refusal.
func (n *Node) MemberToken(name string) (string, error) {
	s, err := n.voter()
	if err != nil {
		return "", err
	}
	m := s.Roster.byName(name)
	if m == nil {
		return "", nil
	}
	t, err := n.newToken(name)
	if err != nil {
		return "", err
	}
	t.Member = m.Key
	t.Confined = m.Confined
	t.Contacts = s.Roster.tokenContacts(s.Name)
	return t.encode(), nil
}

// newToken returns a token without contacts.
func (n *Node) newToken(name string) (*Token, error) {
	file, cluster, err := n.cfg.Signers()
	if err != nil {
		return nil, refuse("cannot include apply.signers in the invitation: %v", err)
	}
	t := &Token{Name: name, Secret: rand.Text(), Cluster: cluster}
	if cluster != "" {
		t.Signers = hash(string(file))
	}
	return t, nil
}

// tokenContacts returns up to maxContacts voters, starting with the inviting node.
func (r *Roster) tokenContacts(self string) []contact {
	contacts := []contact{r.byName(self).contact()}
	for _, voter := range r.voters() {
		if voter != self && len(contacts) < maxContacts {
			contacts = append(contacts, r.byName(voter).contact())
		}
	}
	return contacts
}

// removeReplaced removes the member that an invitation replaces, and copies the member's role to the invitation.
// reached is the result of pollMembers.
func (n *Node) removeReplaced(r *Roster, i *Invitation, reached map[string]string) error {
	if m := r.byName(i.Name); m != nil {
		keepsVote := !i.Worker
		i.Replaces = m.Vote || m.Replaces
		i.inherit(Invitation{Worker: m.Worker, Confined: m.Confined, Tags: m.Tags, RemoveAfter: m.RemoveAfter})
		return r.remove(i.Name, keepsVote, n.cfg.Cluster().Store, reached)
	}
	// An earlier invitation may have removed the member, and has its role.
	earlier := slices.IndexFunc(r.Invitations, func(other Invitation) bool { return other.Name == i.Name })
	if earlier < 0 {
		return refuse("the cluster has no member %q: invite the node without -replace, and add -worker or -confined if it should have that role", i.Name)
	}
	i.inherit(r.Invitations[earlier])
	return nil
}

// Invitations returns the open invitations, as far as this node knows. The error is a Refusal.
func (n *Node) Invitations() ([]Invitation, error) {
	s, err := n.member()
	if err != nil {
		return nil, err
	}
	if s.Confined {
		return nil, Refusal("a confined worker has no access to the invitations: ask a voter")
	}
	return s.Roster.open(n.cfg.Now()), nil
}

// expiredKept is how long the roster keeps a reusable invitation after its end, as health.TokenWarningPeriod requires.
const expiredKept = 7 * 24 * time.Hour

// ReusableInvitations returns the reusable invitations that this node knows, including recently expired ones.
func (n *Node) ReusableInvitations() []Invitation {
	s, err := n.member()
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Roster.Invitations), func(i Invitation) bool { return !i.Reusable() })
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

// open returns the invitations that have not expired.
func (r *Roster) open(now time.Time) []Invitation {
	return slices.DeleteFunc(slices.Clone(r.Invitations), func(i Invitation) bool { return !now.Before(i.Expires) })
}

// revoke deletes and returns the invitation for a name. It also deletes the expired invitations, except for
// reusable ones whose end is still being reported.
func (r *Roster) revoke(name string, now time.Time) (revoked Invitation, found bool) {
	r.Invitations = slices.DeleteFunc(slices.Clone(r.Invitations), func(i Invitation) bool {
		isReported := i.Reusable() && i.Expires.Sub(i.Issued) > 2*expiredKept && now.Sub(i.Expires) <= expiredKept
		return !now.Before(i.Expires) && !isReported
	})
	i := slices.IndexFunc(r.Invitations, func(i Invitation) bool { return i.Name == name })
	if i >= 0 {
		revoked = r.Invitations[i]
		r.Invitations = slices.Delete(r.Invitations, i, i+1)
	}
	return revoked, i >= 0
}

// invite adds an invitation, which replaces any earlier invitation for the same name.
func (r *Roster) invite(i Invitation, now time.Time) error {
	if r.byName(i.Name) != nil {
		return refuse("%s is already a member: to replace its machine or its key, use -replace", i.Name)
	}
	if i.RemoveAfter > 0 && !i.Worker {
		return Refusal("-remove-after needs -worker or -confined: voters are never removed automatically")
	}
	earlier, _ := r.revoke(i.Name, now)
	if len(r.Invitations) >= maxInvitations {
		return refuse("%d invitations are open: revoke some", len(r.Invitations))
	}
	i.Replaces = (i.Replaces || earlier.Replaces) && !i.Worker
	r.Invitations = append(r.Invitations, i)
	return nil
}
