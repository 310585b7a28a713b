package gossip

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
)

// brief is the information that a voter sends to a confined worker in addition to the voter's state.
type brief struct {
	Scope
	// poolPeers are the other workers in the poolList. The worker fills them in.
	poolPeers []election.IndirectWorker
	// RosterHint changes when the worker has to ask the voter for the member list again.
	RosterHint string `json:"roster_hint"`
	// Shortlisted is set if the worker has a Pool, of which the poolList has only the workers that matter. Removed is
	// then Scope.RemovedHolders.
	Shortlisted bool     `json:"shortlisted,omitempty"`
	Removed     []string `json:"removed,omitempty"`
	// Bystander is set if the worker is not on the shortlist itself; see setBystander.
	Bystander bool `json:"bystander,omitempty"`
}

// briefing is everything that a confined worker learns about the election from one voter.
type briefing struct {
	state wireState // its members are the voters and the worker
	brief brief
	pool  *poolList
}

// equalsApartFromPool reports whether two briefings differ at most in the pool and in the version of the state.
func (b briefing) equalsApartFromPool(other briefing) bool {
	b.state.Version = other.state.Version
	return other.pool != nil && reflect.DeepEqual(b.state, other.state) && b.brief.equals(&other.brief)
}

// equals compares the fields that are sent to the worker.
func (b *brief) equals(other *brief) bool {
	sameLists := slices.Equal(b.Keys, other.Keys) && slices.Equal(b.Removed, other.Removed)
	return sameLists && b.RosterHint == other.RosterHint && b.Shortlisted == other.Shortlisted && b.Bystander == other.Bystander
}

// briefer holds the parts that the briefings of all workers share, for one view of this voter and one member list.
type briefer struct {
	view    *election.View
	contest *Contest        // may be nil
	listed  map[string]bool // the confined workers on the shortlist
	pinned  *Pinned
	state   wireState             // its members are the voters
	workers map[string]wireMember // the reachable workers, by name
	voters  string                // describes the voters, for brief.RosterHint

	mu    sync.Mutex
	pools map[*Pool]*poolList
}

func newBriefer(state wireState, pinned *Pinned) *briefer {
	b := &briefer{pinned: pinned, state: state, workers: make(map[string]wireMember, len(state.Members)), pools: make(map[*Pool]*poolList)}
	b.state.Members = nil
	b.state.Lacks = nil
	for _, member := range state.Members {
		if pinned.isWorker(member.NodeName) && member.NodeName != state.NodeName {
			b.workers[member.NodeName] = member
		} else {
			b.state.Members = append(b.state.Members, member)
		}
	}

	byAddress := maps.Clone(pinned.Names)
	maps.DeleteFunc(byAddress, func(_, name string) bool { return pinned.isWorker(name) })
	b.voters = fmt.Sprint(state.InstanceID, byAddress, pinned.Voters)
	return b
}

// currentBriefer returns the briefer for the newest view of this voter. A nil contest keeps the previous one.
func (m *Manager) currentBriefer(contest *Contest) *briefer {
	m.brieferMu.Lock()
	defer m.brieferMu.Unlock()
	view, state := m.table.viewAndReport()
	pinned := m.creds.pinned.Load()
	if b := m.briefer; b != nil {
		contest = cmp.Or(contest, b.contest)
		if b.view == view && b.pinned == pinned && b.contest == contest {
			return b
		}
	}

	b := newBriefer(state, pinned)
	b.view, b.contest = view, contest
	if contest != nil {
		b.listed = m.shortlist.update(view, contest, time.Now())
	}
	m.briefer = b
	return b
}

// briefingOver returns the current briefing for the confined worker at the other end of a session.
func (m *Manager) briefingOver(s *session) briefing {
	c := s.checkpoint
	scope := c.guard.Scope(c.worker)
	return m.currentBriefer(scope.Contest).briefingFor(c.worker, scope)
}

// briefingFor reduces the state of this voter to the nodes and jobs that concern a confined worker.
func (b *briefer) briefingFor(worker string, scope Scope) briefing {
	state := b.state
	if own, reachable := b.workers[worker]; reachable {
		state.Members = append(slices.Clip(state.Members), own)
	}
	state.RanRebootJobs = slices.DeleteFunc(slices.Clone(state.RanRebootJobs), func(job string) bool { return !scope.hasKey(job) })
	state.RebootHolders = holdersOf(state.RanRebootJobs, state.RebootHolders)

	hint := checksum(fmt.Append(nil, b.voters, b.pinned.Confined[worker]))
	own := brief{Scope: scope, RosterHint: hint, Shortlisted: scope.Contest != nil, Removed: scope.RemovedHolders}
	hasNoOwnedJobs := len(scope.Keys) == 0
	own.Bystander = (own.Shortlisted || hasNoOwnedJobs) && !b.listed[worker]
	return briefing{state, own, b.listOf(scope.Pool)}
}

