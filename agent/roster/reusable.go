package roster

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// The token of a reusable invitation is on many hosts that are not trusted, so its holder is not trusted either.

const (
	// DefaultMax is the default of Terms.Max.
	DefaultMax = 50
	// The rate at which one voter admits nodes with one reusable invitation. The burst grows with Invitation.Max.
	reusableJoinsPerSecond, reusableJoinsBurst = 1, DefaultMax
	// requestsPerJoin is how many requests a join sends to the same member.
	requestsPerJoin = 3
	// replaceAfter is how long a member must be away to count as disconnected. A restart of its agent, or of the only
	// voter, must not free its name.
	replaceAfter = 10 * time.Second
)

// tokenQuota limits the use of one reusable invitation on one voter. All hosts of the token can join at once, but
// hosts that come and go are slowed down.
type tokenQuota struct{ requests, joins *rate.Limiter }

// tokenQuotas holds the quotas of the open invitations. The zero value is empty.
type tokenQuotas struct {
	mu     sync.Mutex
	byHash map[string]*tokenQuota
}

// of returns the quota of one of the open invitations.
func (q *tokenQuotas) of(invitation Invitation, open []Invitation) *tokenQuota {
	q.mu.Lock()
	defer q.mu.Unlock()
	if quota := q.byHash[invitation.Hash]; quota != nil {
		return quota
	}

	burst := max(invitation.Max, reusableJoinsBurst)
	quota := &tokenQuota{requests: rate.NewLimiter(unknownKeyRate, requestsPerJoin*burst), joins: rate.NewLimiter(reusableJoinsPerSecond, burst)}
	kept := make(map[string]*tokenQuota)
	for _, i := range open {
		kept[i.Hash] = q.byHash[i.Hash]
	}
	kept[invitation.Hash] = quota
	q.byHash = kept
	return quota
}

// quotaFor returns nil unless a request is an application with a valid reusable token. request may be nil.
func (n *Node) quotaFor(request *message) *tokenQuota {
	s, now := n.state.Load(), n.cfg.Now()
	if request == nil || request.Join == nil || !s.IsMember() {
		return nil
	}
	invitation, valid := s.Roster.invitationFor(request.Join.Name, request.Join.Secret, now)
	if !valid || !invitation.Reusable() {
		return nil
	}
	return n.tokenQuotas.of(invitation, s.Roster.open(now))
}

// Reusable reports whether the invitation admits several nodes.
func (i Invitation) Reusable() bool { return i.Max > 0 }

// Fits reports whether the invitation is for a node of that name.
func (i Invitation) Fits(name string) bool { return nameMatches(name, i.Name, i.Reusable()) }

// Fits reports whether the token is for a node of that name.
func (t *Token) Fits(name string) bool { return nameMatches(name, t.Name, t.Reusable) }

// nameMatches compares a name with the name or pattern of an invitation. A name that the applicant chooses appears in
// logs and reports, so it must look like a host name.
func nameMatches(name, invited string, isPattern bool) bool {
	if !isPattern {
		return name == invited
	}
	matches, _ := path.Match(invited, name) // checkReusable allows no malformed pattern
	return matches && isHostName(name)
}

func isHostName(name string) bool {
	const (
		alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
		punctuation  = "._-"
	)
	return CheckName(name) == nil && strings.Trim(name, alphanumeric+punctuation) == "" && strings.Contains(alphanumeric, name[:1])
}

func (t Terms) checkReusable(pattern string) error {
	switch example := strings.NewReplacer("*", "a", "?", "a").Replace(pattern); {
	case !t.Reusable:
		return nil
	case !t.Confined:
		return Refusal("-reusable needs -confined")
	case t.Replace:
		return Refusal("-reusable cannot be combined with -replace")
	case t.Max < 0 || t.Max >= maxMembers:
		return refuse("-max must be from 1 to %d", maxMembers-1)
	case !isHostName(example):
		return refuse("the pattern %.40q must be a host name, in which * stands for any characters and ? for one", pattern)
	}
	return nil
}

func nameInUse(name string) error {
	return refuse("the name %s is in use: a reusable token can replace a member only if that member is disconnected and joined with the same token", name)
}

// makeRoom checks that a reusable invitation can admit a name, and removes the member that the same invitation admitted
// earlier under that name. The caller checks that this member is disconnected.
func (r *Roster) makeRoom(name string, invitation Invitation, now time.Time) error {
	holder := r.byName(name)
	if err := checkNewName(name); err != nil && holder == nil {
		return err
	}
	reserved := slices.ContainsFunc(r.open(now), func(i Invitation) bool { return i.Name == name && i.Hash != invitation.Hash })
	if reserved || holder != nil && holder.AdmittedBy != invitation.Name {
		return nameInUse(name)
	}
	r.drop(func(m Member) bool { return m.Name == name })

	admitted := 0
	for _, m := range r.Members {
		if m.AdmittedBy == invitation.Name {
			admitted++
		}
	}
	if admitted >= invitation.Max {
		return refuse("the token has reached its limit of members, which is %d: remove a member, or create a token with a higher -max", invitation.Max)
	}
	return nil
}

// checkDisconnected returns an error unless a member has been away from all voters for replaceAfter.
func (n *Node) checkDisconnected(ctx context.Context, m Member) error {
	absent, err := n.absentFromAll(ctx)
	if err != nil {
		return err
	}
	switch away, isAway := absent[m.Key]; {
	case !isAway:
		return nameInUse(m.Name)
	case away < replaceAfter:
		return postponement("another node with that name was connected a moment ago")
	}
	return nil
}
