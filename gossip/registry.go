package gossip

import (
	"crypto/x509"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
)

// The limits on inbound sessions.
const (
	maxInboundEach  = 3  // of one instance: one in use, one being replaced, one dying
	maxInboundOther = 32 // of instances that no configured host is bound to
)

// registry holds the open sessions, and knows which of them belong to configured hosts.
type registry struct {
	all   atomic.Pointer[linkSet]
	meter meter
	log   hclog.Logger

	creds       *credentials
	verifyNames bool // Config.VerifyPeerNames

	mu         sync.Mutex
	sessions   []*session            // oldest first
	sessionsOf map[string][]*session // the same, by instance ID
	byInstance sync.Map              // instance ID → []*link; written with mu held
}

// linkSet has one link for each configured peer. It is never changed.
type linkSet struct {
	all     []*link
	dialled []*link // without the links to confined workers
	byHost  map[string]*link
}

func (r *registry) setLinks(links []*link) {
	set := &linkSet{all: links, byHost: make(map[string]*link, len(links))}
	for _, l := range links {
		set.byHost[l.host] = l
		if !l.toConfined() {
			set.dialled = append(set.dialled, l)
		}
	}
	r.all.Store(set)
}

func (r *registry) linkSet() linkSet {
	if set := r.all.Load(); set != nil {
		return *set
	}
	return linkSet{}
}

// links returns one link for each configured peer. The caller must not change the slice.
func (r *registry) links() []*link { return r.linkSet().all }

// dialledLinks is like links, but omits the links to confined workers.
func (r *registry) dialledLinks() []*link { return r.linkSet().dialled }

// linkAt returns the link to a host, nil if that is not a configured peer.
func (r *registry) linkAt(host string) *link { return r.linkSet().byHost[host] }

// linksTo returns the links that are bound to the instance: usually one, and none if it is not a configured
// peer. It does not take r.mu, because memberlist calls it while holding its own lock.
func (r *registry) linksTo(instance string) []*link {
	found, _ := r.byInstance.Load(instance)
	links, _ := found.([]*link)
	return links
}

// bind makes instance the process at the host of l.
func (r *registry) bind(l *link, instance string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := l.instance()
	if before == instance {
		return
	}
	l.bound.Store(instance)
	if others := without(r.linksTo(before), []*link{l}); len(others) > 0 {
		r.byInstance.Store(before, others)
	} else {
		r.byInstance.Delete(before)
	}
	if instance != "" && r.linkAt(l.host) == l {
		r.byInstance.Store(instance, append(slices.Clip(r.linksTo(instance)), l))
	}
}

// bound reports whether a configured host is bound to the instance.
func (r *registry) bound(instance string) bool { return len(r.linksTo(instance)) > 0 }

// authentic reports whether the other end is the instance that a configured host is bound to. An inbound
// session must show a certificate for that host, or any member could impersonate any other.
func (r *registry) authentic(s *session) bool {
	return slices.ContainsFunc(r.linksTo(s.instance), func(l *link) bool { return s.outgoing || l.certified(s.chain[0]) })
}

// add registers a session. If that exceeds a limit on inbound sessions, it closes the oldest session that
// counts toward that limit.
func (r *registry) add(s *session) {
	r.mu.Lock()
	r.sessions = append(r.sessions, s)
	r.sessionsOf[s.instance] = append(r.sessionsOf[s.instance], s)
	r.count()
	r.mu.Unlock()
	if s.outgoing {
		return
	}
	limit, alike := maxInboundOther, func(o *session) bool { return !r.bound(o.instance) }
	if r.bound(s.instance) {
		// An impostor that sends this instance's ID must not displace the instance's real sessions.
		limit, alike = maxInboundEach, func(o *session) bool { return o.instance == s.instance && r.authentic(o) == r.authentic(s) }
	}
	group := r.list(func(o *session) bool { return !o.outgoing && alike(o) })
	for _, o := range group[:max(len(group)-limit, 0)] {
		o.close(errTooManySessions)
	}
}

// remove waits for the end of a session and removes it.
func (r *registry) remove(s *session) {
	s.wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	isIt := func(o *session) bool { return o == s }
	r.sessions = slices.DeleteFunc(r.sessions, isIt)
	r.sessionsOf[s.instance] = slices.DeleteFunc(r.sessionsOf[s.instance], isIt)
	if len(r.sessionsOf[s.instance]) == 0 {
		delete(r.sessionsOf, s.instance)
	}
	r.count()
}

// count updates the gauges. r.mu is held.
func (r *registry) count() {
	outgoing := 0
	for _, s := range r.sessions {
		if s.outgoing {
			outgoing++
		}
	}
	r.meter.sessions("outgoing", outgoing)
	r.meter.sessions("inbound", len(r.sessions)-outgoing)
}

// list returns the open sessions that match, oldest first.
func (r *registry) list(match func(*session) bool) (open []*session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sessions {
		if match(s) && !s.over() {
			open = append(open, s)
		}
	}
	return open
}

// route returns the newest authentic session to an instance, preferably an outgoing one; nil if there is
// none.
func (r *registry) route(instance string) (best *session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sessionsOf[instance] {
		if s.over() || !r.authentic(s) {
			continue
		}
		if best == nil || s.outgoing || !best.outgoing {
			best = s
		}
	}
	return best
}

// outgoing returns one open outgoing session per instance.
func (r *registry) outgoing() []*session {
	seen := make(map[string]bool)
	return r.list(func(s *session) bool {
		if !s.outgoing || seen[s.instance] {
			return false
		}
		seen[s.instance] = true
		return true
	})
}

// reverifyInbound closes inbound sessions whose client certificate is no longer accepted.
func (r *registry) reverifyInbound() {
	for _, s := range r.list(func(s *session) bool { return !s.outgoing }) {
		err := r.creds.verify(s.chain, "")
		if err == nil {
			err = r.checkNames(s.chain[0])
		}
		if err != nil {
			r.log.Warn("closing a peer's session", "from", s.remote, "reason", failureOf(err).Text)
			s.close(err)
		}
	}
}

// checkNames applies VerifyPeerNames to a client's certificate, which chains to the CA
// already.
func (r *registry) checkNames(leaf *x509.Certificate) error {
	if !r.verifyNames || slices.ContainsFunc(r.links(), func(l *link) bool { return l.certified(leaf) }) {
		return nil
	}
	return &trustError{"its certificate names none of the configured peers"}
}
