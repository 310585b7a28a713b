package gossip

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// Manager is one node of a gossip cluster. Create it with New. Start may be retried after an error; Stop
// is final. All other methods may be called at any time, from any goroutine.
type Manager struct {
	activity
	meter
	cfg Config
	log hclog.Logger

	creds     *credentials
	table     *table
	registry  *registry
	announcer *announcer
	publisher *publisher
	ballots   *ballots
	rounds    *rounds
	views     *watcher
	speed     *speedWatch
	contacts  contacts
	replica   *Replica // nil without an election

	// storeMembers is used with Config.Pinned.
	storeMembers atomic.Pointer[register.Members]
	ranHere      sync.Map // set of the oneShot values passed to MarkRebootRan

	voterSlots, workerSlots linkSlots

	brieferMu sync.Mutex
	briefer   *briefer  // see currentBriefer
	shortlist shortlist // guarded by brieferMu

	updates chan struct{}

	life    sync.Mutex // serialises Start, Stop and SetPeers
	stopped bool
	watcher store.Watcher   // from a call of Watch before Start
	ctx     context.Context // ends all goroutines and sessions
	cancel  context.CancelCauseFunc

	transport *transport
	members   *memberlist.Memberlist
	tickStart time.Time // when memberlist started its tickers; see untilPing
}

// The reasons for which the manager ends a session.
var (
	errStopped         = errors.New("this node is stopping")
	errRemoved         = errors.New("it is no longer a peer")
	errReplaced        = errors.New("replaced by a newer session")
	errTooManySessions = errors.New("too many sessions of this kind")
)

// New checks the configuration and returns a node that is not yet connected. It reads
// no file.
func New(cfg Config) (*Manager, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg.setDefaults()
	m := &Manager{
		cfg: cfg, log: cfg.Logger.Named("gossip"), creds: cfg.credentials(), meter: meter{cfg.Metrics},
		voterSlots: newLinkSlots(), workerSlots: newLinkSlots(),
		updates: make(chan struct{}, 1),
	}
	m.rounds = &rounds{m: m, retuned: make(chan struct{}, 1)}
	m.rounds.interval.Store(int64(cfg.Interval))
	if cfg.ElectLeader && cfg.Pinned.usesStore() {
		m.replica = cmp.Or(cfg.Replica, newReplica(ReplicaConfig{NodeName: cfg.NodeName, Logger: cfg.Logger, Now: cfg.Now}, nil, states.Content{}))
	}
	voter := cmp.Or(cfg.Voter, new(Voter))
	voter.change(func(o *election.OneShots) {
		o.SetJobSet(election.JobSet{ID: cfg.JobSetID, PortableID: cfg.PortableID}.RebootKey())
	})
	m.table = newTable(&cfg, voter.ran.Load)
	m.registry = &registry{meter: m.meter, creds: m.creds, verifyNames: cfg.VerifyPeerNames, log: m.log, sessionsOf: make(map[string][]*session)}
	m.SetPeers(cfg.Peers, cfg.Pinned)
	m.announcer = &announcer{self: cfg.InstanceID, table: m.table, registry: m.registry, activity: &m.activity,
		timeout:    cfg.timeouts.sync,
		broadcasts: memberlist.TransmitLimitedQueue{RetransmitMult: 2, NumNodes: func() int { return m.dialledPeers() + 1 }}}
	m.publisher = &publisher{table: m.table, source: cfg.Summaries, activity: &m.activity, log: m.log}
	m.publisher.summaries.Store(&snapshot{})
	m.ballots = &ballots{voter: voter, table: m.table, sessions: m.voterSessions,
		timeout: min(cfg.ConnectTimeout, cfg.timeouts.request), wg: &m.wg}
	m.shortlist.refresh = m.table.refresh
	m.speed = &speedWatch{m: m, doubted: make(chan struct{}, 1)}
	m.views = &watcher{m: m, log: m.log}
	m.views.collectHolders(m.View())
	return m, nil
}

