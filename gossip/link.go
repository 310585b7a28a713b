package gossip

import (
	"context"
	"crypto/x509"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/timing"
)

// The timing of one link.
const (
	firstPause   = 100 * time.Millisecond // after the first failed dial
	longestPause = 2 * time.Second        // scaled by paceInterval
	kickGap      = 50 * time.Millisecond  // the minimum time between two dials that link.kick triggers
	jitterMax    = 5 * time.Millisecond   // before an extra exchange
	renewBefore  = 5 * time.Minute        // a session is renewed this long before the peer's certificate expires
)

// link is this node's own connection to one configured peer: it keeps a session open,
// exchanges state over it, and writes the peer's row.
type link struct {
	m     *Manager
	row   *row
	host  string
	name  string       // the peer's node name according to Pinned; "" without Pinned
	bound atomic.Value // see instance
	// suspect is set if the peer may have a new certificate that this node does not accept. The next round checks that.
	suspect atomic.Bool
	// summariesWanted makes the next exchange with a confined worker fetch its summaries, as a scheduled exchange does.
	summariesWanted atomic.Bool

	ctx    context.Context // ends the link and its sessions; see start
	cancel context.CancelCauseFunc
	ended  chan struct{}

	kick    chan struct{}   // dial now
	want    chan struct{}   // an extra exchange
	renew   chan struct{}   // the credentials changed
	compare chan struct{}   // measure the peer's clock
	rounds  chan *roundCall // a scheduled round

	// These are nil unless the peer is a confined worker.
	checkpoint    *checkpoint
	arrivals      chan arrival
	refusedTooOld chan struct{}
	rewrite       chan struct{} // this node's jobs have changed, so the row must be written again

	bystander atomic.Bool // see setBystander
	compared  time.Time   // when rounds.check last asked for the peer's clock; used only by that function

	duplicate duplicateWatch
	outages   outages

	// Used only by the link's goroutine.
	pace        *rate.Limiter // of extra exchanges
	round       *roundCall    // taken from rounds, not yet completed
	failed      int           // failures since the last successful exchange
	dialled     time.Time
	lastAddress string    // resolved address of the latest session
	lastState   response  // the latest full answer to askState
	pool        *poolList // on a confined worker: the list that the voter has sent

	// Reset with each session.
	session *session
	stale   bool  // the credentials of either end may have changed since the session was opened
	known   state // the newest state received on the session
}

// roundCall asks a link for the exchange of a scheduled round. The link closes done after it has written its row. If
// whole is set, the link fetches the full state even if nothing has changed.
type roundCall struct {
	done  chan struct{}
	whole bool
}

func newLink(m *Manager, host, name string, peers int) *link {
	return &link{
		m: m, host: host, name: name, pace: newPace(peers), pool: emptyPoolList,
		row:  &row{peer: election.Peer{Host: host, NodeName: name, Status: election.StatusUnknown}},
		kick: make(chan struct{}, 1), want: make(chan struct{}, 1), renew: make(chan struct{}, 1),
		compare: make(chan struct{}, 1), rounds: make(chan *roundCall, 1), ended: make(chan struct{}),
	}
}

// instance returns the ID from the newest hello of the configured host; "" before the first.
func (l *link) instance() string {
	id, _ := l.bound.Load().(string)
	return id
}

// certified reports whether a verified certificate belongs to the configured host.
func (l *link) certified(leaf *x509.Certificate) bool { return l.m.creds.names(leaf, l.host) }

func (l *link) bind(instance string, certExpiry pki.Expiry) {
	if l.m.cfg.Pinned != nil {
		certExpiry = pki.Expiry{} // pinned keys do not expire
	}
	l.m.table.bind(l.row, certExpiry)
	l.m.registry.bind(l, instance)
}

// start runs the link until its manager stops, or its host is no longer a peer.
func (l *link) start() {
	l.ctx, l.cancel = context.WithCancelCause(l.m.ctx)
	l.m.wg.Go(func() {
		defer close(l.ended)
		if l.toConfined() {
			l.awaitArrivals(l.ctx)
		} else {
			l.run(l.ctx)
		}
	})
}

// run keeps the link up until ctx ends.
func (l *link) run(ctx context.Context) {
	for ctx.Err() == nil {
		err := l.connect(ctx)
		if err == nil {
			err = l.serve(ctx)
		}
		l.takeRound()
		self := errors.Is(err, errSelf)
		if self {
			v := l.m.View()
			l.bind(v.InstanceID(), pki.Expiry{})
			l.m.table.succeed(l.row, v.InstanceID(), state{report: election.Report{NodeName: v.NodeName(), JobSetID: v.JobSetID()}}, l.round != nil)
			l.failed = 0
		} else {
			l.m.table.fail(l.row, failureOf(err), l.round != nil)
			l.failed++
		}
		l.endRound()
		l.replaceSession(nil, err)
		l.pause(ctx, self)
	}
}

