package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-metrics"
	"github.com/hashicorp/memberlist"
	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/bind"
	"github.com/yacron2/yacron2/internal/notify"
)

// Manager is one node of a gossip cluster. Create it with New. Start may be retried after an error; Stop
// is final. All other methods may be called at any time, from any goroutine.
type Manager struct {
	cfg Config
	log hclog.Logger

	creds    *credentials
	table    *table
	registry *registry
	voter    *Voter
	jobs     atomic.Pointer[jobSet]
	ranHere  sync.Map // set of the oneShot values passed to MarkRebootRan
	links    []*link

	dials, exchanges *slots

	interval  atomic.Int64 // time.Duration from one scheduled round to the next
	turn      int          // selects the peer for the next full exchange; used by runRounds only
	clockTurn int          // the link whose clock is read next

	updates     chan struct{}
	dirty       chan struct{} // wakes watch
	announceDue chan struct{} // wakes announce
	retuned     chan struct{} // the interval has changed

	life    sync.Mutex // serialises Start and Stop
	stopped bool
	ln      net.Listener // nil before Start
	cancel  context.CancelFunc
	wg      sync.WaitGroup // the goroutines of Start

	transport  *transport
	broadcasts *memberlist.TransmitLimitedQueue
	members    *memberlist.Memberlist

	pushing  sync.Mutex         // held during a push
	nextPush singleflight.Group // the push that has not begun yet

	gate      sync.RWMutex // held for reading while a call needs the running parts
	open      bool
	requests  sync.WaitGroup
	local     localState
	expiryLog limiter
	storeLog  limiter
}

// jobSet is the part of the configuration that a reload replaces.
type jobSet struct {
	id     string
	leader map[string]bool
}

func newJobSet(id string, leaderJobs []string) *jobSet {
	s := &jobSet{id: id, leader: make(map[string]bool, len(leaderJobs))}
	for _, j := range leaderJobs {
		s.leader[j] = true
	}
	return s
}

// The reasons for which the manager ends a session or refuses a call.
var (
	errTooManySessions = errors.New("too many sessions of this kind")
	// ErrStopped is returned by Start after Stop: make a new Manager.
	ErrStopped = errors.New("the gossip manager has been stopped")
)