// Start loads the certificates, binds the listener and joins the cluster. After an
// error nothing is left running, and Start may be called again.
func (m *Manager) Start(ctx context.Context) error {
	m.life.Lock()
	defer m.life.Unlock()
	switch {
	case m.stopped:
		return errors.New("the gossip manager has been stopped")
	case m.running:
		return nil
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := m.creds.load(); err != nil {
		return fmt.Errorf("load the cluster certificates: %w", err)
	}
	if p := m.cfg.Pinned; p != nil && p.Certificate.PrivateKey == nil {
		return nil
	}
	if err := m.startMembers(); err != nil {
		return fmt.Errorf("start memberlist: %w", err)
	}
	var ln net.Listener
	address := "nowhere"
	if m.cfg.listens() {
		var err error
		if ln, err = m.cfg.listen(); err != nil {
			return errors.Join(fmt.Errorf("listen for peers: %w", err), m.members.Shutdown())
		}
		address = ln.Addr().String()
	}
	ctx, m.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	m.ctx = ctx
	m.contacts = contacts{since: time.Now(), last: make(map[core.Holder]time.Time)}
	if m.replica != nil {
		m.replica.attach(m)
		m.wg.Go(func() { m.replica.run(ctx) })
		m.wg.Go(func() { m.speed.run(ctx) })
	}
	m.setRunning(true)
	if ln != nil {
		m.wg.Go(func() { newListener(m, ln).run(ctx) })
	}
	for _, l := range m.links() {
		l.start()
	}
	m.wg.Go(func() { m.rounds.run(ctx) })
	m.wg.Go(func() { m.announcer.run(ctx) })
	m.wg.Go(func() { m.announceBriefings(ctx) })
	m.wg.Go(func() { m.publishConfinedRows(ctx) })
	m.wg.Go(func() { m.views.run(ctx) })
	m.warnOfEvenSize()
	m.log.Info("gossip started", "node", m.cfg.NodeName, "instance", m.cfg.InstanceID,
		"listen", address, "peers", len(m.links()))
	return nil
}

// sessionConfig returns the parameters of a session after the hello. host is the configured peer, or "" for an inbound
// session.
func (m *Manager) sessionConfig(conn *tls.Conn, theirs hello, host string) sessionConfig {
	keepAlive := keepAliveEvery
	if host == "" {
		keepAlive = m.cfg.inboundKeepAlive
	}
	return sessionConfig{
		conn: conn, instance: theirs.Instance, outgoing: host != "", host: host, chain: conn.ConnectionState().PeerCertificates,
		keepAlive: func() time.Duration { return m.untilPing(pingInterval(m.pingedPeers(host), keepAlive)) },
		timeouts:  m.cfg.timeouts,
		patient:   func(time.Time) bool { return true }, // Failover depends only on the sessions of links.
		log:       m.log, onPacket: m.transport.deliver, onStream: m.serveStream,
		exchangeTimeout: m.cfg.ConnectTimeout,
	}
}

// serveStream serves a stream that a peer opened.
func (m *Manager) serveStream(kind byte, stream *muxStream) {
	switch kind {
	case kindMemberlist:
		m.transport.deliverStream(m.transport.newStream(stream, false, nil))
	case kindRequest:
		serveRequest(stream, m.answer)
	case kindClock:
		serveClock(stream, m.cfg.Now, m.cfg.stallTimeout)
	case kindContact:
		m.serveContact(stream)
	case kindStates:
		m.receiveStates(stream)
	default:
		stream.Close()
	}
}

// Resign announces that this node is stopping, so that leadership moves immediately. It returns when all
// reachable voters have been notified or ctx ends. Workers are notified in the background. The node continues to answer
// and vote.
func (m *Manager) Resign(ctx context.Context) error {
	m.table.update(func(s *ownState) { s.Stopping = true })
	if !m.enter() {
		return nil
	}
	defer m.leave()
	return m.announcer.syncWith(ctx, m.voterSessions())
}

// Stop resigns if necessary, leaves the cluster and stops all goroutines. No callback runs after it
// returns. ctx limits only the time spent notifying peers.
func (m *Manager) Stop(ctx context.Context) error {
	var resignErr error
	if !m.View().Stopping() {
		bounded, cancel := context.WithTimeout(ctx, m.announcer.timeout)
		resignErr = m.Resign(bounded)
		cancel()
	}
	m.life.Lock()
	defer m.life.Unlock()
	if m.running {
		if ctx.Err() == nil {
			if err := m.members.Leave(leaveTimeout); err != nil {
				m.log.Debug("cannot broadcast leave message", "error", err)
			}
		}
		m.halt()
		m.log.Info("left the cluster", "node", m.cfg.NodeName)
	}
	m.stopped = true
	return resignErr
}

// halt stops everything without notifying the peers. m.life is held.
func (m *Manager) halt() {
	m.table.close()
	m.setRunning(false)
	m.cancel(errStopped)
	if err := m.members.Shutdown(); err != nil {
		m.log.Debug("memberlist did not shut down cleanly", "error", err)
	}
	m.wg.Wait()
}

// View returns the newest snapshot; it is never nil.
func (m *Manager) View() *election.View { return m.table.view() }

// Updates returns a channel that is signalled after the view or the result of Heard has changed. Several changes may
// produce one signal.
func (m *Manager) Updates() <-chan struct{} { return m.updates }

// SetJobSet replaces the job set, as a reload does, and notifies the peers.
func (m *Manager) SetJobSet(set JobSet) {
	m.ballots.voter.change(func(o *election.OneShots) { o.SetJobSet(set.RebootKey()) })
	var before JobSet
	m.table.update(func(s *ownState) {
		before = s.jobSet()
		s.JobSetID = set.ID
		s.portableID = set.PortableID
		s.appliedID = set.AppliedID
		s.NoSharedJobs = set.Empty
	})
	for _, l := range m.links() {
		if !l.toConfined() {
			notify.Send(l.want)
		} else if set != before {
			notify.Send(l.rewrite) // The worker announces its own changes, so a whole fleet need not be asked.
		}
	}
}

// Retune changes Config.Interval and Config.DriftAfter. Sessions, statuses and mismatch counts are kept. The next round
// starts one interval after the previous round.
func (m *Manager) Retune(interval time.Duration, driftAfter int) error {
	if interval <= 0 || driftAfter < 1 {
		return fmt.Errorf("interval %v, drift after %d rounds: both must be positive", interval, driftAfter)
	}
	m.rounds.setInterval(interval)
	m.table.update(func(s *ownState) { s.driftAfter = driftAfter })
	return nil
}

// SetTags replaces the tags of this node while the manager runs, and notifies the peers.
func (m *Manager) SetTags(tags []string) {
	m.table.update(func(s *ownState) { s.Tags = tags })
}

// SetDrained replaces election.State.Drained. The peers get that list from the store.
func (m *Manager) SetDrained(nodes []string) {
	m.table.update(func(s *ownState) { s.Drained = nodes })
}
