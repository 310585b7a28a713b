package gossip

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
)

// brief is the information that a voter sends to a confined worker in addition to the voter's state.
type brief struct {
	Scope
	// RosterHint changes when the worker has to ask the voter for the member list again.
	RosterHint string `json:"roster_hint"`
}

// briefing is everything that a confined worker learns about the election from one voter.
type briefing struct {
	state wireState
	brief brief
}

// briefingFor reduces the state of this voter to the nodes and jobs that concern a confined worker.
func (m *Manager) briefingFor(worker string) briefing {
	state := m.table.reportNow()
	scope := m.cfg.Guard.Scope(worker)
	pinned := m.creds.pinned.Load()

	concerns := map[string]bool{worker: true, m.cfg.NodeName: true}
	voters := make(map[string]string) // by address
	for host, name := range pinned.Names {
		if !pinned.isWorker(name) {
			concerns[name] = true
			voters[host] = name
		}
	}
	for _, rival := range scope.Rivals {
		concerns[rival.Name] = true
	}

	state.Members = slices.DeleteFunc(slices.Clone(state.Members), func(m wireMember) bool { return !concerns[m.NodeName] })
	state.RanRebootJobs = slices.DeleteFunc(slices.Clone(state.RanRebootJobs), func(job string) bool { return !scope.hasKey(job) })
	state.RebootHolders = holdersOf(state.RanRebootJobs, state.RebootHolders)
	state.Lacks = nil

	hint := sha256.Sum256(fmt.Append(nil, m.cfg.InstanceID, voters, pinned.Voters, pinned.Confined[worker]))
	return briefing{state, brief{scope, hex.EncodeToString(hint[:8])}}
}

// answerState answers a request of typeState.
func (m *Manager) answerState(s *session) *response {
	if s.checkpoint == nil {
		return &response{State: m.publisher.stateJSON(false, inlineLimit(s))}
	}
	b, hasOtherKeys := m.fetchBriefing(s.checkpoint)
	if r := m.replica; r != nil && hasOtherKeys {
		r.do(s.ctx, func() { r.beatWithin(beatSoon) }) // The beat offers the states of the worker's new jobs.
	}
	state, err := b.state.encode()
	if err != nil {
		return &response{Error: err.Error()}
	}
	return &response{State: state, Brief: &b.brief}
}

// stateSum returns a checksum of an answer to a request of typeState.
func (r *response) stateSum() string {
	data, _ := json.Marshal(r) // State is valid JSON.
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

// unlessKnown shortens an answer that the peer already has.
func (r *response) unlessKnown(sum string) *response {
	if sum == r.stateSum() {
		return &response{Unchanged: true}
	}
	return r
}

// fetchBriefing returns the current briefing for a worker, and records it as sent.
func (m *Manager) fetchBriefing(c *checkpoint) (b briefing, hasOtherKeys bool) {
	c.briefing.Lock()
	defer c.briefing.Unlock()
	before := c.fetched
	c.fetched = m.briefingFor(c.worker)
	return c.fetched, !slices.Equal(before.brief.Keys, c.fetched.brief.Keys)
}

// askState requests the peer's state on a duplex link, where memberlist does not run.
func (l *link) askState() (state, error) {
	r, err := l.session.ask(l.ctx, &request{Type: typeState, Known: l.lastState.stateSum()})
	if err != nil {
		return state{}, err
	}
	if !r.Unchanged {
		l.lastState = response{State: r.State, Brief: r.Brief}
	}
	s, err := decodeState(l.lastState.State)
	if err != nil {
		return state{}, err
	}
	if !l.toConfined() {
		s.brief = l.lastState.Brief
		return s, nil
	}

	s.report.InstanceID = l.session.instance
	s.report, err = l.checkpoint.guard.Report(l.name, s.report)
	if errors.Is(err, ErrImpostor) {
		err = &trustError{err.Error()}
	}
	return s, err
}

// ErrImpostor is wrapped by an error of Guard.Report that makes the worker untrusted, and not merely unreachable.
var ErrImpostor = errors.New("it has the data of another node")

// announceBriefings notifies each confined worker when its briefing changes, until ctx ends. Workers that a change does
// not concern are not notified.
func (m *Manager) announceBriefings(ctx context.Context) {

	for ctx.Err() == nil {
		changed := m.table.changed()
		m.announceChangedBriefings()
		_ = timing.Sleep(ctx, paceGap(len(m.links())))
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
}

func (m *Manager) announceChangedBriefings() {
	for _, l := range m.links() {
		if !l.toConfined() {
			continue
		}
		c := l.checkpoint
		c.briefing.Lock()
		next := m.briefingFor(l.name)
		c.fetched.state.Version = next.state.Version
		outdated := !reflect.DeepEqual(next, c.fetched)
		c.briefing.Unlock()

		if outdated {
			m.announcer.to(l.instance(), next.state.Version)
		}
	}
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

// distantWorkers returns the workers that this node knows only from the reports of voters. t.mu is held.
func (t *table) distantWorkers() []election.Distant {
	if !t.own.Confined {
		return t.own.distant
	}
	var rivals []election.Distant
	hasRow := make(map[string]bool)
	for _, r := range t.rows {
		hasRow[r.peer.NodeName] = true
		if r.brief != nil && r.peer.Status.Fresh() {
			rivals = append(rivals, r.brief.Rivals...)
		}
	}
	rivals = slices.DeleteFunc(rivals, func(d election.Distant) bool { return hasRow[d.Name] }) // during a change of roles
	slices.SortStableFunc(rivals, func(a, b election.Distant) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(rivals, func(a, b election.Distant) bool { return a.Name == b.Name })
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
