package gossip

import (
	"context"
	"crypto/x509"
	"errors"
	"math/rand/v2"
	"net"
	"time"

	"github.com/yacron2/yacron2/election"
)

// linkLabel begins the name by which memberlist knows a configured peer. It can't be
// the beginning of an instance id.
const linkLabel = "peer-"

// The pace of one link.
const (
	firstPause   = 100 * time.Millisecond // after the first failed dial
	longestPause = 2 * time.Second        // with up to pacePeers peers, else in proportion
	kickGap      = 50 * time.Millisecond  // between two dials, however often it is kicked
	jitterMax    = 5 * time.Millisecond   // before an extra exchange
)

// backoff returns the pause before the next dial after n failures in a row, n ≥ 1, of at
// most longest; random is in [0, 1). A peer that comes up dials this node, which ends the
// pause.
func backoff(n int, longest time.Duration, random float64) time.Duration {
	d := min(firstPause<<min(n-1, 10), longest)
	return d/2 + time.Duration(random*float64(d/2))
}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// link is this node's own connection to one configured peer: it keeps a session open,
// exchanges state over it, and writes the peer's row.
type link struct {
	m      *Manager
	row    int
	host   string
	server string // the name that the certificate must carry

	kick        chan struct{}   // dial now
	want        chan struct{}   // an extra exchange
	renew       chan struct{}   // the credentials changed
	compare     chan struct{}   // measure the peer's clock
	rounds      chan *roundCall // a scheduled round
	failed      int             // dials or first exchanges failed in a row
	dialled     time.Time
	lastAddress string     // resolved address of the latest session
	stale       bool       // the session was made with credentials that have changed since
	pending     *roundCall // taken from rounds, not yet answered
	pace        pace
	known       known
}

// roundCall asks a link for its part in a scheduled round; done is closed when its row
// has been written. whole asks for the whole state, even if nothing has changed.
type roundCall struct {
	done  chan struct{}
	whole bool
}

func newLink(m *Manager, row int, host string) *link {
	return &link{
		m: m, row: row, host: host, server: serverName(host),
		kick: make(chan struct{}, 1), want: make(chan struct{}, 1), renew: make(chan struct{}, 1),
		compare: make(chan struct{}, 1),
		pace:    newPace(len(m.cfg.Peers)),
		rounds:  make(chan *roundCall, 1),
	}
}

// sleep waits for d and returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// errSelf means that the configured host is this process.
var errSelf = errors.New("this node's own address")

// run keeps the link up until ctx ends.
func (l *link) run(ctx context.Context) {
	for ctx.Err() == nil {
		s, err := l.connect(ctx)
		switch {
		case ctx.Err() != nil:
			if s != nil {
				l.detach(s, errStopped)
			}
			return
		case errors.Is(err, errSelf):
			l.recordSelf()
			l.pause(ctx, true)
		case err != nil:
			l.recordFailure(err)
			l.pause(ctx, false)
		default:
			l.serve(ctx, s)
			if ctx.Err() == nil && l.failed > 0 {
				l.pause(ctx, false)
			}
		}
	}
}

// pause waits before the next dial: for a while after a failure, for the next round if
// this process itself answers there.
func (l *link) pause(ctx context.Context, self bool) {
	var expired <-chan time.Time
	kick := l.kick
	if self {
		kick, l.failed = nil, 0
	} else {
		expired = time.After(backoff(max(l.failed, 1), time.Duration(paceFactor(len(l.m.links))*float64(longestPause)), rand.Float64())) //nolint:gosec // jitter
	}
	select {
	case <-ctx.Done():
	case <-expired:
	case <-l.renew:
	case l.pending = <-l.rounds: // the dial that follows is its outcome
	case <-kick:
		sleep(ctx, kickGap-time.Since(l.dialled))
	}
}

// attach puts a session into service.
func (l *link) attach(s *session) {
	l.stale = false
	l.m.table.bind(l.row, s.instance, s.chain[0].NotAfter)
	l.m.registry.add(s)
	l.m.count("session", "opened")
}

