package roster

import (
	"slices"
	"strings"
	"time"
)

// Version 0.4 drops the fields of the roster that it does not know, and would trust a confined worker.

const errVersion04 = Refusal("this cluster uses -confined, -tags or -remove-after, which need version 0.5 or later: upgrade this node first")

func (i Invitation) needsVersion05() bool { return i.Confined || len(i.Tags) > 0 || i.RemoveAfter > 0 }

func (m Member) needsVersion05() bool { return m.Confined || len(m.Tags) > 0 || m.RemoveAfter > 0 }

func (r *Roster) needsVersion05(now time.Time) bool {
	return slices.ContainsFunc(r.Members, Member.needsVersion05) || slices.ContainsFunc(r.open(now), Invitation.needsVersion05)
}

func (r *Roster) hasConfined() bool { return r.find(func(m Member) bool { return m.Confined }) != nil }

// checkVersionsFor returns a Refusal if a member may be too old for an invitation.
func (n *Node) checkVersionsFor(i Invitation, r *Roster) error {
	switch {
	case i.needsVersion05():
		return n.checkVersion05(r)
	case i.Worker:
		return n.checkWorkersKnown(r)
	}
	return nil
}

// checkVersion05 returns a Refusal if a member may run an older version. Only the first use of the new fields needs an
// answer from all members, because no older node can join afterwards.
func (n *Node) checkVersion05(r *Roster) error {
	if err := n.checkNoVersion04(r); err != nil || r.needsVersion05(n.cfg.Now()) {
		return err
	}
	s := n.state.Load()
	for _, m := range r.Members {
		if _, known := s.programs[m.Key]; !known && m.Key != s.self {
			return refuse("%s does not answer, and may run a version before 0.5: start or remove it first", m.Name)
		}
	}
	return nil
}

// checkNoVersion04 returns a Refusal if a member is known to run version 0.4 or an older one.
func (n *Node) checkNoVersion04(r *Roster) error {
	programs := n.state.Load().programs
	for _, m := range r.Members {
		if p := programs[m.Key]; p.before05 {
			return refuse("%s runs version %s, which lacks -confined, -tags and -remove-after: upgrade it first", m.Name, p.version)
		}
	}
	return nil
}

// Versions before 0.9 reject a roster with more than smallRoster members. Confined workers get only an extract of the
// roster, so their version does not matter.

const smallRoster = 256

const (
	errVersion08 = Refusal("a cluster with more than 256 members needs version 0.9 or later, except on confined workers: upgrade this node first")
	// errSmallRosterFull is how a voter of such a version refuses a further member.
	errSmallRosterFull = Refusal("the cluster has 256 members, which is the limit")
)

// checkNoVersion08 returns a Refusal if a member other than the applicant may reject a large roster. Only the step beyond
// smallRoster needs this check, because no older node can join afterwards.
func (n *Node) checkNoVersion08(r *Roster, applicant Key) error {
	s := n.state.Load()
	var obstacles []string
	for _, m := range r.dialable() {
		switch p, known := s.programs[m.Key]; {
		case m.Key == s.self, m.Key == applicant:
		case !known:
			obstacles = append(obstacles, m.Name+" (does not answer)")
		case p.before09:
			obstacles = append(obstacles, m.Name+" (version "+p.version+")")
		}
	}
	if len(obstacles) == 0 {
		return nil
	}
	return refuse("the cluster has %d members, and can grow further only if all members except confined workers run version 0.9 or later: "+
		"upgrade, start or remove %s", smallRoster, strings.Join(obstacles, ", "))
}

// checkApplicantVersion returns a Refusal if the sender of a request is too old for a roster that includes it.
func (r *Roster) checkApplicantVersion(applicant Key, request *message, now time.Time) error {
	expectsWorker := slices.ContainsFunc(r.Invitations, func(i Invitation) bool { return i.Worker })
	switch {
	case !request.KnowsConfined && r.needsVersion05(now):
		return errVersion04
	case !request.KnowsWorkers && (r.hasWorkers() || expectsWorker):
		return errLegacyJoin
	case !request.KnowsLargeRosters && len(r.Members) > smallRoster && !r.byKey(applicant).Confined:
		return errVersion08
	}
	return nil
}
