package roster

import (
	"context"
	"slices"
	"time"
)

// extract returns the part of the roster that a confined worker may see: the voters and the worker's own entry.
func (r *Roster) extract(key Key) *Roster {
	part := &Roster{ID: r.ID, Epoch: r.Epoch, Version: r.Version, Store: r.Store}
	for _, m := range r.Members {
		if m.Vote || m.Key == key {
			part.Members = append(part.Members, m)
		}
	}
	return part
}

// listedIn returns message.ListedIn.
func (id *Identity) listedIn() *rosterVersion {
	if !id.IsConfined() {
		return nil
	}
	return &rosterVersion{Epoch: id.Roster.Epoch, Version: id.Roster.Version}
}

// followHint makes an exchange with a voter due if its hint has changed. Without a connection the hint is "", so a
// removed worker asks as soon as it is cut off.
func (r *result) followHint(hint string) {
	if r.busy || r.hint == hint {
		return
	}
	r.hint = hint
	r.synced = false
	r.next = time.Time{}
}

// save stores an identity. A confined worker has no port that would keep "cluster join" from running beside its agent,
// so the agent must not overwrite the key that this command has stored.
func (n *Node) save(s *state) error {
	if s.Confined {
		if stored, err := Load(n.cfg.DataDir); err == nil && stored.key() != s.self {
			return nil
		}
	}
	return s.Save(n.cfg.DataDir)
}

// followFile applies the changes that "cluster join" has made to the identity file: a new key, or the result of
// Token.FindVoters. It acts only on a confined worker that cannot reach any voter.
func (n *Node) followFile(s *state) {
	if !s.Confined || len(n.cfg.Cluster().Connected) > 0 {
		return
	}
	switch stored, _ := Load(n.cfg.DataDir); { // without the file, nothing changes
	case !stored.IsMember():
	case stored.key() != s.self:
		n.retire(s.self)
	default:
		_ = n.adopt(stored.Roster, false) // Status reports a failed write
	}
}

// FindVoters updates the roster of a confined worker from the token's contacts, and reports whether it did. If all
// voters that the worker knows are gone, the worker has no other way to learn of the new voters.
func (t *Token) FindVoters(ctx context.Context, id *Identity) bool {
	return id.IsConfined() && slices.ContainsFunc(t.Contacts, func(to contact) bool {
		answer, err := id.greet(ctx, to)
		if err != nil || answer.Roster == nil || answer.Roster.byKey(id.key()) == nil {
			return false
		}
		id.Roster = id.Roster.merge(answer.Roster)
		return true
	})
}
