package lease

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/store"
)

// beat is the value of a node's heartbeat key.
type beat struct {
	Node     string      `json:"node,omitempty"` // set if the key contains only a hash of the name
	Holder   core.Holder `json:"holder"`
	Instance string      `json:"instance"`
	Tags     []string    `json:"tags,omitempty"`
	JobSetID string      `json:"jobs"`
	Portable string      `json:"portable,omitempty"` // see election.JobSet
	Hold     string      `json:"hold,omitempty"`     // Record.HoldID, if the process holds the lease
	Phase    phase       `json:"phase,omitempty"`
	Removed  bool        `json:"removed,omitempty"` // see Manager.Remove
	Regular  bool        `json:"regular,omitempty"` // the process writes heartbeats even while it is idle
	Count    uint64      `json:"n"`

	// Time is the node's wall clock in Unix milliseconds.
	Time       int64 `json:"time,omitempty"`
	AsksTime   bool  `json:"asks_time,omitempty"`   // the other nodes should write heartbeats
	WrongClock bool  `json:"wrong_clock,omitempty"` // the node leaves the lease to others because of its clock
}

func (b beat) jobSet() election.JobSet {
	return election.JobSet{ID: b.JobSetID, PortableID: b.Portable}
}

// beatKey returns the key of a node's heartbeat. If the name is too long, the key contains its hash, and hashed is
// true.
func beatKey(node string) (key string, hashed bool) {
	key = BeatPrefix + node
	if len(key) <= store.MaxKey {
		return key, false
	}
	return fmt.Sprintf("%s%x", BeatPrefix, sha256.Sum256([]byte(node))), true
}

// seenBeat is a heartbeat with the time at which this process first saw it.
type seenBeat struct {
	beat
	key   string
	value []byte
	at    time.Duration
	// seenOnArrival is set if this process saw the heartbeat arrive. A heartbeat that was already in the store can have any
	// age.
	seenOnArrival bool
	// expired is set once the node counts as permanently gone; see expireNodes.
	expired bool
}

// liveness records until when a holder counts as alive.
type liveness struct {
	node  string
	until time.Duration
}

// presence tracks which nodes are running. The Manager's mu guards it.
type presence struct {
	instance string              // the ID of this process
	since    time.Duration       // when this process began to track the nodes
	window   time.Duration       // how long a node counts as alive after a heartbeat
	beats    map[string]seenBeat // by node name
	alive    map[core.Holder]liveness
	// lastBeats is the latest time at which each holder may have stored a heartbeat. It outlasts the entries of beats.
	lastBeats map[core.Holder]time.Duration

	heard     map[core.Holder]string // the node names of the live holders; the map is replaced, never modified
	reachable bool
	yields    bool          // this node leaves the lease to the others
	updatedAt time.Duration // when the three fields above were computed

	drained    []string
	lastOutage time.Duration // when the store was last unreadable or full

	following bool // the heartbeats that were already in the store have been read
	clock     clockCheck
}

// recordBeat records the current value of a heartbeat key. An empty or invalid value removes the heartbeat.
func (p *presence) recordBeat(key string, value []byte, now time.Duration) {
	b := seenBeat{key: key, value: value, at: now, seenOnArrival: p.following}
	if json.Unmarshal(value, &b.beat) != nil {
		p.forgetBeat(key, now)
		return
	}
	node := cmp.Or(b.Node, strings.TrimPrefix(key, BeatPrefix))
	before, known := p.beats[node]
	if b.seenOnArrival && b.Instance != p.instance {
		p.clock.observeTimeRequest(before.beat, b.beat)
	}
	switch {
	case bytes.Equal(value, before.value):
		return
	case b.Phase == stopped: // If an earlier holder of this node still counted as alive, the stopped holder would appear replaced.
		maps.DeleteFunc(p.alive, func(_ core.Holder, s liveness) bool { return s.node == node })
	case known && before.Holder != b.Holder:
		// The earlier holder may be another running process with the same name. Keep the new holder alive for longer,
		// so that the earlier holder counts as replaced if it does not write another heartbeat.
		p.alive[b.Holder] = liveness{node, now + 2*p.window}
	default:
		p.alive[b.Holder] = liveness{node, max(now+p.window, p.alive[b.Holder].until)}
	}
	p.observeChange(before.beat, b.beat, now)
	p.beats[node] = b
}

// forgetBeat removes the heartbeat that was stored under a key.
func (p *presence) forgetBeat(key string, now time.Duration) {
	for node, old := range p.beats {
		if old.key == key {
			p.observeChange(old.beat, beat{}, now)
			delete(p.beats, node)
		}
	}
}