// listOf returns what this voter knows about the shortlisted workers of a pool, which may be nil.
func (b *briefer) listOf(pool *Pool) *poolList {
	if pool == nil {
		return emptyPoolList
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pools[pool] == nil {
		b.pools[pool] = newPoolList(slices.DeleteFunc(slices.Clone(pool.Workers), b.omits), b.workers)
	}
	return b.pools[pool]
}

// omits reports whether a worker is left out of shortlists. Ordinary workers are few, and are always listed.
func (b *briefer) omits(w election.IndirectWorker) bool { return w.Confined && !b.listed[w.Name] }

func checksum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

// answerState answers a request of typeState.
func (m *Manager) answerState(s *session, q *request) *response {
	s.announced.Store(false) // This comes first, so that any later change is announced.
	if s.checkpoint == nil {
		own, _ := m.table.reportSince(0)
		own.SummariesOmitted = true
		return stateResponse(own, nil, q.Known)
	}
	b, before := m.fetchBriefing(s)
	if r := m.replica; r != nil && !slices.Equal(before.brief.Keys, b.brief.Keys) {
		r.do(s.ctx, func() { r.beatWithin(beatSoon) }) // The beat offers the states of the worker's new jobs.
	}

	r := stateResponse(b.state, &b.brief, q.Known)
	r.Pool = b.pool.changesFor(q.Pool, before.pool)
	return r
}

// stateSum returns a checksum of an answer to a request of typeState.
func (r *response) stateSum() string {
	data, _ := json.Marshal(r) // State is valid JSON.
	return checksum(data)
}

// stateResponse returns an answer with a state and a brief, which may be nil. The answer is shortened if its stateSum is
// known, because the peer then has it already.
func stateResponse(state wireState, b *brief, known string) *response {
	encoded, err := state.encode()
	if err != nil {
		return &response{Error: err.Error()}
	}
	r := &response{State: encoded, Brief: b}
	if known == r.stateSum() {
		return &response{Unchanged: true}
	}
	return r
}

// fetchBriefing records the current briefing for a worker as sent. It returns that briefing and the one sent before.
func (m *Manager) fetchBriefing(s *session) (current, before briefing) {
	c := s.checkpoint
	c.briefing.Lock()
	defer c.briefing.Unlock()
	before = c.fetched
	c.fetched = m.briefingOver(s)
	return c.fetched, before
}

// askState requests the peer's state on a duplex link, where memberlist does not run.
func (l *link) askState() (state, error) {
	q := &request{Type: typeState, Known: l.lastState.stateSum()}
	if !l.toConfined() {
		q.Pool = l.pool.sum
	}
	r, err := l.session.ask(l.ctx, q)
	if err != nil {
		return state{}, err
	}
	if !r.Unchanged {
		l.lastState = response{State: r.State, Brief: r.Brief}
	}
	s, err := decodeState(l.lastState.State, smallStateBytes)
	if err != nil {
		return state{}, err
	}
	if !l.toConfined() {
		return l.withBrief(s, r.Pool)
	}

	s.report.InstanceID = l.session.instance
	s.report, err = l.checkpoint.guard.Report(l.name, s.report)
	if errors.Is(err, ErrImpostor) {
		err = &trustError{err.Error()}
	}
	return s, err
}

// withBrief adds the brief and the pool to the state that this confined worker has received from a voter.
func (l *link) withBrief(s state, poolChanges json.RawMessage) (state, error) {
	if l.lastState.Brief == nil {
		return s, nil
	}
	pool, err := l.pool.updated(poolChanges)
	if err != nil {
		l.pool = emptyPoolList
		return state{}, err
	}
	l.pool = pool

	s.brief = new(*l.lastState.Brief)
	poolPeers, reachable := pool.peersOf(l.m.cfg.NodeName)
	s.brief.poolPeers = poolPeers
	s.report.Members = append(s.report.Members, validMembers(reachable)...)
	return s, nil
}

// ErrImpostor is wrapped by an error of Guard.Report that makes the worker untrusted, and not merely unreachable.
var ErrImpostor = errors.New("it has the data of another node")

// announceBriefings notifies each confined worker when its briefing changes, until ctx ends. Workers that a change does
// not concern are not notified.
//
// A change of one worker concerns its whole pool. The first few such changes are announced at once. While many workers
// keep changing, as after an apply, the workers on the shortlist hear of them only at the pace of a link, and the
// bystanders at their own pace.
func (m *Manager) announceBriefings(ctx context.Context) {
	listedPace := newPace(len(m.links()))
	var othersPace bystanderPace
	for ctx.Err() == nil {
		changed := m.table.changed()
		peers := len(m.links())
		resizePace(listedPace, peers)
		mayTellBystanders := func() bool { return othersPace.allow(time.Now(), peers) }
		postponed := m.announceChangedBriefings(sync.OnceValue(listedPace.Allow), sync.OnceValue(mayTellBystanders))
		_ = timing.Sleep(ctx, paceGap(peers))
		if postponed {
			continue
		}
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
}

// announceChangedBriefings reports whether it has left out a change of a pool, because the function for that kind of
// worker returned false.
func (m *Manager) announceChangedBriefings(mayTellListed, mayTellBystanders func() bool) (postponed bool) {
	for _, l := range m.links() {
		if !l.toConfined() {
			continue
		}
		s := m.registry.route(l.instance())
		if s == nil || s.checkpoint == nil {
			continue
		}
		c := l.checkpoint
		c.briefing.Lock()
		next, fetched := m.briefingOver(s), c.fetched
		c.briefing.Unlock()
		l.setBystander(s, next.brief.Bystander)
		mayAnnouncePool := mayTellListed
		if next.brief.Bystander {
			mayAnnouncePool = mayTellBystanders
		}

		switch {
		case !next.equalsApartFromPool(fetched):
			m.announcer.to(l.instance(), next.state.Version)
		case next.pool.sum == fetched.pool.sum:
		case s.announced.Load(): // The worker is about to fetch the newest pool.
		case mayAnnouncePool():
			m.announcer.to(l.instance(), next.state.Version)
		default:
			postponed = true
		}
	}
	return postponed
}

// briefs maps the name of each voter to the brief that this confined worker has received from it.
type briefs map[string]*brief

// briefs returns the briefs of the reachable voters.
func (t *table) briefs() briefs {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := make(briefs)
	for _, r := range t.rows {
		if r.brief != nil && r.peer.Status.Fresh() {
			all[r.peer.NodeName] = r.brief
		}
	}
	return all
}

// permit reports whether any reachable voter lets this worker write a key. It also returns true if no voter is
// reachable.
func (all briefs) permit(key string) bool {
	for _, b := range all {
		if b.hasKey(key) {
			return true
		}
	}
	return len(all) == 0
}

// indirectWorkers returns the workers that this node knows only from the reports of voters. t.mu is held.
func (t *table) indirectWorkers() []election.IndirectWorker {
	if !t.own.Confined {
		return t.own.indirect
	}
	known := make(map[string]bool)
	for _, r := range t.rows { // During a change of roles, a voter can be listed as a pool peer.
		known[r.peer.NodeName] = true
	}
	var poolPeers []election.IndirectWorker
	for _, r := range t.rows {
		if r.brief == nil || !r.peer.Status.Fresh() {
			continue
		}
		for _, peer := range r.brief.poolPeers {
			if !known[peer.Name] {
				known[peer.Name] = true
				poolPeers = append(poolPeers, peer)
			}
		}
	}
	slices.SortFunc(poolPeers, func(a, b election.IndirectWorker) int { return strings.Compare(a.Name, b.Name) })
	return poolPeers
}

// shortlists reports whether all reachable voters send this confined worker only a shortlist. It also returns the
// removed holders that any of them names. t.mu is held.
func (t *table) shortlists() (shortlisted bool, removed []string) {
	for _, r := range t.rows {
		if r.brief == nil || !r.peer.Status.Fresh() {
			continue
		}
		if !r.brief.Shortlisted {
			return false, nil
		}
		shortlisted, removed = true, append(removed, r.brief.Removed...)
	}
	return shortlisted, removed
}

// RosterHints returns an opaque value for each voter that this confined worker reaches. The value changes when the
// voter restarts, and when the list of voters or the worker's tags change.
func (m *Manager) RosterHints() map[string]string {
	hints := make(map[string]string)
	for voter, b := range m.table.briefs() {
		hints[voter] = b.RosterHint
	}
	return hints
}
