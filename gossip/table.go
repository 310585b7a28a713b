package gossip

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/pki"
)

// table holds one row per configured peer and publishes the view computed from the rows. It is the only place
// where rows change; views are immutable.
type table struct {
	// ran returns the records of @reboot one-shots; it must not block.
	ran func() *oneShots

	mu       sync.Mutex
	own      ownState
	rows     []*row
	version  uint64        // of the advertised state
	reports  []wireState   // ring of advertised states, indexed by version
	newer    chan struct{} // closed and replaced after every change
	closed   bool
	viewNow  atomic.Pointer[election.View]
	outdated atomic.Bool // viewNow does not include the latest change

	confinedChanged chan struct{} // see Manager.publishConfinedRows
}

// ownState is the part of a view that does not come from the peers.
type ownState struct {
	election.State
	driftAfter int
	portableID string                    // see JobSet
	appliedID  string                    // see JobSet
	indirect   []election.IndirectWorker // the confined workers, if this node is an ordinary worker
}

// reportsKept is how many versions a peer may fall behind and still get a delta. The table keeps one more version for
// each configured peer, because each peer that joins creates a version.
const reportsKept = 32

// row is what is known of one configured peer.
type row struct {
	peer       election.Peer
	certExpiry pki.Expiry     // of the certificate in the newest handshake
	refusal    string         // the certificate error that prevents renewing the open session, if any
	shownSkew  *election.Skew // in the newest view
	synced     string         // the newest job-set ID under which both ends agreed
	version    uint64         // of the newest state
	announced  uint64         // the newest version announced since then
	brief      *brief         // as in state
	summaries  peerSummaries
}

// newTable returns a table that has no view until setRows is called.
func newTable(c *Config, ran func() *oneShots) *table {
	return &table{
		ran: ran,
		own: ownState{driftAfter: c.DriftAfter, portableID: c.PortableID, State: election.State{
			Backend: "gossip", NodeName: c.NodeName, InstanceID: c.InstanceID, Holder: uint64(c.Holder), Tags: c.Tags, JobSetID: c.JobSetID,
			ElectLeader: c.ElectLeader, Distribution: c.Distribution, Confined: c.confined(),
		}},
		reports: make([]wireState, reportsKept+len(c.Peers)),
		newer:   make(chan struct{}),

		confinedChanged: make(chan struct{}, 1),
	}
}

// setRows replaces the rows and applies a change to this node's own state, atomically.
func (t *table) setRows(rows []*row, change func(*ownState)) {
	t.update(func(s *ownState) {
		t.rows = rows
		change(s)
		t.compute()
	})
}

// changed returns a channel that the next change closes.
func (t *table) changed() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.newer
}

// invalidate marks the view as outdated. The view is computed on demand, because rows change far more often than they
// are read while a large cluster starts. t.mu is held.
func (t *table) invalidate() {
	t.outdated.Store(true)
	close(t.newer)
	t.newer = make(chan struct{})
}

// rowChanged is invalidate for the change of a row. t.mu is held.
func (t *table) rowChanged(r *row) {
	if r.peer.Confined {
		notify.Send(t.confinedChanged)
	} else {
		t.invalidate()
	}
}

// current returns an up-to-date view. t.mu is held.
func (t *table) current() *election.View {
	if t.outdated.Load() {
		t.compute()
	}
	return t.viewNow.Load()
}

// compute builds the view from the rows, and creates a new version if the advertised state has changed. t.mu is held.
func (t *table) compute() {
	s := t.own.State
	s.Peers = make([]election.Peer, len(t.rows))
	for i, r := range t.rows {
		s.Peers[i], r.shownSkew = r.peer, r.peer.Skew
		s.Peers[i].CertificateExpires, s.Peers[i].CertificateRenewAt = r.certExpiry.At, r.certExpiry.RenewAt
	}
	s.Peers = append(s.Peers, election.IndirectPeers(t.indirectWorkers(), s.Peers)...)
	s.Shortlisted, s.RemovedHolders = t.shortlists()
	v := election.NewView(s)
	t.viewNow.Store(v)
	t.outdated.Store(false)

	ran := t.ran()
	r := v.Report(ran.jobs)
	r.RebootHolders = ran.holders
	w := wireReport(r)
	w.Version = t.version
	w.PortableID = t.own.portableID
	w.AppliedID = t.own.appliedID
	if t.version == 0 || !reflect.DeepEqual(w, *t.report()) {
		t.version++
		w.Version = t.version
		*t.report() = w
	}
}

// report returns the advertised state of the last computed view. t.mu is held.
func (t *table) report() *wireState { return &t.reports[t.version%uint64(len(t.reports))] }

// update changes this node's own state.
func (t *table) update(change func(*ownState)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.own)
	t.invalidate()
}

// refresh marks the view as outdated.
func (t *table) refresh() { t.update(func(*ownState) {}) }

// close freezes the rows, so that this node's shutdown is not recorded as a failure of its peers.
func (t *table) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
}

func (t *table) view() *election.View {
	if !t.outdated.Load() {
		return t.viewNow.Load()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current()
}

// reportSince returns the current advertised state, and the state at version if it is still retained.
func (t *table) reportSince(version uint64) (now wireState, then *wireState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.rows) <= pacePeers { // in a larger cluster, the announcer computes it shortly
		t.current()
	}
	if old := t.reports[version%uint64(len(t.reports))]; old.Version == version && version > 0 {
		then = &old
	}
	return *t.report(), then
}