// New checks the configuration and returns a node that is not yet connected. It reads
// no file.
func New(cfg Config) (*Manager, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg.Peers = slices.Clone(cfg.Peers)
	if cfg.InstanceID == "" {
		cfg.InstanceID = NewInstanceID()
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	if cfg.Metrics == nil {
		cfg.Metrics = &metrics.BlackholeSink{}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Met == nil {
		cfg.Met = func(string) {}
	}
	if cfg.listen == nil {
		cfg.listen = listenTCP
	}
	if cfg.dial == nil {
		cfg.dial = new(net.Dialer).DialContext
	}
	m := &Manager{
		cfg: cfg, log: cfg.Logger.Named("gossip"),
		dials: newSlots(maxDials), exchanges: newSlots(maxExchanges),
		creds:   &credentials{caFile: cfg.CAFile, certFile: cfg.CertFile, keyFile: cfg.KeyFile},
		updates: make(chan struct{}, 1), dirty: make(chan struct{}, 1), announceDue: make(chan struct{}, 1),
		retuned: make(chan struct{}, 1),
	}
	m.interval.Store(int64(cfg.Interval))
	m.jobs.Store(newJobSet(cfg.JobSetID, cfg.LeaderJobs))
	if m.voter = cfg.Voter; m.voter == nil {
		var err error
		if m.voter, err = NewVoter(nil); err != nil {
			return nil, err
		}
		m.voter.wall = cfg.Now
	}
	m.voter.setJobSet(cfg.JobSetID)
	m.table = newTable(&m.cfg, m.voter.advertised, m.changed)
	m.registry = &registry{table: m.table, onCount: m.countSessions}
	for i, host := range cfg.Peers {
		m.links = append(m.links, newLink(m, i, host))
	}
	return m, nil
}

func listenTCP(addr string) (net.Listener, error) { return net.Listen(bind.TCP(addr)) }

// changed is called after every change of the table, with its lock held.
func (m *Manager) changed() {
	notify.Send(m.dirty)
	notify.Send(m.announceDue)
}

// Start loads the certificates, binds the listener and joins the cluster. After an
// error nothing is left running, and Start may be called again.
func (m *Manager) Start(ctx context.Context) error {
	m.life.Lock()
	defer m.life.Unlock()
	switch {
	case m.stopped:
		return ErrStopped
	case m.ln != nil:
		return nil
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := m.creds.load(); err != nil {
		return fmt.Errorf("load the cluster certificates: %w", err)
	}
	ln, err := m.cfg.listen(m.cfg.Listen)
	if err != nil {
		return fmt.Errorf("listen for peers: %w", err)
	}
	if err := m.startMembers(); err != nil {
		return errors.Join(fmt.Errorf("start memberlist: %w", err), ln.Close())
	}
	m.ln = ln
	m.setOpen(true)
	ctx, m.cancel = context.WithCancel(context.WithoutCancel(ctx))
	m.wg.Go(func() { newListener(m, ln).run(ctx) })
	for _, l := range m.links {
		m.wg.Go(func() { l.run(ctx) })
	}
	m.wg.Go(func() { m.runRounds(ctx) })
	m.wg.Go(func() { m.announce(ctx) })
	m.wg.Go(func() { m.watch(ctx) })
	m.warnAboutSize()
	m.log.Info("gossip started", "node", m.cfg.NodeName, "instance", m.cfg.InstanceID,
		"listen", ln.Addr().String(), "peers", len(m.cfg.Peers))
	return nil
}

// startMembers creates memberlist with this package's transport.
func (m *Manager) startMembers() (err error) {
	m.transport = newTransport(m.cfg.InstanceID, m.registry, m.count)
	m.broadcasts = &memberlist.TransmitLimitedQueue{RetransmitMult: 2, NumNodes: func() int { return len(m.links) + 1 }}
	d := delegate{m}

	c := memberlist.DefaultLANConfig()
	c.Name = m.cfg.InstanceID
	c.Transport = m.transport
	c.BindPort, c.AdvertisePort = labelPort, labelPort
	c.TCPTimeout = m.cfg.ConnectTimeout
	c.ProbeInterval = pingInterval(len(m.links), probeInterval)
	c.ProbeTimeout = pingInterval(len(m.links), probeTimeout)
	c.SuspicionMult = 2
	c.RetransmitMult = 2
	c.AwarenessMaxMultiplier = 1 // slower probes would only delay a question to the member itself
	c.PushPullInterval = 0       // every exchange is a link's
	c.GossipInterval = gossipInterval
	c.GossipToTheDeadTime = 5 * time.Second
	c.EnableCompression = false
	c.RequireNodeNames = true
	c.Delegate, c.Events, c.Alive = d, d, d
	c.LogOutput, c.Logger = nil, traceLogger(m.log.Named("memberlist"))
	m.members, err = memberlist.Create(c)
	return err
}

// Resign announces that this node is stopping, so that leadership moves immediately. It returns when all
// reachable peers have been notified or ctx ends. The node continues to answer and vote.
func (m *Manager) Resign(ctx context.Context) error {
	m.table.update(func(_ *election.Self, s *election.State) { s.Stopping = true })
	return m.push(ctx)
}

// Stop resigns if necessary, leaves the cluster and stops all goroutines. No callback runs after it
// returns. ctx limits only the time spent notifying peers.
func (m *Manager) Stop(ctx context.Context) error {
	var resignErr error
	if !m.View().Stopping() {
		bounded, cancel := context.WithTimeout(ctx, syncTimeout)
		resignErr = m.Resign(bounded)
		cancel()
	}
	m.life.Lock()
	defer m.life.Unlock()
	if m.ln != nil && !m.stopped {
		if ctx.Err() == nil {
			if err := m.members.Leave(leaveTimeout); err != nil {
				m.log.Debug("cannot broadcast leave message", "error", err)
			}
			m.transport.probes.refuse()
			m.transport.probes.wait(leaveTimeout / 10) // normally answered immediately
		}
		m.halt()
		m.log.Info("left the cluster", "node", m.cfg.NodeName)
	}
	m.stopped = true
	return resignErr
}

// leaveTimeout limits the wait for memberlist to broadcast the leave message.
const leaveTimeout = 500 * time.Millisecond

// halt stops everything without notifying the peers. m.life is held.
func (m *Manager) halt() {
	m.table.close()
	m.setOpen(false)
	m.transport.probes.refuse()
	m.cancel()
	if err := m.members.Shutdown(); err != nil {
		m.log.Debug("memberlist did not shut down cleanly", "error", err)
	}
	for _, s := range m.registry.list(func(*session) bool { return true }) {
		s.close(errStopped)
	}
	m.wg.Wait()
	m.requests.Wait()
	m.transport.probes.wait(m.transport.probes.life)
}

func (m *Manager) setOpen(open bool) {
	m.gate.Lock()
	defer m.gate.Unlock()
	m.open = open
}

// enter reports whether the running parts may be used; leave must follow if so.
func (m *Manager) enter() bool {
	m.gate.RLock()
	defer m.gate.RUnlock()
	if m.open {
		m.requests.Add(1)
	}
	return m.open
}

func (m *Manager) leave() { m.requests.Done() }

// View returns the newest snapshot; it is never nil.
func (m *Manager) View() *election.View { return m.table.view() }

// Updates is signalled, never blocking and coalesced, after the view has changed.
func (m *Manager) Updates() <-chan struct{} { return m.updates }

// ListenAddr returns the address on which peers are served; nil before Start.
func (m *Manager) ListenAddr() net.Addr {
	m.life.Lock()
	defer m.life.Unlock()
	if m.ln == nil {
		return nil
	}
	return m.ln.Addr()
}

// InstanceID returns the id of this process in the cluster.
func (m *Manager) InstanceID() string { return m.cfg.InstanceID }

// RebootRan reports whether the job's @reboot one-shot is known to have run under the
// current job-set id. A grant to this process alone does not count: it has yet to run.
func (m *Manager) RebootRan(job string) bool {
	if _, here := m.ranHere.Load(oneShot{m.jobs.Load().id, job}); here {
		return true
	}
	return m.voter.ranElsewhere(job, m.cfg.InstanceID)
}

// oneShot is an @reboot job under a job-set id.
type oneShot struct{ jobSetID, job string }

// MarkRebootRan records that the job's @reboot one-shot runs, and returns when every
// reachable peer knows, or ctx ends.
func (m *Manager) MarkRebootRan(ctx context.Context, job string) error {
	id := m.jobs.Load().id
	m.ranHere.Store(oneShot{id, job}, struct{}{})
	if m.voter.learnRan(id, []string{job}, nil) {
		m.table.refresh()
	}
	return m.push(ctx)
}

// SetJobSet replaces the job-set id and the names of the enabled Leader jobs, as a
// reload does, and notifies the peers.
func (m *Manager) SetJobSet(id string, leaderJobs []string) {
	m.jobs.Store(newJobSet(id, leaderJobs))
	m.voter.setJobSet(id)
	m.table.update(func(self *election.Self, s *election.State) { self.JobSetID, s.JobSetID = id, id })
	for _, l := range m.links {
		notify.Send(l.want)
	}
}

// Retune changes the interval and the number of rounds after which another job set is
// drift, while the manager runs: no session is renewed, and no status or streak is
// forgotten. The next round comes an interval after the newest one.
func (m *Manager) Retune(interval time.Duration, driftAfter int) error {
	if interval <= 0 || driftAfter < 1 {
		return fmt.Errorf("interval %v, drift after %d rounds: both must be positive", interval, driftAfter)
	}
	if m.interval.Swap(int64(interval)) != int64(interval) {
		notify.Send(m.retuned)
	}
	m.table.update(func(self *election.Self, _ *election.State) { self.DriftAfter = driftAfter })
	return nil
}

// SetTags replaces the tags of this node while the manager runs, and notifies the peers.
func (m *Manager) SetTags(tags []string) {
	m.table.update(func(_ *election.Self, s *election.State) { s.Tags = tags })
}

// ReloadCertificates checks the certificate files now and renews the sessions if they changed. If the
// files are unusable, it changes nothing and returns an error.
func (m *Manager) ReloadCertificates() error {
	if m.creds.get() == nil {
		return nil // Start will read them
	}
	changed, err := m.creds.refresh()
	if err != nil {
		return fmt.Errorf("cluster certificates: %w", err)
	}
	if changed {
		m.log.Info("the cluster certificates have changed; renewing all sessions")
		for _, l := range m.links {
			notify.Send(l.renew)
		}
	}
	return nil
}

// CertificateExpiry returns the expiry of this node's current certificate and the earliest expiry of its
// trusted CAs. Both are zero before Start.
func (m *Manager) CertificateExpiry() (own, authority time.Time) {
	if c := m.creds.get(); c != nil && c.cert.Leaf != nil {
		return c.cert.Leaf.NotAfter, c.poolExpiry
	}
	return time.Time{}, time.Time{}
}

// mergeReboots records the one-shots that a peer with the same job set reports as run.
func (m *Manager) mergeReboots(r *election.Report) {
	if r.JobSetID == m.jobs.Load().id && m.voter.learnRan(r.JobSetID, r.RanRebootJobs, r.RebootHolders) {
		m.table.refresh()
	}
}
