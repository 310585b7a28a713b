package gossip

import (
	"slices"
	"sync"
)

// The bounds on inbound sessions.
const (
	maxInboundEach  = 3  // of one instance: one in use, one being replaced, one dying
	maxInboundOther = 32 // of instances that no configured host is bound to
)

// registry holds the open sessions.
type registry struct {
	table *table
	// onCount receives the number of sessions, with the lock held.
	onCount func(outgoing, inbound int)

	mu       sync.Mutex
	sessions []*session // oldest first
}

// add registers a session. If that exceeds a limit on inbound sessions, it returns the oldest one under
// that limit, which the caller must close.
func (r *registry) add(s *session) (evicted *session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessions = append(r.sessions, s)
	r.count()
	if s.outgoing {
		return nil
	}
	limit, alike := maxInboundOther, func(o *session) bool { return !r.table.bound(o.instance) }
	if r.table.bound(s.instance) {
		// Sessions of others that send this instance's ID must not replace its own.
		limit, alike = maxInboundEach, func(o *session) bool { return o.instance == s.instance && r.authentic(o) == r.authentic(s) }
	}
	group := slices.DeleteFunc(slices.Clone(r.sessions), func(o *session) bool { return o.outgoing || !alike(o) })
	if len(group) <= limit {
		return nil
	}
	return group[0]
}

// authentic reports whether the other end is the instance that a configured host is bound to. An inbound
// session must show a certificate for that host, or any member could impersonate any other.
func (r *registry) authentic(s *session) bool {
	return slices.ContainsFunc(r.table.boundTo(s.instance), func(i int) bool {
		return s.outgoing || s.certified(r.table.rows[i].certHost)
	})
}

func (r *registry) remove(s *session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sessions = slices.DeleteFunc(r.sessions, func(o *session) bool { return o == s })
	r.count()
}

// count calls onCount. r.mu is held.
func (r *registry) count() {
	outgoing := 0
	for _, s := range r.sessions {
		if s.outgoing {
			outgoing++
		}
	}
	r.onCount(outgoing, len(r.sessions)-outgoing)
}

// route returns the newest authentic session to an instance, preferably an outgoing one; nil if there is
// none.
func (r *registry) route(instance string) *session {
	var best *session
	for _, s := range r.list(func(s *session) bool { return s.instance == instance && r.authentic(s) }) {
		if best == nil || s.outgoing || !best.outgoing {
			best = s
		}
	}
	return best
}

// list returns the open sessions that match.
func (r *registry) list(match func(*session) bool) []*session {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []*session
	for _, s := range r.sessions {
		if !s.over() && match(s) {
			out = append(out, s)
		}
	}
	return out
}

// voters returns one open session that this node dialled per instance.
func (r *registry) voters() []*session {
	seen := make(map[string]bool)
	return r.list(func(s *session) bool {
		if !s.outgoing || seen[s.instance] {
			return false
		}
		seen[s.instance] = true
		return true
	})
}