// reportNow returns the up-to-date advertised state.
func (t *table) reportNow() wireState {
	_, report := t.viewAndReport()
	return report
}

// viewAndReport returns an up-to-date view, and the advertised state that results from it.
func (t *table) viewAndReport() (*election.View, wireState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current(), *t.report()
}

// bind resets a row for a new session, because a new Manager in the same process restarts the version counter.
func (t *table) bind(r *row, certExpiry pki.Expiry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.certExpiry, r.version, r.announced = certExpiry, 0, 0
	r.refusal = ""
}

// refuseRenewal records that a new session has failed because of a certificate, while the old one still works.
func (t *table) refuseRenewal(r *row, reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.refusal = reason
}

// read returns a copy of a row.
func (t *table) read(r *row) row {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *r
}

// self returns what election.Observe compares a peer with. t.mu is held.
func (t *table) self() election.Self {
	return election.Self{NodeName: t.own.NodeName, InstanceID: t.own.InstanceID, JobSetID: t.own.JobSetID, DriftAfter: t.own.driftAfter}
}

// succeed records a peer's state in its row. The authenticated instance ID of the session replaces the ID in the state.
func (t *table) succeed(r *row, instance string, s state, scheduled bool) {
	s.report.InstanceID = instance
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	if t.lacksSharedJobs(r, &s) {
		s.report.JobSetID = t.own.JobSetID
	}
	now := time.Now()
	before, version := r.peer, r.version
	r.peer = election.Observe(r.peer, t.self(), election.Observation{At: now, Scheduled: scheduled, Report: s.report})
	if r.peer.Confined {
		r.peer.Tags = before.Tags // from the member list
	}
	r.peer.LastError = cmp.Or(mismatchText(&r.peer, t.self()), r.refusal)
	if s.report.JobSetID == t.own.JobSetID {
		r.synced = t.own.JobSetID
	}
	r.version, r.announced = s.version, 0 // any member can have sent the announcement, so it may be wrong
	if !s.partial && !s.summariesOmitted {
		r.summaries = peerSummaries{jobs: s.summaries, truncated: s.truncated, encoded: now, confirmed: now}
	}
	sameReport := version != 0 && version == r.version && before.JobSetID == r.peer.JobSetID && reflect.DeepEqual(r.brief, s.brief)
	r.brief = s.brief
	stillAgreed := before.Status == election.StatusAgreed && r.peer.Status == election.StatusAgreed
	switch {
	case !sameReport || !stillAgreed:
		t.rowChanged(r)
	case !r.peer.Confined: // The LastSeen of a confined worker can wait for the end of the round.
		t.outdated.Store(true) // only LastSeen changed, so skip the notification
	}
}

// mismatchText describes a name or scheme conflict with a reachable peer; "" if there is none.
func mismatchText(p *election.Peer, self election.Self) string {
	switch {
	case p.Status == election.StatusConflict:
		return fmt.Sprintf("another process (instance %s) uses this node's name", p.InstanceID)
	case p.Status == election.StatusDrifted && election.Scheme(p.JobSetID) != election.Scheme(self.JobSetID):
		return fmt.Sprintf("its job-set id uses a different scheme (%q, here %q)", election.Scheme(p.JobSetID), election.Scheme(self.JobSetID))
	}
	return ""
}

// recordSkew records the measured clock offset of the peer in a row. instance is the session's instance
// ID.
func (t *table) recordSkew(r *row, instance string, ahead, maxError time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := &r.peer
	if t.closed || p.InstanceID != instance || !p.Status.Fresh() {
		return
	}
	before := r.shownSkew
	p.Skew = election.Compare(p.Skew, ahead, maxError)
	if before == nil || before.Excessive != p.Skew.Excessive || (p.Skew.Ahead/2-before.Ahead/2).Abs() >= clockMinChange/2 { // halved to avoid overflow
		t.rowChanged(r)
	}
}

// fail records that the peer in a row was not reached, or not trusted.
func (t *table) fail(r *row, f election.Failure, scheduled bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	before := r.peer
	r.refusal = ""
	r.peer = election.Observe(r.peer, t.self(), election.Observation{At: time.Now(), Scheduled: scheduled, Failure: &f})
	if r.peer.Status != before.Status || r.peer.LastError != before.LastError {
		t.rowChanged(r)
	}
}

// announced records a version that the peer in a row has announced, and reports whether it is new.
func (t *table) announced(r *row, version uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	news := version > max(r.version, r.announced)
	r.announced = max(r.announced, version)
	return news
}

// exchangedWith returns the number of other voters whose state was merged under this node's job-set ID.
func (t *table) exchangedWith() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	seen := map[string]bool{t.own.InstanceID: true}
	for _, r := range t.rows {
		if r.synced == t.own.JobSetID && r.peer.Status != election.StatusSelf && !r.peer.Worker {
			seen[r.peer.InstanceID] = true
		}
	}
	return len(seen) - 1
}

// nodeName returns the name under which an instance is known, or the instance id.
func nodeName(v *election.View, instance string) string {
	if instance == v.InstanceID() {
		return v.NodeName()
	}
	peers := v.Peers()
	if i := slices.IndexFunc(peers, func(p election.Peer) bool { return p.InstanceID == instance }); i >= 0 && peers[i].NodeName != "" {
		return peers[i].NodeName
	}
	for _, p := range peers {
		for _, m := range p.Members {
			if m.InstanceID == instance {
				return m.NodeName
			}
		}
	}
	return instance
}
