package roster

import (
	"context"
	"slices"
	"time"
)

// invitationFor returns the open invitation that matches a secret, and reports whether the invitation is valid for
// name.
func (r *Roster) invitationFor(name, secret string, now time.Time) (Invitation, bool) {
	for _, i := range r.open(now) {
		if i.Hash == i.hashOf(secret) {
			return i, i.Fits(name)
		}
	}
	return Invitation{}, false
}

// admit adds a member without a vote, and uses up its invitation unless the invitation is reusable. It does nothing if
// m is already a member.
func (r *Roster) admit(m Member, secret string, now time.Time) error {
	known := r.byKey(m.Key)
	if known != nil && known.Name == m.Name {
		return nil
	}
	invitation, found := r.invitationFor(m.Name, secret, now)
	if !found || known != nil || slices.Contains(r.Removed, m.Key) {
		return errToken
	}
	if invitation.Reusable() {
		if err := r.makeRoom(m.Name, invitation, now); err != nil {
			return err
		}
		m.AdmittedBy = invitation.Name
	} else {
		r.revoke(m.Name, now)
	}
	if len(r.Members) >= maxMembers {
		return refuse("the cluster has %d members, which is the limit", len(r.Members))
	}
	if !invitation.Confined && len(r.dialable()) >= maxDialable {
		return refuse("the cluster has %d members that are not confined workers, which is the limit: invite this node with -confined", maxDialable)
	}

	m.Replaces = invitation.Replaces
	m.Worker = invitation.Worker
	m.Confined = invitation.Confined
	m.Tags = invitation.Tags
	m.RemoveAfter = invitation.RemoveAfter
	return r.add(m)
}

// add appends a member. If a different member has the same address, that member loses it. A confined member has no
// address.
func (r *Roster) add(m Member) error {
	if m.Confined {
		if slices.Contains(r.Store.Nodes, m.Name) { // The store still counts the removed voter of that name.
			return errBusy
		}
		m.Address = ""
	} else {
		r.release(m.Address)
	}
	r.Members = append(r.Members, m)
	return m.validate()
}

// admit checks an application, and adds the member if application.Commit is set.
func (n *Node) admit(ctx context.Context, key Key, request, answer *message) error {
	s := n.state.Load()
	trial := s.Roster.clone()
	if err := n.addApplicant(trial, key, request); err != nil { // checked first, so that only an invited node can make this node connect
		n.log.Warn("refused a node that wants to join", "error", err)
		return err
	}
	m := *trial.byKey(key)

	var err error
	switch isNew := s.Roster.byKey(key) == nil; {
	case request.Join.Commit && isNew:
		err = n.commitJoin(ctx, m, s.Roster.byName(m.Name), request)
	case request.Join.Commit:
	case !m.Confined:
		err = n.dialBack(ctx, s, contact{Address: request.Join.Address, Key: key})
	case isNew && m.AdmittedBy != "" && slices.Contains(n.cfg.Cluster().Connected, m.Name):
		err = nameInUse(m.Name) // commitJoin asks the other voters too.
	}
	if err != nil {
		return err
	}

	s, err = n.member()
	if err != nil {
		return err
	}
	answer.Signers, _, _ = n.cfg.Signers() // the applicant notices if the file is missing
	answer.setJobSet(s.JobSet)
	answer.Distribution = s.Distribution
	answer.Roster = s.Roster
	if m.Confined {
		answer.Roster = s.Roster.extract(key)
	}
	return nil
}

// addApplicant calls Roster.admit, and also checks the applicant's version.
func (n *Node) addApplicant(r *Roster, key Key, request *message) error {
	a := request.Join
	if err := r.admit(Member{Name: a.Name, Key: key, Address: a.Address}, a.Secret, n.cfg.Now()); err != nil {
		return err
	}
	if request.senderIsTooOld() {
		return refuseTooOld(a.Name, request.Program)
	}
	return nil
}

// commitJoin stores a new member. predecessor is the member whose name the new member takes over with a reusable
// invitation, or nil.
func (n *Node) commitJoin(ctx context.Context, m Member, predecessor *Member, request *message) error {
	if quota := n.quotaFor(request); quota != nil && !quota.joins.Allow() {
		return errTooManyJoins
	}
	var replaced Key
	if predecessor != nil {
		if err := n.checkDisconnected(ctx, *predecessor); err != nil {
			return err
		}
		replaced = predecessor.Key
	}
	err := n.admissions.change(ctx, func(r *Roster) error {
		holder := r.byName(m.Name)
		joinedMeanwhile := holder != nil && holder.Key != m.Key && holder.Key != replaced
		if m.AdmittedBy != "" && joinedMeanwhile {
			return nameInUse(m.Name)
		}
		return n.addApplicant(r, m.Key, request)
	})
	if err != nil {
		return err
	}
	n.recordVersion(m.Key, request)
	n.cfg.Joined(m.Name, m.Address)
	return nil
}

// dialBack checks that this node reaches an applicant.
func (n *Node) dialBack(ctx context.Context, s *state, applicant contact) error {
	conn, err := n.cfg.Dial.dial(ctx, s.cert, applicant)
	if err != nil {
		return refuse("%s cannot connect back to %s: %v: check -advertise, -listen and the firewall", s.Name, applicant.Address, err)
	}
	_ = conn.Close()
	return nil
}
