package gossip

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// checkEvery is the maximum interval between checks of certificates and clocks.
const checkEvery = time.Minute

// A warning is logged once per expiryEvery when this node's certificate is due for renewal.
const expiryEvery = 24 * time.Hour

// rounds is the periodic work of a Manager: exchanges with the peers, and checks of certificates and clocks.
type rounds struct {
	m        *Manager
	interval atomic.Int64  // time.Duration from one scheduled round to the next
	retuned  chan struct{} // the interval has changed

	// Only run uses these.
	clockTurn int // the link whose clock was read last
	expiryLog limiter
}

func (r *rounds) setInterval(d time.Duration) {
	r.interval.Store(int64(d))
	notify.Send(r.retuned)
}

// run starts a scheduled round every interval, the first one at once.
func (r *rounds) run(ctx context.Context) {
	next := time.NewTimer(0)
	defer next.Stop()
	checks := time.NewTicker(checkEvery)
	defer checks.Stop()
	var began time.Time // of the newest round; zero keeps the first one due after a Retune
	for {
		select {
		case <-ctx.Done():
			return
		case <-checks.C:
			r.check()
			continue
		case <-r.retuned:
		case <-next.C:
			began = time.Now()
			checks.Reset(checkEvery)
			r.check()
			r.round(ctx)
		}
		next.Reset(time.Duration(r.interval.Load()) - time.Since(began))
	}
}

// check reloads certificates and measures peer clocks.
func (r *rounds) check() {
	m, links := r.m, r.m.links()
	for range min(len(links), pingPeers) {
		r.clockTurn = (r.clockTurn + 1) % len(links)
		if l := links[r.clockTurn]; !l.maySkipPoll(l.compared) {
			l.compared = time.Now()
			notify.Send(l.compare)
		}
	}
	if err := m.ReloadCertificates(); err != nil {
		m.log.Warn("cannot reload certificates; keeping the previous ones", "error", err)
	}
	if ends, _ := m.CertificateExpiry(); ends.Due(time.Now()) {
		if _, ok := r.expiryLog.allow(time.Now(), expiryEvery); ok {
			m.log.Warn("this node's certificate expires soon", "at", ends.At.UTC().Format(time.RFC3339))
		}
	}
}

// round runs one exchange on every link. The links take turns to fetch the whole state.
func (r *rounds) round(ctx context.Context) {
	m := r.m
	began, turn, links := time.Now(), m.View().State().Rounds, m.links()
	calls := make([]*roundCall, len(links))
	for i, l := range links {
		calls[i] = &roundCall{done: make(chan struct{}), whole: i == turn%len(links)}
		select {
		case l.rounds <- calls[i]:
		case <-l.ended:
		case <-ctx.Done():
			return
		}
	}
	for i, c := range calls {
		select {
		case <-c.done:
		case <-links[i].ended:
		case <-ctx.Done():
			return
		}
	}
	// Check inbound sessions last, so that sessions with renewed certificates are opened first.
	m.registry.reverifyInbound()
	m.table.update(func(s *ownState) { s.Rounds++ })
	m.sample(began, "round")
}

// Troubles describes local problems that an operator must fix because they prevent, or soon will
// prevent, this running node from taking part in the cluster.
func (m *Manager) Troubles() []string {
	var list []string
	if err := m.DiskFailure(); err != nil {
		list = append(list, fmt.Sprintf("cannot store the states of the jobs, so this node does not count toward a majority: %v", err))
	}
	if err := m.StoreOutage(store.OutageGrace); err != nil {
		list = append(list, err.Error())
	}
	if err := m.creds.problem.load(); err != nil {
		list = append(list, fmt.Sprintf("the certificate files are invalid; still using the previous ones: %v", err))
	}
	for _, l := range m.links() {
		if text := l.duplicate.trouble(l.name, time.Now()); text != "" {
			list = append(list, text)
		}
		if refusal := m.table.read(l.row).refusal; refusal != "" {
			list = append(list, fmt.Sprintf(
				"new connections to %s fail (%s): check the files with `yacron2 tls inspect` before either node restarts", l.host, refusal))
		}
	}
	switch ends, _ := m.CertificateExpiry(); {
	case !ends.Due(time.Now()):
	case time.Until(ends.At) <= 0:
		list = append(list, "this node's certificate expired at "+ends.At.UTC().Format(time.RFC3339)+": no peer accepts it")
	default:
		list = append(list, "this node's certificate expires at "+ends.At.UTC().Format(time.RFC3339))
	}
	return list
}

// atomicError holds an error that can be read without a lock. The zero value holds nil.
type atomicError struct{ p atomic.Pointer[error] }

func (a *atomicError) store(err error) { a.p.Store(&err) }

func (a *atomicError) load() error {
	if err := a.p.Load(); err != nil {
		return *err
	}
	return nil
}