// detach takes a session out of service and waits for its end.
func (l *link) detach(s *session, reason error) {
	s.close(reason)
	s.wait()
	l.m.registry.remove(s)
}

// The reasons for which this node itself ends a session.
var (
	errStopped  = errors.New("this node is stopping")
	errReplaced = errors.New("replaced by a newer session")
)

// serve exchanges state over a session until it ends, and records its end.
func (l *link) serve(ctx context.Context, s *session) {
	l.attach(s)
	reason := errStopped
	defer func() { l.detach(s, reason) }()

	if reason = l.exchange(s, l.takeRound()); reason != nil {
		return
	}
	l.pace.ran(time.Now(), true)
	l.compareClock(s)
	var due <-chan time.Time
	for {
		extra := false
		select {
		case <-ctx.Done():
			reason = errStopped
			return
		case <-s.ended:
			reason = s.reason
			l.recordFailure(reason)
			return
		case <-l.want:
			if due == nil {
				due = time.After(l.pace.wait(time.Now()) + rand.N(jitterMax)) //nolint:gosec // jitter
			}
			continue
		case <-l.compare:
			l.compareClock(s)
			continue
		case <-due:
			due, extra = nil, true
			reason = l.exchange(s, nil)
		case r := <-l.rounds:
			l.pending = r
			if s, reason = l.reverify(ctx, s); reason == nil {
				reason = l.exchange(s, l.takeRound())
			}
		case <-l.renew:
			l.stale = true
			if s, reason = l.reverify(ctx, s); reason == nil {
				reason = l.exchange(s, nil)
			}
		}
		if reason != nil {
			return
		}
		l.pace.ran(time.Now(), extra)
	}
}

// reverify checks a session's certificates again, so that no session outlives them. If they are invalid
// or about to expire, or this node's own have changed, it opens a new session before closing the old
// one, so rotation leaves no gap. It returns the session to use. On failure it records the error, and
// there is no usable session.
func (l *link) reverify(ctx context.Context, s *session) (*session, error) {
	bad := verifyChain(s.chain, l.m.creds.get().pool, l.server, x509.ExtKeyUsageServerAuth, time.Now())
	if bad == nil && !l.stale && !expiresSoon(s.chain) {
		return s, nil
	}
	next, err := l.connect(ctx)
	switch {
	case err == nil:
		l.attach(next)
		l.detach(s, errReplaced)
		return next, nil
	case bad != nil:
		l.recordFailure(bad)
		return s, bad
	}
	l.m.log.Debug("cannot renew session; keeping the old one", "peer", l.host, "error", sanitize(err.Error()))
	return s, nil
}

// expiresSoon reports whether the leaf expires within renewBefore. The peer may have renewed it.
func expiresSoon(chain []*x509.Certificate) bool {
	return time.Until(chain[0].NotAfter) < renewBefore
}

const renewBefore = 5 * time.Minute

// takeRound returns the scheduled round that waits for this link's outcome, if any.
func (l *link) takeRound() *roundCall {
	if r := l.pending; r != nil {
		l.pending = nil
		return r
	}
	select {
	case r := <-l.rounds:
		return r
	default:
		return nil
	}
}

// recordFailure writes the row after a failed dial or the end of a session.
func (l *link) recordFailure(err error) {
	r := l.takeRound()
	l.failed++
	l.m.table.fail(l.row, failureOf(err), r != nil, time.Now())
	if r != nil {
		close(r.done)
	}
}

// recordSelf writes the row of a configured host at which this process answers.
func (l *link) recordSelf() {
	r := l.takeRound()
	l.m.table.bind(l.row, l.m.cfg.InstanceID, time.Time{})
	v := l.m.table.view()
	l.m.table.succeed(l.row, l.m.cfg.InstanceID, state{report: election.Report{
		NodeName: v.NodeName(), InstanceID: v.InstanceID(), JobSetID: v.JobSetID(),
	}}, r != nil, time.Now())
	if r != nil {
		close(r.done)
	}
}