// pause waits before the next dial: for a while after a failure, and for the next round if the host is this
// process.
func (l *link) pause(ctx context.Context, self bool) {
	var expired <-chan time.Time
	var kick <-chan struct{}
	if !self {
		kick = l.kick
		expired = time.After(backoff(l.failed, paceInterval(l.pacedPeers(), longestPause), rand.Float64())) //nolint:gosec // jitter
	}
	select {
	case <-ctx.Done():
	case <-expired:
	case <-l.renew:
	case l.round = <-l.rounds: // the next dial decides the outcome of this round
	case <-kick:
		_ = timing.Sleep(ctx, kickGap-time.Since(l.dialled))
	}
}

// backoff returns the pause after n failures in a row, n ≥ 1; random is in [0, 1). A peer that comes up
// dials this node, which ends the pause.
func backoff(n int, longest time.Duration, random float64) time.Duration {
	d := min(firstPause<<min(n-1, 10), longest)
	return d/2 + time.Duration(random*float64(d/2))
}

// replaceSession starts using next, which may be nil, and then closes the previous session.
func (l *link) replaceSession(next *session, reason error) {
	old := l.session
	l.session, l.stale, l.known = next, false, state{}
	if next != nil && next.instance != l.instance() {
		l.bystander.Store(false)
	}
	if next != nil {
		l.bind(next.instance, pki.ExpiryOf(next.chain[0]))
		l.m.registry.add(next)
		l.m.count("session", "opened")
	} else if old != nil {
		l.outages.sessionEnded(old.instance, reason, time.Now())
	}
	if old != nil {
		old.close(reason)
		l.m.registry.remove(old)
	}
}

// serve exchanges state until the session fails or ends, and returns the reason.
func (l *link) serve(ctx context.Context) error {
	l.takeRound()
	if err := l.exchange(); err != nil {
		return err
	}
	l.compareClock(l.session)
	exchanged := time.Now()
	var due <-chan time.Time
	for {
		var err error
		select {
		case <-l.session.ctx.Done():
			return context.Cause(l.session.ctx)
		case <-l.compare:
			l.compareClock(l.session)
			continue
		case <-l.rewrite:
			l.writeRow()
			continue
		case <-l.want:
			if due == nil {
				// Cap the delay, because earlier sessions may have reserved tokens without using them.
				token := min(l.pace.Reserve().Delay(), paceInterval(l.pacedPeers(), paceEvery))
				wait := max(token, paceGap(l.pacedPeers())-time.Since(exchanged))
				due = time.After(wait + rand.N(jitterMax)) //nolint:gosec // jitter
			}
			continue
		case <-due:
			due = nil
		case l.round = <-l.rounds:
			err = l.reverify(ctx)
			if err == nil && l.skipRound(exchanged) {
				continue
			}
		case <-l.renew:
			l.stale = true
			err = l.reverify(ctx)
		}
		if err == nil {
			err = l.exchange()
		}
		if err != nil {
			return err
		}
		exchanged = time.Now()
	}
}

// reverify checks the session's certificates again, so that no session outlives them. If they are invalid
// or about to expire, or this node's own have changed, it opens a new session before closing the old
// one, so rotation leaves no gap. After an error there is no usable session.
func (l *link) reverify(ctx context.Context) error {
	if l.suspect.Swap(false) {
		l.stale = true
	}
	chain := l.session.chain
	bad := l.m.creds.verify(chain, l.host)
	if l.toConfined() {
		return bad // Only the worker can open a session.
	}
	if bad == nil && !l.stale && time.Until(chain[0].NotAfter) >= renewBefore {
		return nil
	}
	err := l.connect(ctx)
	if err == nil {
		return nil
	}
	if bad == nil {
		l.m.log.Debug("cannot renew session; keeping the old one", "peer", l.host, "error", sanitize(err.Error()))
		if failure := failureOf(err); failure.Untrusted {
			l.m.table.refuseRenewal(l.row, failure.Text)
		}
	}
	return bad
}

// takeRound makes the next outcome count for the scheduled round that is waiting, if any.
func (l *link) takeRound() {
	if l.round == nil && len(l.rounds) > 0 { // this is the only receiver
		l.round = <-l.rounds
	}
}

// endRound completes this link's part in the current scheduled round, if any.
func (l *link) endRound() {
	if l.round != nil {
		close(l.round.done)
		l.round = nil
	}
}