// updatePresence determines which nodes are alive, and fills in the node lists of l. It reports whether the result of Heard
// has changed. mu is held.
func (m *Manager) updatePresence(l *election.Lease, now time.Duration) (changed bool) {
	p, me := &m.presence, m.cfg.Identity.NodeName
	heard := m.liveHolders(l, now)
	m.compareClocks(l, heard, now)
	m.listCandidates(l, heard)
	l.Others = p.others(me)
	if !l.Full { // A full store does not accept heartbeats, so an absence proves nothing.
		l.Silent = p.silent(me, heard)
	}
	m.expireNodes(l, heard, now)
	l.Stopped = slices.DeleteFunc(p.stopped(me), func(c election.Candidate) bool { return l.IsSilent(c.NodeName) })

	yields := l.WrongClock || p.mustYield(me, l.Others, heard, m.heartbeat.sent.Count > 0)
	if yields != p.yields {
		p.yields = yields
		m.reread()
	}

	acceptsWrites := !l.Full && !m.lastWriteFailed
	reachable := l.Fresh && acceptsWrites && m.phase != stopped
	changed = reachable != p.reachable || !maps.Equal(heard, p.heard)
	p.heard = heard
	p.reachable = reachable
	p.updatedAt = now
	return changed
}

// liveHolders returns the node names of this process and of the holders that have a recent heartbeat. It forgets all
// other holders. mu is held.
func (m *Manager) liveHolders(l *election.Lease, now time.Duration) map[core.Holder]string {
	p := &m.presence
	heard := map[core.Holder]string{m.cfg.Holder: m.cfg.Identity.NodeName}
	for holder, s := range p.alive {
		if !l.Fresh || m.failure != "" { // During an outage, heartbeats may not be written or read.
			s.until = max(s.until, now+p.window)
			p.alive[holder] = s
		}
		overdueAt := s.until - p.window/3
		becameOverdue := p.updatedAt <= overdueAt && overdueAt < now
		if becameOverdue && p.beats[s.node].Instance != m.cfg.Identity.InstanceID {
			m.restartStateWatch() // the cause may be a dead connection
		}
		if now < s.until {
			heard[holder] = s.node
		} else {
			delete(p.alive, holder)
		}
	}
	return heard
}

// listCandidates fills in l.Candidates, l.Differing and l.Removed. It also adds the leader to heard, because the lease
// shows that the leader is alive. mu is held.
func (m *Manager) listCandidates(l *election.Lease, heard map[core.Holder]string) {
	me := m.cfg.Identity.NodeName
	beats := map[string]beat{}
	leader := ""
	for node, b := range m.presence.beats {
		beats[node] = b.beat
		holdsLease := b.Hold != "" && b.Hold == l.HolderID && b.Phase != stopped
		if holdsLease && !l.Own {
			heard[b.Holder] = node
			leader = node
		}
	}
	if leader != me {
		beats[me] = m.heartbeat.current()
	}
	if l.Leading {
		leader = me
	}

	leaderIsKnown := l.Fresh && leader != ""
	for node, b := range beats {
		isActive := node == leader || (heard[b.Holder] != "" && b.Phase == running)
		switch {
		case b.Removed:
			l.Removed = append(l.Removed, node)
		case !leaderIsKnown, !isActive: // The node is not listed.
		case !b.jobSet().Matches(beats[leader].jobSet()):
			l.Differing = append(l.Differing, node)
		default:
			wrongClock := b.WrongClock || (node == me && l.WrongClock)
			l.Candidates = append(l.Candidates, election.Candidate{NodeName: node, Tags: b.Tags, Leads: node == leader, WrongClock: wrongClock})
		}
	}
	slices.SortFunc(l.Candidates, func(a, b election.Candidate) int { return cmp.Compare(a.NodeName, b.NodeName) })
	slices.Sort(l.Differing)
	slices.Sort(l.Removed)
}

// silent returns election.Lease.Silent.
func (p *presence) silent(me string, heard map[core.Holder]string) (nodes []election.Candidate) {
	for node, b := range p.beats {
		shouldBeHeard := b.Regular && b.Phase != stopped && node != me
		if shouldBeHeard && heard[b.Holder] == "" {
			nodes = append(nodes, election.Candidate{NodeName: node, Tags: b.Tags})
		}
	}
	slices.SortFunc(nodes, func(a, b election.Candidate) int { return cmp.Compare(a.NodeName, b.NodeName) })
	return nodes
}

// Heard implements store.Store. A holder is heard for one lease duration after its heartbeat has changed, and while it
// holds the lease. Updates is signalled when the result changes.
func (m *Manager) Heard() (holders map[core.Holder]string, reachable bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refreshView()
	return m.presence.heard, m.presence.reachable
}

// OtherNodes returns the names of election.Lease.Others as of the last contact with the store. The boolean is false
// until this process has read the heartbeats.
func (m *Manager) OtherNodes() (names []string, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	others := m.presence.others(m.cfg.Identity.NodeName)
	return lists.Map(others, func(c election.Candidate) string { return c.NodeName }), m.presence.following
}
