package gossip

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/store"
)

// This file handles the connections between voters and confined workers. The package comment describes them.

// arrivalWait is how long a voter waits before it marks a confined worker as unreachable. A running worker dials at
// least every longestPause.
const arrivalWait = 2 * longestPause

var errNotArrived = errors.New("it has not connected to this node")

// BindInstanceID returns an instance ID whose second half is derived from the node name. Voters require such an ID from
// a confined worker, so that the worker cannot pose as the process of another node.
func BindInstanceID(instance, node string) string {
	sum := sha256.Sum256([]byte(node))
	return instance[:instanceLen/2] + hex.EncodeToString(sum[:instanceLen/4])
}

// isConfined reports whether a node, which may be this one, is a confined worker. p may be nil.
func (p *Pinned) isConfined(node string) bool {
	if p == nil {
		return false
	}
	_, confined := p.Confined[node]
	return confined
}

// confined reports whether this node is a confined worker. The result never changes, because that would require a new
// key and a new Manager.
func (c *Config) confined() bool { return c.Pinned.isConfined(c.NodeName) }

// listens reports whether this node accepts connections.
func (c *Config) listens() bool { return c.Pinned == nil || c.Listen != "" && !c.confined() }

// withConfinedHosts adds a placeholder host for each confined worker to the peers of a voter, because links are
// identified by their hosts.
func (c *Config) withConfinedHosts(hosts []string, p *Pinned) ([]string, *Pinned) {
	if p == nil || len(p.Confined) == 0 || p.isWorker(c.NodeName) {
		return hosts, p
	}
	extended := *p
	extended.Names = make(map[string]string)
	maps.Copy(extended.Names, p.Names)
	hosts = slices.Clone(hosts)
	for _, name := range slices.Sorted(maps.Keys(p.Confined)) {
		host := election.ConfinedHost(name)
		hosts = append(hosts, host)
		extended.Names[host] = name
	}
	return hosts, &extended
}

// indirectWorkersOf returns all confined workers if node is an ordinary worker, which has no sessions with them.
// Otherwise it returns nil. p may be nil.
func (p *Pinned) indirectWorkersOf(node string) (indirect []election.IndirectWorker) {
	if !p.isWorker(node) || p.isConfined(node) {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(p.Confined)) {
		indirect = append(indirect, election.IndirectWorker{Name: name, Tags: p.Confined[name], Confined: true})
	}
	return indirect
}

// dialledPeers counts the peers that are not confined workers. Only they form a full mesh, so only they slow down the
// exchanges between voters.
func (m *Manager) dialledPeers() int { return len(m.registry.dialledLinks()) }

func (m *Manager) confinedPeers() int { return len(m.links()) - m.dialledPeers() }

// pacedPeers returns the number of peers that determines the pace of the link's exchanges.
func (l *link) pacedPeers() int {
	if l.toConfined() {
		return len(l.m.links())
	}
	return l.m.dialledPeers()
}

// These delays are per confined worker, because a view and a beat of the store each cost time for every worker.
const (
	confinedViewGap = time.Millisecond       // between two views that the rows of confined workers cause
	confinedBeatGap = 250 * time.Microsecond // before a beat
)

// publishConfinedRows updates the view after the rows of confined workers have changed, until ctx ends. A view costs
// time in proportion to the number of rows, so one view covers many changes if many workers connect at once.
func (m *Manager) publishConfinedRows(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.table.confinedChanged:
		}
		m.table.refresh()
		_ = timing.Sleep(ctx, time.Duration(m.confinedPeers())*confinedViewGap)
	}
}

// trusts reports whether a client may use all protocols of the listener. Without a Guard, no member is confined.
func (m *Manager) trusts(conn *tls.Conn) bool {
	if m.cfg.Pinned == nil || m.cfg.Guard == nil {
		return true
	}
	return m.cfg.Guard.Trusts(m.clientName(conn))
}

func (m *Manager) clientName(conn *tls.Conn) string {
	return m.cfg.Pinned.Roster.NameOf(conn.ConnectionState().PeerCertificates[0])
}

// arrival is a connection of a confined worker, after the hello.
type arrival struct {
	conn  *tls.Conn
	hello hello
}

// serveConfined passes the connection of a confined worker to its link. A link has one session at a time, so the
// connection may have to wait until the link notices that the previous session is dead.
func (l *listener) serveConfined(ctx context.Context, conn *tls.Conn) error {
	name := l.m.clientName(conn)
	link := l.m.registry.linkAt(election.ConfinedHost(name))
	if link == nil {
		return errors.New("this node does not have that confined worker in its list of peers")
	}
	theirs, err := l.greet(conn, link.hello())
	if errors.Is(err, errTooOld) {
		notify.Send(link.refusedTooOld) // The link logs the refusal once, instead of once for each attempt.
		conn.Close()
		return nil
	}
	if err != nil {
		return err
	}
	instance := theirs.Instance
	if instance != BindInstanceID(instance, name) {
		return &trustError{name + " claims the instance ID of another node"}
	}

	if abandoned := l.m.registry.route(instance); abandoned != nil && theirs.TimedOut {
		abandoned.close(errUnanswered)
	}
	select {
	case link.arrivals <- arrival{conn, theirs}:
		return nil
	case <-ctx.Done():
		if instance != link.instance() {
			link.duplicate.refused(conn.RemoteAddr(), time.Now())
		}
		return errors.New(name + " is connected already: does a copy of its dataDir run on another host?")
	}
}

// toConfined reports whether the peer is a confined worker.
func (l *link) toConfined() bool { return l.checkpoint != nil }

// duplex reports whether the link has one session for both directions, because either end is a confined worker.
func (l *link) duplex() bool { return l.toConfined() || l.m.cfg.confined() }

// awaitArrivals takes the place of run if the peer is a confined worker.
func (l *link) awaitArrivals(ctx context.Context) {
	overdue := time.After(arrivalWait)
	for {
		select {
		case <-ctx.Done():
			return
		case l.round = <-l.rounds:
			l.endRound()
		case <-overdue:
			l.m.table.fail(l.row, failureOf(errNotArrived), false)
		case <-l.refusedTooOld:
			overdue = time.After(arrivalWait)
			l.m.table.fail(l.row, failureOf(errTooOld), false)
		case a := <-l.arrivals:
			overdue = nil
			err := l.serveArrival(ctx, a)
			l.duplicate.reset()
			l.m.table.fail(l.row, failureOf(err), false)
			l.endRound()
			l.replaceSession(nil, err)
			_ = timing.Sleep(ctx, firstPause) // Each session changes the view, so their rate is limited.
		}
	}
}

// serveArrival runs a session on the connection of a confined worker, and returns why the session ended.
func (l *link) serveArrival(ctx context.Context, a arrival) error {
	s, err := l.newSession(a.conn, a.hello)
	if err != nil {
		return err
	}
	l.replaceSession(s, errReplaced)
	if err := l.m.creds.verify(s.chain, l.host); err != nil { // The key may have been replaced while it waited.
		return err
	}
	return l.serve(ctx)
}

// readableBy implements register.Config.Confined. It consults the session instead of the member list, because the
// session of a removed worker stays open for a moment.
func (r *Replica) readableBy(node string) (keys []string, confined bool) {
	o := r.outletTo(node)
	if o == nil || o.checkpoint == nil {
		return nil, false
	}
	return o.checkpoint.guard.Scope(node).Readable, true
}

// updateWithinScope implements Update on a confined worker. It rejects the keys that the worker may not write, because
// the voters would silently ignore them, which would look like an outage.
func (m *Manager) updateWithinScope(ctx context.Context, keys []string, change store.Change) []error {
	errs := make([]error, len(keys))
	briefs := m.table.briefs()
	var permitted []string
	for i, key := range keys {
		if !store.IsSettingKey(key) && briefs.permit(key) {
			permitted = append(permitted, key)
		} else {
			errs[i] = store.ErrNotPermitted
		}
	}

	results := m.call(ctx, &call{keys: permitted, change: onlyPlausible(change)})
	for i := range errs {
		if errs[i] == nil {
			errs[i] = results[0]
			results = results[1:]
		}
	}
	return errs
}

var errBeyondLimits = fmt.Errorf("%w: it exceeds the limits of a confined worker; end some runs, or give the job to another kind of node", store.ErrTooLarge)

// onlyPlausible makes a change fail if the voters would ignore its result. The job then shows why it has stopped.
func onlyPlausible(change store.Change) store.Change {
	return func(key string, read store.Read) ([]byte, error) {
		next, err := change(key, read)
		if err != nil {
			return nil, err
		}
		if _, plausible := core.DecodePlausible(key, next); !plausible {
			return nil, errBeyondLimits
		}
		return next, nil
	}
}
